//! Decides whether a program stops because of an error of its disk, by its behaviour since that error.
//!
//! Messages cannot tell: a correct program words its reason freely, and a faulty one logs the error, too.

use std::time::Duration;

use stormglass_machine::Time;

use crate::process::preemption::PREEMPTED;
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
    /// The [work](Kernel::work) before the current step.
    work: u64,
    /// For each [`CLEAN_UP`], the age at the first work after it.
    resumed: [Option<Duration>; 2],
}

impl Kernel {
    /// Notes that the call of the running thread meets an error of the disk.
    pub(crate) fn note_disk_error(&mut self, error: Errno) {
        self.disk_errors.note(error);
        let (thread, work) = (self.processes.thread, self.work());
        self.disk_errors.aftermath =
            Some(Aftermath { thread, age: Duration::ZERO, work, resumed: [None; 2] });
    }

    /// Number of changes of files and of accepted connections.
    fn work(&self) -> u64 {
        self.files.changed() + self.accepted
    }

    /// Accounts for the last step, and for the time from it until `now`.
    #[cold]
    pub(crate) fn advance_aftermath(&mut self, now: Time) {
        let is_delayed = self.threads.late_until.is_some()
            || self.threads.waits_for_disk()
            || self.threads.waiting_for(PREEMPTED).next().is_some();
        // Only a fault lets a node miss its deadline.
        let waited = self.deadline().map_or(now, |deadline| deadline.min(now)).since(self.time());
        let work = self.work();
        let Some(aftermath) = &mut self.disk_errors.aftermath else { return };
        let has_worked = std::mem::replace(&mut aftermath.work, work) != work;
        for (resumed, clean_up) in aftermath.resumed.iter_mut().zip(CLEAN_UP) {
            if has_worked && aftermath.age > clean_up {
                resumed.get_or_insert(aftermath.age);
            }
        }
        if !is_delayed {
            aftermath.age += waited;
        }
        self.disk_errors.aftermath.take_if(|aftermath| aftermath.age > SOON);
    }

    /// True if an error of the disk explains that the running thread exits now, or that it panics or aborts.
    #[doc(hidden)]
    pub fn stops_for_disk(&self, is_panic: bool) -> bool {
        let Some(Aftermath { thread, age, resumed, .. }) = self.disk_errors.aftermath else {
            return false;
        };
        let kind = usize::from(is_panic);
        let is_late = is_panic && thread == self.processes.thread && age > AT_ONCE;
        !is_late && resumed[kind].is_none_or(|resumed| age <= resumed + CLEAN_UP[kind])
    }
}
