//! The sweep, on a program with one planted bug for each of its stages.

#![cfg(feature = "manifests")]
#![cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]

use std::fs;
use std::process::Command;

use serde_json::Value;
use tempfile::TempDir;

use crate::manifests::{project, stormglass};

pub fn counter(bug: &str) -> TempDir {
    let folder = project("");
    build(&folder, bug, 81);
    folder
}

fn build(folder: &TempDir, bug: &str, port: u16) {
    let manifest = format!(
        r#"name = "counter"
        warm_up = "1s"
        faults.off = ["full disk"]
        nodes.db = {{ run = "./swept db", ready.port = {port}, faults.off = ["crash", "graceful stop"] }}
        nodes.web = {{ run = "./swept {bug}", ready.port = 80, depends_on = "db" }}
        [clients]
        url = "http://web"
        checker = "counter"
        http = {{ add = "POST /{{delta}}", read = "GET /" }}
        operations = 1"#
    );
    fs::write(folder.path().join("stormglass.toml"), manifest).expect("the folder is writable");
    let mut compile = Command::new("cc");
    compile.arg(format!("-DDB_PORT=\"{port}\""));
    compile.args(["tests/command/swept.c", "-pthread", "-o"]).arg(folder.path().join("swept"));
    assert!(compile.status().expect("there is a C compiler").success());
}

fn report(folder: &TempDir, flags: &str) -> Value {
    let line = format!("campaign stormglass.toml --shrink-runs 0 --json {flags}");
    stormglass(folder.path(), &line).object()
}

fn figure(report: &Value, name: &str) -> u64 {
    report["facts"][format!("sweep: {name}")]["total"].as_u64().unwrap_or(0)
}

/// Asserts that the sweep finds a bug before any seed, with a log of these faults alone, which replays.
#[track_caller]
fn assert_found(bug: &str, signature: &str, faults: &[&str]) {
    assert_found_in(counter(bug), signature, faults);
}

#[track_caller]
fn assert_found_in(folder: TempDir, signature: &str, faults: &[&str]) {
    let report = report(&folder, "--seeds 1 --sweep all --fail-fast -j1");
    let found = &report["failures"][0];
    assert_eq!((&report["seeds_run"], &report["passed"]), (&0.into(), &false.into()), "{report}");
    assert!(found["signature"].as_str().expect("a text").contains(signature), "{found}");
    let path = found["log"].as_str().expect("it has a log");
    let log = fs::read(folder.path().join(path)).expect("it is a file");
    let log: Value = serde_json::from_slice(&log).expect("it is JSON");
    let all = log["deviations"].as_array().expect("a list").iter();
    let logged = all.filter(|it| it.get("request").or(it.get("knob")).is_none());
    let logged = Vec::from_iter(logged.map(Value::to_string));
    let fits = |(logged, fault): (&String, &&str)| logged.contains(fault);
    assert!(logged.len() == faults.len() && logged.iter().zip(faults).all(fits), "{logged:?}");
    let replayed = stormglass(folder.path(), &format!("replay {path} --json")).object();
    assert_eq!(replayed["verdict"], "exact");
}

#[test]
fn a_lost_answer_shows_a_repeated_effect() {
    assert_found("retry", "results are consistent", &["from 81: connection reset"]);
}

#[test]
#[ignore = "slow"]
fn a_held_request_shows_a_race_with_its_copy() {
    assert_found("race", "results are consistent", &["delayed"; 2]);
    assert_found("check", "SIGABRT", &["ms before mkdir"]);
}

