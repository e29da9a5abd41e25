//! Bodies, URLs and recordings.

use stormglass_http::body::{Framing, decompressed};
use stormglass_http::har;
use stormglass_http::url::Absolute;

#[test]
fn a_body_ends_at_the_same_byte_however_it_is_split() {
    for (start, message) in
        [(Framing::Length(3), "abc"), (Framing::Chunks, "1;x\r\na\r\n2\r\nbc\r\n0\r\nA: b\r\n\r\n")]
    {
        let all = format!("{message}next").into_bytes();
        for split in 0..message.len() {
            let (mut framing, mut body, mut first) = (start, Vec::new(), &all[..split]);
            assert_eq!(framing.read(&mut first, &mut body), Ok(false));
            let mut rest = &all[split - first.len()..];
            assert_eq!(framing.read(&mut rest, &mut body), Ok(true));
            assert_eq!((&body[..], rest), (&b"abc"[..], &b"next"[..]));
        }
    }
}

#[test]
fn each_coding_is_undone_up_to_a_size() {
    for (coding, packed) in [
        ("deflate", &b"\x78\x9c\x4b\x4c\x4a\x06\x00\x02\x4d\x01\x27"[..]),
        ("br", b"\x0b\x01\x80abc\x03"),
        ("zstd", b"\x28\xb5\x2f\xfd\x20\x03\x19\x00\x00abc"),
    ] {
        let codings = [coding.to_owned()];
        assert_eq!(decompressed(packed, &codings, 3), Some(b"abc".into()), "{coding}");
        assert_eq!(decompressed(packed, &codings, 2), None, "{coding}");
    }
    assert_eq!(decompressed(b"abc", &["compress".to_owned()], 9), None);
}

#[test]
fn a_url_keeps_its_target() {
    let parts = |url| Absolute::parse(url).map(|it| (it.host, it.port, it.target));
    assert_eq!(parts("https://Web:81/a/../{b}?c#d"), Some(("web".into(), Some(81), "/a/../{b}?c")));
    assert_eq!(parts("[::1]?to=http://a"), Some(("[::1]".into(), None, "?to=http://a")));
    for wrong in ["", "http://", "web:0", "web:x", "web:99999", "ftp://web", "a b"] {
        assert_eq!(parts(wrong), None, "{wrong}");
    }
}

#[test]
fn half_an_emoji_spoils_no_recording() {
    let text = r#"{"log": {"entries": [{"request": {"method": "GET", "url": "/"},
        "response": {"content": {"text": "\ud83d \ud83d\ude00 \\ud83d \ude00"}}}]}}"#;
    assert_eq!(
        har::read(text).unwrap().remove(0).unwrap().answer,
        "\u{fffd} 😀 \\ud83d \u{fffd}".as_bytes()
    );
}
