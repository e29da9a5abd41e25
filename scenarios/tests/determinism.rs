//! A seed is the same run in a used world, in a new one, recorded, and replayed from its recording.

use stormglass_replay::Listed;
use stormglass_scenarios::faction::{Bootstrap, Churn, Deadline, Options};
use stormglass_scenarios::{fabric, faction, raft, replica, workflow};
use stormglass_simulator::Scenario as _;

/// Runs so many seeds of each scenario.
fn check(scenarios: &[Listed], seeds: u64) {
    for Listed { name, build, .. } in scenarios {
        let scenario = build(None);
        let used = scenario.world(false);
        for seed in 0..seeds {
            let outcome = used.search(seed);
            let new = scenario.world(false);
            assert_eq!(new.search(seed), outcome, "seed {seed} of {name}");
            let recorded = new.record(seed, None);
            assert_eq!(recorded.outcome, outcome, "seed {seed} of {name}");
            let replayed = new.replay(seed, &recorded.deviations, u64::MAX);
            assert_eq!(replayed.outcome, outcome, "seed {seed} of {name}");
        }
    }
}

#[test]
fn each_run_of_faction_is_the_same() {
    check(&faction::list(), 100);
}

#[test]
fn each_type_of_faction_has_the_plan_of_its_name() {
    assert_eq!(Bootstrap::default().name(), Bootstrap::NAME);
    assert_eq!(Churn::default().name(), Churn::NAME);
    assert_eq!(Deadline::default().name(), Deadline::NAME);
    assert_eq!(Options::default().name(), Options::NAME);
}

#[test]
#[ignore = "slow"]
fn each_run_of_replicas_is_the_same() {
    check(&replica::list(), 30);
}

#[test]
#[ignore = "slow"]
fn each_run_of_one_raft_group_and_of_many_is_the_same() {
    let (many, one): (Vec<_>, Vec<_>) =
        raft::list().into_iter().partition(|listed| listed.name == raft::Many::NAME);
    check(&one, 20);
    check(&many, 2);
}

#[test]
fn each_run_of_a_workflow_is_the_same() {
    check(&workflow::list(), 30);
}

#[test]
#[ignore = "slow"]
fn each_run_of_the_fabric_is_the_same() {
    check(&fabric::list(), 2);
}
