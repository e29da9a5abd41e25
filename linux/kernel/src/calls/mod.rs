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
mod dispatch;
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
pub(crate) mod state;
pub(crate) mod support;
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
use self::state::Question;
use crate::descriptors::ObjectId;
use crate::internal::Reason;
use crate::process::thread::Progress;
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
    Asks(Question),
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
}
