//! `exhaust`: all lists of a few faults.

use serde_json::{Value, json};
use tempfile::tempdir;

use crate::{run, text};

/// The exit code and the result. The log of a failure must replay.
fn exhaust(arguments: &str) -> (u8, Value) {
    let folder = tempdir().expect("a folder");
    let mut all =
        vec!["exhaust", "counter", "--json", "--until=50ms", "--out", text(folder.path())];
    all.extend(arguments.split(' '));
    let ran = run(&all);
    let result = ran.object();
    if let Some(log) = result["counterexample"]["log"].as_str() {
        assert!(run(&["replay", log]).out.starts_with("exact"));
    }
    (ran.code, result)
}

#[test]
#[ignore = "slow"]
fn a_healthy_machine_gets_a_certificate_unless_the_budget_ends() {
    let (code, whole) = exhaust("--faults=2 --families=message");
    assert_eq!(
        (code, &whole["none_below"], &whole["families"]),
        (0, &json!(3), &json!(["message"]))
    );
    let fewer = whole["lists"].as_u64().unwrap() - 1;
    let (code, part) = exhaust(&format!("--faults=2 --families=message --runs={fewer}"));
    assert_eq!((code, &part["none_below"], &part["counterexample"]), (1, &json!(2), &Value::Null));
}

#[test]
fn a_bug_is_found_with_the_fewest_faults_of_the_family_that_it_needs() {
    assert_eq!(exhaust("--planted=answers-first --families=message").0, 0);
    for needed in
        ["--planted=answers-first --families=crash", "--planted=tells-once --families=message"]
    {
        let (code, result) = exhaust(&format!("{needed} --faults=2"));
        assert_eq!((code, &result["none_below"]), (1, &json!(1)), "{result}");
        assert!(result["counterexample"].is_object());
    }
}

#[test]
fn a_search_without_a_fault_of_the_network_says_so() {
    let (code, result) = exhaust("--families=crash");
    assert_eq!((code, &result["gaps"][0]["kind"]), (0, &json!("unfaulted")), "{result}");
    assert_eq!(exhaust("--families=message").1["gaps"], Value::Null);
}

#[test]
fn a_world_that_does_not_exist_is_refused() {
    let folder = tempdir().expect("a folder");
    for (option, advice) in [("--families=crush", "\"crash\""), ("--until=1h", "fault phase")] {
        run(&["exhaust", "counter", option, "--out", text(folder.path())])
            .assert_refused(&[advice]);
    }
}
