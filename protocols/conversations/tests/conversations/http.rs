//! Requests and responses of HTTP/1.

use stormglass_conversations::{Conversation, Message};

use crate::support::describe;

/// Each segment begins with `>` for the client or `<` for the server.
fn check(segments: &[(&str, &str)]) {
    let mut conversation = Conversation::default();
    for (segment, expected) in segments {
        let message = conversation.read(&segment.as_bytes()[1..], segment.starts_with('<'));
        assert_eq!(describe(&message), *expected, "{segment:?}");
    }
}

#[test]
fn a_body_continues_its_message_whatever_it_contains() {
    check(&[
        (">POST /a HTTP/1.1\r\nExpect: 100-continue\r\nContent-", "Unknown"),
        (">Length: 18\r\n\r\n", "Unknown continues"),
        ("<HTTP/1.1 100 Continue\r\n\r\n", "Nothing Http(100)"),
        (">GET / HTTP/1.1\r\n\r\n", "Unknown continues"),
        ("<HTTP/1.1 201 Created\r\ntransfer-encoding: gzip, Chunked\r\n\r\n", "Unknown Http(201)"),
        ("<c;a=b\r\nHTTP/1.1 500\r\n0\r\nTrailer: a\r\n\r\n", "Unknown continues"),
        (">HEAD /a HTTP/1.1\r\n\r\n", "Nothing"),
        (">DELETE /a HTTP/1.1\r\n\r\n", "Unknown"),
        ("<HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n", "Nothing Http(200)"),
        ("<HTTP/1.1 204 No Content\r\n\r\n", "Unknown Http(204)"),
        (">GET /a HTTP/1.0\r\n\r\n", "Nothing"),
        ("<HTTP/1.0 404 Not Found\r\n\r\n", "Nothing Http(404)"),
        ("<HTTP/1.0 200 OK\r\n\r\n", "Nothing continues"),
    ]);
}

#[test]
fn an_upgraded_connection_is_unknown() {
    check(&[
        (">GET /live HTTP/1.1\r\nUpgrade: websocket\r\n\r\n", "Nothing"),
        ("<HTTP/1.1 101 Switching Protocols\r\n\r\nhello", "Nothing Http(101)"),
        (">GET / HTTP/1.1\r\n\r\n", "Unknown"),
    ]);
    check(&[
        (">CONNECT a:443 HTTP/1.1\r\n\r\n", "Unknown"),
        ("<HTTP/1.1 200 OK\r\n\r\n", "Unknown Http(200)"),
        ("<hello", "Unknown"),
    ]);
}

#[test]
fn a_key_tells_routes_apart_but_not_their_ids() {
    let key =
        |line| Message::alone(format!("{line} HTTP/1.1\r\n\r\n").as_bytes(), false).operation().key;
    assert_eq!(key("GET /v1/orders/17?page=2"), key("GET /v1/orders/a8f3"));
    for other in ["PUT /v1/orders/17", "GET /v2/orders/17", "GET /v1/orders", "GET /v1/users/17"] {
        assert_ne!(key("GET /v1/orders/17"), key(other));
    }
}
