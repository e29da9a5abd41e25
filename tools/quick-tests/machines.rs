//! The faction and replica machines, through `check` and through the command.

use std::path::Path;

use serde_json::Value;
use stormglass_faction_scenarios::Faction;
use stormglass_replica_scenarios::{Mode, PLANS, Replication};

use crate::stormglass;

fn list(value: &Value) -> &[Value] {
    value.as_array().filter(|list| !list.is_empty()).expect("it is a list with items")
}

/// `STORMGLASS_SEEDS=0..100000 cargo test` widens this test and the next one.
#[test]
fn faction_holds_under_faults() {
    for scenario in Faction::all() {
        stormglass::check(&scenario, 0..200);
    }
}

#[test]
fn replica_holds_under_faults() {
    for plan in PLANS {
        stormglass::check(&Replication::new(plan, Mode::Hardened), 0..20);
    }
}

/// The gate compares the same digests in an optimised build.
#[test]
fn seeds_pass_and_are_the_same_runs_without_optimisation() {
    let digests = include_str!("../../tests/first-digests.txt");
    let folder = tempfile::tempdir().expect("there is room for a folder");
    for (machine, seeds) in [("faction", 50), ("replica", 16)] {
        let line = format!("campaign {machine}-* --seeds 0..{seeds}");
        let reports = stormglass(folder.path(), &line, 0);
        let text = |value: &Value| value.as_str().expect("it is a text").to_owned();
        let digest = |report: &Value| text(&report["scenario"]) + " " + &text(&report["chains"]);
        let mut found = Vec::from_iter(list(&reports["scenarios"]).iter().map(digest));
        found.sort();
        assert_eq!(found, Vec::from_iter(digests.lines().filter(|it| it.starts_with(machine))));
    }
}

#[test]
fn the_logs_of_planted_bugs_reproduce() {
    let corpus = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../corpus");
    for scenario in list(&stormglass(&corpus, "list all", 0)["scenarios"]) {
        let name = scenario["scenario"].as_str().expect("it is a text");
        for bug in scenario["planted"].as_array().expect("it is a list") {
            let log = format!("{name}/{}.json", bug["name"].as_str().expect("it is a text"));
            let verdict = &stormglass(&corpus, &format!("replay {log}"), 0)["verdict"];
            assert!(verdict == "exact" || verdict == "drifted", "{log}: {verdict}");
        }
    }
}
