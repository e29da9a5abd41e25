//! The actions and the pending signals of processes: signal(7).

pub(crate) mod state;

pub(crate) use self::state::{
    CONTINUED, Effect, FIRST_QUEUED, FORCED, Info, LAST_SIGNAL, Pending, SA_NOCLDSTOP,
    SA_NOCLDWAIT, SIGALRM, SIGCHLD, STOPPED, SignalAction, Signals, bit,
};
use self::state::{SIGCONT, SIGKILL, STOPPING};
use super::{INIT, ProcessId};
use crate::descriptors::Object;
use crate::internal::Reason;
use crate::{Errno, Kernel, Result, ThreadId};

impl Kernel {
    /// Sends a signal to the first process, as the service manager of the node would.
    ///
    /// # Panics
    ///
    /// If the number is not in `1..=64`.
    pub fn signal_node(&mut self, signal: i32) {
        assert!((1..=LAST_SIGNAL).contains(&signal), "{signal} is not the number of a signal");
        self.processes.is_stopping |= signal == libc::SIGTERM;
        let (_, user, group) = self.as_sender(ProcessId::FIRST);
        self.send_signal(ProcessId::FIRST, None, Info::from_process(signal, (INIT, user, group)));
    }

    /// True if the node has got `SIGTERM` in that way.
    #[doc(hidden)]
    pub fn is_stopping(&self) -> bool {
        self.processes.is_stopping
    }

    /// Lets the running process ignore a signal, as Rust's runtime does with `SIGPIPE`.
    ///
    /// # Panics
    ///
    /// If the number is not in `1..=64`, or no program can ignore that signal.
    pub fn ignore_signal(&mut self, signal: i32) {
        let can_ignore = (1..=LAST_SIGNAL).contains(&signal) && bit(signal) & FORCED == 0;
        assert!(can_ignore, "{signal} is not the number of a signal that can be ignored");
        let action = SignalAction { handler: SignalAction::IGNORE, ..SignalAction::default() };
        self.process_mut().signals.set_action(signal, action);
    }

    /// Sends a signal to a process, or to one of its threads.
    pub(crate) fn send_signal(&mut self, id: ProcessId, thread: Option<ThreadId>, info: Info) {
        match info.signal {
            SIGKILL => return self.end_process(id, SIGKILL),
            SIGCONT => self.continue_process(id),
            signal if bit(signal) & STOPPING != 0 => {
                self.processes[id].signals.discard(bit(SIGCONT));
            }
            _ => {}
        }
        let process = &mut self.processes[id];
        let is_same = |other: &Pending| other.info.signal == info.signal && other.thread == thread;
        let pending = &mut process.signals.pending;
        if process.has_ended || info.signal < FIRST_QUEUED && pending.iter().any(is_same) {
            return;
        }
        pending.push(Pending { info, thread, taker: None });
        self.route_signals(id);
        if !self.processes[id].signals.pending.is_empty() {
            self.threads.wake(id, Reason::Signal, usize::MAX);
            self.within((id, thread), Kernel::notify_signal_descriptors);
        }
    }

    fn notify_signal_descriptors(&mut self) {
        let objects = self.descriptors.table.entries().map(|(_, entry)| entry.object);
        let reads_signals = |id: &_| matches!(self.descriptors.get(*id).object, Object::Signals(_));
        for id in objects.filter(reads_signals).collect::<Vec<_>>() {
            self.changed(id);
        }
    }

    pub(super) fn stop_process(&mut self, id: ProcessId, signal: i32) {
        self.processes[id].stopped = Some(Vec::new());
        self.report_to_parent(id, signal << 8 | STOPPED);
    }

    fn continue_process(&mut self, id: ProcessId) {
        self.processes[id].signals.discard(STOPPING);
        if let Some(held) = self.processes[id].stopped.take() {
            held.into_iter().for_each(|thread| self.threads.give_way(thread));
            self.report_to_parent(id, CONTINUED);
            self.route_signals(id);
        }
    }

    /// True if a signal of a set is pending for the running thread.
    pub(crate) fn has_pending(&self, set: u64) -> bool {
        self.process().signals.first((self.processes.thread, set), |_| true).is_some()
    }

    /// Takes a pending signal of a set for the running thread, without its action.
    pub(crate) fn accept_signal(&mut self, set: u64) -> Option<Info> {
        let place = self.process().signals.first((self.processes.thread, set), |_| true)?;
        Some(self.process_mut().signals.pending.remove(place).info)
    }

    /// Reads from a descriptor of `signalfd(2)`.
    pub(crate) fn read_signals(&mut self, set: u64, into: &mut [u8]) -> Result<usize> {
        let (records, mut count) = (into.as_chunks_mut().0, 0);
        if records.is_empty() {
            return Err(Errno::EINVAL);
        }
        for record in records {
            let Some(info) = self.accept_signal(set) else { break };
            *record = info.encode_for_descriptor();
            count += record.len();
        }
        if count == 0 { Err(Errno::EAGAIN) } else { Ok(count) }
    }
}
