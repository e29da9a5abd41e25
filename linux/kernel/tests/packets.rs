//! The data of packets as summaries show it.

use stormglass_decoders::secrets::{
    Mask, add_secret, in_base64, piece_without_secrets, without_secrets,
};
use stormglass_kernel::{Packet, Segment};
use stormglass_machine::Rng;

fn brief(bytes: &[u8], (from, to): (u16, u16)) -> Option<String> {
    let segment = Segment::Data { connection: 0, nth: 0, bytes: bytes.to_vec() };
    Some(Packet { from, to, segment, kind: "data", plane: "port 80" }.data_in_brief()?.0)
}

const REQUEST: (u16, u16) = (40_000, 80);
const REPLY: (u16, u16) = (80, 40_000);

/// Messages of PostgreSQL, each given by its type and then its content.
fn postgres(messages: &[&[u8]]) -> Vec<u8> {
    let framed = |it: &&[u8]| [&it[..1], &(it.len() as u32 + 3).to_be_bytes(), &it[1..]].concat();
    messages.iter().flat_map(framed).collect()
}

fn samples() -> Vec<(Vec<u8>, (u16, u16), &'static str)> {
    let bind = b"B\0s\0\0\0\0\x03\0\0\0\x01a\xff\xff\xff\xff\0\0\0\x02\x01\x01";
    vec![
        (b"*2\r\n$3\r\nGET\r\n$2\r\n$1\r\n*1\r\n$4\r\nEXEC\r\n".into(), REQUEST, "GET $1; EXEC"),
        (b"*2\r\n$3\r\nGET\r\n$5\r\n\x93\xa3job\r\n".into(), REQUEST, "GET ·job"),
        (b"*2\r\n$4\r\nauth\r\n$6\r\nsecret\r\n".into(), REQUEST, "auth (password)"),
        (b"$-1\r\n:7\r\n-ERR no\r\n".into(), REPLY, "nil; 7; -ERR no"),
        (b"PUT /a HTTP/1.1\r\nhost: b\r\n\r\n7".into(), REQUEST, "PUT /a 7"),
        (b"HTTP/1.0 404 Not Found\r\nserver: b\r\n\r\n".into(), REPLY, "404 Not Found"),
        (
            b"HTTP/1.1 200\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n".into(),
            REPLY,
            "200 a",
        ),
        (b"add 1\r\n".into(), REQUEST, "add 1"),
        (
            postgres(&[&[
                &b"QSELECT t.a, "[..],
                &b"\"t\".\"b\" AS c, ".repeat(40),
                b"t.z FROM t WHERE a IN (1, 2, 3, 4) AND b = 'w, x, y, z'\0",
            ]
            .concat()]),
            REQUEST,
            "SELECT t.a, …, t.z FROM t WHERE a IN (1, 2, 3, 4) AND b = 'w, x, y, z'",
        ),
        (postgres(&[b"QSELECT 1\n  FROM t\0"]), REQUEST, "SELECT 1 FROM t"),
        (
            postgres(&[b"Ps\0SELECT $1\0\0\0", bind, b"S"]),
            REQUEST,
            "SELECT $1; EXECUTE s(a, NULL, 257)",
        ),
        (postgres(&[b"D\0\x01\0\0\0\x017", b"CSELECT 1\0", b"ZI"]), REPLY, "row (7); SELECT 1"),
        (postgres(&[b"ESERROR\0C40001\0Mtry again\0Fa.c\0\0"]), REPLY, "ERROR 40001 try again"),
        (b"\x07\0\0\0\x03COMMIT".into(), REQUEST, "COMMIT"),
    ]
}

#[test]
fn known_protocols_lose_their_framing() {
    for (bytes, ports, expected) in samples() {
        assert_eq!(brief(&bytes, ports), Some(format!("\"{expected}\"")));
    }
    assert_eq!(brief(&postgres(&[b"psecret\0"]), REQUEST), None);
}

