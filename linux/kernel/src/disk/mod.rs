//! The files of a process, and what the disk has to keep.

mod aftermath;
mod ages;
pub(crate) mod cache;
pub(crate) mod errors;
pub(crate) mod expiry;
#[cfg(system_calls)]
pub(crate) mod operations;
pub(crate) mod order;
mod parts;
mod restarts;
pub(crate) mod shared;
pub(crate) mod state;
pub(crate) mod syncs;
mod unwritten;
pub(crate) mod write_back;
mod written;

use stormglass_machine::internal::Point;

use crate::descriptors::Object;
use crate::faults::{EARLY_PAGE, LATE_NAME, LATE_WRITE, TORN_WRITE};
use crate::files::{Change, FileId, Files, O_DSYNC};
use crate::process::signals::state::Recipient;
use crate::{Action, CrashModel, Errno, Kernel, Result};

impl Kernel {
    /// Sets the guarantees of the file system. Each sync then waits for
    /// [`decide_call`](Kernel::decide_call).
    #[doc(hidden)]
    #[must_use]
    pub fn with_crash_model(mut self, model: CrashModel) -> Self {
        self.write_back.set_model(model);
        self.syncs.may_be_slow = true;
        self
    }

    /// Calls the file system. Its changes become actions.
    pub fn files<T>(&mut self, call: impl FnOnce(&mut Files) -> T) -> T {
        self.files.set_time(self.wall);
        let result = call(&mut self.files);
        self.check_files();
        if std::mem::take(&mut self.files.has_exceeded_size) {
            self.defer_signal(Recipient::Process(self.pid()), libc::SIGXFSZ);
        }
        if self.files.take_shortage() && self.disk_errors.is_full() {
            self.note_disk_error(Errno::ENOSPC);
        }
        let changes = self.files.take_changes();
        if matches!(changes[..], [Change::Checkpoint(_), ..]) && self.files.has_users() {
            self.drop_last_checkpoint();
        }
        // Later data must not join a segment from before, since a kill may fall between the two.
        self.step += u64::from(!changes.is_empty());
        self.actions.extend(changes.into_iter().map(Action::Write));
        self.deliver_notices();
        result
    }

    /// A copy of the files as programs read them now, in which none is open. It shares their contents.
    pub fn copy_files(&self) -> Files {
        self.files.with_stores()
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

    /// Keeps some changes of files in the page cache until they are synced. Called at the end of each step,
    /// before [`actions`](Kernel::actions). `fires` gets the name of a fault, and returns true if it happens.
    pub fn reorder_writes(&mut self, mut fires: impl FnMut(&'static str) -> bool) {
        let known = [LATE_WRITE, TORN_WRITE, LATE_NAME].map(|family| family.name());
        self.write_back(&mut |point| {
            (known.contains(&point.description) && fires(point.description)).then_some([0; 4])
        });
    }

    /// Like [`reorder_writes`](Kernel::reorder_writes), with all faults of a crash model. `fires` returns the
    /// parameters of a fault that happens.
    #[doc(hidden)]
    #[inline]
    pub fn write_back(&mut self, fires: &mut dyn FnMut(&Point) -> Option<[u64; 4]>) {
        if self.files.has_mapped() {
            self.write_page_early(fires);
        }
        self.write_back.reorder(&mut self.actions, &self.files, fires);
    }

    fn write_page_early(&mut self, fires: &mut dyn FnMut(&Point) -> Option<[u64; 4]>) {
        if self.files.stored_files().next().is_some()
            && let Some([nth, ..]) = fires(EARLY_PAGE.point())
        {
            self.files(|files| files.collect_one(nth));
            self.write_back.writes_early = true;
        }
    }

    pub(crate) fn crash_model(&self) -> CrashModel {
        self.write_back.cache.model
    }
}
