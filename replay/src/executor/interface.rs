//! The traits of the executor, without the types of a scenario.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::NodeId;
use stormglass_simulator::internal::Stacks;
use stormglass_simulator::internal::execution::{Observed, Spec, Start};
use stormglass_simulator::internal::strategy::{Baseline, Profile};
use stormglass_simulator::{Deviation, Outcome, Transcript};

use crate::child::events::Reported;
use crate::dynamic::future::Orders;
use crate::dynamic::pause::Pause;
use crate::trace::entries::Trace;
use crate::trace::steps::Steps;

/// Makes the runs of one world.
pub trait Executor {
    /// Makes a run.
    fn execute(&self, spec: &Spec<'_>, view: &View) -> Executed;
    /// Makes a run, and reports each event before the next.
    fn follow(&self, spec: &Spec<'_>, each: &mut dyn FnMut(Reported<'_>)) -> Outcome;
    /// Makes a run, and calls `pause` before the input of a machine with this number.
    fn pause_at(&self, spec: &Spec<'_>, input: u64, pause: Pause);
    /// The world in this process.
    fn engine(&self) -> &dyn Engine;
    /// Lets further lists continue from snapshots of earlier ones, and seeds share a process that is rewound, if the
    /// scenario has that. Their processes then have this one's memory of an earlier time.
    fn use_snapshots(&self) {}
    /// Lets further runs ignore the kept starts, so that they can confirm the runs of those.
    fn avoid_kept_starts(&self) {}
    /// Number of events that runs have skipped by snapshots.
    fn skipped_events(&self) -> u64 {
        0
    }
    /// Sets the totals to zero, and keeps the snapshots. False if only a new world can do that.
    fn reset_totals(&self) -> bool {
        false
    }
}

/// A world whose runs take place in this process.
pub trait Engine {
    /// The [inputs](stormglass_simulator::Scenario::inputs) that are known without a run.
    fn inputs(&self) -> Vec<(String, String)>;
    /// See [`World::types_of_requests`](stormglass_simulator::World::types_of_requests).
    fn types_of_requests(&self, list: &[Deviation]) -> Vec<u32>;
    /// The start of a run.
    fn start_for(&self, spec: &Spec<'_>) -> Start;
    /// True if a run may continue a warm-up that it has not made itself.
    fn shares_start(&self, spec: &Spec<'_>) -> bool;
    /// Begins a run.
    fn begin(&self, spec: &Spec<'_>) -> Box<dyn Paused + '_>;
    /// Makes a warm-up. Returns nothing if no run can continue from it.
    fn warm_up(&self, start: &Start) -> Option<Box<dyn Paused + '_>>;
    /// The same with the observers that a trace or the fault-free run needs. Its steps are compared with the digests of a log.
    fn watched_warm_up(&self, start: &Start, digests: Option<&str>)
    -> Option<Box<dyn Paused + '_>>;
}

/// A run that has begun. After a pause, each copy of its process can continue it as another run.
pub trait Paused {
    /// Number of its events so far.
    fn events(&self) -> u64;
    /// True if another run with its start is the same so far.
    fn can_become(&self, spec: &Spec<'_>) -> bool;
    /// Runs to the next pause that is worth a snapshot. False if there is none; the run can then only finish.
    fn run_until_pause(&mut self, spec: &Spec<'_>, previous: &Spec<'_>) -> bool;
    /// Runs to the end. Returns nothing if the view needs an observer that the run has not had from its start.
    fn finish(&mut self, spec: &Spec<'_>, view: &View) -> Option<Executed>;
    /// Continues a watched warm-up with the fault-free run, whole or up to the end of its fault phase.
    fn learn(&mut self, is_whole: bool) -> Option<(Profile, Option<Baseline>)>;
    /// Prepares for copies of this process. The run never continues in the original.
    fn freeze(&mut self);
    /// Continues in a copy that runs while no other one does. Copies that exist together have different `lanes`.
    fn thaw(&mut self, lane: u32) -> bool;
    /// Continues in a copy that runs at the same time as others.
    fn detach(&mut self) -> bool;
}

/// The part of a run that its caller wants besides the result.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum View {
    /// Nothing. The result has its deviations only if the run fails.
    Outcome,
    /// The same, and the run counts in the totals of its world.
    Search,
    /// The result has its deviations, and the totals get the scope of its verdict.
    Recording,
    /// The names of its steps.
    Names,
    /// Its trace, and its steps. These are compared with the digests of another run if there are any.
    Trace(Option<String>),
    /// The threads of each node at its end.
    Threads,
    /// The account that the [witness](stormglass_simulator::internal::Witness) of its scenario gives for these questions.
    Account(String),
    /// The further deviations that it could have.
    Candidates,
    /// Its steps as text, in a new world that may go beyond tolerance.
    Transcript(bool),
    /// The orders of its inputs.
    Orders,
}

/// The result of a run, and the content of its [`View`]. `P` is the form of a list of deviations.
#[derive(Serialize, Deserialize)]
pub struct Executed<P = Vec<Deviation>> {
    /// The result.
    pub observed: Observed<P>,
    pub(crate) seen: Seen<P>,
}

/// See [`Scenario::inputs`](stormglass_simulator::Scenario::inputs).
type Inputs = Vec<(String, String)>;

/// The content of a [`View`].
#[derive(Serialize, Deserialize)]
pub(crate) enum Seen<P> {
    Nothing,
    Names(Steps),
    Trace(Box<(Trace, Steps, Inputs)>),
    Threads(Vec<Stacks>),
    Account(String),
    Candidates(P, Vec<(NodeId, Duration)>),
    Transcript(Transcript),
    Orders(Orders),
}

impl<P> Executed<P> {
    pub(crate) fn with_lists<T>(self, convert: impl Fn(P) -> T) -> Executed<T> {
        let seen = match self.seen {
            Seen::Nothing => Seen::Nothing,
            Seen::Names(steps) => Seen::Names(steps),
            Seen::Trace(trace) => Seen::Trace(trace),
            Seen::Threads(threads) => Seen::Threads(threads),
            Seen::Account(account) => Seen::Account(account),
            Seen::Candidates(list, moments) => Seen::Candidates(convert(list), moments),
            Seen::Transcript(transcript) => Seen::Transcript(transcript),
            Seen::Orders(orders) => Seen::Orders(orders),
        };
        Executed { observed: self.observed.with_list(|it| Some(convert(it))), seen }
    }

    /// The content of [`View::Account`], if the scenario has a witness.
    pub fn account(&self) -> Option<&str> {
        if let Seen::Account(account) = &self.seen { Some(account) } else { None }
    }

    /// The content of [`View::Transcript`].
    pub fn transcript(self) -> Transcript {
        let Seen::Transcript(transcript) = self.seen else { unreachable!("the view has it") };
        transcript
    }
}
