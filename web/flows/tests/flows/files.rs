//! The HAR files of different tools, and broken ones.

use std::sync::Arc;

use serde_json::json;
use stormglass_flows::{Flow, Replay};

use crate::{User, entry, har, recorded};

#[test]
fn only_requests_to_the_application_are_steps() {
    let flow = recorded(&[
        ("GET http://localhost:5173/", "200"),
        ("GET /app.js", "200"),
        ("GET /logo | Sec-Fetch-Dest: image", "404"),
        ("OPTIONS /checks | Access-Control-Request-Method: POST", "204"),
        ("GET wss://localhost:3000/live", "101"),
        ("GET /events", "200 | Content-Type: text/event-stream"),
        ("GET /cancelled", "-1"),
        ("POST https://stats.example/a?api_key=abcdefgh", "200"),
        ("POST https://stats.example/b", "200"),
        ("GET data:text/plain,a", "200"),
        (
            "POST /checks/12/pause/ | :authority: a | Accept-Encoding: br | Authorization: Bearer hunter22",
            "200",
        ),
    ]);
    assert_eq!(
        Vec::from_iter(flow.steps().iter().map(|step| step.label())),
        ["POST /checks/{id}/pause/"]
    );
    let dropped =
        Vec::from_iter(flow.dropped().iter().map(|it| format!("{} {:?}", it.label, it.obstacle)));
    let others = ["GET localhost:5173 OtherOrigin", "POST stats.example OtherOrigin"];
    assert_eq!(
        dropped[..3],
        ["GET /cancelled NoAnswer", "GET /events Stream", "GET /live WebSocket"]
    );
    assert_eq!(dropped[3..], others);
    assert!(flow.dropped().iter().all(|it| !it.is_write));
    let request = "POST /checks/12/pause/ | Host: web:8000 | Authorization: Bearer hunter22 | Content-Length: 0 || ";
    assert_eq!(User::of(&flow).request(), request);
    assert_eq!(
        Vec::from_iter(flow.secrets().iter().map(ToString::to_string)),
        [
            "entry 8 (POST https://stats.example/a): the parameter `api_key`",
            "entry 11 (POST https://localhost:3000/checks/{id}/pause/): the header `Authorization`",
        ]
    );
}

