//! Syncs: what they make durable, how long they take, and who learns of their failure.

use super::order::Scope;
use super::state::Target;
use super::write_back::Event;
use crate::descriptors::Object;
use crate::files::{Ino, S_IFDIR, S_IFMT};
use crate::{Action, Errno, Kernel, Result, ThreadId};

impl Kernel {
    /// Makes all changes of files durable. What the program does next has no effect before.
    pub fn sync(&mut self) {
        self.files(|files| files.collect_all());
        self.flush(Scope::All, None);
    }

    /// Makes the content of a file durable, or the names in a folder. Other changes become durable, too,
    /// unless they are [reordered](Kernel::reorder_writes).
    pub fn sync_file(&mut self, descriptor: i32) -> Result<()> {
        self.sync_target(self.target_of(descriptor)?, None)
    }

    pub(crate) fn target_of(&self, descriptor: i32) -> Result<Target> {
        let file = self.file_of(descriptor).map_err(|_| Errno::EINVAL)?;
        let is_folder = self.files.fstat(file)?.attributes.mode & S_IFMT == S_IFDIR;
        let inode = self.files.current(self.files.handle(file)?).inode();
        Ok(Target { is_folder, ..Target::whole(file, inode) })
    }

    /// Ends a sync. `thread` may have [begun](Kernel::begin_slow_sync) it earlier.
    pub(crate) fn sync_target(&mut self, target: Target, thread: Option<ThreadId>) -> Result<()> {
        let Target { file, inode, is_folder, start, end } = target;
        let fails = std::mem::take(&mut self.disk_errors.next_sync_fails);
        if inode.is_volatile() {
            return Ok(());
        }
        self.files(|files| files.collect(inode, start..end));
        if fails {
            // With a failed journal, ext4 would refuse all further changes.
            // A shared volume keeps the data for the next sync, since other nodes do not get the error.
            let event = if is_folder || inode.is_shared() {
                Event::Commit
            } else {
                Event::SyncFails(inode)
            };
            self.write_back.events.push((self.actions.len(), event));
            self.report_to_open_files(inode);
        } else {
            self.flush(if is_folder { Scope::Folder(inode) } else { Scope::File(inode) }, thread);
        }
        if self.syncs.unreported.extract_if(.., |other| *other == file).count() > 0 || fails {
            self.note_disk_error(Errno::EIO);
            return Err(Errno::EIO);
        }
        Ok(())
    }

    /// Lets each open file of an inode report a failed sync once.
    fn report_to_open_files(&mut self, inode: Ino) {
        for id in self.descriptors.ids() {
            if let Object::File(file) = self.descriptors.get(id).object
                && self.files.fstat(file).is_ok_and(|stat| stat.inode == inode)
            {
                self.syncs.unreported.push(file);
            }
        }
    }

    fn flush(&mut self, scope: Scope, thread: Option<ThreadId>) {
        if self.files.sharing.is_some() {
            self.files(|files| files.sync_shared(scope));
        }
        self.write_back.events.push((self.actions.len(), Event::Synced(scope, thread)));
        if self.files.changed() > self.synced {
            self.synced = self.files.changed();
            self.actions.push(Action::Flush);
        }
        // Nothing that is written later joins a segment from before.
        self.step += 1;
    }

    /// Keeps the changes since the last sync, which one that fails must take back.
    pub(crate) fn expect_failing_syncs(&mut self) {
        self.write_back.written.keep_changes();
    }

    /// Begins a sync that takes time. It covers only the changes so far.
    pub(crate) fn begin_slow_sync(&mut self, thread: ThreadId, target: Target) {
        let Target { inode, start, end, .. } = target;
        self.files(|files| files.collect(inode, start..end));
        self.write_back.events.push((self.actions.len(), Event::SyncBegins(thread, inode)));
    }
}
