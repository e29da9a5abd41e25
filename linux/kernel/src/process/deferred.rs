//! Signals that the kernel raises in the middle of its work.
//!
//! A signal may end a process and close its objects. So these wait for the end of the call or of the packet's delivery.

use super::signals::Info;
use super::signals::state::Recipient;
use crate::{Kernel, ProcessId, ThreadId};

impl Kernel {
    /// Raises a signal without a sender.
    pub(crate) fn defer_signal(&mut self, to: Recipient, signal: i32) {
        self.deferred_signals.push((to, Info { signal, code: Info::SI_KERNEL, fields: [0; 2] }));
    }

    /// Raises `SIGHUP`, and lets stopped processes take it.
    pub(crate) fn signal_hangup(&mut self, to: Recipient) {
        self.defer_signal(to, libc::SIGHUP);
        self.defer_signal(to, libc::SIGCONT);
    }

    #[inline(always)]
    pub(crate) fn send_deferred_signals(&mut self) {
        while !self.deferred_signals.is_empty() {
            self.send_oldest_deferred();
        }
    }

    #[cold]
    fn send_oldest_deferred(&mut self) {
        let (to, info) = self.deferred_signals.remove(0);
        for (process, thread) in self.receivers(to) {
            self.send_signal(process, thread, info);
        }
    }

    pub(crate) fn receivers(&self, to: Recipient) -> Vec<(ProcessId, Option<ThreadId>)> {
        match to {
            Recipient::Thread(tid) => {
                Vec::from_iter(self.find_thread(tid).map(|id| (self.process_of(id), Some(id))))
            }
            Recipient::Process(pid) => {
                Vec::from_iter(self.processes.find(pid).map(|id| (id, None)))
            }
            Recipient::Group(group) => self
                .processes
                .select(|it| it.inherited.group == group)
                .map(|id| (id, None))
                .collect(),
        }
    }
}
