//! The costs of reading, and extreme input.

use std::hint::black_box;

use allocation_counter::measure;
use stormglass_conversations::{Conversation, Message};
use stormglass_machine::Rng;
use stormglass_simulator::internal::steps::{Change, Protocol};

use crate::support::Server::{MySql, Postgres};
use crate::support::{describe, postgres, redis};

#[test]
fn an_unknown_protocol_needs_no_allocation() {
    let segments: [&[u8]; 3] = [b"\0\0\0\x0a\0\0\0\x05\0\0\0\x04\0\0", b"GET a\n", &[0x16; 5000]];
    let allocations = measure(|| {
        for first in segments {
            let mut conversation = Conversation::default();
            for (bytes, is_reply) in [(first, false), (first, true), (segments[2], false)] {
                black_box(conversation.read(bytes, is_reply).clone());
            }
        }
    });
    assert_eq!(allocations.count_total, 0);
}

#[test]
fn large_values_are_not_copied() {
    let value = "v".repeat(200_000);
    let http = format!("PUT /a HTTP/1.1\r\nContent-Length: {}\r\n\r\n{value}", value.len());
    for (mut conversation, bytes, length) in [
        (Postgres.connect(), postgres(&[&format!("B\0\0{value}"), &format!("d{value}")]), 10_000),
        (
            Postgres.connect(),
            Postgres.query(&format!("INSERT INTO a VALUES ('{value}')")),
            usize::MAX,
        ),
        (Conversation::default(), redis(&format!("SET a {value}")), 10_000),
        (Conversation::default(), http.into_bytes(), 10_000),
    ] {
        let allocations =
            measure(|| bytes.chunks(length).for_each(|part| _ = conversation.read(part, false)));
        assert!(allocations.bytes_total < 20_000, "{allocations:?}");
    }
}

#[test]
fn a_client_that_gets_no_replies_is_not_followed_for_ever() {
    let (mut conversation, syncs) = (Postgres.connect(), postgres(&["S"]).repeat(140_000));
    assert_eq!(conversation.read(&syncs, false).meaning().protocol, Protocol::Unknown);
}

#[test]
fn the_commit_of_a_huge_transaction_is_unknown() {
    let mut conversation = Conversation::default();
    conversation.read(&redis("MULTI"), false);
    conversation.read(&b"PING\n".repeat(17_000), false);
    assert_eq!(describe(&conversation.read(&redis("EXEC"), false)), "Unknown #1");
}

#[test]
fn deep_nesting_does_not_overflow_the_stack() {
    const STACK: usize = 2 << 20;
    let shapes = [
        ("(", ")", 100, Change::Unknown),
        ("* FROM (SELECT ", ") a", 5, Change::Nothing),
        ("* FROM a JOIN (SELECT ", ") b ON c", 30, Change::Unknown),
        ("(WITH a AS (SELECT ", ") SELECT 1)", 30, Change::Unknown),
        ("current_time(", ")", 30, Change::Unknown),
        ("NOT ", "", 100, Change::Unknown),
        ("", " OR a", 990, Change::Nothing),
        ("", "+a", 5000, Change::Unknown),
    ];
    let test = move || {
        for (before, after, depth, expected) in shapes {
            let text = format!("SELECT {}a{}", before.repeat(depth), after.repeat(depth));
            assert_eq!(Postgres.ask(&text).meaning().change, expected, "{before}{after}");
        }
        let joins = format!("SELECT 1 FROM a{}{}", " JOIN b".repeat(100), " ON c".repeat(100));
        assert_eq!(Postgres.ask(&joins).meaning().change, Change::Unknown);
        let mut conversation = Conversation::default();
        conversation.read(&redis("GET a"), false);
        let reply = conversation.read(&b"*1\r\n".repeat(20_000), true);
        assert_eq!(reply.meaning().change, Change::Nothing);
    };
    std::thread::Builder::new().stack_size(STACK).spawn(test).unwrap().join().unwrap();
}

#[test]
fn random_statements_cause_no_panic() {
    let words = "SELECT INSERT INTO UPDATE SET DELETE FROM WITH AS FOR OF COPY TO STDOUT LOCK PREPARE EXECUTE XA \
        ROLLBACK SAVEPOINT DECLARE NULL nextval a ä 1 1e- $1 $ $$ ? ' '' \" ` \\ ( ) [ ] , ; . :: - -- /* */ /*! #";
    let (words, mut rng) = (Vec::from_iter(words.split(' ')), Rng::new(0, "statements", 0));
    let look_at = |message: Message| (message.operation(), message.meaning());
    for _ in 0..500 {
        let parts =
            (0..rng.below(10)).map(|_| [*rng.pick(&words), *rng.pick(&[" ", " ", ""])].concat());
        let text = String::from_iter(parts);
        black_box([Postgres, MySql].map(|server| look_at(server.ask(&text))));
    }
}

#[test]
fn conversations_and_messages_can_move_between_threads() {
    fn moves(_: impl Send, _: impl Send + Sync + Clone) {}
    moves(Conversation::default(), Message::default());
}