#[test]
fn a_file_may_have_a_byte_order_mark_base64_fields_and_any_order() {
    let mut first = entry("POST /items", "201");
    first["startedDateTime"] = json!("2026-01-01T00:00:01Z");
    first["response"]["content"] = json!({ "encoding": "base64", "text": "eyJpZCI6IDd9" });
    let mut second = entry("POST /items/7", "302");
    second["startedDateTime"] = json!("2026-01-01T00:00:02Z");
    second["response"]["redirectURL"] = json!("/done");
    second["request"]["postData"] = json!({ "mimeType": "application/x-www-form-urlencoded", "params": [{ "name": "a", "value": "b&c" }] });
    let flow =
        Flow::from_har("test", &format!("\u{feff}{}", har(&[second, first]))).expect("it is valid");
    let mut user = User::of(&flow);
    user.sends(&[], r#"201 || {"id": 8}"#);
    assert_eq!(user.difference("302 | Location: /"), "a redirect to / instead of /done");
    user.sends(&["POST /items/8 ", "|| a=b%26c"], "302 | Location: /done");
}

#[test]
fn an_upload_gets_a_file_if_the_browser_has_left_it_out() {
    let text = "--b\r\nContent-Disposition: form-data; name=\"title\"\r\n\r\nHoliday\r\n\
                --b\r\nContent-Disposition: form-data; name=\"f\"; filename=\"a.png\"\r\nContent-Type: image/png\r\n\r\n\r\n--b--\r\n";
    let fields = json!([{ "name": "title", "value": "Holiday" }, { "name": "f", "fileName": "a.png", "contentType": "image/png" }]);
    for body in [json!({ "text": text }), json!({ "params": fields })] {
        let mut upload =
            entry("POST /photos | Content-Type: multipart/form-data; boundary=b", "200");
        upload["request"]["postData"] = body;
        let flow = Flow::from_har("test", &har(&[upload])).expect("it is valid");
        User::of(&flow).sends(
            &["\r\n\r\n<0>\r\n--b\r\n", "image/png\r\n\r\n\u{fffd}PNG", "\r\n--b--\r\n"],
            "200",
        );
    }
}

#[test]
fn an_error_names_the_entry_and_the_fix() {
    let good = entry("GET /", "200");
    for (text, parts) in [
        ("[]".to_owned(), ["this is not a HAR file", "stormglass record"]),
        (
            har(&[good.clone(), json!({ "request": { "method": "GET" } })]),
            ["entry 2: missing field `url`", "Save"],
        ),
        (har(&[entry("GET /a.css", "200")]), ["no answered request", "Start to record"]),
        (
            har(&[good, entry("POST /a | Content-Length: 5", "200")]),
            ["entry 2 (POST /a)", "lacks the body"],
        ),
        (har(&vec![entry("POST /a", "200"); 1001]), ["1001 steps", "shorter"]),
    ] {
        let error = Flow::from_har("test", &text).expect_err(parts[0]).to_string();
        assert!(parts.iter().all(|part| error.contains(part)), "{error}");
    }
}

#[test]
fn no_damaged_message_panics() {
    let request = r#"POST /é/12345678?é=%E9 | Cookie: é=é | Authorization: Basic é || {"name": "ébène é", "a": ["é1é2é3é4é5é6"]}"#;
    for answer in [
        r#"200 | Location: /é/12345678 || <a href="/é/12345678" é='&#xé;' =é>ébène é é1é2é3é4é5é6<é"#,
        r#"200 | Set-Cookie: é=é; Path=é || {"é": [{"id": 12345678, "é\"": "ébène é"}], "b": "é1é2é3é4é5é6"}"#,
    ] {
        let cuts = |text: &'static str| text.char_indices().skip(8).map(move |(at, _)| &text[..at]);
        let pairs =
            cuts(request).map(|cut| (cut, answer)).chain(cuts(answer).map(|cut| (request, cut)));
        for (cut_request, cut_answer) in pairs {
            let flow = recorded(&[("POST /a || name=ébène+é", cut_answer), (cut_request, answer)]);
            let mut user = User(Replay::new(Arc::new(flow), 3));
            user.gets(cut_answer);
            user.request();
        }
    }
}

#[test]
fn a_step_knows_its_operation() {
    for (body, name) in [
        (r#"{"operationName":"Pay","query":"mutation A { a }"}"#, Some("Pay")),
        (r#"{"operationName":null,"query":"mutation Pay($a: Int) { a }"}"#, Some("Pay")),
        (r#"{"query":"mutation { pay(id: 1) }"}"#, Some("pay")),
        (r#"{"jsonrpc":"2.0","method":"cart.add"}"#, Some("cart.add")),
        (r#"{"query":"green {tea}","method":"card"}"#, None),
    ] {
        assert_eq!(
            recorded(&[(&format!("POST /a || {body}"), "200")]).steps()[0].operation(),
            name
        );
    }
}

#[test]
fn titles_in_other_scripts_are_fresh() {
    for title in ["Зелёный чай", "おいしい緑茶", "绿茶", "녹차", "شاي أخضر", "Τσάι βουνού"]
    {
        let flow = std::sync::Arc::new(recorded(&[(
            &format!(r#"POST /a || {{"title":"{title}"}}"#),
            "201",
        )]));
        let all = (0..200)
            .flat_map(|number| stormglass_flows::Replay::new(flow.clone(), number).fresh_values());
        let all = std::collections::BTreeSet::from_iter(all);
        assert!(
            all.len() == 200 && all.iter().all(|it| it != title && it.len() == title.len()),
            "{all:?}"
        );
    }
}

#[test]
fn another_port_of_the_host_may_change_the_data() {
    let flow = recorded(&[
        ("POST /a", "200"),
        ("POST /b", "200"),
        ("GET wss://localhost:4000/live", "101"),
        ("POST https://localhost:4000/upload", "200"),
        ("GET wss://chat.example/live", "101"),
    ]);
    let describe =
        |it: &stormglass_flows::Dropped| format!("{} {:?} {}", it.label, it.obstacle, it.is_write);
    assert_eq!(
        Vec::from_iter(flow.dropped().iter().map(describe)),
        [
            "GET chat.example OtherOrigin false",
            "GET localhost:4000 WebSocket false",
            "POST localhost:4000 OtherOrigin true"
        ]
    );
}
