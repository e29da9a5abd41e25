//! Released names that the kernel itself no longer uses. Each forwards to its successor.

use std::net::SocketAddrV4;

use stormglass_machine::Time;

use crate::descriptors::Object;
use crate::files::{Attributes, FileId, Files};
use crate::internal::Reason;
use crate::network::sockets::as_v4;
use crate::{DiskCall, Kernel, Reported, Result, ThreadId};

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
        let mut fires = Some(fires);
        self.decide_queued_call(|point| fires.take().is_some_and(|it| it(point.description)))
    }

    /// True if a call has failed in this step because of a fault of the disk.
    pub fn has_disk_just_failed(&self) -> bool {
        self.disk_errors.is_recent
    }

    /// Opens the random numbers of the node as a file.
    pub fn random_source(&mut self) -> Result<i32> {
        self.open(Object::Random)
    }

    /// Adds the watched descriptors that are ready to `reported`, at most so many.
    pub fn ready_of(
        &mut self,
        epoll: i32,
        most: usize,
        reported: &mut Vec<Reported>,
    ) -> Result<()> {
        let (id, most) = (self.descriptors.find(epoll)?, most.saturating_sub(reported.len()));
        let add = |_, event| {
            reported.push(event);
            Ok(())
        };
        self.report_events(id, most, add).map(drop)
    }

    /// Reads a datagram. Returns its whole length, of which the buffer has the beginning, and its
    /// sender.
    pub fn read_from(
        &mut self,
        descriptor: i32,
        into: &mut [u8],
        peek: bool,
    ) -> Result<(usize, Option<SocketAddrV4>)> {
        if !self.is_datagrams(descriptor)? {
            return Ok((self.read(descriptor, into, peek)?, None));
        }
        let id = self.descriptors.find(descriptor)?;
        let (length, envelope) = self.datagrams(id).read(into, peek)?;
        Ok((length, as_v4(envelope.route.remote).ok()))
    }

    /// The address to which a socket is connected.
    pub fn remote_address(&self, descriptor: i32) -> Result<SocketAddrV4> {
        as_v4(self.remote_ip(self.descriptors.find(descriptor)?)?)
    }
}

impl Files {
    /// Changes attributes of an open file: `fchmod`, `fchown` and `futimens`.
    pub fn set_file_attributes(
        &mut self,
        file: FileId,
        change: impl FnOnce(&mut Attributes),
    ) -> Result<()> {
        self.edit_attributes(&self.file(file)?.usable()?.clone(), change)
    }
}
