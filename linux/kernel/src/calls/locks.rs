//! Locks on files.

use super::{Call, Done};
use crate::Kernel;
use crate::files::{FileId, Files, LockKind, LockOwner, SEEK_SET};
use crate::internal::Reason;
use crate::{Errno, Result};

/// A `struct flock`: the kind, the origin of the start, the start, the length, and the owner.
type Flock = (i16, i16, u32, i64, i64, i32, u32);

/// Changes a lock. With `waits`, waits until no other lock excludes it.
fn lock(
    call: &mut Call<'_>,
    descriptor: i32,
    waits: bool,
    change: impl FnOnce(&mut Files, FileId) -> Result<()>,
) -> Done {
    call.file_or(descriptor, Errno::EINVAL)?;
    match call.kernel.lock_file(descriptor, change) {
        Err(Errno::EAGAIN) if waits => call.wait(Reason::FileLock, None),
        result => Ok(result?),
    }
}

pub(super) fn flock(call: &mut Call<'_>, descriptor: i32, operation: i32) -> Done {
    let kind = match operation & !libc::LOCK_NB {
        libc::LOCK_SH => Some(LockKind::Shared),
        libc::LOCK_EX => Some(LockKind::Exclusive),
        libc::LOCK_UN => None,
        _ => return Err(Errno::EINVAL.into()),
    };
    lock(call, descriptor, operation & libc::LOCK_NB == 0, |files, file| files.flock(file, kind))
}

/// Carries out the commands of `fcntl` for record locks.
pub(super) fn control(call: &mut Call<'_>, descriptor: i32, command: i32, address: u64) -> Done {
    let file = call.file_or(descriptor, Errno::EINVAL)?;
    let (kind, whence, _, start, length, pid, _) = call.memory.get::<Flock>(address)?;
    let owner = match command {
        libc::F_GETLK | libc::F_SETLK | libc::F_SETLKW => LockOwner::Process,
        _ if pid != 0 => return Err(Errno::EINVAL.into()),
        _ => LockOwner::File(file),
    };
    let range = call.kernel.files.lock_bounds(file, whence.into(), start, length)?;
    let kind = match kind.into() {
        libc::F_RDLCK => Some(LockKind::Shared),
        libc::F_WRLCK => Some(LockKind::Exclusive),
        libc::F_UNLCK => None,
        _ => return Err(Errno::EINVAL.into()),
    };
    if !matches!(command, libc::F_GETLK | libc::F_OFD_GETLK) {
        if kind.is_none() {
            call.kernel.note_commit();
        }
        let waits = matches!(command, libc::F_SETLKW | libc::F_OFD_SETLKW);
        return lock(call, descriptor, waits, |files, file| {
            files.lock_range(file, owner, range, kind)
        });
    }
    let kind = kind.ok_or(Errno::EINVAL)?;
    let Some((found, pid)) = call.kernel.files.find_lock_and_process(file, owner, &range, kind)?
    else {
        return Ok(call.memory.put(address, libc::F_UNLCK as i16)?);
    };
    let kind = if found.kind == LockKind::Shared { libc::F_RDLCK } else { libc::F_WRLCK };
    let start = found.range.start as i64;
    let length = i64::try_from(found.range.end).map_or(0, |end| end - start);
    let found: Flock = (kind as i16, SEEK_SET as i16, 0, start, length, pid.unwrap_or(-1), 0);
    Ok(call.memory.put(address, found)?)
}

impl Kernel {
    /// Most commits that are kept between two calls of `take_commits`.
    const MOST_COMMITS: usize = 256;

    /// Takes the files as they were each time that a program has released a record lock after a write. An embedded
    /// database ends each transaction in that way. `goes_on` says whether to keep further ones.
    #[doc(hidden)]
    pub fn take_commits(&mut self, goes_on: bool) -> Vec<Files> {
        std::mem::replace(&mut self.commits, goes_on.then(Vec::new)).unwrap_or_default()
    }

    fn note_commit(&mut self) {
        if let Some(commits) = self.commits.as_mut().filter(|it| it.len() < Self::MOST_COMMITS)
            && std::mem::take(&mut self.files.is_written)
        {
            commits.push(self.files.with_stores());
        }
    }
}
