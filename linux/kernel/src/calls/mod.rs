//! The system calls of Linux, by their numbers on this processor.
//!
//! Functions and executables reach the kernel in different ways. Each way passes the registers of a call and
//! the program's [`Memory`] to [`Kernel::call`], and carries out the [`Outcome`]. A call never blocks: its
//! thread waits in the kernel, and the caller repeats the call when the thread runs again.

pub(crate) mod aio;
mod arguments;
mod attempts;
mod attributes;
mod clocks;
mod controls;
mod copies;
mod descriptors;
pub(crate) mod faults;
pub(crate) mod file_calls;
mod files;
mod futexes;
pub(crate) mod identity;
mod io;
mod locks;
mod maps;
mod memory;
pub(crate) mod missing;
pub(crate) mod operations;
mod paths;
mod pidfds;
mod places;
mod polls;
mod processes;
pub(crate) mod row;
mod sdk;
mod segments;
mod signals;
mod sockets;
mod syncs;
mod table;
mod terminals;
mod threads;
mod timers;
mod users;
mod waits;

use std::time::Duration;

use stormglass_machine::Time;
pub use syscalls::Sysno;

pub(crate) use self::file_calls::FileCall;
pub use self::memory::{Map, Memory, Source, Value};
use crate::descriptors::ObjectId;
use crate::descriptors::tables::Entry;
use crate::internal::Reason;
use crate::process::thread::Progress;
use crate::processor::EPOLL_WAIT;
use crate::{Errno, Kernel, ThreadId, Woken};

/// The result of one attempt of a system call.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Outcome {
    /// The call returns this value. An error is its negated number.
    Returned(i64),
    /// The thread waits. Repeat the call when it runs again.
    Waits,
    /// A signal has interrupted the call. Run its handler, and then begin the call again.
    Restarts,
    /// The call concerns the registers or the code of a thread, as `clone` and `execve` do. The caller
    /// carries it out.
    Native(Sysno),
    /// The thread never runs again: it has exited, or its process has.
    Exited,
    /// The call is not simulated. The text names it, with the operation if only that is missing.
    Refused(String),
}

/// The reason for which a call returns no value.
pub(crate) enum Stop {
    Error(Errno),
    /// Waits for this, at most until [`Progress::until`].
    Wait(Reason),
    /// Waits for a decision on its faults.
    Asks(faults::Question),
    /// Stands still for a time, as if it had lost the processor. That is no wait: no signal or timeout ends the call.
    Pauses(Duration),
    Other(Outcome),
}

impl From<Errno> for Stop {
    fn from(error: Errno) -> Stop {
        Stop::Error(error)
    }
}

/// The result of the function that implements a call.
pub(crate) type Done<T = ()> = Result<T, Stop>;

/// Ends the run at an operation that no Linux [lacks](Call::lack), so that an error could make a verdict untrue.
pub(crate) fn refuse<T>(name: impl Into<String>) -> Done<T> {
    Err(Stop::Other(Outcome::Refused(name.into())))
}

/// Stands for the descriptor of a held object that has none yet.
const NO_DESCRIPTOR: i32 = -1;

/// One attempt of a system call.
pub(crate) struct Call<'a> {
    pub(crate) kernel: &'a mut Kernel,
    pub(crate) memory: &'a mut dyn Memory,
    pub(crate) thread: ThreadId,
    arguments: &'a [u64; 6],
    /// The end of the last wait. `None` in the first attempt.
    pub(crate) woken: Option<Woken>,
    pub(crate) progress: Progress,
    /// The object that the last attempt has [held](Call::hold). It stays open until the end of this one.
    retained: Option<ObjectId>,
}

impl Drop for Call<'_> {
    #[inline]
    fn drop(&mut self) {
        if let Some(object) = self.retained {
            self.kernel.release(object);
        }
    }
}

impl Call<'_> {
    /// True if the call has not waited yet.
    pub(crate) fn is_first(&self) -> bool {
        self.woken.is_none()
    }

    /// True if the last wait has ended by its timeout.
    pub(crate) fn has_timed_out(&self) -> bool {
        self.woken == Some(Woken::TimedOut)
    }

    /// Waits for an event. The timeout counts from the first wait of the call.
    #[inline(always)]
    pub(crate) fn wait<T>(&mut self, on: Reason, timeout: Option<Duration>) -> Done<T> {
        let until = self.progress.until.or_else(|| Some(self.kernel.now() + timeout?));
        self.wait_until(on, until)
    }

    /// Waits for an event, at most until a time of the monotonic clock.
    pub(crate) fn wait_until<T>(&mut self, on: Reason, until: Option<Time>) -> Done<T> {
        self.progress.until = until;
        Err(Stop::Wait(on))
    }

    /// Waits for a change at a descriptor that is not ready. Fails with `EAGAIN` if the descriptor is
    /// non-blocking, or its timeout is over.
    pub(crate) fn block<T>(&mut self, descriptor: i32, is_reading: bool) -> Done<T> {
        if self.has_timed_out() || self.kernel.is_nonblocking(descriptor)? {
            return Err(Errno::EAGAIN.into());
        }
        let change = self.hold(descriptor)?;
        self.wait(change, self.kernel.timeout(descriptor, is_reading))
    }

    /// Lets later attempts find the object of a descriptor, even if another thread closes that. Returns the wait for
    /// a change of the object.
    pub(crate) fn hold(&mut self, descriptor: i32) -> Result<Reason, Errno> {
        let object = self.kernel.descriptors.find(descriptor)?;
        self.progress.held = Some((descriptor, object));
        Ok(Reason::Object(object))
    }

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
