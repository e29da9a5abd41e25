//! Lets time pass for a node that starts many processes.
//!
//! Calls take no virtual time. But PostgreSQL, for example, restarts a crashed child at once for as long as its disk
//! is full. Without a cost, it would do so thousands of times before the fault ends.

use std::time::Duration;

use libc::{SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV};
use stormglass_machine::Time;

/// The costs of a new process, and of the core dump of one that has crashed.
const FORK: Duration = Duration::from_millis(1);
const CORE_DUMP: Duration = Duration::from_millis(100);
/// Unpaid costs up to this one delay nothing.
const CREDIT: Duration = Duration::from_millis(100);

/// The time at which all costs so far are paid.
#[derive(Default)]
pub(crate) struct Forks(Time);

impl Forks {
    /// Counts a new process, or returns the time until which it must wait.
    pub(crate) fn admit(&mut self, now: Time) -> Result<(), Time> {
        if self.0 > now + CREDIT {
            return Err(now + (self.0.since(now) - CREDIT));
        }
        self.0 = self.0.max(now) + FORK;
        Ok(())
    }

    /// Counts the end of a process with this status of `wait(2)`.
    pub(crate) fn note_end(&mut self, status: i32, now: Time) {
        if matches!(libc::WTERMSIG(status), SIGABRT | SIGBUS | SIGFPE | SIGILL | SIGSEGV) {
            self.0 = self.0.max(now) + CORE_DUMP;
        }
    }
}
