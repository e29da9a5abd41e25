//! Makes an attempt of a system call: at once, or by its row of the table.

use syscalls::Sysno;

use super::attempts;
use super::memory::Memory;
use super::table;
use super::{Call, Done, NO_DESCRIPTOR, Outcome};
use crate::descriptors::ObjectId;
use crate::descriptors::tables::Entry;
use crate::process::thread::Progress;
use crate::processor::EPOLL_WAIT;
use crate::{Kernel, ThreadId};

impl Kernel {
    /// Makes one attempt of a system call of the running thread.
    #[inline(always)]
    pub fn call(
        &mut self,
        thread: ThreadId,
        number: u64,
        arguments: &[u64; 6],
        memory: &mut dyn Memory,
    ) -> Outcome {
        let Some(name) = table::name_of(number) else {
            return self.fail_unknown_call(number);
        };
        if self.excess.is_some() {
            return Outcome::Waits;
        }
        let caller = &mut self.threads[thread];
        if let Some(value) = caller.postponed.take() {
            return Outcome::Returned(value);
        }
        let (is_first, progress) = (caller.progress.is_none(), Progress::default());
        self.switch_to_thread(thread);
        if let Some(value) = self.call_at_once(thread, name, arguments, memory) {
            return Outcome::Returned(value);
        }
        let mut call =
            Call { kernel: self, memory, thread, arguments, woken: None, progress, retained: None };
        let done = if is_first { table::dispatch(&mut call, name) } else { call.resume(name) };
        if call.kernel.file_calls.is_some() {
            call.note_file_call(name, *arguments, &done);
        }
        call.kernel.send_deferred_signals();
        call.conclude(name, done)
    }

    /// Carries out the usual cases of the most frequent calls of services, which need no [`Call`]. `None` leaves the
    /// attempt to the table.
    #[inline(always)]
    fn call_at_once(
        &mut self,
        thread: ThreadId,
        name: Sysno,
        arguments: &[u64; 6],
        memory: &mut dyn Memory,
    ) -> Option<i64> {
        if !matches!(name, Sysno::recvfrom | Sysno::sendto | Sysno::writev | EPOLL_WAIT)
            || self.file_calls.is_some()
            || !self.returns_plainly(thread)
        {
            return None;
        }
        let is_first = self.threads[thread].progress.is_none();
        let count = match name {
            Sysno::recvfrom if is_first => self.receive_at_once(arguments, memory),
            _ if !self.deferred_signals.is_empty() => None,
            Sysno::sendto | Sysno::writev if is_first => self.send_at_once(name, arguments, memory),
            // On ARM, the call has a signal mask.
            EPOLL_WAIT if name != Sysno::epoll_pwait || arguments[4] == 0 => {
                self.poll_at_once(thread, arguments, memory)
            }
            _ => None,
        };
        let value = count?.map_or_else(attempts::negated, |count| count as i64);
        self.count_plain_call(thread, name, value);
        Some(value)
    }
}

impl Call<'_> {
    /// Takes the state of an earlier attempt, and makes a further one.
    #[inline(always)]
    fn resume(&mut self, name: Sysno) -> Done<i64> {
        self.progress = self.caller().progress.take().unwrap_or_default();
        self.woken = self.progress.has_waited.then(|| self.kernel.woken(self.thread));
        self.retained = self.progress.held.map(|(_, object)| object);
        match self.progress.held {
            Some((descriptor, object))
                if descriptor != NO_DESCRIPTOR
                    && self.kernel.descriptors.find(descriptor) != Ok(object) =>
            {
                self.dispatch_with(name, descriptor, object)
            }
            _ => table::dispatch(self, name),
        }
    }

    /// Makes the attempt with the object that a descriptor had before another thread closed it.
    #[cold]
    fn dispatch_with(&mut self, name: Sysno, descriptor: i32, object: ObjectId) -> Done<i64> {
        let own = Some(Entry { object, closes_on_exec: false });
        let current = self.kernel.descriptors.table.exchange(descriptor, own);
        let done = table::dispatch(self, name);
        self.kernel.descriptors.table.exchange(descriptor, current);
        done
    }
}
