//! Calls of gRPC and other streams of HTTP/2.

use httlib_hpack::Encoder;
use stormglass_conversations::{Conversation, Undecoded};
use stormglass_decoders::protocols::http2::PREFACE;

use crate::support::{describe_call, read_damaged};

const END_STREAM: u8 = 1;
const END_HEADERS: u8 = 4;

fn frame(kind: u8, flags: u8, stream: u32, content: &[u8]) -> Vec<u8> {
    let length = (content.len() as u32).to_be_bytes();
    [&length[1..], &[kind, flags], &stream.to_be_bytes(), content].concat()
}

fn headers(stream: u32, flags: u8, fields: &[(&str, &str)]) -> Vec<u8> {
    let mut block = Vec::new();
    for (name, value) in fields {
        let field = (name.as_bytes().to_vec(), value.as_bytes().to_vec(), 0);
        Encoder::default().encode(field, &mut block).unwrap();
    }
    frame(1, flags | END_HEADERS, stream, &block)
}

fn call(stream: u32, path: &str) -> Vec<u8> {
    headers(stream, 0, &[(":method", "POST"), (":path", path)])
}

fn data(stream: u32) -> Vec<u8> {
    frame(0, 0, stream, b"hello to you, and to all others who read this")
}

fn answer(stream: u32, status: &str) -> Vec<u8> {
    let trailers = headers(stream, END_STREAM, &[("grpc-status", status)]);
    [headers(stream, 0, &[(":status", "200")]), data(stream), trailers].concat()
}

fn settings() -> Vec<u8> {
    frame(4, 0, 0, &[0; 6])
}

/// Each segment with true for the server's, and its description.
fn session() -> Vec<(Vec<u8>, bool, &'static str)> {
    vec![
        (settings(), true, " [] Nothing"),
        ([PREFACE, &settings()].concat(), false, " [] Nothing continues"),
        (call(1, "/shop.Jobs/Poll"), false, "Jobs/Poll [1] Unknown"),
        (data(1), false, "Jobs/Poll [] Unknown continues"),
        ([call(3, "/shop.Pay/Charge"), data(3)].concat(), false, "Pay/Charge [3] Unknown"),
        (frame(6, 0, 0, &[0; 8]), true, " [] Nothing"),
        (answer(3, "0"), true, "reply to Pay/Charge [3] Unknown Done"),
        (data(1), true, "reply to Jobs/Poll [] Unknown continues"),
        (data(1), false, "Jobs/Poll [1] Unknown"),
        (answer(1, "14"), true, "reply to Jobs/Poll [1] Unknown Refused"),
        (headers(5, 0, &[(":method", "GET"), (":path", "/a/17")]), false, "GET /a/# [5] Nothing"),
        (
            headers(5, END_STREAM, &[(":status", "404")]),
            true,
            "reply to GET /a/# [5] Nothing Http(404)",
        ),
    ]
}

#[test]
fn each_answer_belongs_to_the_call_of_its_stream() {
    // Either side may write first.
    for skipped in [0, 1] {
        let mut conversation = Conversation::default();
        for (bytes, is_reply, expected) in &session()[skipped..] {
            assert_eq!(describe_call(&conversation.read(bytes, *is_reply)), *expected);
        }
        assert_eq!(conversation.undecoded(), None);
    }
}

#[test]
fn a_call_is_in_one_segment_wherever_the_stream_is_cut() {
    let all = [PREFACE, &call(1, "/shop.Pay/Charge"), &data(1)].concat();
    for length in 1..all.len() {
        let mut conversation = Conversation::default();
        let messages = all.chunks(length).map(|it| conversation.read(it, false));
        let calls = messages.filter(|it| !it.is_continuation()).filter_map(|it| it.name());
        assert_eq!(Vec::from_iter(calls), ["Pay/Charge"], "{length}");
    }
}

#[test]
fn stored_logs_keep_the_words_of_an_unknown_protocol() {
    let (mut known, mut unknown) = (Conversation::default(), Conversation::default());
    unknown.read(b"?\n", false);
    unknown.read(b"?\n", true);
    for (bytes, is_reply, _) in &session()[1..] {
        let words = |it: &mut Conversation| it.read(bytes, *is_reply).operation().words;
        assert_eq!(words(&mut known), words(&mut unknown));
    }
    assert_eq!([known.undecoded(), unknown.undecoded()], [None, Some(Undecoded::Protocol)]);
}

#[test]
fn a_call_whose_headers_cannot_be_read_ends_the_decoding() {
    let mut conversation = Conversation::default();
    let message = conversation.read(&[PREFACE, &frame(1, END_HEADERS, 1, &[0xfe])].concat(), false);
    assert!(message.meaning().is_effect());
    assert_eq!(conversation.undecoded(), Some(Undecoded::Protocol));
}

#[test]
fn damaged_frames_cause_no_panic() {
    read_damaged(&Vec::from_iter(session().into_iter().map(|it| (it.0, it.1))));
}
