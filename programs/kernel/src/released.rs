//! Released names that the kernel itself no longer uses. Each forwards to its successor.

use stormglass_machine::Time;

use crate::internal::Reason;
use crate::{DiskCall, Kernel, Result, ThreadId};

/// The reason for which a thread waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wait {
    /// Until its time has come.
    Sleep,
    /// Until another thread wakes those that wait at this address of its process.
    Futex(usize),
    /// Until something changes at an open object: see [`Kernel::change_of`].
    Object(usize),
    /// Until a lock on a file is released or changed.
    FileLock,
    /// Until the simulation has decided whether this call fails.
    Disk(DiskCall),
    /// Until another thread has finished.
    Thread(ThreadId),
}

impl Wait {
    fn reason(self) -> Reason {
        match self {
            Wait::Sleep => Reason::Sleep,
            Wait::Futex(address) => Reason::Futex(address),
            Wait::Object(id) => Reason::Object(id),
            Wait::FileLock => Reason::FileLock,
            Wait::Disk(call) => Reason::Disk(call),
            Wait::Thread(thread) => Reason::Thread(thread),
        }
    }
}

impl Kernel {
    /// Lets the running thread wait, for ever or until a time.
    pub fn wait(&mut self, thread: ThreadId, on: Wait, until: Option<Time>) {
        self.wait_for(thread, on.reason(), until);
    }

    /// Wakes at most so many threads that wait for this. Returns their number.
    pub fn wake(&mut self, on: Wait, most: usize) -> usize {
        self.wake_for(on.reason(), most)
    }

    /// The wait for the next change at a descriptor.
    pub fn change_of(&self, descriptor: i32) -> Result<Wait> {
        self.descriptors.find(descriptor).map(Wait::Object)
    }

    /// Lets these calls fail.
    #[must_use]
    pub fn with_disk_errors(self, calls: Vec<DiskCall>) -> Self {
        let families = [DiskCall::Write, DiskCall::Sync]
            .iter()
            .fold(self.families, |all, call| all.with(call.family(), calls.contains(call)));
        self.with_faults(families)
    }

    /// True if a thread must wait with [`Wait::Disk`] before this call.
    pub fn may_fail(&self, descriptor: i32, call: DiskCall) -> bool {
        self.allows(call.family()) && self.file_of(descriptor).is_ok()
    }

    /// Wakes one thread that waits before a call. Returns false if there is none. `fires` gets the name of a
    /// fault, and returns true if it happens.
    pub fn resume_disk_call(&mut self, fires: impl FnOnce(&'static str) -> bool) -> bool {
        self.decide_queued_call(|point| fires(point.description))
    }
}
