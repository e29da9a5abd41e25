//! The description of a run.

use serde::{Deserialize, Serialize};

use super::Schedule;
use crate::decisions::anchors::Anchors;
use crate::steps::{Listing, StepFault};
use crate::{Deviation, FatalStep};

/// The description of a run. `P` is the form of a list of deviations: between processes it is JSON, since the number of
/// a request is valid in one world only.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub struct RunSpec<P = String> {
    /// The seed of the nodes' own random numbers. With the settings of the plan, it decides the [start](super::Start).
    pub seed: u64,
    /// The source of its deviations.
    pub plan: Plan<P>,
    /// Further faults at named steps, in the order of their times.
    pub faults: Vec<StepFault>,
    /// A seed that draws the rest of the run.
    pub further: Option<Further>,
    /// The rule for its end.
    pub end: End,
    /// The properties whose violations do not end it.
    pub overlooked: Vec<String>,
    /// The steps that it lists.
    pub listing: Option<Listing>,
}

/// The description of a run for the world that makes it.
pub type Spec<'p> = RunSpec<&'p [Deviation]>;

/// The source of the deviations of a run.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub enum Plan<P> {
    /// The seed draws requests and faults.
    Drawn,
    /// The seed draws only requests. The search learns its [profile](crate::strategy::Profile) from this run.
    Baseline,
    /// A searcher has chosen the requests and the faults.
    Scheduled(Schedule),
    /// The deviations of a list. Unless the anchors are empty, its counted faults follow them, and it finds the missing ones.
    Listed(P, Anchors),
}

/// Replaces all that is still to come of a plan by the requests and faults of another seed.
///
/// The nodes get their random numbers from that seed, too. So no list of deviations can describe such a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Further {
    /// Number of the events before that.
    pub after: u64,
    /// The seed.
    pub seed: u64,
}

/// The end of a run that has not failed before.
#[derive(Clone, Debug, PartialEq, Hash, Serialize, Deserialize)]
pub enum End {
    /// After the last checks, or without a violation at the first step of a machine after so many events.
    Within(u64),
    /// After exactly so many events.
    Exactly(u64),
    /// After the [reaction](Listing::reaction) that it lists. Such a run is a *probe*.
    Reaction,
    /// At a step that never returns.
    Fatal(FatalStep),
}

impl End {
    /// After the last checks.
    pub const WHOLE: End = End::Within(u64::MAX);

    /// At the fatal step if there is one, otherwise after the last checks.
    pub fn at(fatal: Option<&FatalStep>) -> End {
        fatal.cloned().map_or(End::WHOLE, End::Fatal)
    }

    /// The number of events after which the run has ended at the latest.
    pub fn most_events(&self) -> u64 {
        match *self {
            End::Within(events) | End::Exactly(events) => events,
            End::Reaction | End::Fatal(_) => u64::MAX,
        }
    }
}

impl<P> RunSpec<P> {
    /// A whole run of a plan.
    pub fn new(seed: u64, plan: Plan<P>) -> Self {
        let (faults, further, overlooked, listing) = Default::default();
        RunSpec { seed, plan, faults, further, end: End::WHOLE, overlooked, listing }
    }

    /// The run of a seed.
    pub fn of_seed(seed: u64) -> Self {
        RunSpec::new(seed, Plan::Drawn)
    }

    /// The run of a list.
    pub fn of_list(seed: u64, list: P) -> Self {
        RunSpec::new(seed, Plan::Listed(list, Anchors::new()))
    }

    /// The same run with another end.
    #[must_use]
    pub fn ending(self, end: End) -> Self {
        RunSpec { end, ..self }
    }

    /// Its list of deviations, if it has one.
    pub fn list(&self) -> Option<&P> {
        if let Plan::Listed(list, _) = &self.plan { Some(list) } else { None }
    }

    /// Its schedule, if it has one.
    pub fn schedule(&self) -> Option<&Schedule> {
        if let Plan::Scheduled(schedule) = &self.plan { Some(schedule) } else { None }
    }

    /// Its list of deviations, if nothing else decides its course and it needs no anchors.
    pub fn plain_list(&self) -> Option<&P> {
        let is_plain = !self.names_steps() && self.further.is_none() && self.overlooked.is_empty();
        match &self.plan {
            Plan::Listed(list, anchors) if is_plain && anchors.is_empty() => Some(list),
            _ => None,
        }
    }

    /// The same run with another form of its list.
    pub fn with_list<'s, T>(&'s self, convert: impl FnOnce(&'s P) -> T) -> RunSpec<T> {
        let RunSpec { seed, ref plan, ref faults, further, ref end, ref overlooked, listing } =
            *self;
        let plan = match plan {
            Plan::Drawn => Plan::Drawn,
            Plan::Baseline => Plan::Baseline,
            Plan::Scheduled(schedule) => Plan::Scheduled(schedule.clone()),
            Plan::Listed(list, anchors) => Plan::Listed(convert(list), anchors.clone()),
        };
        let (faults, end, overlooked) = (faults.clone(), end.clone(), overlooked.clone());
        RunSpec { seed, plan, faults, further, end, overlooked, listing }
    }

    /// True if the run lists its steps, or has faults at them.
    pub fn names_steps(&self) -> bool {
        self.listing.is_some() || !self.faults.is_empty()
    }

    /// True if its nodes count their system calls, and true if they note callers. Runs can share a snapshot only if both are equal.
    pub(super) fn counted_passes(&self) -> (bool, bool) {
        let Listing { holds, code, .. } = self.listing.unwrap_or_default();
        (holds || self.faults.iter().any(|it| it.way.is_preemption()), code)
    }
}

impl RunSpec<Vec<Deviation>> {
    /// The description for the world to which its list belongs.
    pub fn borrowed(&self) -> Spec<'_> {
        self.with_list(Vec::as_slice)
    }
}
