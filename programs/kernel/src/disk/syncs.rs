//! Syncs: what they make durable, how long they take, and who learns of their failure.

use std::time::Duration;

use stormglass_machine::Point;

use super::order::Scope;
use super::write_back::Event;
use crate::descriptors::Object;
use crate::faults::{self, FAILING_SYNC, FAILING_SYNCHRONOUS_WRITE, SLOW_SYNC};
use crate::files::{FileId, Ino, S_IFDIR, S_IFMT, WHOLE};
use crate::{Action, DiskCall, Errno, Kernel, Result, ThreadId, Wait};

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
    pub(super) may_be_slow: bool,
    /// The thread that waits for that decision, with its target. A synchronous write has none.
    asking: Option<(ThreadId, Option<Target>)>,
    /// The open files whose next sync reports that another one has failed.
    unreported: Vec<FileId>,
}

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

    /// Ends a sync. `thread` has [asked](Kernel::ask_about_sync) about it.
    pub(crate) fn sync_target(&mut self, target: Target, thread: Option<ThreadId>) -> Result<()> {
        let Target { file, inode, is_folder, start, end } = target;
        let fails = std::mem::take(&mut self.disk_errors.next_sync_fails);
        if inode.is_volatile() {
            return Ok(());
        }
        self.files(|files| files.collect(inode, start..end));
        if fails {
            // With a failed journal, ext4 would refuse all further changes.
            let event = if is_folder { Event::Commit } else { Event::SyncFails(inode) };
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
        self.write_back.events.push((self.actions.len(), Event::Synced(scope, thread)));
        if self.files.changed() > self.synced {
            self.synced = self.files.changed();
            self.actions.push(Action::Flush);
        }
        // Nothing that is written later joins a segment from before.
        self.step += 1;
    }

    /// True if a thread must wait with [`Wait::Disk`] before its sync. No other thread runs until the
    /// simulation has decided, so that the question does not change their order.
    pub(crate) fn ask_about_sync(&mut self, thread: ThreadId, target: Option<Target>) -> bool {
        if self.syncs.may_be_slow {
            self.syncs.asking = Some((thread, target));
            self.threads.is_held = true;
        }
        self.syncs.may_be_slow
    }

    /// Like [`resume_disk_call`](Kernel::resume_disk_call), with all faults of a
    /// crash model. `fires` returns the parameters of a fault that happens.
    #[doc(hidden)]
    #[inline]
    pub fn decide_disk_call(&mut self, fires: &mut dyn FnMut(&Point) -> Option<[u64; 4]>) -> bool {
        (self.syncs.asking.is_some() || self.threads.waits_for_disk())
            && self.answer_disk_call(fires)
    }

    fn answer_disk_call(&mut self, fires: &mut dyn FnMut(&Point) -> Option<[u64; 4]>) -> bool {
        let Some((thread, target)) = self.syncs.asking.take() else {
            return self.resume_disk_call(|name| fires(faults::of_disk(name).point()).is_some());
        };
        if target.is_none() && self.disk_errors.allows(DiskCall::Sync) {
            let family = FAILING_SYNC.described_as(FAILING_SYNCHRONOUS_WRITE);
            self.disk_errors.next_sync_fails = fires(family.point()).is_some();
        }
        self.threads.is_held = false;
        match fires(SLOW_SYNC.point()).filter(|_| !self.disk_errors.next_sync_fails) {
            None => self.threads.resume_first(thread),
            Some([milliseconds, ..]) => {
                if let Some(Target { inode, start, end, .. }) = target {
                    self.files(|files| files.collect(inode, start..end));
                    self.write_back
                        .events
                        .push((self.actions.len(), Event::SyncBegins(thread, inode)));
                }
                let end = self.time() + Duration::from_millis(milliseconds);
                self.wait(thread, Wait::Disk(DiskCall::Sync), Some(end));
            }
        }
        true
    }
}
