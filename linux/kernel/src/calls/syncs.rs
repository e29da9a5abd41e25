//! Makes changes of files durable.

use super::state::About;
use super::{Call, Done};
use crate::disk::state::Target;
use crate::files::O_DSYNC;
use crate::internal::{Family, Reason};
use crate::{DiskCall, Errno};

impl Call<'_> {
    /// Lets the simulation decide whether this call fails or is slow, if the descriptor is that of a file.
    pub(super) fn await_disk(&mut self, descriptor: i32, kind: DiskCall) -> Done {
        let Ok(file) = self.kernel.file_of(descriptor) else { return Ok(()) };
        self.hold(descriptor)?;
        self.ask_about_file(&[Family::FAILING_WRITE], descriptor, libc::O_WRONLY)?;
        self.queue_for_disk(kind)?;
        if self.kernel.files.flags(file)? & O_DSYNC != 0 {
            self.ask_about_sync(
                &[Family::FAILING_SYNC, Family::SLOW_SYNC],
                About::SynchronousWrite,
            )?;
        }
        Ok(())
    }

    /// Lets the other threads run first, as a call does that waits for a real disk. The disk may then fail it.
    fn queue_for_disk(&mut self, kind: DiskCall) -> Done {
        if self.is_first() && self.kernel.allows(kind.family()) {
            return self.wait(Reason::Disk(kind), None);
        }
        Ok(())
    }

    /// Asks the last question of a call. Its next attempt skips all questions.
    fn ask_about_sync(&mut self, families: &'static [Family], about: About) -> Done {
        if self.progress.stage == 0 && self.kernel.syncs.may_be_slow {
            (self.progress.stage, self.progress.has_waited) = (1, true);
            self.ask(families, about)?;
        }
        Ok(())
    }

    /// Syncs a file or a folder. Other threads run while that takes time.
    pub(super) fn sync(&mut self, target: Target) -> Done {
        if !target.inode.is_volatile() {
            self.queue_for_disk(DiskCall::Sync)?;
            self.ask_about_sync(&[Family::SLOW_SYNC], About::Sync(target))?;
        }
        Ok(self.kernel.sync_target(target, Some(self.thread))?)
    }
}

pub(super) fn fsync(call: &mut Call<'_>, descriptor: i32) -> Done {
    call.check_usable(descriptor)?;
    call.hold(descriptor)?;
    call.sync(call.kernel.target_of(descriptor)?)
}

pub(super) fn syncfs(call: &mut Call<'_>, descriptor: i32) -> Done {
    call.check_usable(descriptor)?;
    sync(call)
}

pub(super) fn sync(call: &mut Call<'_>) -> Done {
    call.kernel.sync();
    Ok(())
}

/// Makes nothing durable: it writes no metadata, and leaves the data in the cache of the disk.
pub(super) fn sync_file_range(
    call: &mut Call<'_>,
    descriptor: i32,
    offset: i64,
    length: i64,
    flags: u32,
) -> Done {
    call.check_usable(descriptor)?;
    let known = libc::SYNC_FILE_RANGE_WAIT_BEFORE
        | libc::SYNC_FILE_RANGE_WRITE
        | libc::SYNC_FILE_RANGE_WAIT_AFTER;
    if flags & !known != 0 || offset < 0 || length < 0 || offset.checked_add(length).is_none() {
        return Err(Errno::EINVAL.into());
    }
    call.kernel.file_of(descriptor)?;
    Ok(())
}