#[test]
fn of_other_data_only_long_binary_parts_are_shortened() {
    let mixed = b"\0\0\x01(\x02\x03PUT\x1a&/0/members\0\0\0";
    for (bytes, expected) in [
        (&b"GET / HTTP/1.1\r\nho"[..], r#"data "GET / HTTP/1.1\r\nho""#),
        (&42_u64.to_le_bytes(), "data <2a 00×7>"),
        (&[1, 2].repeat(150), "data <300 bytes>"),
        (mixed, r#"data "·PUT·&/0/members·""#),
    ] {
        assert_eq!(brief(bytes, REQUEST).as_deref(), Some(expected));
    }
}

#[test]
fn damaged_data_stays_on_one_line() {
    let (mut rng, samples) = (Rng::new(0, "packets", 0), samples());
    for _ in 0..5_000 {
        let (mut bytes, ports, _) = rng.pick(&samples).clone();
        let [changed, end] = [1, 2].map(|times| rng.below(times * bytes.len() as u64) as usize);
        bytes[changed] = rng.below(256) as u8;
        bytes.truncate(end);
        assert!(!brief(&bytes, ports).unwrap_or_default().contains(char::is_control), "{bytes:?}");
    }
}

#[test]
fn a_secret_is_hidden_wherever_packets_cut_it() {
    // All tests of this process share the secrets, so these have letters that no other test sends.
    let secret = "ÀÁÂÃÄÅÆÇ";
    add_secret(secret);
    let data = format!("auth {secret}\n").into_bytes();
    let visible = |bytes: &[u8]| {
        let segment = Segment::Data { connection: 0, nth: 0, bytes: bytes.to_vec() };
        let packet = Packet { from: 40_000, to: 80, segment, kind: "data", plane: "port 80" };
        let masked = piece_without_secrets(bytes);
        let text = format!("{packet:?}");
        assert_eq!(text.contains('*') || text.contains("2a"), masked != bytes, "{text}");
        masked.iter().filter(|it| !it.is_ascii()).count()
    };
    for first in 1..data.len() {
        for second in first..data.len() {
            let pieces = [&data[..first], &data[first..second], &data[second..]];
            assert!(pieces.map(visible).iter().sum::<usize>() <= 4, "{first}, {second}");
        }
    }
    assert_eq!(data.chunks(1).map(visible).sum::<usize>(), 0);
    assert_eq!(brief(&data, REQUEST).unwrap(), r#""auth ****************""#);
    assert_eq!(without_secrets("Ã".as_bytes()), "Ã".as_bytes(), "a name is no piece");
}

#[test]
fn the_credentials_of_a_url_are_hidden_also_after_their_decoding() {
    for (url, sent) in [
        ("zz://j:JJ%40J%2fJJ%@z/z", "JJ@J/JJ%"),
        ("zz://j:QQQ@Q/Q@z/z?j=j@z", "QQQ@Q/Q"),
        ("zz://z/j/XXXXXX7XXXXXX?j=j", "XXXXXX7XXXXXX"),
        ("zz://VVV%C3%A9V@z", "VVVéV"),
        ("zz://z?j=j&jj=WW+W%26WW", "WW W&WW"),
    ] {
        add_secret(url);
        let hidden = without_secrets(format!("a {sent} b").as_bytes());
        assert_eq!(hidden, format!("a {} b", "*".repeat(sent.len())).as_bytes(), "{url}");
    }
}

#[test]
fn a_secret_is_hidden_in_each_encoding_of_a_client() {
    let (secret, mut mask) = ("k y+\"/\n\u{1}é=", Mask::default());
    mask.add(secret);
    in_base64(secret).iter().for_each(|it| mask.add(it));
    for (sent, shown) in [
        ("?k%20y%2B%22%2F%0A%01%C3%A9%3D&", "?*****************************&"),
        ("/k%20y+\"/%20%01%C3%A9=&", "/*********************&"),
        (r#""k y+\"/\n\u0001é=""#, r#""******************""#),
        // `a:`, `an:` and `ann:` precede it.
        ("YTprIHkrIi8KAcOpPQ==", "YTp**************Q=="),
        ("YW46ayB5KyIvCgHDqT0=", "YW46**************0="),
        ("YW5uOmsgeSsiLwoBw6k9", "YW5uOm**************"),
    ] {
        assert_eq!(mask.text(sent), shown);
    }
}
