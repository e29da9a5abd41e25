//! `campaign --compare`: comparison with an earlier campaign.

use std::path::Path;

use serde_json::{Value, json};
use tempfile::tempdir;

use crate::{Ran, run, text};

const CAMPAIGN: [&str; 4] = ["campaign", "counter", "--planted=answers-first", "--shrink-runs=1"];

/// Runs a campaign that fails, with additional arguments. Comparisons do not need shrunk logs.
fn failing(folder: &Path, more: &[&str]) -> Ran {
    run(&[&CAMPAIGN[..], &["--seeds", "0..20", "--out", text(folder)], more].concat())
}

/// Compares a campaign with its own report, edited as given. Returns the output as text and as
/// JSON.
fn compared_after(edit: impl FnOnce(&mut Value)) -> (Ran, Value) {
    let folder = tempdir().expect("a folder");
    let old = folder.path().join("old.json");
    let mut report = failing(folder.path(), &["--json"]).object();
    edit(&mut report);
    std::fs::write(&old, report.to_string()).expect("a file");
    let printed = failing(folder.path(), &["--compare", text(&old)]);
    let json = failing(folder.path(), &["--compare", text(&old), "--json"]);
    assert_eq!((printed.code, &*printed.errors, &*json.errors), (json.code, "", ""));
    (printed, json.object())
}

#[test]
#[ignore = "slow"]
fn only_new_failures_make_a_campaign_worse() {
    let (printed, object) = compared_after(|_| {});
    assert_eq!(printed.code, 0, "{printed:?}");
    assert!(printed.out.contains(": no worse than the earlier campaign\n"), "{}", printed.out);
    assert_eq!(object["comparison"]["trend"], "same");
    assert_eq!(object["scenario"], "counter", "the report is part of the object");

    let (printed, object) = compared_after(|report| report["failures"] = json!([]));
    assert_eq!(printed.code, 1, "{printed:?}");
    assert!(printed.out.contains(": WORSE than the earlier campaign\n"), "{}", printed.out);
    assert!(printed.out.contains("WORSE   a new failure, in "), "{}", printed.out);
    assert_eq!(object["comparison"]["changes"][0]["trend"], "worse");
}

#[test]
fn each_of_several_scenarios_is_compared_with_its_own_report() {
    let folder = tempdir().expect("a folder");
    let old = folder.path().join("old.json");
    let seeds = ["campaign", "all", "--seeds", "0..20", "--out", text(folder.path())];
    let report = run(&[&seeds[..], &["--json"]].concat());
    std::fs::write(&old, report.out).expect("a file");
    let again = run(&[&seeds[..], &["--compare", text(&old), "--json"]].concat());
    let object = again.object();
    assert_eq!(again.code, 0, "{again:?}");
    assert_eq!(object["comparisons"][0]["scenario"], "counter");
}

#[test]
fn a_file_without_a_matching_report_is_refused_before_the_campaign() {
    let folder = tempdir().expect("a folder");
    let path = folder.path().join("old.json");
    let advice = "name a file that campaign --json has written";
    for (content, words) in
        [("{", advice), ("{}", advice), (r#"{"scenarios": []}"#, "has none of these scenarios")]
    {
        std::fs::write(&path, content).expect("a file");
        failing(folder.path(), &["--compare", text(&path)]).assert_refused(&[words]);
    }
    failing(folder.path(), &["--compare", "/absent/old.json"]).assert_refused(&[advice]);
}
