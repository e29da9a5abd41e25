//! A thread that makes runs ahead, in a world of its own.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::mpsc::{self, Receiver, Sender};
use std::thread::{Builder, Scope};

use stormglass_replay::AnyWorld;
use stormglass_simulator::internal::execution::{End, Observed, Plan, Spec};
use stormglass_simulator::internal::{Anchors, cancel};
use stormglass_simulator::{Deviation, RequestNumber};

use crate::tested::Tested;

/// The result of a run, without its list.
pub(super) type Made = Observed<()>;

/// The input of a run.
#[derive(Debug)]
pub(super) struct Attempt<R = RequestNumber> {
    pub(super) seed: u64,
    pub(super) plan: Vec<Deviation<R>>,
    pub(super) most_events: u64,
    pub(super) mode: Mode,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Mode {
    Plain,
    /// The run continues from snapshots of the plan without its last deviation.
    Extended,
    /// The counted faults follow these anchors.
    Anchored(Anchors),
}

impl Mode {
    /// Makes the run of a plan.
    pub(super) fn run(
        &self,
        world: &dyn AnyWorld,
        seed: u64,
        plan: &[Deviation],
        most_events: u64,
    ) -> Made {
        match self {
            Mode::Plain => {
                let replayed = world.replay(seed, plan, most_events);
                Made { matched: replayed.matched, ..Made::of(replayed.outcome) }
            }
            Mode::Extended => {
                let last = plan.last().expect("the plan extends another one");
                Made::of(world.replay_with(last, most_events))
            }
            Mode::Anchored(anchors) => {
                let spec = Spec::new(seed, Plan::Listed(plan, anchors.clone()));
                world.execute(&spec.ending(End::Within(most_events))).with_list(|_| None)
            }
        }
    }
}

/// The thread ends when this is dropped.
pub(super) struct Helper {
    /// With requests in JSON, since their numbers are valid in one world only.
    attempts: Sender<Attempt<String>>,
    results: Receiver<Option<Made>>,
}

impl Helper {
    /// Returns nothing if no thread can be started.
    pub(super) fn start<'s>(scope: &'s Scope<'s, '_>, scenario: Tested<'s>) -> Option<Helper> {
        let ((attempts, orders), (answers, results)) = (mpsc::channel(), mpsc::channel());
        let limits = cancel::Scope::current();
        // If the shrinker asks for a run that has panicked here, it panics there as well.
        let work = move || {
            drop(catch_unwind(AssertUnwindSafe(|| limits.run(|| serve(scenario, orders, answers)))))
        };
        Builder::new().spawn_scoped(scope, work).ok()?;
        Some(Helper { attempts, results })
    }

    /// Begins the run of a plan of this world.
    pub(super) fn begin(&self, world: &dyn AnyWorld, attempt: &Attempt) {
        let json = |request| world.request_json(&request, false).unwrap_or_default();
        let plan = attempt.plan.iter().map(|one| one.clone().with_request(json)).collect();
        let Attempt { seed, most_events, ref mode, .. } = *attempt;
        // If the thread has ended, there is no result.
        let _ = self.attempts.send(Attempt { seed, plan, most_events, mode: mode.clone() });
    }

    /// Waits for the end of the run. Returns nothing if it could not be made.
    pub(super) fn end(&self) -> Option<Made> {
        self.results.recv().ok()?
    }
}

fn serve(scenario: Tested<'_>, attempts: Receiver<Attempt<String>>, results: Sender<Option<Made>>) {
    let (mut world, mut kept) = (None, None);
    for Attempt { seed, plan, most_events, mode } in attempts {
        let world = &**world.get_or_insert_with(|| scenario.scenario().world(false));
        world.use_snapshots();
        let plan: Option<Vec<_>> = plan.into_iter().map(|one| numbered(world, one)).collect();
        let replayed = plan.map(|plan| {
            if mode == Mode::Extended
                && let stem = (seed, plan[..plan.len() - 1].to_vec(), most_events)
                && kept.as_ref() != Some(&stem)
            {
                world.keep_checkpoints(seed, &stem.1, most_events);
                kept = Some(stem);
            }
            mode.run(world, seed, &plan, most_events)
        });
        if results.send(replayed).is_err() {
            return;
        }
    }
}

/// A deviation of this world. Returns nothing if its request is not read as it was written.
fn numbered(world: &dyn AnyWorld, deviation: Deviation<String>) -> Option<Deviation> {
    let mut number = None;
    if let Deviation::Request { request, .. } = &deviation {
        let read = world.read_json(request).ok()?;
        (world.request_json(&read, false).ok()? == *request).then_some(())?;
        number = Some(read);
    }
    Some(deviation.with_request(|_| number.expect("it is a request")))
}
