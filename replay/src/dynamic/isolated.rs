//! Worlds whose runs take place in processes of their own: see [`Scenario::isolation`]. Each method describes its run for
//! the [executor](crate::executor).
//!
//! [`Scenario::isolation`]: stormglass_simulator::Scenario::isolation

use std::cell::RefCell;
use std::io::Cursor;
use std::rc::Rc;

use stormglass_simulator::any::AnyScenario;
use stormglass_simulator::internal::execution::{End, Observed, Spec};
use stormglass_simulator::{
    Deviation, FatalStep, Isolation, Menu, Outcome, Recorded, Replayed, RequestNumber, Signature,
    Transcript,
};

use crate::child::events::Reported;
use crate::dynamic::future::{Future, Orders};
use crate::dynamic::runs::{self, Run, RunOf, Traced, Until};
use crate::dynamic::totals::Totals;
use crate::dynamic::world::{AnyWorld, Simulate};
use crate::executor::interface::{Executor, Seen, View};
use crate::executor::processes::Processes;

/// A new world for a scenario.
pub(crate) fn world(scenario: &dyn Simulate, beyond: bool) -> Box<dyn AnyWorld + '_> {
    let world = scenario.world_here(beyond);
    match scenario.isolation() {
        None => world,
        Some(isolation) => Box::new(Isolated::new(scenario, isolation, beyond, world.into())),
    }
}

/// A world with the requests of another one.
pub(crate) fn around<'s>(
    scenario: &'s dyn Simulate,
    world: Rc<dyn AnyWorld + 's>,
) -> Rc<dyn AnyWorld + 's> {
    match scenario.isolation() {
        None => world,
        Some(isolation) => Rc::new(Isolated::new(scenario, isolation, false, world)),
    }
}

/// A world that starts a process for each run.
struct Isolated<'s> {
    processes: Processes<'s>,
    /// The run for [`AnyWorld::replay_with`].
    kept: RefCell<Option<(u64, Vec<Deviation>)>>,
}

impl<'s> Isolated<'s> {
    fn new(
        scenario: &'s dyn Simulate,
        isolation: &'s dyn Isolation,
        beyond: bool,
        here: Rc<dyn AnyWorld + 's>,
    ) -> Self {
        Isolated { processes: Processes::new(scenario, isolation, beyond, here), kept: None.into() }
    }

    fn replay_until(&self, seed: u64, plan: &[Deviation], end: End) -> Replayed {
        let spec = Spec::of_list(seed, plan).ending(end);
        self.processes.execute(&spec, &View::Outcome).observed.replayed()
    }
}

impl AnyWorld for Isolated<'_> {
    fn scenario(&self) -> &dyn AnyScenario {
        self.processes.here.scenario()
    }

    fn continue_after(&self, known: &[Signature]) {
        self.processes.continue_after(known);
    }

    fn search(&self, seed: u64) -> Outcome {
        self.processes.execute(&Spec::of_seed(seed), &View::Search).observed.outcome
    }

    fn record(&self, seed: u64, fatal: Option<&FatalStep>) -> Recorded {
        let spec = Spec::of_seed(seed).ending(End::at(fatal));
        let Observed { outcome, deviations, .. } =
            self.processes.execute(&spec, &View::Recording).observed;
        Recorded { outcome, deviations: deviations.unwrap_or_default() }
    }

    fn replay(&self, seed: u64, plan: &[Deviation], most_events: u64) -> Replayed {
        self.replay_until(seed, plan, End::Within(most_events))
    }

    fn replay_up_to(&self, seed: u64, plan: &[Deviation], fatal: &FatalStep) -> Replayed {
        self.replay_until(seed, plan, End::at(Some(fatal)))
    }

    /// Empty if a step of the run ends its process.
    fn menu(&self, seed: u64, plan: &[Deviation], most_events: u64) -> Menu {
        let spec = Spec::of_list(seed, plan).ending(End::Within(most_events));
        match self.processes.execute(&spec, &View::Candidates).seen {
            Seen::Candidates(deviations, moments) => Menu { deviations, moments },
            _ => Menu { deviations: Vec::new(), moments: Vec::new() },
        }
    }

    /// Keeps the plan only: snapshots need no preparation.
    fn keep_checkpoints(&self, seed: u64, plan: &[Deviation], _: u64) {
        self.kept.replace(Some((seed, plan.to_vec())));
    }

    fn replay_with(&self, deviation: &Deviation, most_events: u64) -> Outcome {
        let (seed, mut plan) = self.kept.borrow().clone().expect("a plan is kept first");
        plan.push(deviation.clone());
        self.replay(seed, &plan, most_events).outcome
    }

    fn future(&self, future: &Future<'_>, orders: bool) -> (Outcome, Orders) {
        runs::future(&self.processes, future, orders)
    }

    fn replay_past(
        &self,
        seed: u64,
        plan: &[Deviation],
        overlooked: &[String],
        most_events: u64,
    ) -> Outcome {
        runs::replay_past(&self.processes, (seed, plan), overlooked, most_events)
    }

    fn report(&self, run: RunOf<'_>, each: &mut dyn FnMut(Reported<'_>)) -> Outcome {
        self.processes.follow(&run.spec(self.scenario()).borrowed(), each)
    }

    fn transcript(&self, beyond: bool, seed: u64, fatal: Option<&FatalStep>) -> Transcript {
        let spec = Spec::of_seed(seed).ending(End::at(fatal));
        self.processes.execute(&spec, &View::Transcript(beyond)).transcript()
    }

    fn run(&self, seed: u64, plan: &[Deviation], until: Until<'_>) -> Run {
        Run::of(&self.processes, seed, plan, until)
    }

    fn trace(
        &self,
        seed: u64,
        plan: &[Deviation],
        until: Until<'_>,
        digests: Option<&str>,
    ) -> Traced {
        Traced::of(&self.processes, (seed, plan), until, digests)
    }

    fn simpler(&self, request: &RequestNumber) -> Vec<RequestNumber> {
        self.processes.here.simpler(request)
    }

    fn debug_request(&self, request: &RequestNumber) -> String {
        self.processes.here.debug_request(request)
    }

    fn request_json(
        &self,
        request: &RequestNumber,
        for_people: bool,
    ) -> Result<String, serde_json::Error> {
        self.processes.here.request_json(request, for_people)
    }

    fn read_json(&self, request: &str) -> Result<RequestNumber, serde_json::Error> {
        self.processes.here.read_json(request)
    }

    fn request_compact(&self, request: &RequestNumber, bytes: &mut Vec<u8>) -> Result<(), String> {
        self.processes.here.request_compact(request, bytes)
    }

    fn read_compact(&self, from: &mut Cursor<&[u8]>) -> Result<RequestNumber, String> {
        self.processes.here.read_compact(from)
    }

    fn totals(&self) -> Totals {
        self.processes.totals.borrow().clone()
    }

    fn executor(&self) -> Option<&dyn Executor> {
        Some(&self.processes)
    }
}
