//! The state that the kernel keeps of the [errors](super::errors) and the [syncs](super::syncs) of its disk.

use std::time::Duration;

use stormglass_machine::Time;

use crate::files::{FileId, Ino, WHOLE};
use crate::internal::Family;
use crate::{Errno, ThreadId};

/// A call on a file that a fault may affect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DiskCall {
    /// Before a write, the disk may fill up. For a while, all calls that need space fail with `ENOSPC`.
    Write,
    /// A sync may fail with `EIO`. The data that it had to write stays readable, and no later sync writes it.
    Sync,
}

impl DiskCall {
    /// The fault that it may meet.
    pub(crate) fn family(self) -> Family {
        match self {
            DiskCall::Write => Family::FULL_DISK,
            DiskCall::Sync => Family::FAILING_SYNC,
        }
    }
}

#[derive(Default)]
pub(crate) struct DiskErrors {
    pub(crate) next_sync_fails: bool,
    /// The time at which a full disk has space again, and its capacity then.
    pub(super) full: Option<(Time, u64)>,
    /// The errors that calls have returned.
    pub(super) returned: Vec<Errno>,
    /// `None` if the last of them is long ago.
    pub(crate) aftermath: Option<Aftermath>,
    /// A call has returned one in this step.
    pub(crate) is_recent: bool,
}

impl DiskErrors {
    pub(crate) fn is_full(&self) -> bool {
        self.full.is_some()
    }

    /// Notes that a call returns an error of the disk.
    pub(super) fn note(&mut self, error: Errno) {
        self.is_recent = true;
        if !self.returned.contains(&error) {
            self.returned.push(error);
        }
    }
}

/// Work within this time of the error or of the stop is a clean-up: before an exit, and before a panic.
const CLEAN_UP: [Duration; 2] = [Duration::from_millis(250), Duration::from_millis(50)];

/// The behaviour of a node since the last error of its disk.
pub(crate) struct Aftermath {
    /// The thread that has got the error.
    pub(super) thread: Option<ThreadId>,
    /// Time since the error, less the delays by faults.
    pub(super) age: Duration,
    /// Its changes of files.
    pub(super) changes: Work,
    /// The connections that it accepts.
    pub(super) connections: Work,
}

/// One kind of work since the error.
pub(super) struct Work {
    /// Its amount before the current step.
    pub(super) count: u64,
    /// For each [`CLEAN_UP`], the ages of the error at which the first two rounds of that length have begun.
    pub(super) rounds: [[Option<Duration>; 2]; 2],
}

impl Work {
    pub(super) fn note(&mut self, count: u64, age: Duration) {
        if std::mem::replace(&mut self.count, count) == count {
            return;
        }
        for ([first, second], clean_up) in self.rounds.iter_mut().zip(CLEAN_UP) {
            if age > clean_up && age > *first.get_or_insert(age) + clean_up {
                second.get_or_insert(age);
            }
        }
    }

    /// Number of its rounds, up to two, besides the clean-ups after the error and before a stop at this age.
    pub(super) fn rounds(&self, age: Duration, is_panic: bool) -> usize {
        let kind = usize::from(is_panic);
        self.rounds[kind].iter().flatten().filter(|begun| age > **begun + CLEAN_UP[kind]).count()
    }
}

/// The file or folder of a sync.
#[derive(Clone, Copy)]
pub(crate) struct Target {
    /// The open file, which may be closed by now.
    pub(crate) file: FileId,
    pub(crate) inode: Ino,
    pub(crate) is_folder: bool,
    /// The bytes whose mapped pages are written.
    pub(crate) start: u64,
    pub(crate) end: u64,
}

impl Target {
    /// A regular file with all its pages.
    pub(crate) fn whole(file: FileId, inode: Ino) -> Target {
        Target { file, inode, is_folder: false, start: WHOLE.start, end: WHOLE.end }
    }
}

#[derive(Default)]
pub(crate) struct Syncs {
    /// The simulation decides how long each sync takes.
    pub(crate) may_be_slow: bool,
    /// The open files whose next sync reports that another one has failed.
    pub(super) unreported: Vec<FileId>,
}
