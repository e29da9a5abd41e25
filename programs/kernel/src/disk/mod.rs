//! The files of a process, and what the disk has to keep.

pub(crate) mod errors;
pub(crate) mod write_back;

use crate::descriptors::Object;
use crate::disk::write_back::Scope;
use crate::files::{Change, FileId, Files, O_DSYNC, S_IFDIR, S_IFMT};
use crate::{Action, Errno, Kernel, Result};

impl Kernel {
    /// Starts with these files, which an earlier process has left.
    #[must_use]
    pub fn with_files(mut self, files: Files) -> Self {
        self.files = files;
        self.enter_files();
        self
    }

    /// Calls the file system. Its changes become actions.
    pub fn files<T>(&mut self, call: impl FnOnce(&mut Files) -> T) -> T {
        self.files.set_time(self.wall);
        let result = call(&mut self.files);
        if self.files.take_lack_of_space() && self.disk_errors.is_full() {
            self.disk_errors.note(Errno::ENOSPC);
        }
        self.actions.extend(self.files.take_changes().into_iter().map(Action::Write));
        self.deliver_notices();
        result
    }

    /// Calls the file system with the open file of a descriptor.
    pub fn file<T>(
        &mut self,
        descriptor: i32,
        call: impl FnOnce(&mut Files, FileId) -> Result<T>,
    ) -> Result<T> {
        let file = self.file_of(descriptor)?;
        let changed = self.files.changed();
        let result = self.files(|files| call(files, file));
        if self.files.changed() > changed && self.files.flags(file)? & O_DSYNC != 0 {
            self.sync_file(descriptor)?;
        }
        result
    }

    /// The open file of a descriptor, in which a path may begin.
    pub fn file_of(&self, descriptor: i32) -> Result<FileId> {
        match self.descriptors.get(self.descriptors.find(descriptor)?).object {
            Object::File(file) => Ok(file),
            _ => Err(Errno::ESPIPE),
        }
    }

    /// Makes all changes of files durable. What the program does next has no effect before.
    pub fn sync(&mut self) {
        self.flush(Scope::All);
    }

    /// Makes the content of a file durable, or the names in a folder. Other changes become durable, too,
    /// unless they are [reordered](Kernel::reorder_writes).
    pub fn sync_file(&mut self, descriptor: i32) -> Result<()> {
        let fails = std::mem::take(&mut self.disk_errors.next_sync_fails);
        let file = self.file_of(descriptor).map_err(|_| Errno::EINVAL)?;
        let stat = self.files.fstat(file)?;
        if fails {
            self.write_back.lose_unsynced(stat.inode, &self.actions);
            self.disk_errors.note(Errno::EIO);
            return Err(Errno::EIO);
        }
        let is_folder = stat.attributes.mode & S_IFMT == S_IFDIR;
        self.flush(if is_folder { Scope::Folder(stat.inode) } else { Scope::File(stat.inode) });
        Ok(())
    }

    fn flush(&mut self, scope: Scope) {
        self.write_back.syncs.push((self.actions.len(), scope));
        if self.files.changed() > self.synced {
            self.synced = self.files.changed();
            self.actions.push(Action::Flush);
        }
        // Nothing that is written later joins a segment from before.
        self.step += 1;
    }

    /// Keeps some changes of files in the page cache until they are synced. Called at the end of each step,
    /// before [`actions`](Kernel::actions). `fires` gets the name of a fault, and returns true if it happens.
    pub fn reorder_writes(&mut self, mut fires: impl FnMut(&'static str) -> bool) {
        self.write_back.reorder(&mut self.actions, &mut fires);
    }

    /// The changes in the page cache, which outlive a killed process. The last `undone` writes and packets
    /// of its last step have not happened.
    pub fn cached_writes(&self, undone: usize) -> impl Iterator<Item = Change> {
        self.write_back.left(undone)
    }
}
