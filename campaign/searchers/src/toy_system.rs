//! A system whose runs are a function, for the tests of searchers.

use std::time::Duration;

use stormglass_machine::{NodeId, Time};
use stormglass_simulator::internal::execution::{Ask, Observed, Plan, RunSpec};
use stormglass_simulator::internal::steps::{
    Action, Actor, Change, Meaning, Passage, Step, StepId, Way,
};
use stormglass_simulator::internal::strategy::{Profile, Strategy, Workload};
use stormglass_simulator::{Failure, Outcome, Settings, Violation};

use crate::{Depth, Made, Results, Rules, Run, SEARCHERS, Scheduler, System, Work};

pub(crate) const WEB: NodeId = NodeId(0);
pub(crate) const DB: NodeId = NodeId(1);

/// The statements of the only request. A crash at the second one fails the run.
const STATEMENTS: [&str; 4] = ["SELECT", "INSERT", "COMMIT", "SELECT again"];

pub(crate) fn system() -> System {
    let workload = Workload {
        requests: vec!["buy".to_owned()],
        clients: 2,
        senders: 2,
        ..Workload::default()
    };
    let strategy = Strategy {
        learns: true,
        extends: true,
        slack: Duration::from_secs(10),
        ..Strategy::default()
    };
    let settings = Settings { storm: Duration::from_secs(11), ..Settings::default() };
    System {
        workload,
        strategy,
        profile: Profile::default(),
        settings,
        warm_up: Duration::from_secs(1),
        depth: Depth::Unreduced,
        first_seed: 0,
        changed: Default::default(),
    }
}

pub(crate) fn step(name: &str, at: Duration, action: Action, ways: &[Way]) -> Step {
    let key = stormglass_machine::internal::hash_of(name);
    let node = if matches!(action, Action::Sends(_)) { WEB } else { DB };
    let change = if name.ends_with("COMMIT") { Change::Durable } else { Change::Nothing };
    let (id, meaning) = (StepId { node, key, nth: 0 }, Meaning { change, ..Meaning::default() });
    Step {
        id,
        place: key,
        name: name.to_owned(),
        object: name.to_owned(),
        at,
        actor: Actor::Server,
        timeout: None,
        action,
        request: Some(0),
        meaning,
        ways: ways.to_vec(),
    }
}

/// The result of a run. Each crash has the same recovery.
pub(crate) fn execute(spec: &RunSpec) -> Made {
    let Plan::Scheduled(schedule) = &spec.plan else { panic!("searchers schedule their runs") };
    let began = schedule.asks.iter().flatten().map(Ask::at).next();
    let passage = |peer| Passage { peer, connection: Some(0), is_reply: false, position: 0 };
    let mut steps = Vec::new();
    for (statement, nth) in STATEMENTS.iter().zip(1..) {
        let Some(at) = began.map(|it| it + Duration::from_millis(nth)) else { break };
        let (sends, receives) = (Action::Sends(passage(DB)), Action::Receives(passage(WEB)));
        steps.push(step(
            &format!("web sends {statement}"),
            at,
            sends,
            &[Way::Delay(DB), Way::Kill],
        ));
        steps.push(step(&format!("db receives {statement}"), at, receives, &[Way::Error]));
    }
    let crash = spec.faults.first().filter(|it| it.way == Way::Kill);
    let fails = crash.is_some_and(|it| it.step == steps[2].id);
    steps.extend(crash.map(|it| step("db recovers", it.at * 2, Action::ChangesFile, &[Way::Kill])));
    steps.retain(|_| spec.listing.is_some());
    let violation = Violation::new("half done".to_owned());
    let failure = fails.then(|| Failure { property: "atomic".to_owned(), violation, event: 1 });
    let observed = Observed {
        steps,
        requests: began.map(|it| it..it + Duration::from_millis(5)).into_iter().collect(),
        faults: spec.faults.len() as u32,
        cost: 100_000,
        ..Observed::of(Outcome { failure, chain: 0, events: 1, time: Time::ZERO })
    };
    Made { observed, fatal: None, is_partial: false }
}

pub(crate) fn scheduler(rules: Rules, results: Results) -> Scheduler {
    Scheduler::new(SEARCHERS, &system(), rules, results)
}

pub(crate) fn unlimited() -> Rules {
    Rules { most: u64::MAX, ..Rules::default() }
}

/// Makes all runs, so many at a time, of which the last one ends first. Returns them in the order of their proposals.
pub(crate) fn search(scheduler: &mut Scheduler, threads: usize) -> Vec<Run> {
    let mut all = Vec::new();
    while !scheduler.is_done() {
        let take = |_| if let Work::Run(run) = scheduler.next(false) { Some(*run) } else { None };
        let taken = Vec::from_iter((0..threads).map_while(take));
        taken.iter().rev().for_each(|run| scheduler.add(run, execute(&run.proposal.spec)));
        all.extend(taken);
    }
    all
}
