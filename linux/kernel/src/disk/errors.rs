//! The errors of a disk that programs see: a failed sync, and a full disk.
//!
//! The simulation cannot decide on a fault while a program runs. So a thread waits before each call that may
//! fail, and the simulation [lets it continue](Kernel::decide_queued_call) in the same step.

use std::time::Duration;

use stormglass_machine::internal::Point;
use stormglass_machine::{FaultFamily, Time};

use super::state::DiskCall;
use crate::faults::FULL_DISK;
use crate::files::{FileId, O_APPEND};
use crate::internal::Reason;
use crate::{Errno, Kernel};

/// Time for which a disk stays full.
const FULL_FOR: Duration = Duration::from_millis(500);

/// A full disk refuses a short append only at the end of a block, which few runs reach. The program cannot tell where its
/// blocks end, so this fault takes the next append to be there.
const FULL_AT_APPEND: FaultFamily =
    FULL_DISK.described_as("an append needs a new block: the disk fills up");

impl Kernel {
    /// Wakes one thread that waits before a call, and asks for its fault. Returns false if there is none.
    #[inline]
    pub(crate) fn decide_queued_call(&mut self, mut fires: impl FnMut(&Point) -> bool) -> bool {
        if !self.threads.waits_for_disk() {
            return false;
        }
        let appends = |file: &FileId| self.files.flags(*file).is_ok_and(|it| it & O_APPEND != 0);
        let appended = self.undecided_handle().filter(appends);
        let mut calls = [DiskCall::Write, DiskCall::Sync].into_iter();
        let Some(call) = calls.find(|call| self.wake_undecided(*call)) else { return false };
        let occurs = fires(call.family().row().point);
        if call == DiskCall::Sync {
            self.disk_errors.next_sync_fails = occurs;
            return true;
        }
        self.files.at_end_of_block = appended.filter(|_| fires(FULL_AT_APPEND.point()));
        if occurs || self.files.at_end_of_block.is_some() {
            self.fill_disk();
        }
        true
    }

    /// Leaves no free space for a while, unless the disk is full already.
    fn fill_disk(&mut self) {
        if self.disk_errors.full.is_none() {
            let capacity = self.files.capacity();
            self.files.set_capacity(capacity - self.files.free());
            self.disk_errors.full = Some((self.now() + FULL_FOR, capacity));
        }
    }

    /// Wakes one thread that waits for a decision. A thread with a timeout is in a slow sync.
    fn wake_undecided(&mut self, call: DiskCall) -> bool {
        let (process, on) = (self.processes.running, Reason::Disk(call));
        self.threads.wake_where(process, on, 1, |thread| thread.waits == Some((on, None))) > 0
    }

    pub(crate) fn end_full_disk(&mut self, now: Time) {
        if let Some((_, capacity)) = self.disk_errors.full.take_if(|(until, _)| *until <= now) {
            self.files.set_capacity(capacity);
        }
    }

    /// True if a call of this process has failed because of a fault of the disk.
    pub fn has_disk_failed(&self) -> bool {
        !self.disk_errors.returned.is_empty()
    }

    /// The different errors with which calls of this process have failed because of a fault of the disk.
    pub fn disk_errors(&self) -> &[Errno] {
        &self.disk_errors.returned
    }
}
