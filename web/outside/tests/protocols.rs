//! HTTP and SMTP, the answers of a manifest and of a recording, and the faults of providers.

use std::time::Duration;

use serde_json::json;
use stormglass_outside::{Answer, Config, Fault, Target};

use crate::{World, request};

const DEFAULT: &str =
    "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{}";

fn body(answer: &str) -> &str {
    answer.split_once("\r\n\r\n").expect("it has a head").1
}

fn config(answers: &[(&str, u16, &str)]) -> Config {
    let mut config = Config::default();
    for (target, status, body) in answers {
        config.answer(Target::parse(target).expect("it is valid"), Answer::text(*status, body));
    }
    config
}

#[test]
fn one_connection_carries_requests_in_any_portions() {
    let chunked = "POST /v1/charges/ch_12/refunds?a=1 HTTP/1.1\r\nHost: Pay.test:8080\r\nTransfer-Encoding: chunked\r\n\r\n\
                   2\r\nab\r\n1;x\r\nc\r\n0\r\nChecksum: 1\r\n\r\n";
    let all = [chunked, &request("GET /", "", ""), &request("PUT /oauth2/7", "", "d")].concat();
    for size in [1, 7, all.len()] {
        let mut world = World::new(Config::default());
        let session = &mut world.connect(8080);
        let parts = all.as_bytes().chunks(size).flat_map(|it| world.exchange(session, it, None));
        assert_eq!(String::from_utf8(parts.collect()), Ok(DEFAULT.repeat(3)));
        assert_eq!(world.lines[0], "POST pay.test/v1/charges/ch_12/refunds?a=1 abc → 200");
        assert_eq!(
            world.patterns(),
            ["POST pay.test/v1/charges/*/refunds", "PUT pay.test/oauth2/*"]
        );
        assert!(!session.is_ended());
    }
}

#[test]
fn the_head_of_a_request_decides_the_framing_of_its_answer() {
    let mut world = World::new(Config::default());
    let session = &mut world.connect(80);
    assert_eq!(world.say(session, &request("HEAD /", "", "")) + "{}", DEFAULT);
    let waiting = request("POST /", "Expect: 100-continue\r\nConnection: close\r\n", "x");
    let (head, rest) = waiting.split_at(waiting.len() - 1);
    assert_eq!(world.say(session, head), "HTTP/1.1 100 Continue\r\n\r\n");
    assert!(world.say(session, rest).contains("Connection: close") && session.is_ended());
}

#[test]
fn bad_requests_are_refused_with_their_reason() {
    for (text, reason) in [
        ("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", "it speaks another protocol than HTTP/1"),
        ("GET / HTTP/1.1\r\nUpgrade: WebSocket\r\n\r\n", "it asks for a WebSocket"),
        ("POST / HTTP/1.1\r\nContent-Length: -1\r\n\r\n", "invalid Content-Length"),
        ("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nxyz\r\n", "a chunk has no size"),
    ] {
        let mut world = World::new(Config::default());
        let session = &mut world.connect(80);
        assert!(world.say(session, text).starts_with("HTTP/1.1 400"));
        assert_eq!(session.take_problem(), Some(format!("port 80: {reason}")));
    }
    let huge = "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nffffffffffffffff\r\n";
    assert_eq!(World::new(Config::default()).call(huge, None), "");
}

#[test]
fn the_first_answer_that_fits_counts() {
    let mut world = World::new(config(&[
        ("POST pay.test/cards/*/charges", 402, "declined"),
        ("https://*.test/cards/*", 200, "{id} {id}"),
        ("other.test", 200, "other"),
    ]));
    assert_eq!(body(&world.call(&request("POST /cards/1/charges?x", "", ""), None)), "declined");
    assert_eq!(world.call(&request("GET /cards", "", ""), None), DEFAULT);
    assert!(world.patterns().is_empty());
    let answers = [(); 2].map(|()| world.call(&request("GET /cards/1/charges", "", ""), None));
    let ids = answers.each_ref().map(|it| body(it).split_once(' ').expect("it has two"));
    assert!(ids[0].0 == ids[0].1 && ids[0].0 != ids[1].0 && ids[0].0.parse::<u64>().is_ok());
}

#[test]
fn bad_targets_and_headers_are_refused() {
    for text in ["", "/path", "post a.test", "POST  a.test", "a.test:x", "a.test:0", "a.test/?q=1"]
    {
        assert!(Target::parse(text).is_err(), "{text}");
    }
    for (name, value) in [("a b", ""), ("Content-Length", "1"), ("a", "b\r\nc: d")] {
        assert!(Answer::text(200, "").set_header(name, value).is_err(), "{name}");
    }
}

