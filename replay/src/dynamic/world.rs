//! The traits of scenarios and worlds without types.

use std::io::Cursor;

use stormglass_simulator::any::AnyScenario;
use stormglass_simulator::internal::strategy::sweep::{Swept, SweptRun};
use stormglass_simulator::internal::{Anchor, Anchored, Stacks, Start};
use stormglass_simulator::{
    Deviation, Difference, FatalStep, Menu, Outcome, Recorded, Replayed, RequestNumber, Signature,
    Transcript, first_difference_of,
};
#[cfg(doc)]
use stormglass_simulator::{Scenario, World};

use crate::child::events::Reported;
use crate::dynamic::future::{Future, Orders};
use crate::dynamic::pausable::{Order, Pausable};
use crate::dynamic::pause::Pause;
use crate::dynamic::runs::{Run, RunOf, Traced, Until};
use crate::dynamic::totals::Totals;
use crate::dynamic::warm::Warm;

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
    /// Runs a plan whose counted faults follow their anchors, and finds the anchors of those without one. If that is
    /// not possible, all faults keep their numbers.
    #[doc(hidden)]
    fn replay_anchored(
        &self,
        seed: u64,
        (plan, _anchors): (&[Deviation], &[Option<Anchor>]),
        most_events: u64,
    ) -> Anchored {
        Anchored { replayed: self.replay(seed, plan, most_events), anchors: vec![None; plan.len()] }
    }
    /// The deviations of the last [search](AnyWorld::search), if it has failed and has recorded them.
    #[doc(hidden)]
    fn failing_plan(&self) -> Option<Vec<Deviation>> {
        None
    }
    /// See [`World::select_swept`].
    #[doc(hidden)]
    fn select_swept(&self, _run: Option<SweptRun>) {}
    /// See [`World::swept`].
    #[doc(hidden)]
    fn swept(&self) -> Option<Swept> {
        None
    }
    /// See [`World::swept_types`].
    #[doc(hidden)]
    fn swept_types(&self, _plan: &[Deviation]) -> Vec<u32> {
        Vec::new()
    }
    /// The [inputs](Scenario::inputs) that are known without a run.
    #[doc(hidden)]
    fn inputs(&self) -> Vec<(String, String)> {
        Vec::new()
    }
    /// Describes the threads of each node at the end of a plan's run, if the nodes run programs.
    #[doc(hidden)]
    fn threads(&self, _seed: u64, _plan: &[Deviation]) -> Vec<Stacks> {
        Vec::new()
    }
    /// Runs a plan, and calls `pause` before the step of a machine with this number.
    #[doc(hidden)]
    fn pause_at(&self, _seed: u64, _plan: &[Deviation], _input: u64, _pause: Pause) {}
    /// Lets further replays and futures continue from snapshots of earlier ones, and seeds share a process that is
    /// rewound, if the scenario has that. Their processes then have this one's memory of an earlier time.
    #[doc(hidden)]
    fn use_snapshots(&self) {}
    /// Number of events that runs have skipped by snapshots.
    #[doc(hidden)]
    fn skipped_events(&self) -> u64 {
        0
    }
    /// Sets the totals to zero, and keeps the snapshots. False if only a new world can do that.
    #[doc(hidden)]
    fn reset_totals(&self) -> bool {
        false
    }
    /// Lets further runs ignore the [kept starts](crate::internal::KeptStart), so that they can confirm the runs of those.
    #[doc(hidden)]
    fn avoid_kept_starts(&self) {}
    /// See [`World::draw_start`]. Only a world whose runs take place in this process has it.
    #[doc(hidden)]
    fn draw_start(&self, _seed: Option<u64>) -> Option<Start> {
        None
    }
    /// See [`World::warm_up`]. Only such a world has it, too.
    #[doc(hidden)]
    fn warm_up(&self, _start: &Start, _digests: Option<&str>) -> Option<Box<dyn Warm + '_>> {
        None
    }
    /// Begins a run, if the runs of this world take place in this process.
    #[doc(hidden)]
    fn begin(&self, _order: &Order) -> Option<Box<dyn Pausable + '_>> {
        None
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
