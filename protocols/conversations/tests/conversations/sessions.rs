//! Transactions and prepared statements of SQL.

use stormglass_conversations::{Conversation, Message, Undecoded};
use stormglass_simulator::internal::steps::{Protocol, Status};

use crate::support::Server::{self, MySql, Postgres};
use crate::support::{describe, mysql, mysql_greeting, mysql_login, postgres};

/// The meaning of the last of some queries, which `>` separates.
fn last(server: Server, queries: &str) -> String {
    let mut conversation = server.connect();
    let messages = queries.split(" > ").map(|text| conversation.read(&server.query(text), false));
    describe(&messages.last().unwrap())
}

#[test]
fn a_commit_has_the_writes_of_its_transaction() {
    for (queries, expected) in [
        ("BEGIN > DELETE FROM a > SELECT * FROM b > TRUNCATE c > END", "Durable #1 writes a c"),
        ("BEGIN > SELECT * FROM a FOR UPDATE > COMMIT", "Nothing #1 writes a"),
        ("BEGIN > SELECT f() > COMMIT", "Unknown #1"),
        ("BEGIN > DELETE FROM a > ROLLBACK", "Nothing #1"),
        (
            "BEGIN > DELETE FROM a > COMMIT AND CHAIN > DELETE FROM b > COMMIT",
            "Durable #2 writes b",
        ),
        ("DELETE FROM a; BEGIN > COMMIT", "Durable #1 writes a"),
        ("BEGIN > SAVEPOINT s > DELETE FROM a > ROLLBACK TO S > COMMIT", "Nothing #1"),
        (
            "BEGIN > SAVEPOINT s > DELETE FROM a > SAVEPOINT s > DELETE FROM b > ROLLBACK TO s > COMMIT",
            "Durable #1 writes a",
        ),
        (
            "BEGIN > SAVEPOINT s > DELETE FROM a > SAVEPOINT s > RELEASE s > ROLLBACK TO s > COMMIT",
            "Nothing #1",
        ),
        ("BEGIN > DELETE FROM a > PREPARE TRANSACTION 'x'", "Durable #1 writes a"),
        (
            "BEGIN > DELETE FROM a > PREPARE TRANSACTION 'x' > COMMIT PREPARED 'x'",
            "Durable writes a",
        ),
        ("COMMIT PREPARED 'x'", "Unknown"),
        ("PREPARE p (int) AS INSERT INTO a VALUES ($1) > EXECUTE p (1)", "Durable writes a"),
        ("PREPARE p AS SELECT 1 > DEALLOCATE p > EXECUTE p", "Unknown"),
    ] {
        assert_eq!(last(Postgres, queries), expected, "{queries}");
    }
}

#[test]
fn mysql_commits_and_begins_implicitly() {
    for (queries, expected) in [
        ("BEGIN > DELETE FROM a > START TRANSACTION", "Durable #1 writes a"),
        ("BEGIN > DELETE FROM a > DROP TABLE b", "Durable #1 writes a b"),
        ("BEGIN > DELETE FROM a > CREATE TEMPORARY TABLE b (x int)", "Pending #1 writes b"),
        ("SET autocommit=0 > INSERT INTO a VALUES (1)", "Pending #1 writes a"),
        (
            "SET @@session.autocommit = OFF > DELETE FROM a > COMMIT > DELETE FROM b > SET autocommit=1",
            "Durable #2 writes b",
        ),
        (
            "SET autocommit=0 > LOCK TABLES a WRITE > DELETE FROM a > UNLOCK TABLES",
            "Durable #1 writes a",
        ),
        (
            "XA START 'x' > DELETE FROM a > XA END 'x' > XA COMMIT 'x' ONE PHASE",
            "Durable #1 writes a",
        ),
        (
            "XA START 'x' > DELETE FROM a > XA END 'x' > XA PREPARE 'x' > XA COMMIT 'x'",
            "Durable writes a",
        ),
    ] {
        assert_eq!(last(MySql, queries), expected, "{queries}");
    }
}

