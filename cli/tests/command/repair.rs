//! `replay --repair`: the search for a similar log that fails today.

use std::path::{Path, PathBuf};

use serde_json::Value;
use tempfile::tempdir;

use crate::logs::{changed, crash, small, small_log};
use crate::{run, run_interrupted, text};

/// A log that does not reproduce, because its crash comes too late.
pub fn too_late(folder: &Path) -> PathBuf {
    changed(&small(folder), "late.json", |log| {
        crash(log)["at"] = "3ms".into();
        // Without the context, from which a replay could find the right time.
        log["context"] = Value::Null;
    })
}

fn json(arguments: &[&str]) -> (u8, Value) {
    let ran = run(&[arguments, &["--json"]].concat());
    assert_eq!(ran.errors, "");
    (ran.code, ran.object())
}

#[test]
fn a_repaired_log_reproduces_and_the_old_one_is_unchanged() {
    let folder = tempdir().expect("a folder");
    let log = too_late(folder.path());
    let before = std::fs::read(&log).expect("it is there");
    assert_eq!(run(&["replay", text(&log)]).code, 1);
    let (code, object) = json(&["replay", text(&log), "--repair"]);
    assert_eq!(
        (code, &object["repaired"], &object["verdict"]),
        (0, &true.into(), &"absent".into())
    );
    assert_eq!(std::fs::read(&log).expect("it is there"), before);
    let repaired = folder.path().join("late.repaired.json");
    assert_eq!(object["out"], text(&repaired));
    let (code, replay) = json(&["replay", text(&repaired)]);
    assert_eq!((code, &replay["verdict"]), (0, &"exact".into()));
    // The log itself is replaced only if --out names it.
    let again = run(&["replay", text(&repaired), "--repair"]);
    assert_eq!(again.code, 2, "{again:?}");
    let over = ["replay", text(&log), "--repair", "--out", text(&log)];
    assert_eq!(run(&over).code, 0);
    assert_eq!(json(&["replay", text(&log)]).1["verdict"], "exact");
}

#[test]
fn a_crash_after_too_many_effects_is_repaired_quickly() {
    let folder = tempdir().expect("a folder");
    let log = changed(&small(folder.path()), "more.json", |log| {
        crash(log)["after_effects"] = i32::MAX.into();
        log["context"] = Value::Null;
    });
    let (code, object) = json(&["replay", text(&log), "--repair"]);
    assert_eq!((code, &object["repaired"]), (0, &true.into()), "{object}");
    assert!(object["tried"].as_u64().expect("a number") < 100, "{object}");
}

#[test]
#[ignore = "slow"]
fn nothing_is_written_if_the_bug_is_fixed() {
    let (folder, log) = small_log();
    for tries in ["1", "1000"] {
        let repair = ["replay", text(&log), "--repair", "--healthy", "--runs", tries];
        let (code, object) = json(&repair);
        assert_eq!((code, &object["repaired"]), (1, &false.into()), "{object}");
        assert_eq!(object["seeds"]["probably_fixed"], tries == "1000", "{object}");
        let tried = object["tried"].as_u64().expect("a number");
        assert!(tried.to_string() == tries || object["exhausted"] == true, "{object}");
    }
    let written = std::fs::read_dir(folder.path()).expect("it is there").count();
    assert_eq!(written, 1, "only the log itself");
}

#[test]
fn fresh_seeds_find_a_bug_that_no_similar_log_shows() {
    let folder = tempdir().expect("a folder");
    let empty = |log: &mut Value| {
        (log["deviations"], log["context"]) = (Value::Array(Vec::new()), Value::Null)
    };
    let log = changed(&small(folder.path()), "empty.json", empty);
    let (code, object) = json(&["replay", text(&log), "--repair", "--runs", "50"]);
    assert!(code == 0 && object["seeds"]["failing_seed"].is_u64(), "{object}");
    assert_eq!(json(&["replay", object["out"].as_str().expect("a path")]).1["verdict"], "exact");

    let other = changed(&log, "other.json", |log| log["expected"]["cause"] = "another".into());
    let ran = run(&["replay", text(&other), "--repair", "--runs", "50"]);
    assert!(ran.code == 1 && ran.out.contains("failed in another way"), "{ran:?}");
}

#[test]
fn an_exact_log_needs_no_repair() {
    let (folder, log) = small_log();
    let ran = run(&["replay", text(&log), "--repair"]);
    assert_eq!((ran.code, ran.out.as_str()), (0, "exact: nothing to repair\n"));
    let written = std::fs::read_dir(folder.path()).expect("it is there").count();
    assert_eq!(written, 1, "only the log itself");
}

#[test]
fn an_interrupted_repair_says_so() {
    let folder = tempdir().expect("a folder");
    let log = too_late(folder.path());
    let ran = run_interrupted(&["replay", text(&log), "--repair"]);
    assert_eq!(ran.code, 130, "{ran:?}");
    assert!(ran.out.starts_with("interrupted: no similar log fails so far"), "{ran:?}");
}

#[test]
fn contradictory_options_of_repair_are_refused() {
    for misuse in [
        &["--runs", "5"][..],
        &["--repair", "--runs", "0"],
        &["--out", "x.json"],
        &["--repair", "--bisect"],
    ] {
        let ran = run(&[&["replay", "none.json"], misuse].concat());
        assert!(ran.code == 2 || ran.code == 125, "{ran:?}");
        assert!(!ran.errors.contains("none.json"), "{ran:?}");
    }
}
