//! Replays the bytes that MongoDB 8.3 sent to the reader. Its user may not read `shop.hidden`, and `shop.seen` is a view.

use stormglass_stores::{Address, Contents, Error, Kind};

use crate::support::{assert_robust, contents, print, replay};

const RECEIVED: &[u8] = include_bytes!("mongodb.bin");
const TABLES: &str = "mail.sent: \nshop.orders: _id, at, items, items.length, paid, to.city, total, votes
  2, NULL, NULL, NULL, NULL, NULL, 0.5, '{user1234: 1}'
  '0123456789abcdef01234567', '2020-01-01T00:00:00.000Z', '[{n: 1}, 'pen']', 2, 'true', 'Orléans', -19.9, NULL
";
/// The proof that the server accepted, and the database of the login.
const LOGIN: &str = "p=9Av9FK6E0SrwU4IUCRr8Z6RDiCMQoypQMQ8CFXpckQs=\x02$db\0\x05\0\0\0shop";

fn guessed() -> Address {
    let variable = ("MONGODB_URI".into(), "mongodb://app:secret@db,db2/shop?replicaSet=rs0".into());
    Address::guess(Kind::MongoDb, "db", 27017, &[variable]).remove(0)
}

#[test]
fn all_databases_of_mongodb_are_read_after_a_guessed_login() {
    assert_eq!(Address::parse("mongodb://app:secret@db/?authSource=shop"), Some(guessed()));
    let (result, sent) = replay(&guessed(), RECEIVED, usize::MAX);
    let contents = contents(result.unwrap());
    assert_eq!(print(&contents), TABLES);
    assert_eq!(Vec::from_iter(contents.unread), ["shop.hidden"]);
    assert!(String::from_utf8_lossy(&sent).contains(LOGIN));
}

#[test]
fn damaged_replies_of_mongodb_cause_no_panic() {
    // The three replies to the login are left out, since each proof takes long.
    let end = |at: usize| at + u32::from_le_bytes(*RECEIVED[at..].first_chunk().unwrap()) as usize;
    let received = [&RECEIVED[..end(0)], &RECEIVED[end(end(end(end(0))))..]].concat();
    assert_robust(&Address::parse("mongodb://db").unwrap(), &received);
}

#[test]
fn a_further_member_of_a_replica_set_has_no_tables() {
    let mut received = RECEIVED.to_vec();
    let own_name = received.windows(4).position(|it| it == b"\x02me\0").unwrap() + 8;
    received[own_name] = b'x';
    assert_eq!(contents(replay(&guessed(), &received, 100).0.unwrap()), Contents::default());
}

#[test]
fn errors_of_mongodb_are_told_apart() {
    let answer = |bytes: &[u8]| replay(&guessed(), bytes, 1).0.unwrap();
    let start =
        b"\x2c\0\0\0\0\0\0\0\0\0\0\0\xdd\x07\0\0\0\0\0\0\0\x17\0\0\0\x10ok\0\0\0\0\0\x10code\0";
    let refusal = |code| answer(&[&start[..], &[code, 0, 0, 0, 0]].concat());
    assert!(matches!(refusal(18), Err(Error::Refused(_))));
    assert!(matches!(refusal(91), Err(Error::NotReady(_))));
    assert!(matches!(answer(b"HTTP/1.1 400 Bad Request"), Err(Error::Broken(_))));
}
