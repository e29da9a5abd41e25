//! The messages between an executor and the processes that make its runs.

use serde::{Deserialize, Serialize};
use stormglass_simulator::Signature;
use stormglass_simulator::internal::Link;
use stormglass_simulator::internal::execution::{Fallback, RunSpec};
use stormglass_simulator::internal::strategy::{Baseline, Profile};

use crate::child::wire::{receive, send};
use crate::dynamic::totals::Totals;
use crate::executor::interface::{Executed, View};

#[derive(Serialize, Deserialize)]
pub(super) enum Order {
    Run(Box<Task>),
    /// Makes the fault-free run in a copy of a kept start.
    Learn {
        is_whole: bool,
    },
    /// Ends a snapshot.
    End,
}

/// A run to be made.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Task {
    pub(super) spec: RunSpec,
    pub(super) view: View,
    /// The failures after which the runs of seeds continue.
    pub(super) known: Vec<Signature>,
    /// For a copy of a kept start, which may be older than the profile.
    pub(super) profile: Option<Profile>,
    /// Without it, the run leaves no snapshot.
    pub(super) slot: Option<Slot>,
}

/// The room for a new snapshot.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Slot {
    pub(super) name: String,
    /// See [`Paused::thaw`](crate::executor::interface::Paused::thaw).
    pub(super) lane: u32,
    /// The run before this one. The next run probably shares what both have shared.
    pub(super) previous: RunSpec,
}

#[derive(Serialize, Deserialize)]
pub(super) enum Reply {
    Done(Box<Done>),
    /// The run has become a snapshot in its slot, with so many events and bytes. It continues at an order to that snapshot.
    Paused(u64, u64),
    /// The run has another beginning, or needs an observer from its start.
    Declined,
    Failed(Fallback),
    Learned(Box<(Profile, Option<Baseline>)>),
    Ended,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Done {
    pub(super) executed: Executed<String>,
    pub(super) totals: Totals,
}

impl Order {
    /// Returns nothing if the process has ended, or if the wait was cancelled.
    pub(super) fn ask(&self, link: &mut dyn Link) -> Option<Reply> {
        send(self, link);
        receive(link, |_| {}).next()
    }
}
