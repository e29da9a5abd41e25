//! The orders and answers of workers. [`stormglass_replay::internal::child`] carries them.

use std::ops::Range;

use serde::{Deserialize, Serialize};
use stormglass_replay::AnyWorld;
use stormglass_searchers::Made;
use stormglass_simulator::internal::execution::{Observed, RunSpec};
use stormglass_simulator::{Deviation, FatalStep, Outcome, Signature};

use crate::explain::{Content, Section};
use crate::needs::Need;
use crate::results::Share;
use crate::shrink::{Effort, FailingRun, Method, ShrunkSize};

/// An order to a worker.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Order {
    /// Run these seeds.
    Run(Range<u64>),
    /// Make this run of a searcher.
    Execute(Box<RunSpec>),
    /// Run no further seed of the last order.
    Stop,
    /// Return the counters.
    Count,
    /// Make this run, and report each event before the next.
    Trace(Subject),
    /// Adapt this log, in JSON, and report each run as an [attempt](Answer::Attempt) before it is made.
    Adapt(String),
    /// Run the whole check of a test, the nth one of it.
    Check { seeds: Range<u64>, nth: u64 },
    /// Shrink a failing run.
    Shrink {
        run: Encoded,
        method: Box<Method>,
        /// Limit of the number of runs.
        attempts: u64,
        effort: Effort,
        /// The first attempt whose deviations are reported.
        reported_from: u64,
    },
    /// Find a part of the explanation of a log, in JSON, with at most so many similar runs.
    Explain(Section, String, u64),
}

/// A run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Subject {
    Seed(u64),
    Plan(Encoded),
    /// The run of a searcher.
    Proposed(Box<RunSpec>),
    /// A log, in JSON.
    Log(String),
}

/// A seed, and deviations in JSON.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Encoded(u64, String);

impl Encoded {
    pub(crate) fn new(world: &dyn AnyWorld, seed: u64, plan: &[Deviation]) -> Encoded {
        Encoded(seed, world.to_json(plan).unwrap_or_default())
    }

    pub(crate) fn of_json(seed: u64, plan: String) -> Encoded {
        Encoded(seed, plan)
    }

    /// Returns nothing if the requests could not be written, or cannot be read.
    pub(crate) fn read(&self, world: &dyn AnyWorld) -> Option<FailingRun> {
        Some(FailingRun { seed: self.0, plan: world.of_json(&self.1).ok()? })
    }
}

/// An answer of a worker.
#[derive(Serialize, Deserialize)]
pub(crate) enum Answer {
    /// The worker has come to the scenario, and takes orders.
    Ready,
    /// Some more seeds have been run.
    Ended(Vec<Ended>),
    /// The counters of all seeds since the last ones.
    Counted(Box<Share>),
    /// The order is carried out, or cannot be.
    Done,
    /// The phase that a check has reached.
    Phase(String),
    /// The summary of a check, or the message of its failure.
    Checked(Result<String, String>),
    /// Number of attempts so far, with the one that is about to be made. This and the next four are answers
    /// to [`Order::Shrink`].
    Attempts(u64),
    /// The same, with the last attempt.
    Attempt(u64, Encoded),
    /// This run fails in the same way, and is the best so far.
    Better(Encoded),
    /// This run fails in the same way with this outcome, and has fewer deviations than all before.
    Fails(Encoded, Outcome),
    /// The shrunk run. Nothing if the run does not fail.
    Shrunk(Option<(Encoded, ShrunkSize)>),
    /// Another run begins that explains a failure.
    Explaining,
    /// The steps of a long seed return.
    Alive,
    /// A part of an explanation. Nothing if the log makes no sense.
    Explained(Option<Box<Content>>),
}

/// A seed that was run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Ended {
    pub(crate) seed: u64,
    pub(crate) outcome: Outcome,
    /// The step that never returned.
    pub(crate) fatal: Option<FatalStep>,
    /// Its failure probably [needs](crate::needs) a forgotten connection.
    pub(crate) has_need: bool,
    /// The deviations of a failure, if the search has recorded them.
    pub(crate) plan: Option<Encoded>,
    /// For each kind of [harsh faults](crate::needs::Harsh), true if that plan has none.
    pub(crate) lacks: [bool; 2],
    /// See [`Observed::cost`].
    pub(crate) cost: u64,
    /// The whole result of a searcher's run.
    pub(crate) observed: Option<Box<Observed>>,
}

impl Ended {
    pub(crate) fn new(seed: u64, outcome: Outcome) -> Ended {
        Ended {
            seed,
            outcome,
            fatal: None,
            has_need: false,
            plan: None,
            lacks: [false; 2],
            cost: 0,
            observed: None,
        }
    }

    /// The result for the searcher that has proposed it.
    pub(crate) fn made(self) -> Made {
        let is_partial = self.observed.is_none();
        let observed = self.observed.map_or_else(|| Observed::of(self.outcome), |it| *it);
        Made { observed, fatal: self.fatal, is_partial }
    }

    /// The signature under which its failure is counted.
    pub(crate) fn signature(&self) -> Option<Signature> {
        let signature = self.outcome.failure.as_ref()?.signature();
        Some(if self.has_need { Need::Forgotten.added_to(&signature) } else { signature })
    }
}
