//! The replies that say that no row matches.

use stormglass_conversations::Conversation;

use crate::support::{Server, mysql, postgres, redis};

fn has_no_rows(mut conversation: Conversation, request: &[u8], reply: &[u8]) -> bool {
    conversation.read(request, false);
    conversation.read(reply, true).meaning().has_no_rows
}

#[test]
fn the_last_tag_of_postgres_counts() {
    let has_none = |reply: &[&str]| {
        let (server, reply) = (Server::Postgres, postgres(&[reply, &["ZI"]].concat()));
        has_no_rows(server.connect(), &server.query("DELETE FROM a"), &reply)
    };
    assert!(has_none(&["CDELETE 0\0"]) && has_none(&["CBEGIN\0", "CINSERT 0 0\0"]));
    assert!(!has_none(&["CDELETE 10\0"]) && !has_none(&["CDELETE 0\0", "CINSERT 0 1\0"]));
}

#[test]
fn mysql_has_a_count_or_a_result() {
    let has_none = |reply: &[&[u8]]| {
        let reply = Vec::from_iter(reply.iter().zip(1..).flat_map(|(it, nth)| mysql(nth, it)));
        has_no_rows(Server::MySql.connect(), &Server::MySql.query("SELECT b FROM a"), &reply)
    };
    assert!(has_none(&[b"\0\0\0\x02\0\0\0"]) && !has_none(&[b"\0\x01\0\x02\0\0\0"]));
    let (column, end) = (b"\x03def", b"\xfe\0\0\x02\0");
    assert!(has_none(&[b"\x01", column, end, end]));
    assert!(!has_none(&[b"\x01", column, end, b"\x017", end]));
    // The rows may follow in the next segment.
    assert!(!has_none(&[b"\x01", column, end]));
}

#[test]
fn only_a_statement_with_data_can_lack_rows() {
    for (query, expected) in [("COMMIT", false), ("BEGIN", false), ("DELETE FROM a", true)] {
        let (server, reply) = (Server::MySql, mysql(1, b"\0\0\0\x02\0\0\0"));
        assert_eq!(
            has_no_rows(server.connect(), &server.query(query), &reply),
            expected,
            "{query}"
        );
    }
}

#[test]
fn redis_has_an_empty_list() {
    let has_none = |reply: &[u8]| has_no_rows(Conversation::default(), &redis("KEYS a"), reply);
    assert!(has_none(b"*0\r\n") && has_none(b"%0\r\n"));
    assert!(!has_none(b"*1\r\n*0\r\n") && !has_none(b":0\r\n"));
}
