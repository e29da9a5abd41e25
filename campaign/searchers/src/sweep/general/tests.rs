use stormglass_simulator::internal::execution::{Ask, Plan};
use stormglass_simulator::internal::steps::Way;
use stormglass_simulator::internal::strategy::Operator;

use crate::toy_system::{DB, scheduler, search, system, unlimited};
use crate::{Results, Run, SEARCHERS, Scheduler};

fn all_runs() -> Vec<Run> {
    search(&mut scheduler(unlimited(), Results::default()), 1)
}

/// The names of the steps whose runs have faults of these kinds, in their order.
fn targets(runs: &[Run], ways: &[Way]) -> Vec<String> {
    let has_ways = |it: &&Run| {
        let faults = &it.proposal.spec.faults;
        faults.iter().map(|it| &it.way).eq(ways) && faults[0].repetition.is_none()
    };
    runs.iter().filter(has_ways).filter_map(|it| Some(it.proposal.target.clone()?.name)).collect()
}

#[test]
fn resets_begin_after_a_commit() {
    let expected =
        ["COMMIT", "SELECT again", "SELECT", "INSERT"].map(|it| format!("db receives {it}"));
    assert_eq!(targets(&all_runs(), &[Way::Error]), expected);
}

#[test]
fn holds_begin_before_a_commit_and_have_a_second_client() {
    let runs = all_runs();
    assert_eq!(targets(&runs, &[Way::Delay(DB)])[..2], ["web sends COMMIT", "web sends INSERT"]);
    let is_held = |it: &&Run| it.proposal.spec.faults.iter().any(|it| it.way == Way::Delay(DB));
    for run in runs.iter().filter(is_held) {
        let Plan::Scheduled(schedule) = &run.proposal.spec.plan else { panic!("{run:?}") };
        let Some([_, Ask::Request(second)]) = schedule.asks.as_deref() else { panic!("{run:?}") };
        let fault = run.proposal.spec.faults[0];
        assert!(second.client == 1 && (fault.at..fault.at + fault.lasts).contains(&second.at));
    }
}

#[test]
fn a_recovery_and_each_retry_get_one_second_fault() {
    let runs = all_runs();
    assert_eq!(targets(&runs, &[Way::Kill, Way::Kill]), ["db recovers"]);
    assert_eq!(targets(&runs, &[Way::Error, Way::Error]), targets(&runs, &[Way::Error]));
}

#[test]
fn an_operator_that_never_ends_leaves_the_sweep_incomplete() {
    let compact = Operator {
        name: "compact".to_owned(),
        node: DB,
        affects_server: false,
        times: 1,
        may_repeat: false,
    };
    for (operators, unlisted) in [(vec![], 0), (vec![compact], 1)] {
        let mut system = system();
        system.workload.operators = operators;
        let mut scheduler = Scheduler::new(SEARCHERS, &system, unlimited(), Results::default());
        search(&mut scheduler, 1);
        assert_eq!(scheduler.progress().coverage.unlisted, unlisted);
    }
}
