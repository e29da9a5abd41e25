//! The command `history` on files that can be read in more than one way.

use serde_json::{Value, json};

use crate::Ran;
use crate::history::judged;

/// The two events of a call. Both have the further fields.
fn call(process: u32, name: &str, value: Value, times: [f64; 2], further: Value) -> String {
    let argument = if name == "read" { Value::Null } else { value.clone() };
    let event = |(kind, value, time): (&str, Value, f64)| {
        let mut event =
            json!({"type": kind, "process": process, "f": name, "value": value, "time": time});
        for (field, value) in further.as_object().into_iter().flatten() {
            event[field] = value.clone();
        }
        format!("{event}\n")
    };
    [("invoke", argument, times[0]), ("ok", value, times[1])].map(event).concat()
}

fn register(history: &str, flags: &str) -> Ran {
    judged(
        history,
        &Vec::from_iter(["--model", "register"].into_iter().chain(flags.split_whitespace())),
    )
}

/// Events of process 0 in EDN, each as its type, its name and further fields.
fn events(events: &[(&str, &str, &str)]) -> String {
    let event = |(kind, name, rest): &(&str, &str, &str)| {
        format!("{{:process 0 :type :{kind} :f :{name} {rest}}}\n")
    };
    events.iter().map(event).collect()
}

#[test]
fn joined_files_get_a_verdict_only_if_both_orders_agree() {
    for unit in [1e10, 1.0, 0.001] {
        let joined = |read| {
            call(0, "read", read, [3.0 * unit, 4.0 * unit], json!({}))
                + &call(1, "write", json!(1), [unit, 2.0 * unit], json!({}))
        };
        for (read, by_time) in [(Value::Null, 1), (json!(1), 0)] {
            let history = joined(read);
            register(&history, "").assert_refused(&["line 3: \"time\" goes back", "--order time"]);
            assert_eq!(register(&history, "--order time").code, by_time);
            assert_eq!(register(&history, "--order file").code, 1 - by_time);
        }
        assert_eq!(register(&joined(json!(7)), "").code, 1);
    }
}

#[test]
fn calls_that_touch_overlap_in_the_order_of_time() {
    let history = call(0, "write", json!(1), [1.0, 2.0], json!({}))
        + &call(0, "write", json!(2), [2.0, 9.0], json!({}))
        + &call(1, "read", Value::Null, [2.0, 2.0], json!({}));
    assert_eq!(register(&history, "--order time").code, 0);
}

#[test]
fn the_order_is_checked_in_each_format() {
    let document = r#"{"version": 1, "events": [
        {"type": "invoke", "client": 0, "time": 3, "operation": "read"},
        {"type": "complete", "client": 0, "time": 4, "result": {"value": null}},
        {"type": "answer", "client": 0, "time": 4, "call": 0, "result": {"value": null}},
        {"type": "invoke", "client": 1, "time": 1, "operation": {"write": 1}},
        {"type": "complete", "client": 1, "time": 2, "result": "written"}]}"#;
    let transactions = "{:process 0 :type :invoke :value [[:r 1 nil]] :time 3}
        {:process 0 :type :ok :value [[:r 1 nil]] :time 4}
        {:process 1 :type :invoke :value [[:w 1 5]] :time 1}
        {:process 1 :type :ok :value [[:w 1 5]] :time 2}";
    for (history, model, place) in [
        (document, "register", "events[3].time goes back"),
        (transactions, "rw-register", "line 3: :time goes back"),
        (&transactions.replace(":time", ":index"), "rw-register", "line 3: :index goes back"),
    ] {
        judged(history, &["--model", model]).assert_refused(&[place]);
        assert_eq!(judged(history, &["--model", model, "--order", "time"]).code, 1);
    }
}

