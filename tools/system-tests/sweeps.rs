//! A sweep has the same result wherever it runs.

use std::process::Command;

use serde_json::Value;

use crate::project::{Process, Project, Ran, items, wait_until};

const CAMPAIGN: &str = "campaign stormglass.toml --seeds 3 --sweep all --shrink-runs 0 --json";

/// A counter that repeats an addition whose answer is lost.
fn counter() -> Project {
    let project = Project::with_bugs("");
    project.write("swept.c", include_str!("../../cli/tests/command/swept.c"));
    let mut compile = Command::new("cc");
    compile.args(["swept.c", "-pthread", "-o", "swept"]).current_dir(project.path(""));
    Process::start(&mut compile).wait().exits(0);
    project.write(
        "stormglass.toml",
        r#"name = "counter"
        warm_up = "1s"
        faults.off = ["full disk"]
        nodes.db = { run = "./swept db", ready.port = 81, faults.off = ["crash", "graceful stop"] }
        nodes.web = { run = "./swept retry", ready.port = 80, depends_on = "db" }
        [clients]
        url = "http://web"
        checker = "counter"
        http = { add = "POST /{delta}", read = "GET /" }
        operations = 1"#,
    );
    project
}

/// The failures with their logs, and all counts.
fn result(project: &Project, ran: Ran) -> Value {
    let mut report = project.timeless(&ran.exits(1));
    report["text"].take();
    let facts = report["facts"].as_object_mut().expect("it has facts");
    facts.retain(|name, _| name != "sweep: milliseconds");
    assert!(facts["sweep: runs"]["total"].as_u64() > Some(50), "{report}");
    assert!(items(&report["failures"]).count() > 0, "{report}");
    report
}

fn alone(project: &Project) -> Value {
    result(project, project.run(&format!("{CAMPAIGN} --jobs 1")))
}

#[test]
#[ignore = "slow"]
fn two_jobs_under_load_and_three_parts_agree_with_one_job() {
    let project = counter();
    let expected = alone(&project);
    let parts = [1, 2, 3].map(|it| project.start(&format!("{CAMPAIGN} --out parts --part {it}/3")));
    assert_eq!(result(&project, project.run(&format!("{CAMPAIGN} --jobs 2"))), expected);
    parts.into_iter().for_each(|part| drop(part.wait().exits(0)));
    let merged = project.run("merge parts --manifest stormglass.toml --shrink-runs 0 --json");
    assert_eq!(result(&project, merged), expected);
}

/// Checks the result of a sweep whose first worker is killed while it has a lease.
pub fn survives_a_worker(exchange: &str) {
    let project = counter();
    let line = format!("{CAMPAIGN} --exchange {exchange} --coordinate-only --lease 1s");
    let coordinator = project.start(&line);
    let work =
        || project.start(&format!("worker --exchange {exchange} --manifest stormglass.toml"));
    let first = work();
    wait_until(|| {
        // Only the wave with faults has so many batches.
        let status = project.status(exchange);
        status["queued"].as_u64() > Some(4) && status["workers"][0]["state"] == "busy"
    });
    drop(first);
    let _second = work();
    assert_eq!(result(&project, coordinator.wait()), alone(&project));
}

#[test]
#[ignore = "slow"]
fn a_sweep_over_a_folder_survives_a_worker() {
    survives_a_worker("exchange");
}
