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

/// The time that the unlocks of a turn take. That is about the speed of a real processor.
const PAUSE: Duration = Duration::from_millis(1);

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
