//! The result of a run.

use std::fmt;
use std::ops::Range;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::internal::Passed;

use crate::decisions::anchors::Anchors;
use crate::steps::Step;
use crate::{Outcome, Replayed};

/// The result of a run. `P` is the form of a list of deviations, as in its [description](super::RunSpec).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Observed<P = String> {
    /// Its end.
    pub outcome: Outcome,
    /// The list that makes the same run, unless its description is such a list.
    pub deviations: Option<P>,
    /// For each deviation of such a description, whether it has taken effect.
    pub matched: Vec<bool>,
    /// The anchors of those deviations, if the run has followed any.
    pub anchors: Anchors,
    /// The steps that it has listed.
    pub steps: Vec<Step>,
    /// It has had more steps than a list can hold.
    pub has_further_steps: bool,
    /// The places at which its threads could have been preempted, if it [lists](super::Holds::Surveyed) them.
    #[serde(default)]
    pub places: Vec<Passed>,
    /// Number of the kinds of requests in its fault phase, if it [cancels](super::Schedule::cancelled_kind) one of them.
    #[serde(default)]
    pub kinds_of_calls: u32,
    /// The times of the first requests of its fault phase, if it names its steps. One without an answer has no end.
    pub requests: Vec<Range<Duration>>,
    /// Number of the faults at steps that have had an effect.
    pub faults: u32,
    /// The names of its counters that describe the [scope](crate::internal::CounterKind::Scope) of its verdict.
    pub scope: Vec<String>,
    /// The real paths at which the programs of a scheduled run have looked, with `/` after a folder that they have listed.
    /// Only a run that lists its steps without a fault, or has a date of its own, has those of the warm-up.
    pub sources: Vec<String>,
    /// Its work after the warm-up, about one for each system call. It is the same on every computer.
    pub cost: u64,
    /// The reason why it has started the system anew, although it could have continued from a snapshot.
    pub fallback: Option<Fallback>,
}

impl<P> Observed<P> {
    /// The result of a run of which only the end is known.
    pub fn of(outcome: Outcome) -> Self {
        let (matched, anchors, steps, requests, scope, sources) = Default::default();
        Observed {
            cost: outcome.events,
            outcome,
            deviations: None,
            matched,
            anchors,
            steps,
            has_further_steps: false,
            places: Vec::new(),
            kinds_of_calls: 0,
            requests,
            faults: 0,
            scope,
            sources,
            fallback: None,
        }
    }

    /// The same result with another form of its list, or without one.
    pub fn with_list<T>(self, convert: impl FnOnce(P) -> Option<T>) -> Observed<T> {
        Observed {
            outcome: self.outcome,
            deviations: self.deviations.and_then(convert),
            matched: self.matched,
            anchors: self.anchors,
            steps: self.steps,
            has_further_steps: self.has_further_steps,
            places: self.places,
            kinds_of_calls: self.kinds_of_calls,
            requests: self.requests,
            faults: self.faults,
            scope: self.scope,
            sources: self.sources,
            cost: self.cost,
            fallback: self.fallback,
        }
    }

    /// The part that the run of a list returns.
    pub fn replayed(self) -> Replayed {
        Replayed { outcome: self.outcome, matched: self.matched }
    }
}

/// The reason why a run does not continue from a snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Fallback {
    /// The warm-up has failed, or a node has ended in it.
    WarmUp,
    /// The computer has refused a process, or a copy of one.
    NoCopy,
    /// The copy has ended before its run.
    CopyDied,
}

/// The name of its counter in reports.
impl fmt::Display for Fallback {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let reason = match self {
            Fallback::WarmUp => "their warm-up cannot be shared",
            Fallback::NoCopy => "a snapshot could not be copied",
            Fallback::CopyDied => "the copy of a snapshot has died",
        };
        write!(out, "runs that started anew, since {reason}")
    }
}
