//! The reasons for which threads wait, and their order in the queue of waiting threads.

use crate::{DiskCall, ProcessId, ThreadId};

/// The reason for which a thread waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reason {
    /// Only its timeout or a signal ends the wait.
    Sleep,
    /// A futex at this address of its process.
    Futex(usize),
    /// A futex with `FUTEX_PRIVATE_FLAG`. A wake without that flag misses it, and the other way round.
    PrivateFutex(usize),
    /// A futex at this offset in the shared memory of the node.
    SharedFutex(usize),
    /// A child of its process changes its state.
    Child,
    /// Its process gets a further pending signal.
    Signal,
    /// The child of its `vfork(2)` exits or starts a program.
    Vfork,
    /// The simulation passes a request to a function.
    Request,
    /// The simulation has preempted it.
    Preempted,
    /// A change at an open object.
    Object(usize),
    /// A change at any object that a thread has polled.
    Polled,
    /// A lock on a file is released or changed.
    FileLock,
    /// The disk takes its call. With a timeout, the thread is in a slow sync.
    Disk(DiskCall),
    /// Another thread ends.
    Thread(ThreadId),
    /// A request of `io_submit(2)` of its process is complete.
    Completion,
}

impl Reason {
    pub(crate) fn is_futex(self) -> bool {
        matches!(self, Reason::Futex(_) | Reason::PrivateFutex(_) | Reason::SharedFutex(_))
    }
}

/// A [`Reason`] as a number. It differs between two processes if each has its own such event.
pub(super) type Key = u128;

/// The bits of a key from this one on have the kind of its reason.
pub(super) const KIND: u32 = 96;

#[inline]
pub(super) fn key_of(process: ProcessId, reason: Reason) -> Key {
    let own = Key::from(process.0) << u64::BITS;
    let (kind, number): (u8, Key) = match reason {
        Reason::Futex(address) => (0, own | address as Key),
        Reason::PrivateFutex(address) => (1, own | address as Key),
        Reason::Child => (2, own),
        Reason::Signal => (3, own),
        Reason::Vfork => (4, own),
        Reason::Request => (5, own),
        Reason::SharedFutex(offset) => (6, offset as Key),
        Reason::Preempted => (7, 0),
        Reason::Object(id) => (8, id as Key),
        Reason::Polled => (9, 0),
        Reason::Sleep => (10, 0),
        Reason::FileLock => (11, 0),
        Reason::Disk(call) => (12, call as Key),
        Reason::Thread(thread) => (13, thread.0.into()),
        Reason::Completion => (14, own),
    };
    Key::from(kind) << KIND | number
}
