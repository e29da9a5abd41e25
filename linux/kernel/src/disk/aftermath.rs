//! Decides whether a program stops because of an error of its disk, by its behaviour since that error.
//!
//! Messages cannot tell: a correct program words its reason freely, and a faulty one logs the error, too.

use std::time::Duration;

use stormglass_machine::Time;

use crate::disk::state::{Aftermath, Work};
use crate::internal::Reason;
use crate::{Errno, Kernel};

/// Time in which the thread that has got the error may panic or abort.
const AT_ONCE: Duration = Duration::from_millis(500);
/// Time for all other stops. An exit may wait for open requests, and another thread may learn of the error only
/// with its next request.
const SOON: Duration = Duration::from_secs(10);

impl Kernel {
    /// Notes that the call of the running thread meets an error of the disk.
    pub(crate) fn note_disk_error(&mut self, error: Errno) {
        // The reaction to it must not join a segment from before.
        self.step += 1;
        self.disk_errors.note(error);
        let [changes, connections] = [self.files.changed(), self.accepted]
            .map(|count| Work { count, rounds: Default::default() });
        let (thread, age) = (self.processes.thread, Duration::ZERO);
        self.disk_errors.aftermath = Some(Aftermath { thread, age, changes, connections });
    }

    /// Accounts for the last step, and for the time from it until `now`.
    #[cold]
    pub(crate) fn advance_aftermath(&mut self, now: Time) {
        let is_delayed = self.threads.late_until.is_some()
            || self.threads.waits_for_disk()
            || self.threads.waiting_for(Reason::Preempted).next().is_some();
        // Only a fault lets a node miss its deadline.
        let waited = self.deadline().map_or(now, |deadline| deadline.min(now)).since(self.time());
        let Some(aftermath) = &mut self.disk_errors.aftermath else { return };
        aftermath.changes.note(self.files.changed(), aftermath.age);
        aftermath.connections.note(self.accepted, aftermath.age);
        if !is_delayed {
            aftermath.age += waited;
        }
        self.disk_errors.aftermath.take_if(|aftermath| aftermath.age > SOON);
    }

    /// True if an error of the disk explains that the running thread exits now, or that it panics or aborts.
    #[doc(hidden)]
    pub fn stops_for_disk(&self, is_panic: bool) -> bool {
        let Some(Aftermath { thread, age, ref changes, ref connections }) =
            self.disk_errors.aftermath
        else {
            return false;
        };
        if thread != self.processes.thread {
            // After an error in the background, a store such as RocksDB serves reads, removes its unfinished files
            // a second later, and fails the next write.
            return changes.rounds(age, is_panic) <= 1;
        }
        let rounds = changes.rounds(age, is_panic) + connections.rounds(age, is_panic);
        rounds == 0 && (!is_panic || age <= AT_ONCE)
    }
}
