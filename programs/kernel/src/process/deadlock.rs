//! Recognizes a node whose threads all wait for each other.

use super::signals::Effect;
use super::threads::{CHILDREN, VFORK};
use crate::{Kernel, Wait};

/// `SIGINT` and `SIGTERM`. A program with a handler for one of them may wait for that.
const STOPS: [i32; 2] = [2, 15];

impl Kernel {
    /// True if the node has had several threads, and none can ever run again: each waits without a timeout for a
    /// futex or for a child process.
    #[doc(hidden)]
    #[inline]
    pub fn is_deadlocked(&self) -> bool {
        self.threads.created() >= 2
            && self.threads.deadline().is_none()
            && self.all_wait_for_each_other()
    }

    fn all_wait_for_each_other(&self) -> bool {
        let processes = || self.processes.listed.iter().map(|id| &self.processes[*id]);
        let mut waits = processes().flat_map(|it| &it.threads).map(|id| self.threads[*id].waits);
        let is_futex = |on| matches!(on, Wait::Futex(address) if address.is_multiple_of(4));
        waits
            .clone()
            .all(|wait| wait.is_some_and(|(on, _)| is_futex(on) || on == CHILDREN || on == VFORK))
            && waits.any(|wait| wait.is_some_and(|(on, _)| is_futex(on)))
            && self.timer_deadline().is_none()
            && processes().all(|process| {
                STOPS.iter().all(|signal| process.signals.effect(*signal) != Effect::RunsHandler)
            })
    }
}
