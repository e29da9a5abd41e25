//! The kinds of the messages of unknown protocols.

#[allow(dead_code, reason = "the library uses the rest")]
#[path = "../src/places/kinds.rs"]
mod kinds;

use self::kinds::begins_text;

#[test]
fn fragments_of_a_stream_are_no_text() {
    for text in [&b"add 5\r\n"[..], b"set key 3\r\n\x01\xff", b"{\"name\":\"Zo\xc3", b"pay\0"] {
        assert!(begins_text(text), "{}", text.escape_ascii());
    }
    for fragment in [&b"ce\r\nkey"[..], b"\r\n1a\r\nkey", b"wxyz\x08\x01", b"wxyz\xff\xfe"] {
        assert!(!begins_text(fragment), "{}", fragment.escape_ascii());
    }
}
