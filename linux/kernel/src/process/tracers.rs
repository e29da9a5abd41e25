//! The part of ptrace(2) with which LeakSanitizer stops the threads of its process.
//!
//! A tracer is a child that shares the memory of its parent. It stops and continues all threads of the parent at once.

use super::ProcessId;
use crate::{Kernel, ThreadId};

impl Kernel {
    /// Like [`fork`](Kernel::fork), for a tracer. Its end sends no signal.
    #[doc(hidden)]
    pub fn fork_tracer(&mut self, parent: ThreadId) -> ThreadId {
        self.set_sanitized(true);
        let thread = self.fork(parent);
        let (tracer, traced) = (self.process_of(thread), self.process_of(parent));
        self.processes[tracer].traced = Some(traced);
        thread
    }

    /// The thread with a tid, if the running process may trace it.
    #[doc(hidden)]
    pub fn traced_thread(&self, tid: i32) -> Option<ThreadId> {
        let traced = self.process().traced?;
        self.find_thread(tid).filter(|thread| self.process_of(*thread) == traced)
    }

    /// The other process that shares the private futexes of the running one.
    pub(crate) fn tracing_partner(&self) -> Option<ProcessId> {
        let running = self.process().inherited.is_sanitized.then_some(self.processes.running)?;
        self.process().traced.or(self.processes.select(|it| it.traced == Some(running)).next())
    }

    /// Continues the threads that a tracer has stopped.
    pub(crate) fn detach(&mut self, traced: ProcessId) {
        if let Some(held) = self.processes[traced].stopped.take() {
            held.into_iter().for_each(|thread| self.threads.give_way(thread));
            self.route_signals(traced);
        }
    }
}