#[test]
fn a_deadlock_ends_a_transaction_of_mysql() {
    let mut conversation = MySql.connect();
    conversation.read(&MySql.query("BEGIN; DELETE FROM a"), false);
    conversation
        .read(&[mysql(1, b"\0\0\0\x0b\0\0\0"), mysql(2, b"\0\0\0\x03\0\0\0")].concat(), true);
    assert!(conversation.is_in_transaction());
    conversation.read(&MySql.query("DELETE FROM b"), false);
    conversation.read(&mysql(1, b"\xff\xbd\x04#40001"), true);
    assert!(!conversation.is_in_transaction());
    assert_eq!(describe(&conversation.read(&MySql.query("COMMIT"), false)), "Nothing");
}

#[test]
fn a_refusal_hides_no_committed_write() {
    let (done, error) = ("CDELETE 1\0", "ESERROR\0\0");
    // Each statement but the last one succeeds, with its number of rows and its flags.
    let of_mysql = |results: &[[u8; 2]]| {
        let results =
            results.iter().flat_map(|&[rows, flags]| mysql(1, &[0, rows, 0, flags, 0, 0, 0]));
        Vec::from_iter(results.chain(mysql(2, b"\xff\x01\x04#42000")))
    };
    let ended = [[0, 0x0b], [1, 0x0b], [0, 0x0a]];
    for (server, queries, reply, expected) in [
        (Postgres, "DELETE FROM a > x", postgres(&[done, "ZI", error, "ZI"]), Status::Done),
        (Postgres, "DELETE FROM a; x", postgres(&[done, error, "ZI"]), Status::Refused),
        (
            Postgres,
            "DELETE FROM a; COMMIT; x",
            postgres(&[done, "CCOMMIT\0", error, "ZI"]),
            Status::Done,
        ),
        (
            Postgres,
            "DELETE FROM a; ROLLBACK > x",
            postgres(&[done, "CROLLBACK\0", "ZI", error, "ZI"]),
            Status::Refused,
        ),
        (
            Postgres,
            "COPY a FROM STDIN > x",
            postgres(&["G\0\0\0", "CCOPY 1\0", "ZI", error, "ZI"]),
            Status::Done,
        ),
        (
            Postgres,
            "COPY a TO STDOUT > x",
            postgres(&["H\0\0\0", "c", "CCOPY 1\0", "ZI", error, "ZI"]),
            Status::Refused,
        ),
        (Postgres, "SELECT 1 > x", postgres(&["CSELECT 1\0", "ZI", error, "ZI"]), Status::Refused),
        (MySql, "DELETE FROM a; x", of_mysql(&[[1, 0x0a]]), Status::Done),
        (MySql, "BEGIN; DELETE FROM a; COMMIT; x", of_mysql(&ended), Status::Done),
        (MySql, "BEGIN; DELETE FROM a; ROLLBACK; x", of_mysql(&ended), Status::Refused),
        (MySql, "BEGIN; DELETE FROM a; x", of_mysql(&ended[..2]), Status::Refused),
    ] {
        let mut conversation = server.connect();
        conversation
            .read(&Vec::from_iter(queries.split(" > ").flat_map(|it| server.query(it))), false);
        assert_eq!(conversation.read(&reply, true).meaning().status, Some(expected), "{queries}");
    }
}

#[test]
fn an_execution_has_the_key_of_its_text() {
    let (text, mut conversation) = ("DELETE FROM a WHERE x = $1", Postgres.connect());
    let (parse, bind, execute) =
        (&*format!("Ps7\0{text}\0\0\0"), "B\0s7\0\0\0\0\0\0\0", "E\0\0\0\0\0");
    let plain = Postgres.ask("DELETE FROM a WHERE x = 5").operation();
    let mut operation = |bytes: Vec<u8>, is_reply| conversation.read(&bytes, is_reply).operation();
    assert_eq!(operation(postgres(&[parse, bind, execute, "S"]), false), plain);
    let reply = operation(postgres(&["1", "2", "CDELETE 1\0", "ZI"]), true);
    assert_eq!(operation(postgres(&[bind, execute, bind, execute, "S"]), false), plain);
    assert_eq!(operation(postgres(&["2", "CDELETE 0\0", "2", "CDELETE 0\0", "ZI"]), true), reply);
    assert_eq!(operation(Postgres.query("EXECUTE s7 (1)"), false).key, plain.key);
    let preparation = operation(postgres(&[parse, "S"]), false);
    assert!(reply.key != plain.key && preparation.key != plain.key);
}

