//! The names of packets by their protocols, and the form in which data is shown.

use httlib_hpack::Encoder;
use stormglass_decoders::protocols::Dialogue;
use stormglass_decoders::protocols::http2::{Http2, PREFACE};
use stormglass_decoders::shown::shown;
use stormglass_machine::internal::{Numbers, without_numbers};

/// Both sides of a connection.
struct Both(Dialogue, Dialogue);

impl Both {
    fn new() -> Both {
        let mut service = Dialogue::default();
        service.names_replies = true;
        Both(Dialogue::default(), service)
    }

    fn asks(&mut self, bytes: impl AsRef<[u8]>) -> &'static str {
        let name = self.0.name_request(bytes.as_ref());
        self.1.request = name.or(self.1.request);
        self.1.hear(bytes.as_ref());
        name.unwrap_or_default()
    }

    fn answers(&mut self, bytes: impl AsRef<[u8]>) -> &'static str {
        self.1.name_response(bytes.as_ref()).unwrap_or_default()
    }
}

#[test]
fn http_is_named_by_route_and_status() {
    let mut both = Both::new();
    let order = "GET /v2/orders/17?full=1 HTTP/1.1\r\nhost: a\r\n\r\n";
    assert_eq!(both.asks(order), "GET /v2/orders/#");
    assert_eq!(both.asks("POST / HTTP/1.1\r\n\r\n"), "POST /");
    assert_eq!(both.asks("a body"), "");
    assert_eq!(both.answers("HTTP/1.1 404 Not Found\r\n"), "HTTP 404 for POST /");
    let long = format!("GET /{} HTTP/1.1\r\n", "a".repeat(99));
    assert_eq!(both.asks(long).len(), 64);
}

#[test]
fn similar_messages_of_http_get_their_own_names() {
    let mut both = Both::new();
    for (path, status) in [("/a", 200), ("/a", 200), ("/a", 201), ("/ab", 201), ("/a", 201)] {
        assert_eq!(both.asks(format!("GET {path} HTTP/1.1\r\n")), format!("GET {path}"));
        let name = both.answers(format!("HTTP/1.1 {status} OK\r\n"));
        assert_eq!(name, format!("HTTP {status} for GET {path}"));
        assert_eq!((both.asks("GET /a HTTP/1"), both.answers("HTTP/1.1 20")), ("", ""));
    }
}

#[test]
fn a_response_of_grpc_is_named_by_the_call_of_its_stream() {
    let frame = |kind: u8, stream: u8, content: &[u8]| {
        [&[0, 0, content.len() as u8, kind, 4, 0, 0, 0, stream], content].concat()
    };
    let call = |stream, path: &str| {
        let mut block = Vec::new();
        for (name, value) in [(":method", "POST"), (":path", path)] {
            let header = (name.as_bytes().to_vec(), value.as_bytes().to_vec(), 0);
            Encoder::default().encode(header, &mut block).unwrap();
        }
        frame(1, stream, &block)
    };
    let mut both = Both::new();
    assert_eq!(both.asks(PREFACE), "");
    assert_eq!(both.asks(call(1, "/grpc.health.v1.Health/Watch")), "Health/Watch");
    assert_eq!(both.asks(call(3, "/orders/17")), "POST /orders/#");
    let ping = frame(6, 0, &[0; 8]);
    assert_eq!(both.answers(&ping), "");
    assert_eq!(both.answers([ping, frame(0, 1, b"x")].concat()), "response for Health/Watch");
}

#[test]
fn redis_is_named_by_command_and_error() {
    let (mut both, set) = (Both::new(), "*3\r\n$3\r\nset\r\n$1\r\na\r\n$1\r\nb\r\n");
    assert_eq!(both.asks(set), "SET");
    assert_eq!(both.answers("+OK\r\n"), "reply for SET");
    assert_eq!(both.answers("-READONLY not a master\r\n"), "READONLY for SET");
    both.asks("*1\r\n$5\r\nPSYNC\r\n");
    assert_eq!(both.answers(set), "pushed SET");
    both.1.names_replies = false;
    assert_eq!(both.answers("+OK\r\n"), "");
}

#[test]
fn nats_is_named_by_operation_and_subject() {
    let mut both = Both::new();
    assert_eq!(both.answers("INFO {}\r\n"), "INFO");
    assert_eq!(both.asks("CONNECT {}\r\nPING\r\n"), "CONNECT");
    assert_eq!(both.asks("PUB orders.17 _INBOX.x 1\r\na\r\n"), "PUB orders");
    assert_eq!(both.asks("RMSG $SYS $NRG.AE.S-R3F-x 1\r\na\r\n"), "RMSG $NRG.AE");
    assert_eq!(both.answers("HMSG _INBOX.ABC 2 12 12\r\n"), "HMSG _INBOX");
    assert_eq!(both.answers("the rest of a payload"), "");
}

