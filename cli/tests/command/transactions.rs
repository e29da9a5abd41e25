//! The command `history` with transactions.

use serde_json::json;

use crate::Ran;

const WRITE_SKEW: &str = "
    {:type :invoke, :process 0, :f :txn, :value [[:r :x nil] [:append :y 10]]}
    {:type :invoke, :process 1, :f :txn, :value [[:r :y nil] [:append :x 20]]}
    {:type :ok, :process 0, :f :txn, :value [[:r :x nil] [:append :y 10]]}
    {:type :ok, :process 1, :f :txn, :value [[:r :y nil] [:append :x 20]]}";

fn judged(content: &str, flags: &str) -> Ran {
    crate::history::judged(content, &Vec::from_iter(flags.split(' ')))
}

#[test]
fn the_verdict_depends_on_the_level_and_is_the_one_in_the_manual() {
    let ran = judged(WRITE_SKEW, "--model list-append --level serializable");
    assert_eq!((ran.code, &*ran.errors), (1, ""), "{ran:?}");
    assert!(ran.out.contains("G2-item"), "{}", ran.out);
    let manual = std::fs::read_to_string("../docs/guide/isolation.md").expect("the manual exists");
    assert!(manual.contains(&ran.out), "{}", ran.out);

    let ran = judged(WRITE_SKEW, "--model list-append --level snapshot-isolation");
    let valid = "list-append, snapshot isolation: no anomaly; 2 of 2 transactions committed\n";
    assert_eq!((ran.code, &*ran.out), (0, valid));
}

#[test]
fn json_has_the_anomalies_with_their_transactions() {
    let ran = judged(&WRITE_SKEW.replace(":append", ":w"), "--model rw-register --json");
    let object = ran.object();
    assert_eq!(
        (&object["valid"], &object["level"]),
        (&json!(false), &json!("strict-serializable"))
    );
    let anomaly = &object["anomalies"][0];
    assert_eq!((&anomaly["name"], &anomaly["calls"]), (&json!("G2-item"), &json!([0, 1])));
}

#[test]
fn a_wrong_model_flag_or_history_is_refused_with_the_fix() {
    let repeated = WRITE_SKEW.replace(":x 20", ":y 10");
    for (content, flags, fix) in [
        (WRITE_SKEW, "--model list", "transactions: use --model list-append"),
        (WRITE_SKEW, "--model rw-register", "transactions: use --model list-append"),
        (WRITE_SKEW, "--model list --level serializable", "--level is for --model list-append"),
        (WRITE_SKEW, "--model list-append --keyed", "--keyed is not for transactions"),
        (WRITE_SKEW, "--model list-append --level snapshot", "snapshot-isolation"),
        (&repeated, "--model list-append", "a value of its own"),
        ("[]", "--model list-append", "no calls"),
    ] {
        judged(content, flags).assert_refused(&[fix]);
    }
}