#[test]
fn an_extended_copy_commits_at_the_sync_after_its_data() {
    let mut conversation = Postgres.connect();
    for (messages, is_reply, expected) in [
        (&["P\0COPY a FROM STDIN\0\0\0", "B\0\0", "E\0", "S"][..], false, "Pending writes a"),
        (&["1", "2", "G\0\0\0"], true, "Pending writes a Done"),
        (&["d1\n"], false, "Pending writes a continues"),
        (&["c", "S"], false, "Durable writes a"),
        (&["CCOPY 1\0", "ZI"], true, "Durable writes a Done"),
    ] {
        assert_eq!(describe(&conversation.read(&postgres(messages), is_reply)), expected);
    }
}

#[test]
fn encryption_and_compression_are_unknown() {
    let protocol = |segments: &[(&[u8], bool)]| {
        let mut conversation = Conversation::default();
        let messages = segments.iter().map(|(bytes, is_reply)| conversation.read(bytes, *is_reply));
        messages.last().unwrap().meaning().protocol
    };
    let ssl_request: &[u8] = b"\0\0\0\x08\x04\xd2\x16\x2f";
    assert_eq!(protocol(&[(ssl_request, false), (b"N", true)]), Protocol::Postgres);
    assert_eq!(protocol(&[(ssl_request, false), (b"S", true)]), Protocol::Unknown);
    for (flags, expected) in
        [(0x201, Protocol::MySql), (0xa01, Protocol::Unknown), (0x221, Protocol::Unknown)]
    {
        assert_eq!(protocol(&[(&mysql_greeting(), true), (&mysql_login(flags), false)]), expected);
    }
}

#[test]
fn a_message_without_its_connection_is_understood_as_far_as_possible() {
    for (bytes, is_reply, expected) in [
        (Postgres.query("INSERT INTO a VALUES (1)"), false, "Durable writes a"),
        (Postgres.query("COMMIT"), false, "Unknown"),
        (postgres(&["B\0s\0\0\0\0\0\0\0", "E\0\0\0\0\0", "S"]), false, "Unknown"),
        (postgres(&["ESERROR\0\0", "ZI"]), true, "Unknown Refused"),
        (MySql.query("\0\x01SELECT * FROM a"), false, "Nothing reads a"),
        (crate::support::redis("GET a"), false, "Nothing reads a"),
        (crate::support::redis("EXEC"), false, "Unknown"),
        (b"+OK\r\n".into(), true, "Unknown Done"),
        (b"GET / HTTP/1.1\r\n\r\n".into(), false, "Nothing"),
        (b"HTTP/1.1 404 Not Found\r\n".into(), true, "Unknown Http(404)"),
        (b"add 1\n".into(), false, "Unknown"),
    ] {
        assert_eq!(
            describe(&Message::alone(&bytes, is_reply)),
            expected,
            "{}",
            bytes.escape_ascii()
        );
    }
}

#[test]
fn an_unknown_connection_has_its_reason() {
    let reason = |segments: &[(&[u8], bool)]| {
        let mut conversation = Conversation::default();
        segments.iter().for_each(|(bytes, is_reply)| _ = conversation.read(bytes, *is_reply));
        conversation.undecoded()
    };
    let (ssl_request, hello): (&[u8], &[u8]) = (b"\0\0\0\x08\x04\xd2\x16\x2f", b"\x16\x03\x01\0\0");
    assert_eq!(reason(&[(ssl_request, false), (b"N", true)]), None);
    let encrypted = Some(Undecoded::Encrypted);
    assert_eq!(reason(&[(ssl_request, false), (b"S", true), (hello, false)]), encrypted);
    let (greeting, with_tls, compressed) =
        (mysql_greeting(), mysql_login(0xa01), mysql_login(0x221));
    assert_eq!(reason(&[(&greeting, true), (&with_tls, false), (hello, true)]), encrypted);
    assert_eq!(reason(&[(&greeting, true), (&compressed, false)]), Some(Undecoded::Protocol));
}
