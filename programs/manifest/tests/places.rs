//! Bugs of executables at rare places, and the aims of a manifest.

use std::process::Command;

use stormglass_campaign::{Options, Report, Runnable as _, campaign};
use stormglass_replay::RawLog;

use crate::Project;

/// A server that runs a program of `places.c`, with further dotted keys.
fn project(program: &str, keys: &str) -> Project {
    compiled("-static", program, keys)
}

/// The same with another option of the compiler.
fn compiled(option: &str, program: &str, keys: &str) -> Project {
    let start = "name = \"test\"\nfaults.lasts = \"10s\"\nnodes.db.restart = true";
    let project = Project::new(&format!("{start}\nnodes.db.run = \"./places {program}\"\n{keys}"));
    let file = project.0.path().join("places");
    let built = Command::new("cc").args([option, "-s", "tests/places.c", "-o"]).arg(file).status();
    assert!(built.expect("there is a C compiler").success());
    project
}

/// The report of a campaign up to its first failure. Checks that its log replays.
fn search(project: &Project, seeds: u64) -> Report {
    let scenario = project.open().expect("it is valid").scenario().expect("its nodes start");
    let options = Options { fail_fast: true, shrink_attempts: 20, ..project.options(0..seeds) };
    let report = campaign(&scenario, &options);
    for failure in &report.failures {
        let log = RawLog::open(failure.log.as_ref().expect("it was written")).expect("it opens");
        assert_eq!(scenario.replay(&log).expect("it is valid").verdict, "exact");
    }
    report
}

#[track_caller]
fn assert_found(project: &Project, seeds: u64, parts: &[&str]) {
    let report = search(project, seeds);
    let story = report.failures.first().unwrap_or_else(|| panic!("{report}")).story.join("\n");
    let text = format!("{report}\n{story}");
    assert!(parts.iter().all(|part| text.contains(part)), "{text}");
}

#[test]
#[ignore = "slow"]
fn a_header_overtakes_a_rare_extension_of_its_file() {
    assert_found(&project("grow", ""), 100, &["SEEK_END", "overtake a write"]);
    let repaired = search(&project("grow repaired", ""), 30);
    assert!(
        repaired.passed && repaired.facts.contains_key("place tried: db extends /data"),
        "{repaired}"
    );
    let without = search(&project("grow", "faults.places = false"), 3);
    assert!(!without.facts.keys().any(|name| name.starts_with("place ")));
}

#[test]
#[ignore = "slow"]
fn a_rare_compaction_is_interrupted_and_then_its_recovery() {
    let keys = "warm_up = \"100ms\"\nfaults.off = [\"power failure\"]";
    assert_found(&project("compact", keys), 24, &["F_OK", "/new"]);
    let repaired = search(&project("compact repaired", keys), 24);
    assert!(repaired.passed, "{repaired}");
}

#[test]
#[ignore = "slow"]
fn a_power_failure_follows_a_failed_sync() {
    let keys = "warm_up = \"100ms\"\nfaults.only = [\"power failure\", \"failing sync\"]";
    assert_found(&project("retry", keys), 36, &["get(pages", "a sync fails"]);
}

#[test]
#[ignore = "slow"]
fn the_power_fails_between_the_retry_of_a_sync_and_the_next_write() {
    let keys = "warm_up = \"100ms\"\nfaults.only = [\"power failure\", \"failing sync\"]";
    assert_found(&project("checkpoint", keys), 80, &["get(parts", "a sync fails"]);
    let repaired = search(&project("checkpoint repaired", keys), 80);
    assert!(repaired.passed, "{repaired}");
}

#[test]
#[ignore = "slow"]
fn the_answer_to_a_rare_request_is_lost() {
    let project = project("bank", "nodes.shop.run = \"./places shop\"");
    assert_found(&project, 300, &["strcmp", "connection reset"]);
}

#[test]
#[ignore = "slow"]
fn a_single_thread_is_held_after_a_call() {
    assert_found(&project("alarm_clock", ""), 200, &["has_rung", "after setitimer"]);
}

#[test]
#[ignore = "slow"]
fn the_threads_of_a_client_race() {
    let keys = r#"clients = { run = "./places race", requests = [{ type = "add" }], operations = 10 }
        faults.only = ["give way at call"]"#;
    assert_found(&project("idle", keys), 100, &["count == 2", "gives way"]);
}

#[test]
#[ignore = "slow"]
fn a_stripped_program_is_held_between_its_locks() {
    let keys = "faults.only = ['hold in code']";
    for option in
        ["-fplt", "-static"].into_iter().chain(cfg!(target_arch = "x86_64").then_some("-fno-plt"))
    {
        assert_found(
            &compiled(option, "transfer", keys),
            200,
            &["balances", "in the function at 0x"],
        );
    }
    let repaired = search(&compiled("-fplt", "transfer repaired", keys), 20);
    assert!(repaired.passed && repaired.scope().without_sites.is_empty(), "{repaired}");
}

#[test]
fn an_aim_follows_output_also_of_the_warm_up_and_one_without_output_is_reported() {
    let keys = r#"nodes.other.run = "./places idle"
        faults.only = []
        faults.aim = [{ output = "became leader", fault = "kill", group = "db" }, { output = "king", fault = "isolate" }]"#;
    for warm_up in ["", "warm_up = \"2s\""] {
        let report = search(&project("lead", &format!("{keys}\n{warm_up}")), 4);
        for counter in ["place tried: db prints \"became leader\"", "faults of servers: kills"] {
            assert!(report.facts.contains_key(counter), "{report}");
        }
        assert!(
            matches!(&report.unreached[..], [one] if one.contains("a server prints \"king\"")),
            "{report}"
        );
    }
}

#[test]
fn the_sweep_lists_the_sync_of_a_clean_file() {
    let keys =
        "warm_up = '2s'\nfaults = { only = ['power failure'], lasts = '2s', recovery = '1s' }";
    let report = crate::workers::weekly(&format!("{keys}\nnodes.db.run = './weekly sync'")).swept();
    assert!(report.passed && report.swept_runs() > 1, "{report}");
}

#[test]
fn wrong_aims_are_refused() {
    for (aim, problem) in [
        (r#"fault = "kill""#, "`output` is missing"),
        (r#"output = "", fault = "kill""#, "is empty"),
        (r#"output = "a", fault = "clog""#, "`clog` is unknown"),
        (r#"output = "a", fault = "kill", group = "api""#, "`api` is unknown"),
    ] {
        let text = format!("name = \"test\"\nnodes.db.run = \"a\"\nfaults.aim = [{{ {aim} }}]");
        let error = Project::new(&text).open().expect_err("it is wrong");
        assert!(error.contains("faults.aim") && error.contains(problem), "{error}");
    }
}
