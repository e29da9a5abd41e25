//! How large the values of deviations are, so that the shrinker can prefer smaller ones.

use std::time::Duration;

use super::{Fate, Shape};

/// Sums of the values of deviations, the most important first.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Size {
    /// Complexity of shapes: single links, one way, both ways, with exceptions.
    shapes: u64,
    /// Number of links and nodes that are named.
    named: u64,
    /// Complexity of the manner: lost, twice, late, corrupted; between steps, or within one.
    manners: u64,
    /// Sum of numbers and counts.
    numbers: u128,
    /// Sum of times and durations, in nanoseconds.
    times: u128,
}

impl Size {
    /// Adds a number or a count.
    pub fn number(&mut self, number: u32) {
        self.numbers += u128::from(number);
    }

    /// Adds a time or a duration.
    pub fn time(&mut self, time: Duration) {
        self.times += time.as_nanos();
    }

    /// Adds a number of any size.
    pub fn value(&mut self, value: u64) {
        self.numbers += u128::from(value);
    }

    pub(crate) fn named(&mut self, count: usize) {
        self.named += count as u64;
    }

    pub(crate) fn manner(&mut self, manner: u64) {
        self.manners += manner;
    }

    pub(crate) fn fate(&mut self, fate: Fate) {
        let (manner, by, value) = match fate {
            Fate::Dull | Fate::Dropped => (0, Duration::ZERO, 0),
            Fate::Duplicated { by } => (1, by, 0),
            Fate::Delayed { by } => (2, by, 0),
            Fate::Corrupted { value } => (3, Duration::ZERO, value),
        };
        self.manner(manner);
        self.time(by);
        self.value(value);
    }

    pub(crate) fn shape(&mut self, shape: &Shape) {
        let (complexity, named) = match shape {
            Shape::Links(links) => (0, links.len()),
            Shape::Mute(side) | Shape::Deaf(side) => (1, side.len()),
            Shape::Split(side) => (2, side.len()),
            Shape::Bridge { side, .. } => (3, side.len()),
            Shape::Ring | Shape::Star { .. } => (4, 0),
        };
        self.shapes += complexity;
        self.named(named);
    }
}
