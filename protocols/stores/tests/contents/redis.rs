use std::process::Command;

use stormglass_stores::{Address, Contents, Error, Read};

use crate::support::{
    Server, assert_robust, contents, free_port, print, read, replay, rng, run, talk,
};

const FILL: &str = r#"
local function call(line) redis.call(unpack(line)) end
for _, line in ipairs({
    {'SET', 'count', 12}, {'SET', 'zip:1', '007'}, {'SET', 'zip:2', '\255\r\n'},
    {'HSET', 'user:1', 'name', 'Ann', 'credit', '-1.5'}, {'HSET', 'user:2', 'name', 'Bo', 'item-7', 3},
    {'RPUSH', 'user:3', 'b', 'a'}, {'SADD', 'tags', 'y', 'x'}, {'ZADD', 'due', 0.1, 'a', 'inf', 'b'},
    {'XADD', 'log', '1-1', 'event', 'paid'}, {'SELECT', 2},
    {'SET', 'session:0a1b', 's', 'EX', 9999}, {'SET', 'session:2c3d', 't'},
}) do call(line) end"#;

const EXPECTED: &str = r"count (string): (key), value
  'count', 12
due (sorted set): (key), member, score
  'due', 'a', 0.1
  'due', 'b', 'inf'
log (stream): (key), (id), event
  'log', '1-1', 'paid'
session:* (string, database 2): (key), value
  'session:2c3d', 't'
session:* (string, database 2, expiring): (key), value
  'session:0a1b', 's'
tags (set): (key), member
  'tags', 'x'
  'tags', 'y'
user:* (hash entries): (key), field, value
  'user:2', 'item-7', 3
user:* (hash): (key), credit, name
  'user:1', -1.5, 'Ann'
  'user:2', NULL, 'Bo'
user:* (list): (key), index, value
  'user:3', 0, 'b'
  'user:3', 1, 'a'
zip:* (string): (key), value
  'zip:1', '007'
  'zip:2', '\xff0d0a'
";

#[test]
#[ignore = "slow"]
fn redis_is_read_with_all_types_and_databases() {
    let (directory, port) = (tempfile::tempdir().unwrap(), free_port().to_string());
    let url = |login: &str| format!("redis://{login}@127.0.0.1:{port}");
    let mut server = Command::new("redis-server");
    server.current_dir(&directory).args(["--bind", "127.0.0.1", "--save", "", "--port", &port]);
    let _server = Server::start(&mut server, &url(""), "KILL");
    let execute =
        |words: &[&str]| run(Command::new("redis-cli").args(["-e", "-p", &port]).args(words));
    assert_eq!(contents(read(&url(":needless"))), Contents::default());

    execute(&["EVAL", FILL, "0"]);
    execute(&["ACL", "SETUSER", "app", "on", ">other", "~*", "+@all", "-@write"]);
    execute(&["CONFIG", "SET", "requirepass", "secret"]);
    let address = Address::parse(&url(":secret")).unwrap();
    let (result, received) = talk(&address).unwrap();
    let all = contents(result);
    assert_eq!(print(&all), EXPECTED);
    assert_eq!(Vec::from_iter(&all.expiring), ["session:* (string, database 2, expiring)"]);
    assert_eq!(contents(read(&url("app:other"))), all);
    assert_robust(&address, &received);
    for wrong in ["", ":wrong", "app:secret"] {
        assert!(matches!(read(&url(wrong)), Err(Error::Refused(_))), "{wrong}");
    }
}

fn answered(replies: &[u8]) -> Result<Read, Error> {
    replay(&Address::parse("redis://cache").unwrap(), replies, 5).0.expect("the replies suffice")
}

const LOGIN: &[u8] = b"+OK\r\n:1\r\n+db0:keys=1,expires=0\r\n";

/// The replies to `SELECT` and `KEYS`.
fn listed(key: &[u8]) -> Vec<u8> {
    [format!("+OK\r\n*1\r\n${}\r\n", key.len()).as_bytes(), key, b"\r\n"].concat()
}

/// The replies for the type and the value of one string, where the transaction finds this key.
fn attempt(key: &[u8], value: &str) -> Vec<u8> {
    let start = format!("+OK\r\n+string\r\n:-1\r\n+OK\r\n{}*4\r\n", "+QUEUED\r\n".repeat(4));
    [start.as_bytes(), &listed(key), b"+OK\r\n", value.as_bytes()].concat()
}

#[test]
fn a_key_that_is_renamed_during_the_reading_is_found() {
    let replies = [LOGIN, &listed(b"old"), &attempt(b"new", "$-1\r\n"), &attempt(b"new", "+a\r\n")];
    assert_eq!(
        print(&contents(answered(&replies.concat()))),
        "new (string): (key), value\n  'new', 'a'\n"
    );
}

#[test]
fn errors_of_redis_are_told_apart() {
    assert!(matches!(answered(b"+OK\r\n-LOADING Redis is loading\r\n"), Err(Error::NotReady(_))));
    assert!(matches!(answered(b"-ERR max number of clients reached\r\n"), Err(Error::NotReady(_))));
    assert!(matches!(answered(b"-DENIED protected mode\r\n"), Err(Error::Refused(_))));
    assert!(matches!(answered(b"HTTP/1.1 400"), Err(Error::Broken(_))));
    assert_eq!(answered(b"+OK\r\n:1\r\n+db0:keys=250001,expires=0\r\n"), Err(Error::TooMuch));
}

fn pattern(key: &[u8]) -> String {
    let contents = contents(answered(&[LOGIN, &listed(key), &attempt(key, "+a\r\n")].concat()));
    contents.tables.into_keys().next().unwrap().replace(" (string)", "")
}

#[test]
fn keys_of_one_purpose_have_one_pattern() {
    for (key, expected) in [
        (&b"celery-task-meta-abcdefab-cafe-4bcd-abcd-0123456789ab"[..], "celery-task-meta-*"),
        (b"bull:SendWelcomeEmailJob:17:lock", "bull:SendWelcomeEmailJob:*:lock"),
        (b"limit:10.0.0.1:2026-01-01", "limit:*"),
        (b"id:\x01\xff:a", "id:*"),
        ("größe".as_bytes(), "größe"),
    ] {
        assert_eq!(pattern(key), expected);
    }
    let letters = "abcdefghijklmnopqrstuvwxyz";
    let base64 = format!("{letters}{}0123456789-_", letters.to_uppercase());
    let mut below = rng(0);
    for (alphabet, length) in [(&*base64, 32), (letters, 24), ("0123456789abcdef", 8)] {
        for _ in 0..200 {
            let token: Vec<_> =
                (0..length).map(|_| alphabet.as_bytes()[below(alphabet.len())]).collect();
            assert_eq!(pattern(&[b"sess:", &token[..], b":data"].concat()), "sess:*:data");
        }
    }
}
