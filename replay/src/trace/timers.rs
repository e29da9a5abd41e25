//! The timers of a node, with the steps that set them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use stormglass_machine::Kind as _;

use crate::untyped::Value;

/// The kind and number by which deviations name a timer of a node.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct TimerName {
    pub(crate) kind: String,
    pub(crate) nth: u32,
}

/// The pending timers of a node.
#[derive(Clone, Default)]
pub(super) struct Timers {
    /// By digest: the entry that set the timer, and its name.
    pending: BTreeMap<u64, (usize, TimerName)>,
    /// Number of timers of each kind that the node has set in all its lives.
    counts: BTreeMap<&'static str, u32>,
}

impl Timers {
    pub(super) fn set(&mut self, timer: &Value<'_>, step: usize) {
        let count = self.counts.entry(timer.kind()).or_default();
        let name = TimerName { kind: timer.kind().to_owned(), nth: *count };
        *count += 1;
        self.pending.insert(timer.digest(), (step, name));
    }

    /// Removes a timer that fires or is cancelled. Returns the entry that set it, and its name.
    pub(super) fn take(&mut self, timer: &Value<'_>) -> Option<(usize, TimerName)> {
        self.pending.remove(&timer.digest())
    }

    /// Removes all pending timers, as a crash does.
    pub(super) fn clear(&mut self) {
        self.pending.clear();
    }
}
