//! The command `history`.

use serde_json::Value;
use tempfile::tempdir;

use crate::{Ran, run, text};

const STALE: &str = "
    {:process 0, :type :invoke, :f :write, :value 6, :time 4}
    {:process 0, :type :ok, :f :write, :value 6, :time 3}
    {:process 1, :type :invoke, :f :read, :value nil, :time 8}
    {:process 1, :type :ok, :f :read, :value nil, :time 9}";

pub fn judged(content: impl AsRef<[u8]>, more: &[&str]) -> Ran {
    let folder = tempdir().expect("a folder");
    let path = folder.path().join("history");
    std::fs::write(&path, content).expect("the folder is writable");
    run(&[&["history", text(&path)], more].concat())
}

/// The invocation and the completion of an operation of process 0.
fn call(name: &str, argument: &str, result: &str) -> String {
    format!(
        "{{:process 0, :type :invoke, :f :{name}, :value {argument}}}
         {{:process 0, :type :ok, :f :{name}, :value {result}}}\n"
    )
}

#[test]
fn the_exit_code_is_the_verdict_and_the_order_is_drawn() {
    let register = ["--model", "register"];
    let ran = judged(STALE.replace(":value nil, :time 9", ":value 6, :time 9"), &register);
    assert_eq!((ran.code, &*ran.errors), (0, ""), "{ran:?}");
    let drawn = "\
register: linearizable, in this order
client 0  |-- 1. write 6 --|
client 1                     |-- 2. read -> 6 --|
";
    assert_eq!(ran.out, drawn);

    let ran = judged(STALE, &register);
    assert_eq!((ran.code, &*ran.errors), (1, ""), "{ran:?}");
    assert!(ran.out.contains("client 1: read -> nil would return 6"), "{}", ran.out);
    assert!(ran.out.ends_with("the value read is unknown: --nil unknown\n"), "{}", ran.out);
    let ran = judged(STALE, &["--model", "cas-register", "--nil", "unknown"]);
    assert_eq!(ran.code, 0, "{ran:?}");
}

#[test]
fn json_has_the_order_or_the_first_response_that_does_not_fit() {
    let object = |more: &[&str]| {
        judged(STALE, &[&["--model", "register", "--json"], more].concat()).object()
    };
    let refused = object(&[]);
    assert_eq!((&refused["linearizable"], &refused["calls"]), (&false.into(), &2.into()));
    assert_eq!(refused["refused"]["what"], "read -> nil");
    assert_eq!(refused["order"], Value::Null);
    let explained = object(&["--nil", "unknown"]);
    assert_eq!(explained["linearizable"], true);
    assert_eq!(explained["order"][0]["what"], "write 6");
}

#[test]
fn each_model_accepts_a_correct_history_and_refuses_a_wrong_one() {
    let calls = |calls: &[(&str, &str, &str)]| {
        String::from_iter(calls.iter().map(|(name, asked, answered)| call(name, asked, answered)))
    };
    // The calls before the last one, and the last one with a right and a wrong result.
    let cases: [(&str, &[_], _, _); 7] = [
        ("register --initial=:a", &[], ("read", "nil", ":a"), ("read", "nil", ":b")),
        ("map", &[("put", "[\"k\" 1]", "nil")], ("get", "\"k\"", "1"), ("get", "\"k\"", "2")),
        ("list", &[("append", "1", "1")], ("read", "nil", "[1]"), ("read", "nil", "[]")),
        (
            "counter --keyed",
            &[("add", "[:a 2]", "[:a 2]")],
            ("read", "[:a nil]", "[:a 2]"),
            ("read", "[:b nil]", "[:b 2]"),
        ),
        ("queue", &[("enqueue", "x", "x")], ("dequeue", "nil", "x"), ("dequeue", "nil", "y")),
        (
            "set",
            &[("add", "2", "2"), ("add", "1", "1")],
            ("read", "nil", "#{2 1}"),
            ("read", "nil", "[2]"),
        ),
        (
            "lock",
            &[("acquire", "nil", "nil")],
            ("release", "nil", "nil"),
            ("acquire", "nil", "nil"),
        ),
    ];
    for (model, before, right, wrong) in cases {
        for (last, code) in [(right, 0), (wrong, 1)] {
            let history = calls(before) + &calls(&[last]);
            let flags = Vec::from_iter(["--json", "--model"].into_iter().chain(model.split(' ')));
            let ran = judged(&history, &flags);
            assert_eq!((ran.code, &*ran.errors), (code, ""), "{model}: {history}");
        }
    }
}