#[test]
fn postgres_is_named_by_message_and_verb() {
    let message = |kind: u8, content: &str| {
        [&[kind, 0, 0, 0, content.len() as u8 + 4], content.as_bytes()].concat()
    };
    let mut both = Both::new();
    assert_eq!(both.asks([0, 0, 0, 8, 4, 210, 22, 47]), "SSLRequest");
    assert_eq!(both.answers("N"), "");
    assert_eq!(both.asks([0, 0, 0, 9, 0, 3, 0, 0, 0]), "StartupMessage");
    assert_eq!(both.asks(message(b'Q', " insert into t\0")), "Query INSERT");
    assert_eq!(both.asks(message(b'P', "s0\0select 1\0")), "Parse SELECT");
    let rows = [message(b'D', "row"), message(b'C', "SELECT 1\0"), message(b'Z', "I")];
    assert_eq!(both.answers(rows.concat()), "CommandComplete SELECT");
    assert_eq!(both.answers(message(b'E', "SERROR\0C40001\0\0")), "ErrorResponse 40001");
}

const HEADERS: u8 = 1;
const CONTINUATION: u8 = 9;
const END_HEADERS: u8 = 0x4;

/// With the table and Huffman codes, as real clients do.
const FLAGS: u8 =
    Encoder::BEST_FORMAT | Encoder::WITH_INDEXING | Encoder::HUFFMAN_NAME | Encoder::HUFFMAN_VALUE;

fn frame(kind: u8, flags: u8, contents: &[u8]) -> Vec<u8> {
    let length = (contents.len() as u32).to_be_bytes();
    [&length[1..], &[kind, flags, 0, 0, 0, 1], contents].concat()
}

#[test]
fn requests_are_found_however_the_bytes_are_cut() {
    let mut encoder = Encoder::with_dynamic_size(4096);
    let mut headers = |path: &str| {
        let mut block = Vec::new();
        for (name, value) in [(":method", "POST"), (":path", path)] {
            let header = (name.as_bytes().to_vec(), value.as_bytes().to_vec(), FLAGS);
            encoder.encode(header, &mut block).unwrap();
        }
        block
    };
    let (first, second) = (headers("/log.Raft/Append"), headers("/log.Raft/Append"));
    assert!(second.len() < first.len(), "the second request uses the table");
    let (begin, end) = second.split_at(1);
    let all = [
        PREFACE.to_vec(),
        frame(4, 0, &[0; 12]),
        frame(HEADERS, END_HEADERS, &first),
        frame(0, 1, &[7; 100]),
        frame(HEADERS, 0, begin),
        frame(CONTINUATION, END_HEADERS, end),
    ]
    .concat();
    for length in [1, 2, 7, 60, all.len()] {
        let mut connection = Http2::begins(PREFACE).unwrap();
        let mut found = Vec::new();
        all.chunks(length).for_each(|part| connection.read(part, |it| found.push(it)));
        assert_eq!(found.len(), 2, "{length}");
        assert!(found.iter().all(|request| request.path == b"/log.Raft/Append"));
    }
    assert!(Http2::begins(b"GET / HTTP/1.1\r\n").is_none());
}

#[test]
fn text_is_quoted_and_other_data_is_hexadecimal() {
    assert_eq!(shown(b"{\"a\": 1}\n\0"), r#""{"a": 1}\n\x00""#);
    assert_eq!(shown(&42_u64.to_le_bytes()), "<2a 00×7>");
    assert_eq!(shown(b""), "\"\"");
}

#[test]
fn numbers_are_whole_words_except_in_the_names_of_stored_logs() {
    for (text, by_words, by_digits) in [
        ("/wal/00012.log", "/wal/#.log", "/wal/#.log"),
        ("/db/v2a3/1.2", "/db/#/#", "/db/v#a#/#.#"),
        (
            "at 12:30:01.5 to 10.0.0.1:80, größe",
            "at # to #, größe",
            "at #:#:#.# to #.#.#.#:#, größe",
        ),
        ("job 3f2a-abcd-77-retry", "job #-retry", "job #f#a-abcd-#-retry"),
    ] {
        let plain = |numbers| without_numbers(text.as_bytes(), numbers);
        assert_eq!([Numbers::Words, Numbers::Digits].map(plain), [by_words, by_digits]);
    }
}

#[test]
fn the_frames_of_an_old_v8_get_their_own_lines() {
    let frames = [
        "Object.openSync (node:fs:596:26)",
        "Array.forEach (<anonymous>)",
        "/app/(shop)/v2/a.js:10:17",
        "save2 (/app/(shop)/a.js:2:17)",
        "async /app/a.js:3:16",
    ];
    for stack in [frames.concat(), frames.join("\n")] {
        let lines = stormglass_decoders::stacks::with_line_breaks(&stack);
        assert_eq!(Vec::from_iter(lines.lines()), frames);
    }
}
