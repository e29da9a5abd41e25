//! Recognizes a node whose threads all wait for each other.

use libc::{SIGINT, SIGTERM};

use super::signals::Effect;
use crate::Kernel;
use crate::descriptors::Object;
use crate::internal::Reason;

impl Kernel {
    /// True if the node has had several threads, and none can ever run again: each waits without a timeout for a
    /// futex or for a child process. `has_runtime` is true if a handler for `SIGINT` may be that of a language, as in Python.
    #[doc(hidden)]
    #[inline]
    pub fn is_deadlocked(&self, has_runtime: bool) -> bool {
        self.threads.created() >= 2
            && self.threads.deadline().is_none()
            && self.all_wait_for_each_other(has_runtime)
    }

    fn all_wait_for_each_other(&self, has_runtime: bool) -> bool {
        let processes = || self.processes.listed.iter().map(|id| &self.processes[*id]);
        let waits = processes().flat_map(|it| &it.threads).map(|id| self.threads[*id].waits);
        let is_internal =
            |(on, _): (Reason, _)| on.is_futex() || matches!(on, Reason::Child | Reason::Vfork);
        if !waits.clone().all(|wait| wait.is_some_and(is_internal))
            || self.timer_deadline().is_some()
        {
            return false;
        }
        // A program with a handler may just wait for its signal, but not while it ignores its clients.
        let handles =
            |signal| processes().any(|it| it.signals.effect(signal) == Effect::RunsHandler);
        match waits.flatten().filter(|(on, _)| on.is_futex()).count() {
            0 => false,
            1 => !handles(SIGTERM) && !handles(SIGINT),
            _ => !handles(SIGTERM) && (has_runtime || !handles(SIGINT)) || self.ignores_clients(),
        }
    }

    fn ignores_clients(&self) -> bool {
        let mut objects = self.descriptors.iter().map(|(_, open)| &open.object);
        objects.any(|object| matches!(object, Object::Listener(it) if !it.waiting.is_empty()))
    }
}
