//! Locks on files.

use libc::c_int;
use stormglass_kernel::files::{FileId, Files, LockKind, LockOwner};
use stormglass_kernel::{Errno, Result, Wait};

use crate::calls::{ask, owns, returned_int, symbols};
use crate::files::on_file;
use crate::process::pause;

/// Locks a file or a part of it, and lets the thread wait for that if it wants to.
fn lock(
    descriptor: c_int,
    waits: bool,
    mut call: impl FnMut(&mut Files, FileId) -> Result<()>,
) -> Result<()> {
    loop {
        let result = ask(|kernel| kernel.lock_file(descriptor, &mut call));
        if result != Err(Errno::EAGAIN) || !waits {
            return result;
        }
        pause(Wait::FileLock, None);
    }
}

/// Handles the commands of `fcntl` that only files have. None for others.
///
/// # Safety
///
/// The argument is the one that the command needs.
pub(crate) unsafe fn control(
    descriptor: c_int,
    command: c_int,
    argument: usize,
) -> Option<Result<c_int>> {
    let file = ask(|kernel| kernel.file_of(descriptor)).ok()?;
    let owner = match command {
        libc::F_GETFL => return Some(on_file(descriptor, |files, file| files.flags(file))),
        libc::F_SETFL => {
            let set = |files: &mut Files, file| files.set_flags(file, argument as c_int);
            return Some(on_file(descriptor, set).map(|()| 0));
        }
        libc::F_GETLK | libc::F_SETLK | libc::F_SETLKW => LockOwner::Process,
        libc::F_OFD_GETLK | libc::F_OFD_SETLK | libc::F_OFD_SETLKW => LockOwner::File(file),
        _ => return None,
    };
    // SAFETY: these commands need such a value, and the program does not use it meanwhile.
    let wanted = unsafe { &mut *(argument as *mut libc::flock) };
    Some(
        match command {
            libc::F_GETLK | libc::F_OFD_GETLK => find_lock(descriptor, owner, wanted),
            _ => {
                let waits = matches!(command, libc::F_SETLKW | libc::F_OFD_SETLKW);
                set_lock(descriptor, owner, wanted, waits)
            }
        }
        .map(|()| 0),
    )
}

fn kind_of(lock: &libc::flock) -> Result<Option<LockKind>> {
    match c_int::from(lock.l_type) {
        libc::F_RDLCK => Ok(Some(LockKind::Shared)),
        libc::F_WRLCK => Ok(Some(LockKind::Exclusive)),
        libc::F_UNLCK => Ok(None),
        _ => Err(Errno::EINVAL),
    }
}

fn set_lock(descriptor: c_int, owner: LockOwner, wanted: &libc::flock, waits: bool) -> Result<()> {
    let (kind, whence) = (kind_of(wanted)?, c_int::from(wanted.l_whence));
    lock(descriptor, waits, |files, file| {
        let range = files.lock_bounds(file, whence, wanted.l_start, wanted.l_len)?;
        files.lock_range(file, owner, range, kind)
    })
}

/// Replaces a lock by the first one that excludes it, if any.
fn find_lock(descriptor: c_int, owner: LockOwner, wanted: &mut libc::flock) -> Result<()> {
    let (kind, whence) = (kind_of(wanted)?.ok_or(Errno::EINVAL)?, c_int::from(wanted.l_whence));
    let found = on_file(descriptor, |files, file| {
        let range = files.lock_bounds(file, whence, wanted.l_start, wanted.l_len)?;
        files.find_lock(file, owner, &range, kind)
    })?;
    let Some(found) = found else {
        wanted.l_type = libc::F_UNLCK as i16;
        return Ok(());
    };
    wanted.l_type = match found.kind {
        LockKind::Shared => libc::F_RDLCK as i16,
        LockKind::Exclusive => libc::F_WRLCK as i16,
    };
    (wanted.l_whence, wanted.l_start) = (libc::SEEK_SET as i16, found.range.start as i64);
    wanted.l_len = if found.range.end > i64::MAX as u64 {
        0
    } else {
        (found.range.end - found.range.start) as i64
    };
    wanted.l_pid = match found.owner {
        LockOwner::Process => 1,
        LockOwner::File(_) => -1,
    };
    Ok(())
}

symbols! {
    fn flock(descriptor: c_int, operation: c_int) -> c_int, if owns(descriptor) => {
        let kind = match operation & !libc::LOCK_NB {
            libc::LOCK_SH => Ok(Some(LockKind::Shared)),
            libc::LOCK_EX => Ok(Some(LockKind::Exclusive)),
            libc::LOCK_UN => Ok(None),
            _ => Err(Errno::EINVAL),
        };
        let waits = operation & libc::LOCK_NB == 0;
        returned_int(kind.and_then(|kind| lock(descriptor, waits, |files, file| files.flock(file, kind))))
    }
}
