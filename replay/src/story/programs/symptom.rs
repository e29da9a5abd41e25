//! Tells apart the failures of one check by the output that their servers keep printing.
//!
//! Several bugs can leave a cluster stuck, and one check then fails in the same way for all of them. But each has its own loop.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::Time;

use super::output::{first_deviation, lines};
use super::words::pattern;
use crate::trace::entries::Trace;

/// The kinds of lines that servers print in both of the last two quarters of a recovery phase, and not before the first deviation.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Symptom(BTreeSet<String>);

impl Symptom {
    pub(crate) fn of(trace: &Trace, end_of_faults: Duration) -> Symptom {
        let (end, first) = (trace.end.since(Time::ZERO), first_deviation(trace));
        let quarter = end.saturating_sub(end_of_faults) / 4;
        let [mut usual, mut third, mut fourth]: [BTreeSet<String>; 3] = Default::default();
        for (number, line) in lines(trace) {
            let entry = trace.entry(number);
            let patterns = match trace.end.since(entry.time) {
                _ if !trace.is_server(entry.actor) => continue,
                _ if number < first => &mut usual,
                left if left < quarter => &mut fourth,
                left if left < quarter * 2 => &mut third,
                _ => continue,
            };
            patterns.insert(pattern(line));
        }
        Symptom(&(&third & &fourth) - &usual)
    }

    /// True if no server keeps printing, so that each run shows this symptom.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// True if another symptom has at least half of its kinds. The rest may belong to needless requests or settings.
    pub fn is_in(&self, other: &Symptom) -> bool {
        self.0.intersection(&other.0).count() * 2 >= self.0.len()
    }
}
