//! Without a planted bug there are only violations by known defects, and every expected situation
//! is reached.

use std::path::Path;

use stormglass_campaign::{Options, Registry, Report};
use stormglass_replay::RawLog;
use stormglass_scenarios::replica;

fn report(name: &str, strict: bool) -> Report {
    let registry = Registry::new().with_list(replica::list());
    let entry = registry.find(name).unwrap_or_else(|error| panic!("{error}"));
    let scenario = entry.build(None).expect("a scenario without a bug");
    let out = Path::new(env!("CARGO_TARGET_TMPDIR")).join("replica-healthy");
    let options = Options { strict, out, shrink_attempts: 200, ..Options::new(0..600) };
    let report = scenario.campaign(&options);
    assert!(!report.passed || report.never_seen().next().is_none(), "{report}");
    report
}

fn plans() -> impl Iterator<Item = [&'static str; 2]> {
    replica::PLANS.iter().map(|plan| plan.names)
}

/// Each plan alone reaches every allowed transition.
#[test]
fn with_hardening_nothing_is_violated_and_everything_is_reached() {
    for [hardened, _] in plans() {
        let report = report(hardened, true);
        assert!(report.passed && report.known.is_empty(), "{report}");
        assert!(report.unreached.is_empty(), "{report}");
    }
}

#[test]
fn with_any_options_nothing_is_violated_and_everything_is_reached() {
    for name in ["replica-options", "replica-slow-options", "replica-long-options"] {
        let report = report(name, true);
        assert!(report.passed && report.unreached.is_empty(), "{report}");
    }
}

#[test]
fn without_hardening_all_violations_are_known_defects() {
    for [_, faithful] in plans() {
        let report = report(faithful, false);
        assert!(report.passed, "{report}");
        assert!(!report.known.is_empty(), "{report}");
        assert!(report.unreached.is_empty(), "{report}");
    }
}

#[test]
fn known_defects_fail_a_strict_campaign() {
    let report = report("replica-failover-faithful", true);
    assert!(!report.passed && report.known.is_empty(), "{report}");
    let leaderless =
        |cause: &str| report.failures.iter().any(|found| found.signature.contains(cause));
    assert!(leaderless("O1: ") && leaderless("O2: "), "{report}");
}

/// Each log is a shrunk failure of a defect that the hardened machine has had.
#[test]
fn no_log_of_a_fixed_defect_fails() {
    let registry = Registry::new().with_list(replica::list());
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("replica/regressions");
    let files = Vec::from_iter(folder.read_dir().expect("the folder exists"));
    assert!(!files.is_empty());
    for file in files {
        let path = file.expect("the folder can be listed").path();
        let log = RawLog::open(&path).expect("it is a log");
        let scenario = registry.of(&log, false).expect("its scenario exists");
        let replay = scenario.replay(&log).expect("it fits its scenario");
        assert_eq!(replay.verdict, "absent", "{}", path.display());
    }
}
