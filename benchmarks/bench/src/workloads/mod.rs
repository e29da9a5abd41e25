//! Workloads whose events are timed.

#[cfg(test)]
mod event_size;
pub mod floor;
mod rows;
mod seeds;
mod unchecked;

use std::ops::{AddAssign, Range};
use std::time::Duration;

pub use self::rows::{ROWS, Row, failover, game};

/// Work that is done seed by seed.
pub trait Workload {
    /// Does the work of these seeds.
    fn run(&mut self, seeds: Range<u64>) -> Work;
}

/// Amount of work.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Work {
    pub events: u64,
    /// Virtual time.
    pub simulated: Duration,
    /// Completed operations of clients, if there are clients.
    pub operations: u64,
}

impl AddAssign for Work {
    fn add_assign(&mut self, more: Work) {
        self.events += more.events;
        self.simulated += more.simulated;
        self.operations += more.operations;
    }
}

/// The row of this name.
///
/// # Panics
///
/// If there is no such row.
pub fn row(name: &str) -> &'static Row {
    ROWS.iter().find(|row| row.name == name).unwrap_or_else(|| panic!("there is no row {name:?}"))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn names_are_distinct_and_the_floor_comes_first() {
        let names: BTreeSet<_> = ROWS.iter().map(|row| row.name).collect();
        assert_eq!(names.len(), ROWS.len());
        assert_eq!(ROWS[0].name, floor::NAME);
    }

    #[test]
    #[ignore = "slow"]
    fn the_same_seeds_do_the_same_work_in_a_reused_world() {
        for row in ROWS.iter().filter(|row| !row.name.ends_with("000 nodes")) {
            let mut workload = (row.make)();
            let work = workload.run(0..2);
            assert!(work.events > 0 && work.simulated > Duration::ZERO, "{}", row.name);
            let mut again = workload.run(0..1);
            again += workload.run(1..2);
            assert_eq!(again, work, "{}", row.name);
        }
    }
}
