//! Ends the turn of a thread that polls under a mutex.
//!
//! Such a loop makes no system call while no other thread runs. Single steps do not help: the loop is often long or
//! counts its rounds, and it must not stop while it holds the mutex. So the C library's symbol `pthread_mutex_unlock`
//! points to a wrapper in the vDSO, which counts the calls and traps after the last one of a turn.

use std::time::Duration;

use stormglass_kernel::internal::Reason;

use crate::Processes;
use crate::protocol::{PC, Unit};
use crate::thread::Thread;

/// Number of unlocks in a turn, and the time that they take. That is about the speed of a real processor.
const TURN: u64 = 20_000;
const PAUSE: Duration = Duration::from_millis(1);
/// Turns differ by up to so many unlocks. Otherwise each might end inside the same outer lock.
const SPREAD: u64 = 61;
/// After so many turns without a system call, the count stops and the rules for endless loops apply.
const MOST_TURNS: u64 = 5_000;

/// The turns of a thread.
pub(crate) struct Turns {
    /// Number of unlocks until the current one ends. 0 if they are not counted.
    pub(crate) left: u64,
    /// Number of those that have ended, in all and since the last system call.
    ended: u64,
    in_a_row: u64,
}

impl Turns {
    pub(crate) const FIRST: Turns = Turns { left: TURN, ended: 0, in_a_row: 0 };

    /// Begins a new turn at a system call.
    pub(crate) fn restart(&mut self) {
        self.begin(0);
    }

    fn begin(&mut self, in_a_row: u64) {
        self.in_a_row = in_a_row;
        self.left = if in_a_row < MOST_TURNS { TURN + self.ended % SPREAD } else { 0 };
    }
}

impl Processes {
    /// Lets a thread sleep that has trapped in the wrapper.
    pub(crate) fn end_turn(&mut self, thread: &mut Thread) {
        thread.registers.general[PC] += size_of::<Unit>() as u64;
        thread.turns.ended += 1;
        thread.turns.begin(thread.turns.in_a_row + 1);
        self.sleep_after_work(thread, PAUSE);
    }

    /// Lets a thread sleep for the time that its work has taken.
    pub(crate) fn sleep_after_work(&mut self, thread: &Thread, time: Duration) {
        self.kernel.use_processor(thread.id, time);
        if !self.kernel.has_ended(thread.id) {
            let until = self.kernel.now() + time;
            self.kernel.wait_for(thread.id, Reason::Sleep, Some(until));
        }
    }
}
