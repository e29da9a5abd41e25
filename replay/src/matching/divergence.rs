//! The step in which two runs diverge.

use serde::{Deserialize, Serialize};
use stormglass_simulator::Deviation;

use crate::dynamic::runs::Until;
use crate::dynamic::world::AnyWorld;
use crate::log::format::Log;
use crate::story::decisive::describe;
use crate::story::stored::numbered;
use crate::trace::entries::{EntryKind, Trace};

/// The first step in which another run differs from that of a log.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Divergence {
    /// Number of steps that are the same.
    pub alike: usize,
    /// The step that follows in the run of the log.
    pub here: String,
    /// The step that follows in the other run.
    pub there: String,
}

impl dyn AnyWorld + '_ {
    /// Compares the run of a log with that of another plan, up to so many events. `None` if they are the same.
    pub fn divergence(
        &self,
        log: &Log,
        other: &[Deviation],
        most_events: u64,
    ) -> Option<Divergence> {
        let digests = log.context.as_ref().map(|context| &*context.steps);
        let other = self.trace(log.seed, other, Until::Events(most_events), digests);
        let alike = other.steps.difference()?.steps;
        let here = self.trace(log.seed, &log.deviations, Until::END, None).trace;
        let over = || "the run is over".to_owned();
        let [here, there] =
            [&here, &other.trace].map(|trace| step(trace, alike).unwrap_or_else(over));
        Some(Divergence { alike, here, there })
    }

    /// The event with this number in a plan's run, and its time.
    pub fn event_in_words(&self, seed: u64, plan: &[Deviation], events: u64) -> String {
        let trace = self.trace(seed, plan, Until::Exactly(events), None).trace;
        let is_event = |kind| matches!(kind, EntryKind::Crash | EntryKind::Continue);
        let mut entries = trace.numbers().rev().map(|number| (number, trace.entry(number)));
        let found = entries.find(|(_, entry)| entry.is_step() || is_event(entry.kind));
        found.map_or_else(String::new, |(number, entry)| numbered(&trace, number, &describe(entry)))
    }
}

/// The nth step of a machine in words, from 0, if it is kept.
fn step(trace: &Trace, nth: usize) -> Option<String> {
    let mut steps = trace.numbers().filter(|number| trace.entry(*number).is_step());
    let number = steps.nth(nth).filter(|_| trace.forgotten == 0)?;
    Some(numbered(trace, number, &describe(trace.entry(number))))
}
