//! The processor time of threads and processes.
//!
//! No instructions are counted, so a thread uses its processor only while it polls or [computes](Kernel::compute).

use std::time::Duration;

use stormglass_machine::Time;

use super::ids::Consumer;
use super::pace::PAUSE;
use crate::internal::Reason;
use crate::{Errno, Kernel, Result, ThreadId};

/// Nanoseconds of the first readings of a step, if work takes time. So a duration in whole microseconds is not zero.
const FIRST_READING: u64 = 1_000;
/// Nanoseconds of all those readings together.
const FIRST_READINGS: u64 = 250_000;
/// Nanoseconds of each later reading. All free calls of a [period](super::pace) must fit into it, or a function that polls a
/// clock would never pause.
const LATER_READING: u64 = 50;

impl Kernel {
    /// Lets work take time: no two readings of a clock are equal, and the threads of executables have time slices.
    #[doc(hidden)]
    pub fn time_work(&mut self) {
        self.times_work = true;
    }

    /// Nanoseconds that the next call for the time takes.
    #[inline]
    pub(crate) fn time_of_reading(&self) -> u64 {
        match self.times_work {
            false => 0,
            true if self.computed < FIRST_READINGS => FIRST_READING,
            true => LATER_READING,
        }
    }

    /// True after [`time_work`](Kernel::time_work).
    #[doc(hidden)]
    #[inline]
    pub fn times_work(&self) -> bool {
        self.times_work
    }

    /// The owner of a clock of processor time. A negative number has a pid or a tid above its three lowest bits.
    pub(crate) fn consumer_of(&self, clock: i32) -> Result<Consumer> {
        let (id, is_thread) = match clock {
            ..0 => (!(clock >> 3), clock & 4 != 0),
            _ => (0, clock == libc::CLOCK_THREAD_CPUTIME_ID),
        };
        let own = self
            .processes
            .thread
            .map_or(Consumer::Process(self.processes.running), Consumer::Thread);
        let found = match (id, is_thread) {
            (0, true) => Some(own),
            (0, false) => Some(Consumer::Process(self.processes.running)),
            // The C library knows the threads of a function by other numbers.
            (_, true) => self.find_thread(id).map(Consumer::Thread).or((!self
                .descriptors
                .table
                .counts_from_zero())
            .then_some(own)),
            (_, false) => self.processes.find(id).map(Consumer::Process),
        };
        found.ok_or(Errno::EINVAL)
    }

    /// The time of a consumer's clock, or else that of the monotonic clock.
    pub(crate) fn time_for(&self, consumer: Option<Consumer>) -> Time {
        match consumer {
            None => self.time(),
            Some(Consumer::Process(id)) => Time::ZERO + self.processes[id].used,
            Some(Consumer::Thread(id)) => Time::ZERO + self.threads[id].used,
        }
    }

    /// Adds to the processor time of a thread. The signal of a timer may [end](Kernel::has_ended) it.
    #[doc(hidden)]
    pub fn use_processor(&mut self, thread: ThreadId, time: Duration) {
        self.threads[thread].used += time;
        self.processes[self.threads[thread].process].used += time;
        self.fire_processor_timers();
    }

    /// The same, and all clocks advance by that time at once.
    #[doc(hidden)]
    pub fn compute(&mut self, thread: ThreadId, time: Duration) {
        self.computed += time.as_nanos() as u64;
        self.use_processor(thread, time);
    }

    /// Lets a thread sleep until the simulation has caught up with the clocks, if they are far ahead. Returns true then.
    #[doc(hidden)]
    pub fn pause_computation(&mut self, thread: ThreadId) -> bool {
        let is_due = Duration::from_nanos(self.computed) >= PAUSE;
        if is_due {
            self.wait_for(thread, Reason::Sleep, Some(self.time()));
        }
        is_due
    }
}
