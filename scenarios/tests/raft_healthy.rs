//! Without planted bugs, no property is violated, and all expected states occur.

use std::path::Path;

use stormglass_campaign::{Options, Registry, Report};
use stormglass_scenarios::raft;

/// Enough seeds to reach all expected states.
const SEEDS: u64 = 300;
/// Fewer seeds, since each has fifty groups.
const SEEDS_OF_MANY: u64 = 10;

fn report(name: &str, seeds: u64) -> Report {
    let registry = Registry::new().with_list(raft::list());
    let entry = registry.find(name).unwrap_or_else(|error| panic!("{error}"));
    let scenario = entry.build(None).expect("a scenario without a bug");
    let out = Path::new(env!("CARGO_TARGET_TMPDIR")).join("raft-healthy");
    scenario.campaign(&Options {
        strict: true,
        out,
        shrink_attempts: 200,
        ..Options::new(0..seeds)
    })
}

#[test]
fn one_group_satisfies_all_properties_and_reaches_all_states() {
    for plan in raft::PLANS.into_iter().chain([raft::Replicated::with_knobs().plan()]) {
        let report = report(plan.name, SEEDS);
        assert!(report.passed && report.known.is_empty(), "{report}");
        assert!(report.unreached.is_empty(), "{report}");
    }
}

#[test]
fn many_groups_satisfy_all_properties() {
    let report = report(raft::Many::NAME, SEEDS_OF_MANY);
    assert!(report.passed && report.known.is_empty(), "{report}");
}

#[test]
fn a_leader_whose_disk_stays_slow_may_lag_behind_its_clients() {
    let registry = Registry::new().with_list(raft::list());
    let scenario = registry.find("raft-snapshots").and_then(|entry| entry.build(None));
    let run = scenario.expect("it is listed").run(4_150, false);
    assert_eq!(run.signature, None);
}
