//! Steady load: requests at a fixed rate, from the start of a run to its end.
//!
//! It is one deviation, so the shrinker keeps it whole or removes it. [`Deviation`] is closed, so a log has
//! it as a knob.

use std::time::Duration;

use super::{Episodes, Tuned};
use crate::Deviation;

/// Name of the knob. Its value is the number of requests per second.
pub(crate) const LOAD: &str = "steady load per second";

/// Most requests per second.
pub(crate) const MOST_LOAD: u32 = 1_000_000;

/// Each request of the load has a client of its own, so that none waits for another. This is the first one.
pub const FIRST_LOAD_CLIENT: u32 = 1_000_000;

/// The time between two requests at this rate. `None` if the rate is out of range.
pub(crate) fn load_gap(rate: u64) -> Option<Duration> {
    let rate = u32::try_from(rate).ok().filter(|rate| (1..=MOST_LOAD).contains(rate))?;
    Some(Duration::from_secs(1) / rate)
}

impl Episodes<'_> {
    pub(super) fn load(&mut self) {
        if let Some(rate) = self.scenario.load() {
            let name = self.planner.name(LOAD);
            self.plan.push(Deviation::Knob(Tuned { name, value: rate.into() }));
        }
    }
}