#[test]
#[ignore = "slow"]
fn a_stalled_disk_or_else_a_slow_sync_lets_requests_meet() {
    assert_found("busy", "SIGABRT", &["ms before fsync"]);
    let folder = counter("busy");
    let path = folder.path().join("stormglass.toml");
    let manifest = fs::read_to_string(&path).expect("it is a file");
    let manifest = manifest.replace(r#""full disk""#, r#""full disk", "hold at call""#);
    fs::write(path, manifest).expect("the folder is writable");
    assert_found_in(folder, "SIGABRT", &["a sync takes {100} ms"]);
}

#[test]
#[ignore = "slow"]
fn twenty_equal_faults_drain_a_pool() {
    assert_found("leak", "after the faults", &["connection reset"; 10]);
}

#[test]
#[ignore = "slow"]
fn a_silence_outlasts_a_limit_that_no_timer_shows() {
    assert_found("silence", "after the faults", &["cut"]);
}

#[test]
#[ignore = "slow"]
fn a_graceful_stop_meets_a_request_in_flight() {
    assert_found("stop", "SIGABRT", &["SIGTERM"]);
}

#[test]
#[ignore = "slow"]
fn a_second_fault_interrupts_the_recovery() {
    assert_found("recovery", "SIGABRT", &["crash", "SIGTERM"]);
}

#[test]
#[ignore = "slow"]
fn a_correct_system_passes_a_whole_sweep_on_any_number_of_threads() {
    let folder = counter("none");
    let [one, three] =
        ["-j1", "-j3"].map(|it| report(&folder, &format!("--seeds 1 --sweep all {it}")));
    assert_eq!((&one["passed"], figure(&one, "runs left")), (&true.into(), 0), "{one}");
    assert!(figure(&one, "requests") == 2 && figure(&one, "steps") >= 12, "{one}");
    assert_eq!(figure(&one, "broken steps"), figure(&one, "steps"));
    for name in ["steps", "runs", "idle faults"] {
        assert_eq!(figure(&one, name), figure(&three, name), "{name}");
    }
    // Its runs change no figure of the seeds.
    let alone = report(&folder, "--seeds 1");
    assert_eq!(figure(&alone, "runs"), 0);
    for key in ["seeds_run", "chains", "events", "coverage"] {
        assert_eq!(one[key], alone[key], "{key}");
    }
}

#[test]
#[ignore = "slow"]
fn a_repair_sweeps_the_request_of_an_inconclusive_log() {
    let folder = counter("retry");
    let report = report(&folder, "--seeds 1 --sweep all --fail-fast -j1");
    let log = report["failures"][0]["log"].as_str().expect("it has a log");
    let replay = |flags| stormglass(folder.path(), &format!("replay {log} --json{flags}")).object();
    // The log names its fault by the port.
    build(&folder, "retry", 82);
    assert!(replay("")["inconclusive"].is_string());
    let repair = replay(" --repair --runs 200 --out new.json");
    assert!(repair["repaired"] == true && repair["seeds"].is_null(), "{repair}");
    let repaired = fs::read_to_string(folder.path().join("new.json")).expect("it is written");
    assert!(repaired.contains("from 82: connection reset"), "{repaired}");
}

#[test]
#[ignore = "slow"]
fn a_fault_follows_its_statement_and_only_then_confirms_a_repair() {
    let folder = counter("retry");
    let line = "campaign stormglass.toml --seeds 1 --sweep all --fail-fast --json";
    let report = stormglass(folder.path(), line).object();
    let log = report["failures"][0]["log"].as_str().expect("it has a log");
    let replay = |version| {
        build(&folder, version, 81);
        stormglass(folder.path(), &format!("replay {log} --json")).object()
    };
    assert_eq!(replay("peek-retry")["verdict"], "drifted");
    let repaired = replay("peek");
    assert!(repaired["verdict"] == "absent" && repaired["inconclusive"].is_null(), "{repaired}");
    let other = replay("renamed");
    assert!(other["inconclusive"].to_string().contains("at `reply to ADD`"), "{other}");
}

#[test]
#[ignore = "slow"]
fn a_swept_run_replaces_a_log_whose_removals_stall() {
    let deviations = |runs: u32| {
        let (folder, line) = (counter("weary"), "campaign stormglass.toml --seeds 1 -j1 --json");
        let report = stormglass(folder.path(), &format!("{line} --sweep {runs}")).object();
        let log = report["failures"][0]["log"].as_str().expect("it has a log");
        let replayed = stormglass(folder.path(), &format!("replay {log} --json")).object();
        assert_eq!(replayed["verdict"], "exact");
        replayed["deviations"].as_u64().expect("a number")
    };
    // Three swept runs only list the steps. The seed needs ten resets.
    let [stalled, replaced] = [0, 3].map(deviations);
    assert!(stalled > 10 && replaced <= 3, "{stalled} and {replaced}");
}

#[test]
#[ignore = "slow"]
fn a_night_continues_the_sweep_of_the_same_build() {
    let folder = counter("none");
    let night = || {
        let ran = stormglass(
            folder.path(),
            "campaign stormglass.toml --seeds 1 --sweep 5 --ledger ledger",
        );
        assert_eq!(ran.code, 0, "{ran:?}");
        let last = fs::read(folder.path().join("ledger/reports.jsonl")).expect("it is written");
        let last: Value = serde_json::from_slice(&last).expect("it is JSON");
        ["runs", "runs of earlier nights"].map(|name| figure(&last["report"], name))
    };
    let write = |file, text| fs::write(folder.path().join(file), text).expect("it is writable");
    write("error-page.html", "sorry");
    assert_eq!(night(), [5, 0]);
    // As in a new checkout, only the times of the files differ.
    build(&folder, "none", 81);
    assert_eq!(night(), [10, 5]);
    write("error-page.html", "No fault-free run reads this.");
    assert_eq!(night(), [5, 0]);
    write("ledger/sweeps/counter.checkpoint", "<<<<<<< HEAD");
    assert_eq!([night(), night()], [[5, 0], [10, 5]]);
}

#[test]
#[ignore = "slow"]
fn errors_of_calls_are_swept_without_any_other_fault() {
    let folder = counter("busy");
    let file = folder.path().join("stormglass.toml");
    let manifest = fs::read_to_string(&file).expect("it is written");
    fs::write(file, manifest.replacen("faults.off", "faults.only", 1)).expect("it is writable");
    let report = report(&folder, "--seeds 1 --sweep all --fail-fast -j1");
    assert!(
        report["seeds_run"] == 0 && report["failures"].to_string().contains("SIGABRT"),
        "{report}"
    );
}

#[test]
#[ignore = "slow"]
fn a_report_without_seeds_is_compared_with_a_later_one() {
    let earlier = report(&counter("retry"), "--seeds 1 --sweep all --fail-fast").to_string();
    let repaired = counter("none");
    fs::write(repaired.path().join("old.json"), earlier).expect("the folder is writable");
    let ran =
        stormglass(repaired.path(), "campaign stormglass.toml --seeds 7..8 --compare old.json");
    assert!(ran.code == 0 && ran.out.contains("no longer fails"), "{ran:?}");
}

#[test]
fn a_report_counts_the_runs_that_are_left() {
    let folder = counter("none");
    let ran = stormglass(folder.path(), "campaign stormglass.toml --seeds 1 --sweep 5");
    assert_eq!(ran.code, 0, "{ran:?}");
    assert!(ran.out.contains("sweep: 1 of ") && ran.out.contains("5 runs; "), "{ran:?}");
    stormglass(folder.path(), "campaign stormglass.toml --sweep some").assert_refused(&["or all"]);
}
