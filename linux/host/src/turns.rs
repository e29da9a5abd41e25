//! The turns and the time slices of a thread: the counts after which it lets other threads run.

use std::time::Duration;

use libc::SIGXCPU;
use stormglass_kernel::calls::Sysno;

/// Number of unlocks in a turn.
const TURN: u64 = 20_000;
/// Turns differ by up to so many unlocks. Otherwise each might end inside the same outer lock.
const TURN_SPREAD: u64 = 61;
/// After so many turns without a system call, the count stops and the rules for endless loops apply.
const MOST_TURNS: u64 = 5_000;

/// The turns of a thread.
pub(crate) struct Turns {
    /// Number of unlocks until the current one ends. 0 if they are not counted.
    pub(crate) left: u64,
    /// Number of those that have ended, in all and since the last system call.
    pub(crate) ended: u64,
    pub(crate) in_a_row: u64,
}

impl Turns {
    pub(crate) const FIRST: Turns = Turns { left: TURN, ended: 0, in_a_row: 0 };

    /// Begins a new turn at a system call.
    pub(crate) fn restart(&mut self) {
        self.begin(0);
    }

    pub(crate) fn begin(&mut self, in_a_row: u64) {
        self.in_a_row = in_a_row;
        self.left = if in_a_row < MOST_TURNS { TURN + self.ended % TURN_SPREAD } else { 0 };
    }
}

/// The signal of the trap that ends a slice. No real one has it.
pub(crate) const END_OF_SLICE: i32 = SIGXCPU;

/// Number of passes in a slice.
const PASSES: u64 = 5_000;
/// Slices differ by up to so many passes. Otherwise each might end inside the same lock.
const SLICE_SPREAD: u64 = 61;

/// The time slices of a thread.
pub(crate) struct Slices {
    /// Number of passes until the current one ends, at least 1.
    pub(crate) left: u64,
    pub(crate) ended: u64,
    /// The time of those since its last system call, apart from calls for memory.
    pub(crate) worked: Duration,
    /// Its present call may wake a thread that has waited for a lock since the end of a slice.
    pub(crate) owes_turn: bool,
    /// Number of times that the real timer has interrupted it since any system call.
    pub(crate) interruptions: u64,
}

impl Slices {
    pub(crate) const FIRST: Slices = Slices {
        left: PASSES,
        ended: 0,
        worked: Duration::ZERO,
        owes_turn: false,
        interruptions: 0,
    };

    /// Begins a new slice at a system call.
    pub(crate) fn restart(&mut self, call: Option<Sysno>) {
        let owes_turn = call == Some(Sysno::futex) && !self.worked.is_zero();
        *self = Slices { left: self.length(), ended: self.ended, owes_turn, ..Slices::FIRST };
    }

    pub(crate) fn length(&self) -> u64 {
        PASSES + self.ended % SLICE_SPREAD
    }
}
