//! Without a planted bug only known defects violate a property, and every expected situation is
//! reached.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use stormglass_campaign::{Options, Report};
use stormglass_replay::RawLog;
use stormglass_scenarios::fabric::{Fabric, Gossip};
use stormglass_scenarios::{raft, registry};
use stormglass_simulator::{Failure, Scenario, World};

/// Runs a campaign for each of the chosen scenarios. In a strict one, known defects fail.
fn reports(is_chosen: impl Fn(&str) -> bool, seeds: u64, strict: bool) -> Vec<Report> {
    let out = Path::new(env!("CARGO_TARGET_TMPDIR")).join("healthy");
    let options = Options { strict, out, shrink_attempts: 200, ..Options::new(0..seeds) };
    let registry = registry();
    let chosen = registry.entries().iter().filter(|entry| is_chosen(entry.name));
    let scenarios = chosen.map(|entry| entry.build(None).expect("nothing is planted"));
    scenarios.map(|scenario| scenario.campaign(&options)).collect()
}

/// Checks that these scenarios violate nothing and reach everything. Returns their number.
fn sound(is_chosen: impl Fn(&str) -> bool, seeds: u64) -> usize {
    let reports = reports(is_chosen, seeds, true);
    for report in &reports {
        assert!(report.passed && report.known.is_empty(), "{report}");
        assert!(report.unreached.is_empty() && report.never_seen().next().is_none(), "{report}");
    }
    reports.len()
}

fn is_faithful(name: &str) -> bool {
    name.ends_with("-faithful")
}

#[test]
fn faction_is_sound() {
    assert_eq!(sound(|name| name.starts_with("faction-"), 2_000), 4);
}

#[test]
#[ignore = "slow"]
fn replica_is_sound_with_hardening_and_any_options() {
    assert_eq!(sound(|name| name.starts_with("replica-") && !is_faithful(name), 600), 10);
}

#[test]
#[ignore = "slow"]
fn one_raft_group_is_sound() {
    assert_eq!(sound(|name| name.starts_with("raft-") && name != raft::Many::NAME, 300), 15);
}

/// Few seeds, since each has fifty groups.
#[test]
fn many_raft_groups_are_sound() {
    assert_eq!(sound(|name| name == raft::Many::NAME, 10), 1);
}

#[test]
#[ignore = "slow"]
fn workflows_are_sound() {
    assert_eq!(sound(|name| name.starts_with("workflow-"), 2_000), 12);
}

/// The seeds are enough for frequent failures, but not for the rarest defects.
#[test]
#[ignore = "slow"]
fn the_fabric_violates_nothing_and_most_defects_of_the_original_are_detected() {
    let mut detected = 0;
    for report in reports(|name| name.starts_with("fabric-"), 24, true) {
        assert!(report.failures.is_empty() && report.known.is_empty(), "{report}");
        detected += report.reached.len();
    }
    assert!(detected >= 10, "{detected} defects of the original were detected");
}

#[test]
#[ignore = "slow"]
fn without_hardening_all_violations_of_replica_are_the_defects_on_its_page() {
    let page = include_str!("../../docs/machines/replica.md").lines();
    let listed = BTreeSet::from_iter(page.filter_map(|row| defect_number(row, "| O", ' ')));
    let mut counted = BTreeSet::new();
    // Some defects end only one seed in thousands.
    for seeds in [600, 6_000] {
        let reports = reports(is_faithful, seeds, false);
        assert_eq!(reports.len(), 6);
        for report in reports {
            assert!(report.passed && !report.known.is_empty(), "{report}");
            assert!(
                report.unreached.is_empty() && report.never_seen().next().is_none(),
                "{report}"
            );
            let signatures = report.known.iter().map(|found| &found.signature);
            counted.extend(signatures.filter_map(|text| defect_number(text, " [O", ':')));
        }
        if counted == listed {
            return;
        }
    }
    panic!("campaigns count the defects {counted:?}, but the page lists {listed:?}");
}

fn defect_number(text: &str, before: &str, after: char) -> Option<u32> {
    text.split_once(before)?.1.split_once(after)?.0.parse().ok()
}

#[test]
#[ignore = "slow"]
fn known_defects_fail_a_strict_campaign() {
    let report = &reports(|name| name == "replica-failover-faithful", 600, true)[0];
    assert!(!report.passed && report.known.is_empty(), "{report}");
    let leaderless =
        |cause: &str| report.failures.iter().any(|found| found.signature.contains(cause));
    assert!(leaderless("O1: ") && leaderless("O2: "), "{report}");
}

/// The logs that have made earlier versions of a machine fail, each with its path.
fn regressions(machine: &str) -> Vec<(PathBuf, RawLog)> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join(machine).join("regressions");
    let files = folder.read_dir().expect("the folder exists");
    let paths = Vec::from_iter(files.map(|file| file.expect("it can be listed").path()));
    assert!(!paths.is_empty(), "{machine}");
    paths.iter().map(|path| (path.clone(), RawLog::open(path).expect("it is a log"))).collect()
}

#[test]
#[ignore = "slow"]
fn fixed_defects_of_replica_raft_and_workflows_are_absent() {
    let registry = registry();
    for (path, log) in ["replica", "raft", "workflow"].into_iter().flat_map(regressions) {
        let scenario = registry.of(&log, false).expect("its scenario exists");
        let replay = scenario.replay(&log).expect("it fits its scenario");
        assert_eq!(replay.verdict, "absent", "{}", path.display());
    }
}

/// One run for each log: the verdict "absent" takes many, and those of the fabric are long.
#[test]
fn the_logs_of_fixed_defects_of_the_fabric_pass() {
    for (path, raw) in regressions("fabric") {
        let name = &raw.head().scenario;
        let failure = match Fabric::named(name) {
            Some(composed) => failure_of(&composed, &raw),
            None if name == Gossip::NAME => failure_of(&Gossip::new(None), &raw),
            None => failure_of(&Gossip::with_varied_options(), &raw),
        };
        assert_eq!(failure, None, "{}", path.display());
    }
}

fn failure_of(scenario: &impl Scenario, raw: &RawLog) -> Option<Failure> {
    let log = raw.read(scenario).expect("it fits its scenario");
    World::new(scenario).replay(log.seed, &log.deviations, u64::MAX).outcome.failure
}