#[test]
fn a_field_with_keys_is_used_or_asked_about() {
    let history = |field: &str, read: u32| {
        let calls = [("write", 1, "a"), ("write", 2, "b"), ("read", read, "a")];
        calls
            .map(|(name, value, key)| call(0, name, json!(value), [0.0; 2], json!({field: key})))
            .concat()
    };
    for (read, code) in [(1, 0), (2, 1)] {
        assert_eq!(register(&history("key", read), "").code, code);
        assert_eq!(register(&history("key", read), "--keyed").code, code);
        register(&history("row", read), "").assert_refused(&["--key row", "--ignore row"]);
        assert_eq!(register(&history("row", read), "--key row").code, code);
        assert_eq!(register(&history("row", read), "--ignore :row").code, 1 - code);
        assert_eq!(register(&history("node", read), "").code, 1 - code);
    }
    let keyed = history("key", 1);
    register(&keyed.replacen("\"b\"", "\"c\"", 1), "").assert_refused(&["line 4: `key` differs"]);
    register(&keyed.replacen("key", "k", 2), "").assert_refused(&["line 1: this call has no key"]);
}

#[test]
fn fields_that_describe_calls_or_clients_are_only_named() {
    let calls = [(0, "write", 1), (1, "read", 2), (1, "read", 3)].map(|(process, name, id)| {
        call(process, name, json!(1), [-1.0; 2], json!({"op-index": id, "thread": process}))
    });
    let ran = register(&calls.concat(), "");
    assert!(ran.code == 0 && ran.out.ends_with("not used: \"op-index\", \"thread\"\n"), "{ran:?}");
}

#[test]
fn numbers_are_compared_by_their_values() {
    for (written, read, code) in [
        ("1", "1.0", 0),
        ("[1000 0]", "[1e3 -0.0]", 0),
        ("-0.05", "-5.0E-2M", 0),
        ("1e99", "10e98", 0),
        ("0.5", "0.05", 1),
        ("1.5", "-1.5", 1),
        ("9007199254740993", "9007199254740992.0", 1),
    ] {
        let [written, read] = [written, read].map(|value| format!(":value {value}"));
        let history = events(&[
            ("invoke", "write", &written),
            ("ok", "write", ""),
            ("invoke", "read", ""),
            ("ok", "read", &read),
        ]);
        assert_eq!(register(&history, "").code, code, "{history}");
    }
    let counted = call(0, "add", json!(2.0), [0.0; 2], json!({}))
        + &call(0, "read", json!(2), [0.0; 2], json!({}));
    assert_eq!(judged(counted, &["--model", "counter"]).code, 0);
}

#[test]
fn no_part_of_a_call_is_dropped_in_silence() {
    let (read, write) = (("invoke", "read", ""), ("invoke", "write", ":value 1"));
    let json =
        |rest| format!(r#"{{"process": 0, "type": "invoke", "f": "write", "value": {rest}}}"#);
    for (history, problem) in [
        (events(&[read, ("ok", "read", ":val 7")]), "line 2: :val: the call has no :value"),
        (events(&[read, ("ok", "read", ":value nil :result 7")]), "--ignore result"),
        (events(&[write, ("ok", "write", ":value 2")]), "line 2: :value: 2 is not the invoked 1"),
        (events(&[("invoke", "cas", ":value [1 2]"), ("ok", "cas", ":value false")]), "as :fail"),
        (
            events(&[write, ("fail", "read", "")]),
            "line 2: :f: the open call of client 0 is a write",
        ),
        (
            events(&[("invoke", "read", ":value :x"), ("ok", "read", ":value 1")]),
            "a read has no argument",
        ),
        (events(&[("invoke", "write", ":value 1 :value 2")]), "line 1: :value: it is there twice"),
        (json(r#"1, "value": 2"#), "line 1: \"value\": it is there twice"),
        (json("18446744073709551617"), "loses digits"),
        (
            events(&[write]) + "{:process \"ann\" :type :invoke :f :read}",
            "line 2: :process: \"ann\" makes calls",
        ),
        ("{:process -1 :type :info}".to_owned(), "-1 is negative"),
    ] {
        register(&history, "").assert_refused(&[problem]);
    }
    assert_eq!(register(&events(&[write, ("ok", "write", ":value 2")]), "--ignore value").code, 0);
}

#[test]
fn keyed_is_not_advised_if_only_some_values_have_keys() {
    let history = events(&[("invoke", "read", ":value [0 nil]"), ("ok", "read", ":value [1 2 3]")]);
    let ran = judged(history, &["--model", "set"]);
    ran.assert_refused(&["line 1 ", "line 2: :value: [1 2 3] is not the key and a value"]);
    assert!(!ran.errors.contains("add --keyed"), "{ran:?}");
}
