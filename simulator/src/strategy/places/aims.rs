//! Faults that a machine aims at its own steps, since only it knows the meaning of their effects.
//!
//! Only a search has this state. It turns each [`Strike`] into ordinary deviations.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::internal::{Passed, SearchState};
use stormglass_machine::{NodeId, Rng, Sites};

use crate::execution::Holds;
use crate::steps::Tracker;
use crate::strategy::PlacePlan;

/// The state of a run that all nodes share, and that outlasts their crashes. Times count from the start of the run.
#[derive(Clone, Debug)]
pub struct Aims {
    /// The seed of the run.
    pub seed: u64,
    /// `None` unless the seed tries places.
    pub plan: Option<PlacePlan>,
    /// The source of all choices.
    pub rng: Rng,
    /// The fault phase, without the warm-up.
    pub phase: Range<Duration>,
    /// The places that the run has reached, by the hashes of their names.
    pub places: BTreeMap<u64, Reached>,
    /// Number of passes, by the hash of a place and its context.
    pub passes: BTreeMap<u64, u32>,
    /// Number of faults at places so far.
    pub tries: u32,
    /// The duration of the last of them.
    pub outage: Range<Duration>,
    /// The strikes of the current step.
    pub strikes: Vec<Strike>,
    /// The run follows the aims of the test.
    pub follows_test: bool,
    /// Only a run that names its steps has one.
    pub tracker: Option<Tracker>,
    /// The holds of its schedule.
    pub holds: Vec<(NodeId, Holds)>,
    /// The [kind](crate::execution::Schedule::cancelled_kind) of request whose calls its schedule cancels.
    pub cancelled_kind: Option<u32>,
    /// The kinds of the calls so far, if it has such a kind.
    pub kinds_of_calls: Vec<&'static str>,
    /// The places that its [survey](Holds::Surveyed) has seen, by their nodes and keys.
    pub passed: BTreeMap<(NodeId, u64), Passed>,
    /// The faults that each node may get, of [`Harm::all`].
    allowed: Vec<(NodeId, Harm)>,
}

impl Aims {
    pub(crate) fn new(
        seed: u64,
        plan: Option<PlacePlan>,
        phase: Range<Duration>,
        allowed: Vec<(NodeId, Harm)>,
    ) -> Aims {
        Aims {
            seed,
            plan,
            rng: Rng::new(seed, "places", 0),
            outage: phase.start..phase.start,
            phase,
            places: BTreeMap::new(),
            passes: BTreeMap::new(),
            tries: 0,
            strikes: Vec::new(),
            follows_test: false,
            tracker: None,
            holds: Vec::new(),
            cancelled_kind: None,
            kinds_of_calls: Vec::new(),
            passed: BTreeMap::new(),
            allowed,
        }
    }

    /// True if the scenario allows this fault of a node.
    pub fn allows(&self, node: NodeId, harm: Harm) -> bool {
        self.allowed.contains(&(node, harm))
    }

    /// Notes that a fault hits a place.
    pub fn note_try(&mut self, place: u64, outage: Range<Duration>) {
        self.places.entry(place).and_modify(|place| place.is_tried = true);
        (self.tries, self.outage) = (self.tries + 1, outage);
    }
}

/// A place that a run has reached.
#[derive(Clone, Debug)]
pub struct Reached {
    /// Its name in reports.
    pub name: String,
    /// A fault has hit it.
    pub is_tried: bool,
}

/// A fault of the node that has just made a step.
#[derive(Clone, Copy, Debug)]
pub struct Strike {
    /// Its key in [`Aims::places`].
    pub place: u64,
    /// The fault.
    pub harm: Harm,
    /// Its beginning.
    pub moment: Moment,
    /// Its duration, unless the seed draws that.
    pub lasts: Option<Duration>,
}

/// The fault of a [`Strike`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Harm {
    /// The node crashes, and loses so many unflushed records.
    Crash(u32),
    /// The node is cut off.
    Isolation,
    /// The node stands still.
    Pause,
    /// The messages of the step to this node are late.
    Delay(NodeId),
    /// They are lost.
    Loss(NodeId),
}

impl Harm {
    /// A crash that the page cache survives.
    pub const KILL: Harm = Harm::Crash(0);
    /// A crash that loses the unflushed records.
    pub const POWER_FAILURE: Harm = Harm::Crash(Harm::ALL_RECORDS);
    /// Number of the records that it loses.
    pub const ALL_RECORDS: u32 = crate::decisions::candidates::ALL_RECORDS;

    /// The faults of a node in a cluster of `count` nodes.
    pub fn all(count: u32) -> impl Iterator<Item = Harm> {
        let of_links = (0..count).map(NodeId).flat_map(|to| [Harm::Delay(to), Harm::Loss(to)]);
        [Harm::KILL, Harm::POWER_FAILURE, Harm::Isolation, Harm::Pause].into_iter().chain(of_links)
    }
}

/// The beginning of a [`Strike`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Moment {
    /// In the step. A crash follows so many effects, and an isolation hits all messages.
    Within(u32),
    /// So long after the last effect of the step.
    After(Duration),
}

impl SearchState for Aims {
    fn copy(&self) -> Box<dyn SearchState> {
        Box::new(self.clone())
    }
}

/// Gives a machine the [`Aims`] in the middle of its step.
pub trait Aiming {
    /// The aims of this run, until its fault phase ends.
    fn aims(&mut self) -> Option<&mut Aims>;
}

impl Aiming for Sites {
    #[inline]
    fn aims(&mut self) -> Option<&mut Aims> {
        let is_open = self.is_open();
        self.search_state_mut().filter(|_| is_open)
    }
}
