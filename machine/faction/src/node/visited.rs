use core::ops::BitOr;

use crate::{Command, PeerState};

/// Coverage of the transition table: the cells that a node has visited since it started.
///
/// A cell is a state and a kind of command. There are 25, one bit for each, in the order of the
/// states Initial, Pinging, Collecting, Bootstrapped, TimedOut, and within a state in the order of
/// [`Command`].
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub struct Visited(u32);

macro_rules! cells {
    ($($state:literal)*) => {
        [$(
            concat!($state, " × ParticipationObserved"),
            concat!($state, " × ReadyObserved"),
            concat!($state, " × LocalParticipationCompleted"),
            concat!($state, " × DeadlineExpired"),
            concat!($state, " × Probe"),
        )*]
    };
}

impl Visited {
    /// The names of all cells; the bit of a cell is its position in this list.
    pub const CELLS: [&'static str; 25] =
        cells!["Initial" "Pinging" "Collecting" "Bootstrapped" "TimedOut"];

    /// One bit per cell, the first cell in the lowest.
    pub const fn bits(self) -> u32 {
        self.0
    }

    /// The names of the cells that have been visited.
    pub fn names(self) -> impl Iterator<Item = &'static str> {
        let cells = Visited::CELLS.into_iter().enumerate();
        cells.filter(move |(bit, _)| self.0 & (1 << bit) != 0).map(|(_, name)| name)
    }

    pub(super) fn insert(&mut self, state: PeerState, command: Command) {
        // The rows are in the order of the variants.
        self.0 |= 1 << (state as usize * Command::KINDS + command.kind_index());
    }
}

impl BitOr for Visited {
    type Output = Visited;

    /// The cells that either node has visited.
    fn bitor(self, other: Visited) -> Visited {
        Visited(self.0 | other.0)
    }
}
