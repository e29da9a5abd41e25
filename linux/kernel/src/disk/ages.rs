//! The ages of the changes on their way to the disk.

use std::collections::VecDeque;
use std::time::Duration;

use super::order::CrashModel;
use crate::files::{Change, Edit, Ino};

/// The interval of the commits of ext4's journal.
const COMMIT: Duration = Duration::from_secs(5);
/// A dirty page expires after 30 s, and Linux looks for such pages every 5 s.
const EXPIRY: Duration = Duration::from_secs(35);

/// The time of a disk. It continues across restarts and steps of the node's clock.
#[derive(Clone, Copy, Default)]
pub(crate) struct DiskTime {
    /// Time since the start of the run.
    pub(crate) now: Duration,
    /// The faults have not begun. The changes of this time are on the disk before they do.
    pub(crate) is_warming_up: bool,
}

/// The ages of the newest records of a disk, oldest first. All records before them have expired.
#[derive(Default)]
pub(super) struct Ages(pub(super) VecDeque<Age>);

pub(super) struct Age {
    pub(super) made: Duration,
    pub(super) expires: Duration,
    pub(super) file: Option<Ino>,
}

impl Ages {
    /// Notes a record of a change that the program has made at this time.
    pub(super) fn add(&mut self, change: &Change, made: Duration, model: CrashModel) {
        self.0.push_back(Age {
            made,
            expires: made + model.lifetime(change),
            file: file_of(change),
        });
    }

    pub(super) fn forget_expired(&mut self, now: Duration) {
        while self.0.pop_front_if(|age| age.expires <= now).is_some() {}
    }
}

/// The file that a change concerns. For a removed or moved name, that is its directory.
pub(super) fn file_of(change: &Change) -> Option<Ino> {
    match *change.as_edit()? {
        Edit::Create { inode, .. } | Edit::Link { inode, .. } => Some(inode),
        Edit::Unlink { folder, .. } | Edit::Rename { new_folder: folder, .. } => Some(folder),
        ref edit => edit.inode().filter(|inode| *inode != Ino::NONE),
    }
}

impl CrashModel {
    /// The longest time for which a change stays in memory without a sync.
    pub(super) fn lifetime(self, change: &Change) -> Duration {
        let is_journaled =
            |edit: &Edit| edit.inode().is_none() || matches!(edit, Edit::SetAttributes { .. });
        match self == CrashModel::Ext4 && change.as_edit().is_some_and(is_journaled) {
            true => COMMIT,
            false => EXPIRY,
        }
    }
}