#[test]
fn a_history_may_be_json_or_edn_in_utf_8_or_utf_16() {
    let json = r#"{"events": [
        {"client": 0, "operation": "read", "time": 1, "type": "invoke"},
        {"client": 0, "result": {"value": 5}, "time": 2, "type": "complete"}
    ], "version": 1}"#;
    let utf_16 = |text: &str| -> Vec<u8> {
        format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect()
    };
    for (history, code) in [(json.into(), 1), (utf_16(json), 1), (utf_16(STALE), 1)] {
        assert_eq!(judged(&history, &["--model", "register"]).code, code);
    }
    assert_eq!(judged(json, &["--model", "register", "--initial", "5"]).code, 0);
    assert_eq!(judged(json, &["--model", "register", "--initial", "5", "--nil=unknown"]).code, 0);
}

#[test]
fn the_events_of_jepsen_may_be_a_json_array_or_json_lines() {
    let events = [
        r#"{"type": "invoke", "process": 0, "f": "enqueue", "value": "a"}"#,
        r#"{"type": "info", "process": "nemesis", "f": "kill"}"#,
        r#"{"type": "ok", "process": 0, "f": "enqueue", "value": "a"}"#,
        r#"{"type": "invoke", "process": 1, "f": "dequeue", "value": null}"#,
        r#"{"type": "ok", "process": 1, "f": "dequeue", "value": ITEM}"#,
    ];
    for history in [events.join("\n"), format!("[{}]", events.join(",\n"))] {
        for (item, code) in [("\"a\"", 0), ("null", 1)] {
            let ran = judged(history.replace("ITEM", item), &["--model", "queue"]);
            assert_eq!((ran.code, &*ran.errors), (code, ""), "{history}");
        }
    }
}

#[test]
fn a_history_with_keys_gets_no_verdict_without_keyed() {
    for (model, calls) in [
        ("register", &[("write", "1", "1"), ("read", "nil", "1")][..]),
        ("map", &[("put", "[:k 1]", "[:k 1]"), ("get", ":k", "1")]),
        ("list", &[("append", "1", "1"), ("read", "nil", "[1]")]),
        ("set", &[("add", "1", "1"), ("read", "nil", "#{1}")]),
        ("counter", &[("add", "1", "1"), ("read", "nil", "1")]),
        ("queue", &[("enqueue", "1", "1"), ("dequeue", "nil", "1")]),
        ("lock", &[("acquire", "nil", "nil")]),
    ] {
        let events = calls.iter().flat_map(|(name, argument, result)| {
            [0, 1]
                .map(|key| call(name, &format!("[{key} {argument}]"), &format!("[{key} {result}]")))
        });
        let history: String = events.collect();
        assert_eq!(judged(&history, &["--model", model, "--keyed"]).code, 0, "{history}");
        judged(&history, &["--model", model]).assert_refused(&["add --keyed"]);
    }
    // Pairs that are plain values: the read has no key.
    let pairs = STALE.replace(":value 6", ":value [0 6]").replace("nil, :time 9", "[0 6]");
    assert_eq!(judged(&pairs, &["--model", "register"]).code, 0);
    // A history that cannot be read with keys either.
    judged(STALE.replace("nil, :time 8", "[0 nil]"), &["--model", "register"])
        .assert_refused(&["cannot be read with keys"]);
}

#[test]
fn more_steps_do_not_raise_the_limit_on_memory() {
    // Repeated values need the search, and appends of unknown outcome can be in any order.
    let append = |it| format!("{{:process {it}, :type :invoke, :f :append, :value {}}}", it / 2);
    let mut history: String = (1..40).map(append).collect();
    history.push_str("{:process 0, :type :invoke, :f :read}");
    history.push_str("{:process 0, :type :ok, :f :read, :value [99]}");
    let ran = judged(&history, &["--model", "list", "--steps", "1000000000000", "--memory", "1"]);
    let advice = "the bound on memory, 0 of 1 completions in order; allow more by --memory 2";
    ran.assert_refused(&[advice]);
}

#[test]
fn without_a_verdict_one_line_says_what_to_do() {
    let register = ["--model", "register"];
    for (content, arguments, words) in [
        ("", &register[..], "this is an empty file, not a history of clients"),
        ("# Results\n\nAll is well.", &register, "this is a Markdown file, not a history"),
        ("; nothing happened", &register, "this history has no calls"),
        (
            "{:process 0, :type :invoke, :f :pop}",
            &register,
            "no operation :pop, only :read, :write and :cas",
        ),
        (
            "{:process 0, :type :invoke, :f :read} {:process 0, :type :ok, :f :read, :value [1 1]}",
            &["--model", "set"],
            "[1 1] is not a set: it has a value twice",
        ),
        (STALE, &[], "--model"),
        (STALE, &["--model", "register", "--keyed"], "leave out --keyed"),
        (STALE, &["--model", "lock", "--initial", "3"], "--initial is for --model register"),
        (STALE, &["--model", "register", "--initial", "nil"], "leave the option out"),
        (STALE, &["--model", "register", "--steps", "1"], "allow more by --steps 10"),
    ] {
        judged(content, arguments).assert_refused(&[words]);
    }
}
