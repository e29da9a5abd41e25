//! The replacements that make a statement the victim of a deadlock.

use stormglass_conversations::Conversation;

use crate::support::{Server, mysql, postgres};

/// A connection after a statement that has succeeded.
pub fn after(server: Server, first: &str) -> Conversation {
    let (mut conversation, is_open) = (server.connect(), first == "BEGIN");
    conversation.read(&server.query(first), false);
    let reply = match server {
        Server::Postgres => postgres(&["CDONE\0", if is_open { "ZT" } else { "ZI" }]),
        Server::MySql => mysql(1, &[0, 0, 0, 2 + u8::from(is_open), 0, 0, 0]),
    };
    conversation.read(&reply, true);
    conversation
}

/// The request and the reply that replace these bytes, after a first statement.
fn victim(server: Server, first: &str, bytes: &[u8]) -> Option<(Vec<u8>, Option<Vec<u8>>)> {
    after(server, first).read(bytes, false).as_victim(bytes).map(|it| (it.request, it.reply))
}

#[test]
fn only_a_single_write_or_lock_of_an_open_transaction_can_be_a_victim() {
    for server in [Server::Postgres, Server::MySql] {
        let can_be = |first, text| victim(server, first, &server.query(text)).is_some();
        assert!(
            can_be("BEGIN", "UPDATE a SET b = 1") && can_be("BEGIN", "SELECT * FROM a FOR UPDATE")
        );
        assert!(!can_be("SELECT 1", "UPDATE a SET b = 1"), "{server:?}");
        for text in ["SELECT * FROM a", "COMMIT", "UPDATE a SET b = 1; COMMIT"] {
            assert!(!can_be("BEGIN", text), "{server:?}: {text}");
        }
    }
}

#[test]
fn postgres_still_prepares_the_statement() {
    let prepared = ["Pa\0DELETE FROM a\0\0\0", "B\0a\0\0\0\0\0\0\0"];
    let bytes = [postgres(&prepared), postgres(&["E\0\0\0\0\0", "S"])].concat();
    let (request, reply) = victim(Server::Postgres, "BEGIN", &bytes).expect("it is a write");
    let rest = request.strip_prefix(&postgres(&prepared)[..]).expect("the first messages stay");
    assert!(
        rest[0] == b'Q' && rest.len() == 1 + usize::from(rest[4]) && reply.is_none(),
        "{rest:?}"
    );
}

#[test]
fn mysql_rolls_back_and_reports_error_1213() {
    let bytes = Server::MySql.query("DELETE FROM a");
    let (request, reply) = victim(Server::MySql, "BEGIN", &bytes).expect("it is a write");
    assert_eq!(request, Server::MySql.query("ROLLBACK"));
    assert_eq!(reply.expect("the server reports a success")[3..7], [1, 0xff, 0xbd, 4]);
}
