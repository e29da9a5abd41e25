//! Carries out the actions of signals that are not blocked.

use super::ProcessId;
use super::signals::{Effect, FORCED, Info, Pending, SignalAction, bit};
use super::thread::AlternateStack;
use crate::{Kernel, ThreadId};

const SA_NODEFER: u64 = 0x4000_0000;
const SA_RESETHAND: u64 = 0x8000_0000;

/// A handler of a signal that a thread must run before it continues.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Delivery {
    /// The number of the signal.
    pub signal: i32,
    /// The address of the handler.
    pub handler: u64,
    /// The address to which the handler returns.
    pub restorer: u64,
    /// The `SA_` flags of the action.
    pub flags: u64,
    /// The bytes of `siginfo_t`.
    pub info: [u8; 128],
    /// The mask for [`Kernel::return_from_signal`].
    pub mask: u64,
    /// The alternate stack of the thread. The handler runs on it only with `SA_ONSTACK`.
    pub alternate_stack: AlternateStack,
}

impl Kernel {
    /// True if a signal is pending for the process of a thread. Otherwise [`take_signal`](Kernel::take_signal)
    /// has none.
    #[inline]
    pub fn has_signal(&self, thread: ThreadId) -> bool {
        !self.processes[self.threads[thread].process].signals.pending.is_empty()
    }

    /// Returns a handler that a thread must run before it continues, and blocks the signals of its action.
    /// There is none while the thread has to repeat a call.
    #[inline]
    pub fn take_signal(&mut self, thread: ThreadId) -> Option<Delivery> {
        let state = &self.threads[thread];
        let id = state.process;
        if !self.has_signal(thread) || state.progress.is_some() || state.postponed.is_some() {
            return None;
        }
        let place = self.next_handled(thread)?;
        let info = self.processes[id].signals.pending.remove(place).info;
        Some(self.begin_handler(thread, &info))
    }

    fn begin_handler(&mut self, thread: ThreadId, info: &Info) -> Delivery {
        let (state, signal) = (&mut self.threads[thread], info.signal);
        let signals = &mut self.processes[state.process].signals;
        let action @ SignalAction { handler, flags, restorer, .. } = signals.action(signal);
        if action.has(SA_RESETHAND) {
            signals.reset_handler(signal);
        }
        let mask = state.saved_mask.take().unwrap_or(state.mask);
        let own = if action.has(SA_NODEFER) { 0 } else { bit(signal) };
        let (blocked, alternate_stack) = (state.mask | action.mask | own, state.alternate_stack);
        self.set_mask(thread, blocked);
        Delivery { signal, handler, restorer, flags, info: info.encode(), mask, alternate_stack }
    }

    /// Restores the mask after a handler. A signal that it unblocks may [end](Kernel::has_ended) the thread.
    pub fn return_from_signal(&mut self, thread: ThreadId, mask: u64) {
        self.set_mask(thread, mask);
    }

    /// Sends the signal of a faulty instruction, such as `SIGSEGV`. It [ends](Kernel::has_ended) the process
    /// unless the thread can run a handler.
    pub fn raise_fault(&mut self, thread: ThreadId, signal: i32, code: i32, address: u64) {
        let id = self.process_of(thread);
        let is_handled = self.processes[id].signals.effect(signal) == Effect::RunsHandler;
        if is_handled && self.threads[thread].mask & bit(signal) == 0 {
            self.processes[id].origins.fault = Some((thread, signal, self.time()));
            self.send_signal(id, Some(thread), Info { signal, code, fields: [address, 0] });
        } else {
            self.processes[id].origins.fault = None;
            self.end_process(id, signal);
        }
    }

    pub(crate) fn set_mask(&mut self, thread: ThreadId, mask: u64) {
        self.threads[thread].mask = mask & !FORCED;
        self.route_signals(self.process_of(thread));
    }

    /// The place of the pending signal whose handler a thread runs next.
    fn next_handled(&self, thread: ThreadId) -> Option<usize> {
        let (state, process) = (&self.threads[thread], &self.processes[self.process_of(thread)]);
        let place = process.signals.first((Some(thread), !state.mask), |pending| {
            pending.taker.is_none_or(|taker| taker == thread)
                && process.signals.effect(pending.info.signal) == Effect::RunsHandler
        });
        place.filter(|_| process.stopped.is_none())
    }

    /// True if a thread runs the handler of another signal before it takes this one.
    fn has_handler_before(&self, thread: ThreadId, later: &Pending) -> bool {
        let pending = &self.processes[self.process_of(thread)].signals.pending;
        self.next_handled(thread).is_some_and(|place| pending[place].rank() < later.rank())
    }

    /// The action whose handler a thread runs next.
    pub(crate) fn next_action(&self, thread: ThreadId) -> Option<SignalAction> {
        if !self.has_signal(thread) {
            return None;
        }
        let signals = &self.processes[self.process_of(thread)].signals;
        Some(signals.action(signals.pending[self.next_handled(thread)?].info.signal))
    }

    /// Carries out the default actions of pending signals that are not blocked, and chooses threads for the
    /// handlers. Follows each change of signals, masks or actions.
    pub(crate) fn route_signals(&mut self, id: ProcessId) {
        let mut place = 0;
        while self.processes[id].stopped.is_none()
            && let Some(&pending) = self.processes[id].signals.pending.get(place)
        {
            let (signal, (is_blocked, taker)) = (pending.info.signal, self.taker_of(id, &pending));
            let effect = self.processes[id].signals.effect(signal);
            // The mask of an earlier handler may keep an ignored signal pending.
            let is_behind = effect == Effect::Nothing
                && taker.is_some_and(|thread| self.has_handler_before(thread, &pending));
            let signals = &mut self.processes[id].signals;
            if is_blocked || is_behind || effect == Effect::RunsHandler {
                signals.pending[place].taker = taker;
                taker.into_iter().for_each(|thread| self.threads.interrupt(thread));
                place += 1;
                continue;
            }
            signals.pending.remove(place);
            match effect {
                Effect::Ends => self.end_process(id, signal),
                Effect::Stops => self.stop_process(id, signal),
                Effect::Nothing | Effect::RunsHandler => {}
            }
        }
    }

    /// Returns true if all threads that could take a signal block it. Otherwise also the oldest one that can
    /// take it now.
    fn taker_of(&self, id: ProcessId, pending: &Pending) -> (bool, Option<ThreadId>) {
        let all = &self.processes[id].threads;
        let threads = if pending.thread.is_some() { pending.thread.as_slice() } else { all };
        let is_open = |id: &ThreadId| self.threads[*id].mask & bit(pending.info.signal) == 0;
        let is_reachable = |id: &ThreadId| {
            let thread = &self.threads[*id];
            !thread.has_ended && (thread.waits.is_none() || thread.is_interruptible())
        };
        let mut candidates = pending.taker.iter().chain(threads).copied();
        let is_blocked = !threads.is_empty() && !threads.iter().any(is_open);
        (is_blocked, candidates.find(|id| is_open(id) && is_reachable(id)))
    }
}
