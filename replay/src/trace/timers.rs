//! The timers of a node, with the steps that set them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use stormglass_machine::Kind as _;

use crate::trace::untyped::Value;

/// The kind and number by which deviations name a timer of a node.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct TimerName {
    pub(crate) kind: String,
    pub(crate) nth: u32,
}

/// A kind of timer that has fired or was lost in a crash, and that its node has not set since.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct StoppedTimer {
    pub(crate) kind: String,
    /// The entry of its step or of the crash.
    pub(crate) entry: usize,
}

/// The pending timers of a node.
#[derive(Clone, Default)]
pub(super) struct Timers {
    /// By digest: the entry that set the timer, and its name.
    pending: BTreeMap<u64, (usize, TimerName)>,
    /// Number of timers of each kind that the node has set in all its lives.
    counts: BTreeMap<&'static str, u32>,
    /// By kind: the entry in which its latest timer fired or was lost, unless one was set or cancelled since.
    ended: BTreeMap<String, usize>,
}

impl Timers {
    pub(super) fn set(&mut self, timer: &Value<'_>, step: usize) {
        let count = self.counts.entry(timer.kind()).or_default();
        let name = TimerName { kind: timer.kind().to_owned(), nth: *count };
        *count += 1;
        self.ended.remove(timer.kind());
        self.pending.insert(timer.digest(), (step, name));
    }

    /// Removes a timer that fires in an entry. Returns the entry that set it, and its name.
    pub(super) fn fire(&mut self, timer: &Value<'_>, entry: usize) -> Option<(usize, TimerName)> {
        self.ended.insert(timer.kind().to_owned(), entry);
        self.pending.remove(&timer.digest())
    }

    pub(super) fn cancel(&mut self, timer: &Value<'_>) {
        self.ended.remove(timer.kind());
        self.pending.remove(&timer.digest());
    }

    /// Removes all pending timers in the entry of a crash.
    pub(super) fn crash(&mut self, entry: usize) {
        let lost = std::mem::take(&mut self.pending).into_values();
        self.ended.extend(lost.map(|(_, name)| (name.kind, entry)));
    }

    /// The kinds of which no timer is pending any more.
    pub(super) fn stopped(&self) -> impl Iterator<Item = StoppedTimer> {
        let is_pending = |kind: &String| self.pending.values().any(|(_, name)| name.kind == *kind);
        let stopped = self.ended.iter().filter(move |(kind, _)| !is_pending(kind));
        stopped.map(|(kind, entry)| StoppedTimer { kind: kind.clone(), entry: *entry })
    }
}
