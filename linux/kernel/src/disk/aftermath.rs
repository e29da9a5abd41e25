//! Decides whether a program stops because of an error of its disk, by its behaviour since that error.
//!
//! Messages cannot tell: a correct program words its reason freely, and a faulty one logs the error, too.

use std::time::Duration;

use stormglass_machine::Time;

use crate::internal::Reason;
use crate::{Errno, Kernel, ThreadId};

/// Time in which the thread that has got the error may panic or abort.
const AT_ONCE: Duration = Duration::from_millis(500);
/// Time for all other stops. An exit may wait for open requests, and another thread may learn of the error only
/// with its next request.
const SOON: Duration = Duration::from_secs(10);
/// Work within this time of the error or of the stop is a clean-up: before an exit, and before a panic.
const CLEAN_UP: [Duration; 2] = [Duration::from_millis(250), Duration::from_millis(50)];

/// The behaviour of a node since the last error of its disk.
pub(crate) struct Aftermath {
    /// The thread that has got the error.
    thread: Option<ThreadId>,
    /// Time since the error, less the delays by faults.
    age: Duration,
    /// Its changes of files.
    changes: Work,
    /// The connections that it accepts.
    connections: Work,
}

/// One kind of work since the error.
struct Work {
    /// Its amount before the current step.
    count: u64,
    /// For each [`CLEAN_UP`], the ages of the error at which the first two rounds of that length have begun.
    rounds: [[Option<Duration>; 2]; 2],
}

impl Work {
    fn note(&mut self, count: u64, age: Duration) {
        if std::mem::replace(&mut self.count, count) == count {
            return;
        }
        for ([first, second], clean_up) in self.rounds.iter_mut().zip(CLEAN_UP) {
            if age > clean_up && age > *first.get_or_insert(age) + clean_up {
                second.get_or_insert(age);
            }
        }
    }

    /// Number of its rounds, up to two, besides the clean-ups after the error and before a stop at this age.
    fn rounds(&self, age: Duration, is_panic: bool) -> usize {
        let kind = usize::from(is_panic);
        self.rounds[kind].iter().flatten().filter(|begun| age > **begun + CLEAN_UP[kind]).count()
    }
}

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
