//! Histories in the formats of Elle.

use stormglass_history::Limits;
use stormglass_history::isolation::{Data, Level, check, read};

#[test]
fn edn_and_json_give_the_same_history() {
    let edn = "
        {:type :invoke, :process 0, :f :txn, :value [[:append 1 10] [:r 2 nil]]}
        {:type :info, :process :nemesis, :f :kill}
        {:type :invoke, :process 1, :value [[:append 2 20]]}
        {:type :invoke, :process 2, :value [[:append 2 30]]}
        {:type :fail, :process 1}
        {:type :info, :process 2, :value nil}
        {:type :ok, :process 0, :f :txn, :value [[:append 1 10] [:r 2 [30 20]]]}";
    let json = r#"[
        {"type": "invoke", "process": 0, "value": [["append", 1, 10], ["r", 2, null]]},
        {"type": "invoke", "process": 1, "value": [["append", 2, 20]]},
        {"type": "invoke", "process": 2, "value": [["append", 2, 30]]},
        {"type": "fail", "process": 1},
        {"type": "info", "process": 2},
        {"type": "ok", "process": 0, "value": [["append", 1, 10], ["r", 2, [30, 20]]]}]"#;
    let history = read(edn, Data::Lists, Limits::default()).expect("it can be read");
    assert_eq!(read(json, Data::Lists, Limits::default()).as_ref(), Ok(&history));
    let anomalies = check(&history, Level::ReadCommitted).expect("it can be judged");
    assert!(anomalies[0].to_string().starts_with("G1a: #0 read 20 in key 2, but its writer #1"));
}

#[test]
fn a_register_can_hold_a_vector() {
    let text = "
        {:type :invoke, :process 0, :value [[:r :x nil] [:w :x [1 2]] [:r :x nil]]}
        {:type :ok, :process 0, :value [[:r :x nil] [:w :x [1 2]] [:r :x [1 2]]]}";
    let history = read(text, Data::Registers, Limits::default()).expect("it can be read");
    assert_eq!(check(&history, Level::StrictSerializable), Ok(vec![]));
}

#[test]
fn errors_name_the_line_and_the_step() {
    for (invoked, completed, error) in [
        ("7", "7", "line 1: :value: 7 is not a list of steps"),
        ("[[:r 1]]", "[]", "line 1: :value: [:r 1] is not a step: a name, a key and a value"),
        ("[[:w 1 2]]", "[]", "line 1: :value: [:w 1 2] is not :r or :append"),
        ("[[:r nil nil]]", "[]", "line 1: :value: nil is not a key"),
        ("[[:append 1 nil]]", "[]", "line 1: :value: nil is not a value"),
        ("[[:r 1 nil]]", "[]", "line 2: :value: 0 steps complete, of 1 invoked"),
        ("[[:r 1 nil]]", "[[:r 2 []]]", "line 2: :value: [:r 2 []] is not the invoked step"),
        ("[[:r 1 nil]]", "[[:r 1 5]]", "line 2: :value: 5 is not a list"),
    ] {
        let text = format!(
            "{{:type :invoke, :process 0, :value {invoked}}}
             {{:type :ok, :process 0, :value {completed}}}"
        );
        let found = read(&text, Data::Lists, Limits::default()).expect_err("it is refused");
        assert_eq!(found.to_string(), error);
    }
}
