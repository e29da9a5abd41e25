//! Machines with endless loops and crashes of the process, and machines that differ between
//! processes.

#![cfg(unix)]

use std::path::Path;

use serde_json::Value;
use tempfile::tempdir;

use crate::Ran;
use crate::process::example;

/// Runs the example with these machines in a folder.
fn run(arguments: &[&str], folder: &Path) -> Ran {
    let mut command = example("fatal");
    Ran::of(command.env("STORMGLASS_STEP_LIMIT", "1s").current_dir(folder).args(arguments))
}

/// Runs a campaign with a single failure. Returns that failure, too.
fn failing(scenario: &str, seeds: &str, folder: &Path) -> (Ran, Value) {
    let ran = run(&["campaign", scenario, "--seeds", seeds, "--json"], folder);
    let mut failures = ran.object()["failures"].take();
    assert_eq!((ran.code, failures.as_array().map(Vec::len)), (1, Some(1)), "{ran:?}");
    (ran, failures[0].take())
}

fn string(value: &Value) -> &str {
    value.as_str().expect("it is a string")
}

#[track_caller]
fn assert_exact(log: &str, folder: &Path) {
    let ran = run(&["replay", log], folder);
    assert!(ran.code == 0 && ran.out.starts_with("exact: the very same run"), "{ran:?}");
}

#[test]
#[ignore = "slow"]
fn a_campaign_continues_after_a_step_that_never_returns() {
    let symptoms =
        [("endless", "no end after 1s"), ("recursive", "signal"), ("aborting", "signal")];
    for (scenario, symptom) in symptoms {
        let folder = tempdir().expect("a folder");
        let (ran, found) = failing(scenario, "200", folder.path());
        assert_eq!(ran.object()["seeds_run"], 200, "{ran:?}");
        assert_eq!(found["property"], "each step returns");
        let (detail, log) = (string(&found["detail"]), string(&found["log"]));
        assert!(detail.contains("does not return from Request"), "{detail}");
        assert!(detail.contains(symptom), "{detail}");
        assert!(ran.errors.contains(&format!("seed {}: {detail}", found["seed"])), "{ran:?}");

        assert_exact(log, folder.path());
        run(&["shrink", log], folder.path()).assert_refused(&[]);
        run(&["explain", log], folder.path()).assert_refused(&["never returns"]);
        let ran = run(&["run", scenario, "--seed", &found["seed"].to_string()], folder.path());
        assert!(ran.code == 1 && ran.out.contains(detail), "{ran:?}");
    }
}

#[test]
#[ignore = "slow"]
fn shrinking_and_explaining_continue_after_a_similar_run_has_ended_a_worker() {
    for (scenario, symptom) in [("hidden-loop", "no end after 1s"), ("hidden-abort", "signal")] {
        let folder = tempdir().expect("a folder");
        let (_, found) = failing(scenario, "20", folder.path());
        assert_eq!(found["property"], "the sum is small");
        let deviations = found["deviations"].as_u64().expect("a number");
        assert!((2..4).contains(&deviations), "the smallest list is kept: {found}");
        let (trouble, log) = (string(&found["trouble"]), string(&found["log"]));
        assert!(trouble.contains("does not return from Timer"), "{trouble}");
        let (why, fatal) = trouble.rsplit_once("; ").expect("a log");
        assert!(why.contains(symptom), "{why}");
        assert_exact(log, folder.path());
        assert_exact(fatal, folder.path());
        let Ran { code, out, errors } = run(&["explain", log], folder.path());
        assert_eq!(code, 0, "{out}{errors}");
        assert!(out.starts_with("VIOLATED: the sum is small: it is "), "{out}");
        assert!(out.contains("Some parts are missing"), "{out}");
    }
}

#[test]
#[ignore = "slow"]
fn no_command_calls_a_violation_gone_if_the_replay_does_not_finish() {
    let folder = tempdir().expect("a folder");
    let (_, found) = failing("aborting", "200", folder.path());
    let text = std::fs::read_to_string(folder.path().join(string(&found["log"])));
    let of_another_bug = text.expect("it is text").replace("each step returns", "sums are small");
    std::fs::write(folder.path().join("old.json"), of_another_bug).expect("it can be written");
    let commands: [(&[&str], u8); 5] = [
        (&["replay", "old.json"], 1),
        (&["replay", "old.json", "--bisect"], 125),
        (&["replay", "old.json", "--repair"], 2),
        (&["shrink", "old.json"], 2),
        (&["explain", "old.json"], 2),
    ];
    for (command, expected) in commands {
        let Ran { code, out, errors } = run(command, folder.path());
        assert_eq!(code, expected, "{command:?}: {out}{errors}");
        assert!(format!("{out}{errors}").contains("did not finish"), "{command:?}: {out}{errors}");
    }
    assert_eq!(run(&["corpus", "."], folder.path()).code, 1);
}

#[test]
#[ignore = "slow"]
fn workers_plant_the_bug_even_if_the_scenario_does_not_report_it() {
    let folder = tempdir().expect("a folder");
    let campaign = ["campaign", "sound", "--planted", "all", "--seeds", "0..100", "--json"];
    let report = run(&campaign, folder.path()).object();
    let reports = report["scenarios"].as_array().expect("a list");
    for (report, (bug, symptom)) in reports.iter().zip([("loop", "no end"), ("abort", "signal")]) {
        assert_eq!(report["planted"], bug);
        let found = &report["failures"][0];
        assert!(string(&found["detail"]).contains(symptom), "{found}");
        assert_exact(string(&found["log"]), folder.path());
    }
}

#[test]
fn twice_finds_machines_that_differ_between_processes() {
    let folder = tempdir().expect("a folder");
    let once = ["campaign", "telling", "--seeds", "0..200"];
    assert_eq!(run(&once, folder.path()).code, 0);
    let Ran { code, out, errors } = run(&[&once[..], &["--twice"]].concat(), folder.path());
    assert_eq!(code, 1, "{out}{errors}");
    assert!(out.contains("VIOLATED") && out.contains("the same seed is the same run"), "{out}");
}

#[test]
fn twice_passes_a_deterministic_scenario_with_the_same_hashes() {
    let folder = tempdir().expect("a folder");
    let hashes = |more: &[&str]| {
        let once = ["campaign", "sound", "--seeds", "0..100", "--json"];
        let ran = run(&[&once[..], more].concat(), folder.path());
        assert_eq!(ran.code, 0, "{ran:?}");
        ran.object()["chains"].take()
    };
    assert_eq!(hashes(&["--twice"]), hashes(&[]));
}
