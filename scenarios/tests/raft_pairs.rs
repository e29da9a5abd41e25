//! A cluster with bugs fails in several ways. The report has one cause for each bug.

use stormglass_campaign::{Options, Report, Runnable};
use stormglass_raft::Bug::{self, *};
use stormglass_scenarios::raft::{PLANS, Replicated};

/// Two bugs with different properties, in the scenario that finds both.
const PAIRS: [(&str, Bug, Bug); 4] = [
    ("raft-steady", RefusalUnmatched, RetryAppliedTwice),
    ("raft-partitions", DuplicateGrants, ReadDropped),
    ("raft-partitions", NoCheckQuorum, DuplicateGrants),
    ("raft-snapshots", ChunkNotRepeated, PreviousTermZero),
];
/// Enough seeds to find both bugs of each pair.
const SEEDS: u64 = 200;
/// Limit for shrinking. The results need not be minimal.
const SHRINK_ATTEMPTS: u64 = 500;

fn campaign(scenario: &str, bugs: &[Bug]) -> Report {
    let plan = PLANS.into_iter().find(|plan| plan.name == scenario).expect("it is a plan");
    let out = tempfile::tempdir().expect("a folder");
    let out = out.path().to_owned();
    let options = Options { out, shrink_attempts: SHRINK_ATTEMPTS, ..Options::new(0..SEEDS) };
    bugs.iter().copied().fold(Replicated::new(plan), Replicated::and_bug).campaign(&options)
}

#[test]
#[ignore = "slow"]
fn two_bugs_are_reported_as_two_causes() {
    for (scenario, one, other) in PAIRS {
        let report = campaign(scenario, &[one, other]);
        let verdict = report.verdict().to_string();
        assert!(verdict.ends_with(", probably 2 causes\n"), "{one:?} and {other:?}\n{report}");
    }
}

#[test]
#[ignore = "slow"]
fn one_bug_with_several_properties_is_one_cause() {
    for bug in [NeverTruncates, OverwritesNeedlessly] {
        let report = campaign("raft-partitions", &[bug]);
        assert!(report.failures.len() > 2 && report.cause_count() == 1, "{bug:?}\n{report}");
    }
}