#[test]
fn a_recording_gives_its_closest_answer() {
    let entry = |url: &str, status: u16, content| {
        let headers =
            [":status", "content-encoding", "etag"].map(|it| json!({ "name": it, "value": "x" }));
        json!({ "request": { "method": "GET", "url": url }, "response": { "status": status, "headers": headers, "content": content } })
    };
    let entries = [
        entry("https://pay.test/users/1", 304, json!({})),
        entry("https://pay.test/users/1", 200, json!({ "text": "one" })),
        entry("https://pay.test/users/2?a", 200, json!({ "text": "two" })),
        entry(
            "https://pay.test:7443/users/2?b",
            200,
            json!({ "text": "Yg==", "encoding": "base64" }),
        ),
        entry("data:text/plain,x", 200, json!({})),
        json!(null),
    ];
    let mut config = config(&[("pay.test/users/4", 200, "own")]);
    config
        .add_recording(&json!({ "log": { "entries": entries } }).to_string())
        .expect("it is valid");
    assert!(config.ports().contains(&7443));
    assert!(config.add_recording("{}").is_err() && config.add_recording("<").is_err());
    let mut world = World::new(config);
    let mut get = |path: &str| world.call(&request(&format!("GET /users/{path}"), "", ""), None);
    assert_eq!(get("3"), "HTTP/1.1 200 OK\r\netag: x\r\nContent-Length: 3\r\n\r\none");
    for (path, wanted) in [("2?b", "b"), ("2?c", "two"), ("4", "own"), ("me", "{}")] {
        assert_eq!(body(&get(path)), wanted);
    }
}

#[test]
fn refusals_come_before_the_effect_and_other_faults_after_it() {
    let (mut world, charge) = (World::new(Config::default()), request("POST /charges", "", ""));
    assert!(world.call(&charge, Some(Fault::RateLimit)).starts_with("HTTP/1.1 429"));
    assert!(world.call(&charge, Some(Fault::Unavailable)).starts_with("HTTP/1.1 503"));
    assert!(world.patterns().is_empty());
    assert_eq!(world.call(&charge, Some(Fault::LostAnswer)), "");
    let (session, delay) = (&mut world.connect(80), Duration::from_secs(9));
    assert_eq!(world.exchange(session, charge.as_bytes(), Some(Fault::LateAnswer(delay))), b"");
    assert_eq!((world.patterns().len(), session.deadline()), (2, Some(world.now + delay)));
    world.providers.release(session);
    assert_eq!(session.output(), DEFAULT.as_bytes());
}

#[test]
fn a_known_idempotency_key_gets_the_first_answer() {
    for (header, json) in [("Idempotency-Key: KEY\r\n", ""), ("", r#"{"idempotencyKey":"KEY"}"#)] {
        let mut world = World::new(config(&[("pay.test", 200, "{id}")]));
        let charge =
            |key| request("POST /charges", &header.replace("KEY", key), &json.replace("KEY", key));
        world.call(&charge("a"), Some(Fault::RateLimit));
        let [first, other, again] = ["a", "b", "a"].map(|key| world.call(&charge(key), None));
        assert!(first == again && first != other && first.starts_with("HTTP/1.1 200"));
        assert_eq!(world.patterns().len(), 2);
    }
}

#[test]
fn a_provider_without_state_refuses_a_condition_unless_the_manifest_answers() {
    let of_table = "Authorization: a/dynamodb/aws4_request\r\n";
    for (line, headers, body, status) in [
        ("PUT /a", "If-Match: 1\r\n", "", "501"),
        ("PUT /a", "If-None-Match: *\r\n", "", "501"),
        ("POST /a?ifGenerationMatch=0", "", "", "501"),
        ("POST /", of_table, r#"{"Put": {"ConditionExpression": "a = 1"}}"#, "501"),
        ("POST /", of_table, r#"{"KeyConditionExpression": "a = 1"}"#, "200"),
        ("GET /a", "If-None-Match: 1\r\n", "", "200"),
        ("PUT /own", "If-Match: 1\r\n", "", "412"),
    ] {
        let mut world = World::new(config(&[("pay.test/own", 412, "")]));
        assert_eq!(
            &world.call(&request(line, headers, body), None)[9..12],
            status,
            "{line} {body}"
        );
        assert_eq!(world.providers.refusals().len(), usize::from(status == "501"));
    }
}

#[test]
fn mail_is_taken_after_any_login() {
    let mut world = World::new(Config::default());
    let session = &mut world.connect(25);
    for (line, code) in [
        ("EHLO me", "220 outside ESMTP\r\n250-outside\r\n250-STARTTLS"),
        ("auth login", "334"),
        ("dXNlcg==", "334"),
        ("cGFzcw==", "235"),
        ("AUTH PLAIN AGEAYg==", "235"),
        ("DATA", "503"),
        ("MAIL FROM:<me@shop.test>", "250"),
        ("RCPT TO:<ann@a.test> NOTIFY=NEVER", "250"),
        ("RCPT TO: bob@b.test", "250"),
        ("DATA", "354"),
        (
            "subject: Your =?utf-8?q?caf=C3=A9_?=\r\n =?utf-8?B?b3JkZXI=?=\r\n\r\nQUIT\r\n..\r\n.",
            "250",
        ),
        ("VRFY x", "502"),
        ("QUIT", "221"),
    ] {
        assert!(world.say(session, &format!("{line}\r\n")).starts_with(code), "{line}");
    }
    assert_eq!(world.lines, ["mail to ann@a.test, bob@b.test: Your café order → 250"]);
    assert!(world.patterns() == ["mail"] && session.is_ended());
}
