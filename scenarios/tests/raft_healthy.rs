//! Without planted bugs, no property is violated, and all expected states occur.

use std::path::Path;

use stormglass_campaign::{Options, Registry, Report};
use stormglass_replay::RawLog;
use stormglass_scenarios::raft::{self, Replicated};

/// Enough seeds to reach all expected states.
const SEEDS: u64 = 300;
/// Fewer seeds, since each has fifty groups.
const SEEDS_OF_MANY: u64 = 10;

fn report(name: &str, seeds: u64) -> Report {
    let registry = Registry::new().with_list(raft::list());
    let entry = registry.find(name).unwrap_or_else(|error| panic!("{error}"));
    let scenario = entry.build(None).expect("a scenario without a bug");
    let out = Path::new(env!("CARGO_TARGET_TMPDIR")).join("raft-healthy");
    let options = Options { strict: true, out, shrink_attempts: 200, ..Options::new(0..seeds) };
    let report = scenario.campaign(&options);
    assert_eq!(report.never_seen().next(), None, "{report}");
    report
}

#[test]
fn one_group_satisfies_all_properties_and_reaches_all_states() {
    let others =
        [Replicated::with_knobs, Replicated::with_empty_disks, Replicated::with_slow_links];
    for plan in raft::PLANS.into_iter().chain(others.map(|new| new().plan())) {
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

/// Each log has made an earlier version of the machine fail.
#[test]
fn the_logs_of_fixed_defects_pass() {
    let registry = Registry::new().with_list(raft::list());
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("raft/regressions");
    let logs: Vec<_> = std::fs::read_dir(folder).expect("the folder exists").collect();
    assert!(!logs.is_empty());
    for entry in logs {
        let path = entry.expect("it can be listed").path();
        let log = RawLog::open(&path).expect("it is a log");
        let scenario = registry.of(&log, false).expect("its scenario is listed");
        let replay = scenario.replay(&log).expect("it fits its scenario");
        assert_eq!(replay.verdict, "absent", "{}", path.display());
    }
}
