//! The changes that Linux writes to the disk by itself, because of their age.
//!
//! Only a crash can show that write-back. So it is worked out at the crash, and costs a run no event.

use std::time::Duration;

use super::ages::{Age, DiskTime, file_of};
use super::cache::Cache;
use super::order::Scope;
use super::write_back::WriteBack;
use crate::Kernel;
use crate::files::tree::Pending;
use crate::files::{Change, Files, Handle, Ino};

impl WriteBack {
    /// The page cache at a crash, and the changes that have left it because of their age.
    fn aged_cache(&self, undone: usize, files: &Files) -> (Cache, Vec<Pending>) {
        let (now, model) = (self.time.now, self.cache.model);
        let mut cache = Cache::default();
        cache.model = model;
        // All changes of a killed process have the number 0.
        let left = || self.left(undone).zip(0..);
        left().for_each(|(pending, serial)| cache.add(Pending { serial, ..pending.clone() }, 0));
        let mut written = Vec::new();
        for (pending, serial) in left() {
            if pending.made + model.lifetime(&pending.change) <= now {
                let scope = pending.edit().inode().map_or(Scope::Names, Scope::File);
                written.extend(cache.sync((scope, serial + 1), 0, &|inode| files.is_named(inode)));
            }
        }
        (cache, written)
    }

    /// See [`Kernel::written_back`].
    pub(super) fn expired(&self, undone: usize, files: &Files) -> (usize, Vec<Change>) {
        let (now, (_, written)) = (self.time.now, self.aged_cache(undone, files));
        // A cached change may depend on any earlier record.
        let newest = written.iter().map(|pending| pending.made).max();
        let is_recent = |age: &&Age| age.expires > now && Some(age.made) > newest;
        let recent = self.ages.0.iter().rev().take_while(is_recent).count();
        (recent, written.into_iter().map(|pending| pending.change).collect())
    }
}

#[doc(hidden)]
impl Kernel {
    /// Sets the time since the start of the run, before a step or a crash. No crash loses a change of the warm-up.
    #[inline]
    pub fn set_disk_time(&mut self, now: Duration, is_warming_up: bool) {
        self.write_back.time = DiskTime { now, is_warming_up };
    }

    /// The state of the disk at a crash, if the last `undone` writes and packets of the last step have not happened.
    ///
    /// Returns the number of the newest records that the disk can still lose, with the undone ones, and the changes
    /// that have left the page cache. Those belong before these records.
    pub fn written_back(&self, undone: usize) -> (usize, Vec<Change>) {
        self.write_back.expired(undone, &self.files)
    }

    /// The path for each change in the page cache at such a crash, and for each record, the newest first. The records
    /// include the undone ones.
    pub fn unsynced_files(&self, undone: usize) -> [Vec<Option<String>>; 2] {
        let path = |file: Option<Ino>| {
            let path = self.files.path_of(&Handle::Own(file?)).ok()?;
            Some(String::from_utf8_lossy(&path).into_owned())
        };
        let (cache, _) = self.write_back.aged_cache(undone, &self.files);
        [
            cache.waiting().map(|pending| path(file_of(&pending.change))).collect(),
            self.write_back.ages.0.iter().rev().map(|age| path(age.file)).collect(),
        ]
    }
}
