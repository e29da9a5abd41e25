//! Attributes of files.

use libc::{
    AT_EMPTY_PATH, AT_FDCWD, AT_SYMLINK_NOFOLLOW, c_char, c_int, c_uint, gid_t, mode_t,
    stat as CStat, statx as CStatx, statx_timestamp, timespec, uid_t,
};
use stormglass_kernel::files::{Attributes, Files, PathAt, Stat};
use stormglass_kernel::{Errno, Result};
use stormglass_machine::Time;

use crate::calls::{ask, large, owns, returned_int, symbols};
use crate::clocks::{duration_of, timespec_of};
use crate::files::on_file;
use crate::paths::{change, is_here, look};
use crate::process::is_simulated;
use crate::real::real;

fn stat_of(found: &Stat) -> CStat {
    // SAFETY: it consists of numbers.
    let mut stat: CStat = unsafe { std::mem::zeroed() };
    let time = |time| {
        let timespec { tv_sec, tv_nsec } = timespec_of(time);
        (tv_sec, tv_nsec)
    };
    let Attributes { mode, uid, gid, accessed, modified } = found.attributes;
    (stat.st_dev, stat.st_ino, stat.st_nlink) = (1, found.inode.0, found.links.into());
    (stat.st_mode, stat.st_uid, stat.st_gid) = (mode, uid, gid);
    (stat.st_size, stat.st_blocks) = (found.length as i64, found.blocks as i64);
    stat.st_blksize = 4096;
    (stat.st_atime, stat.st_atime_nsec) = time(accessed);
    (stat.st_mtime, stat.st_mtime_nsec) = time(modified);
    (stat.st_ctime, stat.st_ctime_nsec) = time(found.changed);
    stat
}

fn statx_of(found: &Stat) -> CStatx {
    // SAFETY: it consists of numbers.
    let mut stat: CStatx = unsafe { std::mem::zeroed() };
    let time = |to: &mut statx_timestamp, time| {
        let timespec { tv_sec, tv_nsec } = timespec_of(time);
        (to.tv_sec, to.tv_nsec) = (tv_sec, tv_nsec as u32);
    };
    let Attributes { mode, uid, gid, accessed, modified } = found.attributes;
    stat.stx_mask = libc::STATX_BASIC_STATS | libc::STATX_BTIME;
    (stat.stx_dev_minor, stat.stx_ino, stat.stx_nlink) = (1, found.inode.0, found.links);
    (stat.stx_mode, stat.stx_uid, stat.stx_gid) = (mode as u16, uid, gid);
    (stat.stx_size, stat.stx_blocks, stat.stx_blksize) = (found.length, found.blocks, 4096);
    time(&mut stat.stx_atime, accessed);
    time(&mut stat.stx_mtime, modified);
    time(&mut stat.stx_ctime, found.changed);
    time(&mut stat.stx_btime, found.created);
    stat
}

/// The attributes of a path or, if it is empty and the flags allow it, of an open file.
///
/// # Safety
///
/// As for [`look`]; `to` has room for the result.
unsafe fn stat_at<T>(
    (folder, path): (c_int, *const c_char),
    flags: c_int,
    to: *mut T,
    convert: fn(&Stat) -> T,
    real: impl FnOnce(*const c_char) -> c_int,
) -> c_int {
    let follow = flags & AT_SYMLINK_NOFOLLOW == 0;
    let put = |found: Stat| {
        // SAFETY: the caller's.
        unsafe { to.write(convert(&found)) };
        0
    };
    // SAFETY: the caller's. Only the first byte of a path is read that is not null.
    let is_empty = !path.is_null() && unsafe { *path } == 0;
    if is_empty && flags & AT_EMPTY_PATH != 0 && folder != AT_FDCWD {
        return returned_int(on_file(folder, |files, file| files.fstat(file)).map(put));
    }
    // SAFETY: the caller's.
    returned_int(unsafe {
        look(folder, path, |files, path| files.stat(path, follow).map(put), real)
    })
}

/// Sets times, which are two, or null for the present.
///
/// # Safety
///
/// `times` is null, or valid for two times.
unsafe fn times_of(times: *const timespec) -> Result<[Option<Time>; 2]> {
    let now = ask(|kernel| kernel.wall());
    if times.is_null() {
        return Ok([Some(now); 2]);
    }
    // SAFETY: the caller's.
    let [accessed, modified] = unsafe { times.cast::<[timespec; 2]>().read() };
    let time = |time: timespec| -> Result<Option<Time>> {
        match time.tv_nsec {
            libc::UTIME_NOW => Ok(Some(now)),
            libc::UTIME_OMIT => Ok(None),
            _ => Ok(Some(Time::ZERO + duration_of(time).ok_or(Errno::EINVAL)?)),
        }
    };
    Ok([time(accessed)?, time(modified)?])
}

fn set_times([accessed, modified]: [Option<Time>; 2]) -> impl FnOnce(&mut Attributes) {
    move |attributes: &mut Attributes| {
        attributes.accessed = accessed.unwrap_or(attributes.accessed);
        attributes.modified = modified.unwrap_or(attributes.modified);
    }
}

