//! The lines of JSON that programs read and write: requests, answers and assertions.

use serde_json::{Value, json};
use stormglass_checkers::Step;
use stormglass_checkers::internal::{Answer, Request, Text};
use stormglass_machine::RequestId;
use stormglass_manifest::tested::{Assertions, Session, fill_in};
use stormglass_process::internal::Protocol as _;
use stormglass_simulator::{Counters, Violation};

#[test]
fn a_listed_request_gets_its_number() {
    let mut request = json!({ "id": "{number}", "items": [{ "name": "item-{number}" }, 3] });
    fill_in(&mut request, 7);
    assert_eq!(request, json!({ "id": 7, "items": [{ "name": "item-7" }, 3] }));
}

fn line(kind: &str, [hit, must_hit, condition]: [bool; 3]) -> String {
    let assertion = json!({
        "id": "a", "message": "a", "assert_type": kind, "hit": hit, "must_hit": must_hit,
        "condition": condition, "location": { "file": "api.py", "begin_line": 4 },
        "details": { "x": 2 },
    });
    json!({ "antithesis_assert": assertion }).to_string()
}

#[test]
fn each_kind_fails_and_is_met_as_in_the_sdks() {
    // The flags are `hit`, `must_hit` and `condition`.
    for (kind, flags, fails, is_met) in [
        ("always", [true, true, true], false, true),
        ("always", [true, true, false], true, false),
        ("always", [true, false, false], true, false),
        ("always", [false, true, false], false, false),
        ("sometimes", [true, true, true], false, true),
        ("sometimes", [true, true, false], false, false),
        ("reachability", [true, true, true], false, true),
        ("reachability", [false, true, true], false, false),
        ("reachability", [true, false, false], true, false),
        ("reachability", [true, false, true], true, false),
        ("reachability", [false, false, false], false, false),
    ] {
        let mut assertions = Assertions::default();
        let verdict = assertions.read("api-0", &line(kind, flags));
        assert_eq!(
            (verdict.is_err(), assertions.has_met("a")),
            (fails, is_met),
            "{kind} {flags:?}"
        );
    }
}

