//! The traits of scenarios and worlds without types.

use std::io::Cursor;

use stormglass_simulator::any::AnyScenario;
use stormglass_simulator::internal::Stacks;
use stormglass_simulator::internal::execution::{Observed, Spec};
use stormglass_simulator::{
    Deviation, Difference, FatalStep, Menu, Outcome, Recorded, Replayed, RequestNumber, Signature,
    Transcript, first_difference_of,
};
#[cfg(doc)]
use stormglass_simulator::{Scenario, World};

use crate::child::events::Reported;
use crate::dynamic::future::{Future, Orders};
use crate::dynamic::runs::{Run, RunOf, Traced, Until};
use crate::dynamic::totals::Totals;
use crate::executor::interface::{Executor, Seen, View};

/// A scenario that can be run. Every [`Scenario`] is one.
pub trait Simulate: AnyScenario {
    /// A new world for this scenario. Its runs take place where the scenario
    /// [wants](Scenario::isolation). `beyond`: see [`World::beyond_tolerance`].
    fn world(&self, beyond: bool) -> Box<dyn AnyWorld + '_>;
    /// The same, with all runs in this process.
    #[doc(hidden)]
    fn world_here(&self, beyond: bool) -> Box<dyn AnyWorld + '_>;
}

/// A world without the types of its machine. Its plans name requests by numbers, which are valid in
/// this world only.
pub trait AnyWorld {
    /// The scenario that it runs.
    fn scenario(&self) -> &dyn AnyScenario;
    /// See [`World::continue_after`].
    fn continue_after(&self, known: &[Signature]);
    /// See [`World::search`].
    fn search(&self, seed: u64) -> Outcome;
    /// See [`World::record_plan`]; up to a fatal step, if there is one.
    fn record(&self, seed: u64, fatal: Option<&FatalStep>) -> Recorded;
    /// See [`World::replay_plan`].
    fn replay(&self, seed: u64, plan: &[Deviation], most_events: u64) -> Replayed;
    /// See [`World::replay_plan_up_to`].
    fn replay_up_to(&self, seed: u64, plan: &[Deviation], fatal: &FatalStep) -> Replayed;
    /// See [`World::menu_of`].
    fn menu(&self, seed: u64, plan: &[Deviation], most_events: u64) -> Menu;
    /// Runs a plan and keeps copies of the world, for [`replay_with`](AnyWorld::replay_with).
    fn keep_checkpoints(&self, seed: u64, plan: &[Deviation], most_events: u64);
    /// The outcome of the plan whose checkpoints are kept, with one deviation more at its end.
    ///
    /// # Panics
    ///
    /// If no checkpoints are kept.
    fn replay_with(&self, deviation: &Deviation, most_events: u64) -> Outcome;
    /// See [`World::future_of`]. With `orders`, also returns the orders of inputs in that run.
    fn future(&self, future: &Future<'_>, orders: bool) -> (Outcome, Orders);
    /// Runs a plan past the violations of these properties.
    fn replay_past(
        &self,
        seed: u64,
        plan: &[Deviation],
        overlooked: &[String],
        most_events: u64,
    ) -> Outcome;
    /// Makes a run and reports each event before the next.
    fn report(&self, run: RunOf<'_>, each: &mut dyn FnMut(Reported<'_>)) -> Outcome;

    /// See [`MachineInfo::simpler`](stormglass_simulator::MachineInfo::simpler).
    fn simpler(&self, request: &RequestNumber) -> Vec<RequestNumber>;
    /// The `Debug` form of a request.
    fn debug_request(&self, request: &RequestNumber) -> String;
    /// A request in JSON, on several lines for people and on one for programs.
    ///
    /// # Errors
    ///
    /// If it cannot be written.
    fn request_json(
        &self,
        request: &RequestNumber,
        for_people: bool,
    ) -> Result<String, serde_json::Error>;
    /// Reads a request from JSON.
    ///
    /// # Errors
    ///
    /// If it is invalid.
    fn read_json(&self, request: &str) -> Result<RequestNumber, serde_json::Error>;
    /// Appends the compact form of a request.
    ///
    /// # Errors
    ///
    /// If it cannot be written, with the reason.
    fn request_compact(&self, request: &RequestNumber, bytes: &mut Vec<u8>) -> Result<(), String>;
    /// Reads a request from its compact form.
    ///
    /// # Errors
    ///
    /// If it is invalid, with the reason.
    fn read_compact(&self, from: &mut Cursor<&[u8]>) -> Result<RequestNumber, String>;

    /// The results of all searches.
    fn totals(&self) -> Totals;

    /// See [`Transcript::of`]. In a new world; `beyond`: see [`World::beyond_tolerance`].
    #[doc(hidden)]
    fn transcript(&self, beyond: bool, seed: u64, fatal: Option<&FatalStep>) -> Transcript;
    /// Runs a plan and keeps its steps.
    #[doc(hidden)]
    fn run(&self, seed: u64, plan: &[Deviation], until: Until<'_>) -> Run;
    /// Runs a plan, and keeps its trace and its steps. These are compared with the digests of another run if there are any.
    #[doc(hidden)]
    fn trace(
        &self,
        seed: u64,
        plan: &[Deviation],
        until: Until<'_>,
        digests: Option<&str>,
    ) -> Traced;
    /// The executor behind these methods. Only the worlds of Stormglass itself have one.
    #[doc(hidden)]
    fn executor(&self) -> Option<&dyn Executor> {
        None
    }
}

#[doc(hidden)]
impl dyn AnyWorld + '_ {
    /// The executor of a world that a [scenario](Simulate) has created.
    pub fn runs(&self) -> &dyn Executor {
        self.executor().expect("the worlds of scenarios have executors")
    }

    /// Makes a run whose result has its deviations only if it fails.
    pub fn execute(&self, spec: &Spec<'_>) -> Observed<Vec<Deviation>> {
        self.runs().execute(spec, &View::Outcome).observed
    }

    /// See [`Executor::use_snapshots`].
    pub fn use_snapshots(&self) {
        self.executor().inspect(|it| it.use_snapshots());
    }

    /// See [`Engine::inputs`](crate::internal::Engine::inputs).
    pub(crate) fn inputs(&self) -> Vec<(String, String)> {
        self.executor().map_or_else(Vec::new, |it| it.engine().inputs())
    }

    /// Describes the threads of each node at the end of a plan's run, if the nodes run programs.
    pub fn threads(&self, seed: u64, plan: &[Deviation]) -> Vec<Stacks> {
        let executor = self.executor().filter(|_| self.scenario().hooks().strategy().is_some());
        match executor.map(|it| it.execute(&Spec::of_list(seed, plan), &View::Threads).seen) {
            Some(Seen::Threads(threads)) => threads,
            _ => Vec::new(),
        }
    }
}

impl dyn AnyWorld + '_ {
    /// The cost of a run of so many events: an estimate of its time that is the same on every computer.
    #[doc(hidden)]
    pub fn cost(&self, events: u64) -> u64 {
        self.scenario().isolation().map_or(events, |isolation| isolation.cost(events)).max(1)
    }

    /// Runs a seed up to `times` times, until a run differs from the first. Returns the first step
    /// that differs. `beyond`: see [`World::beyond_tolerance`].
    pub fn first_difference(&self, beyond: bool, seed: u64, times: u32) -> Option<Difference> {
        first_difference_of(times, &|| self.transcript(beyond, seed, None))
    }
}