/// Sets the owner. The numbers -1 change nothing.
fn set_owner(uid: uid_t, gid: gid_t) -> impl FnOnce(&mut Attributes) {
    move |attributes: &mut Attributes| {
        attributes.uid = if uid == uid_t::MAX { attributes.uid } else { uid };
        attributes.gid = if gid == gid_t::MAX { attributes.gid } else { gid };
    }
}

large! {
    fn stat, stat64(path: *const c_char, to: *mut CStat) -> c_int, if is_simulated() => {
        let real = real!(stat as fn(*const c_char, *mut CStat) -> c_int);
        // SAFETY: the program passes a path, and room for the result.
        unsafe { stat_at((AT_FDCWD, path), 0, to, stat_of, |path| real(path, to)) }
    }

    fn lstat, lstat64(path: *const c_char, to: *mut CStat) -> c_int, if is_simulated() => {
        let real = real!(lstat as fn(*const c_char, *mut CStat) -> c_int);
        // SAFETY: the program passes a path, and room for the result.
        unsafe {
            stat_at((AT_FDCWD, path), AT_SYMLINK_NOFOLLOW, to, stat_of, |path| real(path, to))
        }
    }

    fn fstat, fstat64(descriptor: c_int, to: *mut CStat) -> c_int, if owns(descriptor) => {
        let found = on_file(descriptor, |files, file| files.fstat(file));
        // SAFETY: the program passes room for the result.
        returned_int(found.map(|found| unsafe { to.write(stat_of(&found)) }))
    }

    fn fstatat, fstatat64(folder: c_int, path: *const c_char, to: *mut CStat, flags: c_int) -> c_int,
    if is_here(folder) => {
        let real = real!(fstatat as fn(c_int, *const c_char, *mut CStat, c_int) -> c_int);
        // SAFETY: the program passes a path, and room for the result.
        unsafe {
            stat_at((folder, path), flags, to, stat_of, |path| real(AT_FDCWD, path, to, flags))
        }
    }
}

symbols! {
    fn statx(
        folder: c_int,
        path: *const c_char,
        flags: c_int,
        mask: c_uint,
        to: *mut CStatx,
    ) -> c_int, if is_here(folder) => {
        let real = real!(statx as fn(c_int, *const c_char, c_int, c_uint, *mut CStatx) -> c_int);
        let at = |path| {
            // SAFETY: the path is valid, and there is room for the result.
            unsafe { real(AT_FDCWD, path, flags, mask, to) }
        };
        // SAFETY: the program passes a path, and room for the result.
        unsafe { stat_at((folder, path), flags, to, statx_of, at) }
    }

    fn access(path: *const c_char, mode: c_int) -> c_int, if is_simulated() => {
        let real = real!(access as fn(*const c_char, c_int) -> c_int);
        let find = |files: &mut Files, path: PathAt<'_>| files.stat(path, true).map(|_| 0);
        // SAFETY: the program passes a path.
        returned_int(unsafe { look(AT_FDCWD, path, find, |path| real(path, mode)) })
    }

    fn chmod(path: *const c_char, mode: mode_t) -> c_int, if is_simulated() => {
        // SAFETY: the program passes a path.
        unsafe {
            change(AT_FDCWD, path, |files, path| files.set_attributes(path, true, |it| it.mode = mode))
        }
    }

    fn fchmod(descriptor: c_int, mode: mode_t) -> c_int, if is_simulated() => {
        returned_int(on_file(descriptor, |files, file| {
            files.set_file_attributes(file, |it| it.mode = mode)
        }))
    }

    fn chown(path: *const c_char, uid: uid_t, gid: gid_t) -> c_int, if is_simulated() => {
        // SAFETY: the program passes a path.
        unsafe {
            change(AT_FDCWD, path, |files, path| files.set_attributes(path, true, set_owner(uid, gid)))
        }
    }

    fn lchown(path: *const c_char, uid: uid_t, gid: gid_t) -> c_int, if is_simulated() => {
        // SAFETY: the program passes a path.
        unsafe {
            change(AT_FDCWD, path, |files, path| files.set_attributes(path, false, set_owner(uid, gid)))
        }
    }

    fn fchown(descriptor: c_int, uid: uid_t, gid: gid_t) -> c_int, if is_simulated() => {
        returned_int(on_file(descriptor, |files, file| {
            files.set_file_attributes(file, set_owner(uid, gid))
        }))
    }

    fn futimens(descriptor: c_int, times: *const timespec) -> c_int, if is_simulated() => {
        // SAFETY: the program passes null or two times.
        let times = unsafe { times_of(times) };
        returned_int(times.and_then(|times| {
            on_file(descriptor, |files, file| files.set_file_attributes(file, set_times(times)))
        }))
    }

    fn utimensat(folder: c_int, path: *const c_char, times: *const timespec, flags: c_int) -> c_int,
    if is_simulated() => {
        let follow = flags & AT_SYMLINK_NOFOLLOW == 0;
        // SAFETY: the program passes a path, and null or two times.
        unsafe {
            match times_of(times) {
                Ok(times) => change(folder, path, |files, path| {
                    files.set_attributes(path, follow, set_times(times))
                }),
                Err(error) => returned_int::<()>(Err(error)),
            }
        }
    }

    fn umask(mask: mode_t) -> mode_t, if is_simulated() => {
        ask(|kernel| kernel.files(|files| files.umask(mask)))
    }
}
