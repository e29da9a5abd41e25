//! Runs in processes of their own.

#![cfg(unix)]

use std::cell::Cell;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::{Env, Input, Kind, Machine, NodeId};
use stormglass_replay::{AnyWorld, Picture, Reported, RunOf, Simulate, Verdict};
use stormglass_simulator::{Plain, STEP_RETURNS, ensure};

mod threads;

use threads::{Threads, abort};

thread_local! {
    /// Number of messages that the machines of this thread have sent.
    static SENT: Cell<u64> = const { Cell::new(0) };
}

/// Sends each number that it is asked for to the other node.
struct Sender {
    known: u64,
    /// Messages also contain the number of messages so far.
    counts: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
enum Request {
    Send { number: u64 },
    Abort,
}

impl Machine for Sender {
    type Message = u64;
    type Request = Request;
    type Response = ();
    type Timer = ();
    type Record = u64;

    fn restore(&mut self, record: u64) {
        self.known = record;
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        let number = match input {
            Input::Start | Input::Timer(()) => return,
            Input::Message { message, .. } => message % 100,
            Input::Request { request: Request::Send { number }, .. } => {
                let sent = SENT.get();
                SENT.set(sent + 1);
                let count = if self.counts { sent } else { 0 };
                env.send(NodeId(1 - env.node().0), 100 * count + number);
                number
            }
            Input::Request { request: Request::Abort, .. } => abort(),
        };
        self.known = self.known.max(number);
        env.persist(self.known);
    }

    fn state(&self) -> &'static str {
        if self.known == 0 { "Empty" } else { "Full" }
    }
}

fn senders(counts: bool) -> Plain<Sender> {
    Plain::from_fn("senders", 2, move |_| Sender { known: 0, counts })
        .ask(6, |rng| Request::Send { number: 1 + rng.below(50) })
        .describe(|node| format!("knows {}", node.known))
        .sometimes("a node is full", |world, node| world.machine(node).known > 0)
        .eventually("a node is up", Duration::from_secs(5), |world| {
            ensure(world.live().next().is_some(), || "none is")
        })
        .finally("both nodes know the same", |world| {
            let known: Vec<_> = world.live().map(|(_, node)| node.known).collect();
            ensure(known.iter().all(|number| *number == known[0]), || format!("{known:?}"))
        })
}

const SEEDS: std::ops::Range<u64> = 0..20;

#[test]
#[ignore = "slow"]
fn a_machine_with_a_static_counter_is_deterministic_in_isolation_only() {
    let (here, apart) = (senders(true), senders(true).isolation(&Threads));
    assert!(here.world(false).first_difference(false, 0, 2).is_some());
    let world = apart.world(false);
    assert_eq!(world.first_difference(false, 0, 3), None);
    let mut failures = 0;
    for seed in SEEDS {
        let recorded = world.record(seed, None);
        let outcome = world.search(seed);
        assert_eq!(outcome, recorded.outcome);
        assert_eq!(world.replay(seed, &recorded.deviations, u64::MAX).outcome, outcome);
        if outcome.failure.is_some() {
            failures += 1;
            let log = world.log_of(seed, recorded.deviations, None).expect("it fails again");
            assert_eq!(world.replay_log(&log).verdict, Verdict::Exact);
        }
    }
    assert!(failures > 0, "some messages are lost");
}

/// Everything that a world says of some seeds.
fn said(world: &dyn AnyWorld) -> Vec<String> {
    let mut said: Vec<_> = SEEDS.map(|seed| format!("{:?}", world.search(seed))).collect();
    said.push(format!("{:?}", world.totals()));
    for seed in SEEDS {
        let recorded = world.record(seed, None);
        let plan = &recorded.deviations;
        said.push(format!("{:?} {}", recorded.outcome, world.debug(plan)));
        let menu = world.menu(seed, plan, 100);
        said.push(format!("{} {:?}", world.debug(&menu.deviations), menu.moments));
        let (last, before) = plan.split_last().expect("there are requests");
        world.keep_checkpoints(seed, before, 100);
        said.push(format!("{:?}", world.replay_with(last, 100)));
        said.extend(world.story_of(seed, plan, None));
        let mut reported = Vec::new();
        world.report(RunOf::Plan(seed, plan), &mut |event| reported.push(format!("{event:?}")));
        said.append(&mut reported);
        if let Some(log) = world.log_of(seed, plan.clone(), None) {
            said.push(world.log_to_json(&log).expect("it can be written"));
            said.push(Picture::of_log(world, &log).html());
        }
    }
    said
}

#[test]
#[ignore = "slow"]
fn an_isolated_run_is_the_same_as_one_in_this_process() {
    let (here, apart) = (senders(false), senders(false).isolation(&Threads));
    let [here, apart] = [&here, &apart].map(|scenario| said(&*scenario.world(false)));
    for (here, apart) in here.iter().zip(&apart) {
        assert_eq!(here, apart);
    }
    assert_eq!(here.len(), apart.len());
}

#[test]
fn a_step_that_ends_its_process_is_a_failure_with_a_log() {
    let aborting = senders(true).isolation(&Threads).ask(6, |rng| match rng.below(10) {
        0 => Request::Abort,
        number => Request::Send { number },
    });
    let world = &*aborting.world(false);
    let fails = |seed: &u64| {
        let failure = world.search(*seed).failure;
        failure.is_some_and(|failure| failure.property == STEP_RETURNS)
    };
    let seed = { SEEDS }.find(fails).expect("one in ten requests is to abort");
    let recorded = world.record(seed, None);
    let violation = recorded.outcome.failure.as_ref().expect("it fails again").violation.clone();
    assert_eq!(violation.cause, "Abort");
    for part in ["does not return from Request", "SIGABRT"] {
        assert!(violation.detail.contains(part), "{}", violation.detail);
    }
    assert_eq!(world.replay(seed, &recorded.deviations, u64::MAX).outcome, recorded.outcome);
    let mut inputs = 0;
    let outcome = world.report(RunOf::Seed(seed), &mut |event| {
        inputs += u32::from(matches!(event, Reported::Input { .. }));
    });
    assert_eq!(outcome, recorded.outcome);
    assert!(inputs > 0);
    let log = world.log_of(seed, recorded.deviations, None).expect("it fails again");
    assert!(log.story.iter().any(|line| line.contains("VIOLATED: each step returns")));
    assert_eq!(world.replay_log(&log).verdict, Verdict::Exact);
}
