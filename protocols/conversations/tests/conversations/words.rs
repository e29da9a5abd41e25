//! The words that replay logs store. They must never change.

use stormglass_conversations::{Conversation, Message};
use stormglass_decoders::secrets::add_secret;

use crate::support::Server::{MySql, Postgres};
use crate::support::{postgres, redis};

fn words(bytes: &[u8]) -> Option<String> {
    Message::alone(bytes, false).operation().words
}

#[test]
fn requests_have_their_first_words() {
    let long = format!("SELECT a, b, c, d FROM t WHERE x = '{}'", "y".repeat(2000));
    for (bytes, expected) in [
        (Postgres.query("INSERT INTO \"orders\" VALUES (1)"), "INSERT INTO orders"),
        (Postgres.query("SELECT a, b, c, d FROM t"), "SELECT a b"),
        (Postgres.query(&long), "SELECT a d"),
        (Postgres.query("BEGIN; SAVEPOINT s1; SELECT 1"), "BEGIN SAVEPOINT SELECT"),
        (postgres(&["P\0COMMIT\0\0\0", "B\0\0\0\0\0\0\0\0", "E\0\0\0\0\0", "S"]), "COMMIT EXECUTE"),
        (MySql.query("\0\x01update `wp_posts` set a = 1"), "update wp_posts set"),
        (redis("SET user:1 alice"), "SET user alice"),
        (redis("MULTI; INCR a; EXEC"), "MULTI INCR a"),
        (b"GET /a/17?b=c HTTP/1.1\r\nHost: d\r\n\r\n".into(), "GET a b"),
        (b"POST /a HTTP/1.1\r\nContent-Length: 7\r\n\r\n{\"b\":1}".into(), "POST a b"),
        (b"add 1 apple\r\n".into(), "add apple"),
        (b"PUB orders 2\r\nhi\r\n".into(), "PUB orders r"),
        (format!("put {}\n", "1".repeat(300)).into(), "put and bytes"),
    ] {
        assert_eq!(words(&bytes).as_deref(), Some(expected));
    }
}

#[test]
fn greetings_and_binary_data_have_no_words() {
    let startup = b"\0\0\0\x10\0\x03\0\0user\0a\0\0".to_vec();
    for bytes in
        [startup, postgres(&["X"]), [1, 2].repeat(150), b"\x17\x03\x03\0\x08chanceXY".into()]
    {
        assert_eq!(words(&bytes), None);
    }
}

#[test]
fn a_reply_of_an_unknown_protocol_has_the_words_of_the_latest_request() {
    let mut conversation = Conversation::default();
    let mut read =
        |text: &str, is_reply| conversation.read(text.as_bytes(), is_reply).operation().words;
    assert_eq!(read("welcome\n", true), None);
    read("get a\n", false);
    read("put b ", false);
    read("value\n", false);
    assert_eq!(read("ok\n", true).unwrap(), "reply to put b");
    assert_eq!(read("more\n", true).unwrap(), "reply to put b");
}

#[test]
fn words_have_no_secrets() {
    add_secret("zebra-quartz");
    for (bytes, expected) in [
        (redis("AUTH bob hunter"), Some("AUTH password")),
        (redis("HELLO 3 auth bob hunter"), Some("HELLO auth password")),
        (b"AUTH hunter\r\n".into(), Some("AUTH password")),
        (postgres(&["phunter\0"]), None),
        (MySql.query("SET PASSWORD = 'hunter'"), Some("SET PASSWORD")),
        (Postgres.query("SELECT 'zebra-quartz'"), Some("SELECT")),
        (redis("GET token:zebra-quartz"), Some("GET token")),
        (b"GET /zebra-quartz HTTP/1.1\r\n\r\n".into(), Some("GET")),
        (b"login zebra-qu".into(), Some("login")),
    ] {
        assert_eq!(words(&bytes).as_deref(), expected);
    }
    let cut = Conversation::default().read(b"*2\r\n$3\r\nGET\r\n$12\r\nzebr", false);
    assert_eq!(cut.operation().words.unwrap(), "GET");
}