#[test]
fn a_violation_names_message_host_place_and_details() {
    let verdict = Assertions::default().read("api-0", &line("always", [true, true, false]));
    let expected = Violation::new(r#""a" is false on api-0, at api.py:4: {"x":2}"#);
    assert_eq!(verdict, Err(expected.because("a")));
}

#[test]
fn other_reports_pass_and_damaged_ones_fail() {
    let read = |line| Assertions::default().read("api-0", line);
    assert_eq!(read(r#"{"antithesis_setup": {"status": "complete"}}"#), Ok(()));
    for damaged in [r#"{"antithesis_assert": {"id": "a"}}"#, r#"{"antithesis_ass"#] {
        assert_eq!(read(damaged).expect_err(damaged).cause, "unreadable assertion");
    }
}

#[test]
fn declared_assertions_are_counted_even_if_they_are_not_met() {
    let (mut assertions, mut counters) = (Assertions::default(), Counters::default());
    assert_eq!(assertions.read("api-0", &line("sometimes", [false, true, false])), Ok(()));
    assertions.count(&mut counters);
    assert_eq!(counters.get("assertion \"a\": not met").runs, 1);
}

/// The line of a request, and the meaning of an answer with these fields.
fn exchange(request: Request, fields: &str) -> (String, Result<Answer, String>) {
    let mut session = Session::default();
    let line = session.line(RequestId(7), request).expect("it is for a client");
    let answer = session.answer(&format!(r#"{{"in_reply_to":1,{fields}}}"#));
    (line, answer.map(|(_, answer)| answer))
}

#[test]
fn requests_and_answers_have_the_fields_of_maelstrom() {
    let steps = vec![Step::Read(1), Step::Append(1, 5), Step::Read(2), Step::Write(3, 4)];
    let text = |text: &str| Text(text.to_owned());
    for (request, line, fields, answer) in [
        (
            Request::Write { key: 1, value: 9 },
            r#"{"key":1,"msg_id":1,"type":"write","value":9}"#,
            r#""type":"write_ok""#,
            Answer::Done,
        ),
        (
            Request::Read { key: 1 },
            r#"{"key":1,"msg_id":1,"type":"read"}"#,
            r#""type":"error","code":20"#,
            Answer::Value(None),
        ),
        (
            Request::Add { delta: 2 },
            r#"{"delta":2,"msg_id":1,"type":"add"}"#,
            r#""type":"error","code":13,"text":"lost""#,
            Answer::Unknown(text("error 13: lost")),
        ),
        (
            Request::Insert { element: 2 },
            r#"{"element":2,"msg_id":1,"type":"add"}"#,
            r#""type":"error","code":11"#,
            Answer::Failed(text("error 11")),
        ),
        (
            Request::ReadSet,
            r#"{"msg_id":1,"type":"read"}"#,
            r#""type":"read_ok","value":[2,1]"#,
            Answer::Elements(vec![2, 1]),
        ),
        (
            Request::Generate,
            r#"{"msg_id":1,"type":"generate"}"#,
            r#""type":"generate_ok","id":[1, "a"]"#,
            Answer::Identifier(text(r#"[1,"a"]"#)),
        ),
        (
            Request::Transaction { steps },
            r#"{"msg_id":1,"txn":[["r",1,null],["append",1,5],["r",2,null],["w",3,4]],"type":"txn"}"#,
            r#""type":"txn_ok","txn":[["r",1,[3]],["append",1,5],["r",2,null],["w",3,4]]"#,
            Answer::Committed(vec![vec![3], vec![]]),
        ),
        (
            Request::Listed(text(r#"{"type":"buy"}"#)),
            r#"{"msg_id":1,"type":"buy"}"#,
            r#""type":"buy_ok","left":0"#,
            Answer::Answered(text(r#"{"left":0,"type":"buy_ok"}"#)),
        ),
    ] {
        let (written, read) = exchange(request, fields);
        let json = |text: &str| serde_json::from_str::<Value>(text).expect("it is JSON");
        assert_eq!((json(&written), read), (json(line), Ok(answer)));
    }
}

#[test]
fn a_wrong_answer_is_described() {
    let read = || Request::Read { key: 1 };
    let transaction = || Request::Transaction { steps: vec![Step::Read(1)] };
    for (request, fields, problem) in [
        (read(), r#""type":"write_ok""#, r#"`type` must be "read_ok""#),
        (read(), r#""type":"read_ok""#, "`value` must be an integer, or null"),
        (read(), r#""type":"read_ok","value":"9""#, "`value` must be an integer, or null"),
        (read(), r#""type":"error""#, "needs a `code`"),
        (Request::ReadAccounts, r#""type":"read_ok","value":7"#, "must list the balances"),
        (Request::Watch { from: 0 }, r#""type":"watch_ok","events":[7]"#, "[position, value]"),
        (read(), "hello", "no JSON object"),
        (transaction(), r#""type":"txn_ok","txn":[]"#, "must repeat the steps"),
        (transaction(), r#""type":"txn_ok","txn":[["r",2,null]]"#, "must repeat the steps"),
    ] {
        let error = exchange(request, fields).1.expect_err(fields);
        assert!(error.contains(problem) && error.contains(fields), "{error}");
    }
}

#[test]
fn each_request_has_one_answer_in_any_order() {
    let mut session = Session::default();
    for id in [7, 8] {
        session.line(RequestId(id), Request::Add { delta: 1 });
    }
    let mut answered = |msg_id| {
        let line = format!(r#"{{"type":"add_ok","in_reply_to":{msg_id}}}"#);
        session.answer(&line).ok().map(|(RequestId(id), _)| id)
    };
    assert_eq!([2, 1, 1, 0, 3].map(&mut answered), [Some(8), Some(7), None, None, None]);
}

#[test]
fn a_request_from_a_damaged_log_is_refused() {
    for text in ["", "7", "{}", "{\"type\":\"a\"}\n{}"] {
        let request = Request::Listed(Text(text.to_owned()));
        assert_eq!(Session::default().line(RequestId(0), request), None);
    }
}
