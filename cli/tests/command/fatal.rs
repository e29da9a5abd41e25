//! Machines with endless loops and crashes of the process, and machines that differ between
//! processes.

#![cfg(unix)]

use std::path::Path;
use std::process::Output;

use tempfile::tempdir;

use crate::process::example;

/// Runs the example with these machines.
fn run(arguments: &[&str], out: &Path) -> (Output, String, String) {
    let mut command = example("fatal");
    command.env("STORMGLASS_STEP_LIMIT", "1s").current_dir(out).args(arguments);
    let output = command.output().expect("the example runs");
    let [out, errors] =
        [&output.stdout, &output.stderr].map(|text| String::from_utf8_lossy(text).into_owned());
    (output, out, errors)
}

#[test]
fn a_campaign_continues_after_a_step_that_never_returns() {
    let symptoms =
        [("endless", "no end after 1s"), ("recursive", "signal"), ("aborting", "signal")];
    for (scenario, symptom) in symptoms {
        let folder = tempdir().expect("a folder");
        let campaign = ["campaign", scenario, "--seeds", "0..200", "--json"];
        let (output, out, errors) = run(&campaign, folder.path());
        assert_eq!(output.status.code(), Some(1), "{out}{errors}");
        let report: serde_json::Value = serde_json::from_str(&out).expect("one object");
        assert_eq!(report["seeds_run"], 200, "{out}{errors}");
        let [found] = &report["failures"].as_array().expect("a list")[..] else { panic!("{out}") };
        assert_eq!(found["property"], "each step returns");
        let detail = found["detail"].as_str().expect("a text");
        assert!(detail.contains("does not return from Request"), "{detail}");
        assert!(detail.contains(symptom), "{detail}");
        assert!(errors.contains(&format!("seed {}: {detail}", found["seed"])), "{errors}");

        let log = found["log"].as_str().expect("the failure has a log");
        let (output, out, errors) = run(&["replay", log], folder.path());
        assert_eq!(output.status.code(), Some(0), "{out}{errors}");
        assert!(out.starts_with("exact: the very same run"), "{out}");
        let (output, _, errors) = run(&["shrink", log], folder.path());
        assert_eq!((output.status.code(), errors.lines().count()), (Some(2), 1), "{errors}");
        let (output, _, errors) = run(&["explain", log], folder.path());
        assert!(output.status.code() == Some(2) && errors.contains("never returns"), "{errors}");
        let seed = found["seed"].to_string();
        let (output, out, _) = run(&["run", scenario, "--seed", &seed], folder.path());
        assert!(output.status.code() == Some(1) && out.contains(detail), "{out}");
    }
}

#[test]
fn shrinking_and_explaining_continue_after_a_similar_run_has_ended_a_worker() {
    for (scenario, symptom) in [("hidden-loop", "no end after 1s"), ("hidden-abort", "signal")] {
        let folder = tempdir().expect("a folder");
        let campaign = ["campaign", scenario, "--seeds", "0..20", "--json"];
        let (output, out, errors) = run(&campaign, folder.path());
        assert_eq!(output.status.code(), Some(1), "{out}{errors}");
        let report: serde_json::Value = serde_json::from_str(&out).expect("one object");
        let [found] = &report["failures"].as_array().expect("a list")[..] else { panic!("{out}") };
        assert_eq!(found["property"], "the sum is small");
        let deviations = found["deviations"].as_u64().expect("a number");
        assert!((2..4).contains(&deviations), "the smallest list is kept: {out}");
        let trouble = found["trouble"].as_str().expect("a text");
        assert!(trouble.contains("does not return from Timer"), "{trouble}");
        let (why, fatal) = trouble.rsplit_once("; ").expect("a log");
        assert!(why.contains(symptom), "{why}");
        for log in [found["log"].as_str().expect("the failure has a log"), fatal] {
            let (_, out, errors) = run(&["replay", log], folder.path());
            assert!(out.starts_with("exact: the very same run"), "{out}{errors}");
        }
        let log = found["log"].as_str().expect("the failure has a log");
        let (output, out, errors) = run(&["explain", log], folder.path());
        assert_eq!(output.status.code(), Some(0), "{out}{errors}");
        assert!(out.starts_with("VIOLATED: the sum is small: it is "), "{out}");
        assert!(out.contains("Some parts are missing"), "{out}");
    }
}

#[test]
fn no_command_calls_a_violation_gone_if_the_replay_does_not_finish() {
    let folder = tempdir().expect("a folder");
    let (_, out, _) = run(&["campaign", "aborting", "--seeds", "0..200", "--json"], folder.path());
    let report: serde_json::Value = serde_json::from_str(&out).expect("one object");
    let log = report["failures"][0]["log"].as_str().expect("the failure has a log");
    let text = std::fs::read_to_string(folder.path().join(log)).expect("it can be read");
    let of_another_bug = text.replace("each step returns", "sums are small");
    std::fs::write(folder.path().join("old.json"), of_another_bug).expect("it can be written");
    let commands: [(&[&str], i32); 5] = [
        (&["replay", "old.json"], 1),
        (&["replay", "old.json", "--bisect"], 125),
        (&["replay", "old.json", "--repair"], 2),
        (&["shrink", "old.json"], 2),
        (&["explain", "old.json"], 2),
    ];
    for (command, code) in commands {
        let (output, out, errors) = run(command, folder.path());
        assert_eq!(output.status.code(), Some(code), "{command:?}: {out}{errors}");
        assert!(format!("{out}{errors}").contains("did not finish"), "{command:?}: {out}{errors}");
    }
    assert_eq!(run(&["corpus", "."], folder.path()).0.status.code(), Some(1));
}

#[test]
fn workers_plant_the_bug_even_if_the_scenario_does_not_report_it() {
    let folder = tempdir().expect("a folder");
    let campaign = ["campaign", "sound", "--planted", "all", "--seeds", "0..100", "--json"];
    let (_, out, errors) = run(&campaign, folder.path());
    let report: serde_json::Value = serde_json::from_str(&out).expect("one object");
    let reports = report["scenarios"].as_array().expect("a list");
    for (report, (bug, symptom)) in reports.iter().zip([("loop", "no end"), ("abort", "signal")]) {
        assert_eq!(report["planted"], bug);
        let found = &report["failures"][0];
        assert!(found["detail"].as_str().expect(&errors).contains(symptom), "{found}");
        let log = found["log"].as_str().expect("the failure has a log");
        let (_, out, errors) = run(&["replay", log], folder.path());
        assert!(out.starts_with("exact: the very same run"), "{out}{errors}");
    }
}

#[test]
fn twice_finds_machines_that_differ_between_processes() {
    let folder = tempdir().expect("a folder");
    let once = ["campaign", "telling", "--seeds", "0..200"];
    let (output, out, errors) = run(&once, folder.path());
    assert_eq!(output.status.code(), Some(0), "{out}{errors}");
    let (output, out, errors) = run(&[&once[..], &["--twice"]].concat(), folder.path());
    assert_eq!(output.status.code(), Some(1), "{out}{errors}");
    assert!(out.contains("VIOLATED") && out.contains("the same seed is the same run"), "{out}");
}
