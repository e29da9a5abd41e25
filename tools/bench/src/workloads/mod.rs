//! Workloads, with one module per machine or game. A new module adds its rows to [`rows`].

mod crowd;
mod faction;
pub mod floor;
mod ping_pong;
mod raft;
mod replica;
mod seeds;
mod unchecked;

use std::ops::{AddAssign, Range};
use std::time::Duration;

pub use self::ping_pong::Game;
pub use self::replica::failover;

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

/// A row in the table of events.
pub struct Row {
    /// Name in the table and on the command line.
    pub name: &'static str,
    /// Number of seeds per round, which take some tenths of a second.
    pub seeds: u64,
    /// Numbers of seeds in the two runs under valgrind.
    pub counted: [u64; 2],
    /// Creates the workload.
    pub make: fn() -> Box<dyn Workload>,
}

/// All rows, in the order of the table; the floor is the first.
pub fn rows() -> impl Iterator<Item = &'static Row> {
    let of_machines = [faction::ROWS, replica::ROWS, raft::ROWS];
    [floor::ROWS, ping_pong::ROWS, crowd::ROWS].into_iter().chain(of_machines).flatten()
}

/// The row of this name.
///
/// # Panics
///
/// If there is no such row.
pub fn row(name: &str) -> &'static Row {
    rows().find(|row| row.name == name).unwrap_or_else(|| panic!("there is no row {name:?}"))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn names_are_distinct_and_the_floor_comes_first() {
        let names: BTreeSet<_> = rows().map(|row| row.name).collect();
        assert_eq!(names.len(), rows().count());
        assert_eq!(rows().next().map(|row| row.name), Some(floor::NAME));
    }

    #[test]
    fn the_same_seeds_do_the_same_work_in_a_reused_world() {
        for row in rows().filter(|row| !row.name.ends_with("000 nodes")) {
            let mut workload = (row.make)();
            let work = workload.run(0..2);
            assert!(work.events > 0 && work.simulated > Duration::ZERO, "{}", row.name);
            let mut again = workload.run(0..1);
            again += workload.run(1..2);
            assert_eq!(again, work, "{}", row.name);
        }
    }
}
