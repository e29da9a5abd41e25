//! Open files: opened, read, written, and made durable.

use libc::{AT_FDCWD, c_char, c_int, c_uint, c_void, mode_t, off_t};
use stormglass_kernel::files::{FileId, Files, PathAt};
use stormglass_kernel::{DiskCall, Errno, Result};

use crate::calls::{ask, large, owns, returned, returned_int, symbols, wait_for_disk};
use crate::paths::{folder_of, is_here, place};
use crate::process::is_simulated;
use crate::real::real;
use crate::sockets::{buffer, bytes};

/// Folders of the real disk that every program can read.
const OUTSIDE: [&str; 11] = [
    "/bin",
    "/dev",
    "/etc",
    "/lib",
    "/lib64",
    "/nix",
    "/opt",
    "/proc/self/exe",
    "/proc/self/maps",
    "/sbin",
    "/usr",
];

/// The file system of a new node. It has an empty folder `/tmp`. System folders and the real working
/// folder can be read.
pub fn new_files() -> Files {
    let folder = std::env::current_dir().unwrap_or_default();
    let mut outside = OUTSIDE.to_vec();
    outside.extend(folder.to_str().filter(|folder| !matches!(*folder, "" | "/" | "/tmp")));
    let mut files = Files::new(&outside);
    files.mkdir("/tmp".into(), 0o777).expect("the folder is new");
    files.take_changes();
    files
}

/// Calls the file system with an open file.
pub(crate) fn on_file<T>(
    descriptor: c_int,
    call: impl FnOnce(&mut Files, FileId) -> Result<T>,
) -> Result<T> {
    ask(|kernel| kernel.file(descriptor, call))
}

/// True if a file that is opened with these flags may be changed.
fn writes(flags: c_int) -> bool {
    flags & (libc::O_ACCMODE | libc::O_CREAT | libc::O_TRUNC) != libc::O_RDONLY
}

/// Opens a file. On the real disk, files can be read, and `/dev/null` also written.
///
/// # Safety
///
/// As for [`place`].
unsafe fn open_at(folder: c_int, path: *const c_char, flags: c_int, mode: mode_t) -> Result<c_int> {
    // SAFETY: the caller's.
    let place = unsafe { place(folder, path) }?;
    let opened = ask(|kernel| {
        let path = PathAt { folder: folder_of(kernel, folder)?, path: place.path };
        kernel.open_file(path, flags, mode)
    });
    if opened != Err(Errno::EROFS) {
        return opened;
    }
    let path = place.outside().ok_or(Errno::EROFS)?;
    if matches!(path.as_bytes(), b"/dev/urandom" | b"/dev/random") {
        return ask(|kernel| kernel.random_source());
    }
    if writes(flags) && path.as_bytes() != b"/dev/null" {
        return Err(Errno::EROFS);
    }
    let open = real!(open64 as fn(*const c_char, c_int, mode_t) -> c_int);
    // SAFETY: the path is valid. The C library has set `errno` if this fails.
    Ok(unsafe { open(path.as_ptr(), flags, mode) })
}

large! {
    fn open, open64(path: *const c_char, flags: c_int, mode: mode_t) -> c_int, if is_simulated() => {
        // SAFETY: the program passes a path.
        returned_int(unsafe { open_at(AT_FDCWD, path, flags, mode) })
    }

    fn openat, openat64(folder: c_int, path: *const c_char, flags: c_int, mode: mode_t) -> c_int,
    if is_here(folder) || is_simulated() && writes(flags) => {
        // SAFETY: the program passes a path.
        returned_int(unsafe { open_at(folder, path, flags, mode) })
    }

    fn posix_fadvise, posix_fadvise64(descriptor: c_int, offset: off_t, length: off_t, advice: c_int) -> c_int,
    if owns(descriptor) => {
        0
    }

    fn pread, pread64(descriptor: c_int, into: *mut c_void, length: usize, offset: off_t) -> isize,
    if owns(descriptor) => {
        // SAFETY: the program passes a valid buffer.
        let into = unsafe { buffer(into, length) };
        returned(on_file(descriptor, |files, file| files.pread(file, into, offset)))
    }

    fn pwrite, pwrite64(
        descriptor: c_int,
        from: *const c_void,
        length: usize,
        offset: off_t,
    ) -> isize, if owns(descriptor) => {
        // SAFETY: the program passes a valid buffer.
        let from = unsafe { bytes(from, length) };
        wait_for_disk(descriptor, DiskCall::Write);
        returned(on_file(descriptor, |files, file| files.pwrite(file, from, offset)))
    }

    fn lseek, lseek64(descriptor: c_int, offset: off_t, whence: c_int) -> off_t,
    if owns(descriptor) => {
        let moved = on_file(descriptor, |files, file| files.lseek(file, offset, whence));
        returned(moved.map(|position| position as usize)) as off_t
    }

    fn ftruncate, ftruncate64(descriptor: c_int, length: off_t) -> c_int, if owns(descriptor) => {
        returned_int(on_file(descriptor, |files, file| files.ftruncate(file, length)))
    }

    fn fallocate, fallocate64(descriptor: c_int, mode: c_int, offset: off_t, length: off_t) -> c_int,
    if owns(descriptor) => {
        returned_int(on_file(descriptor, |files, file| files.fallocate(file, mode, offset, length)))
    }

    fn posix_fallocate, posix_fallocate64(descriptor: c_int, offset: off_t, length: off_t) -> c_int,
    if owns(descriptor) => {
        let done = on_file(descriptor, |files, file| files.fallocate(file, 0, offset, length));
        done.map_or_else(|error| error.0, |()| 0)
    }

    // Programs copy the bytes by themselves then.
    fn sendfile, sendfile64(to: c_int, from: c_int, offset: *mut off_t, length: usize) -> isize,
    if owns(to) || owns(from) => {
        returned::<()>(Err(Errno::ENOSYS))
    }
}

symbols! {
    fn copy_file_range(
        from: c_int,
        from_offset: *mut off_t,
        to: c_int,
        to_offset: *mut off_t,
        length: usize,
        flags: c_uint,
    ) -> isize, if owns(to) || owns(from) => {
        returned::<()>(Err(Errno::ENOSYS))
    }

    fn fsync(descriptor: c_int) -> c_int, if owns(descriptor) => {
        wait_for_disk(descriptor, DiskCall::Sync);
        returned_int(ask(|kernel| kernel.sync_file(descriptor)))
    }

    fn fdatasync(descriptor: c_int) -> c_int, if owns(descriptor) => {
        // SAFETY: the caller's.
        unsafe { fsync(descriptor) }
    }

    /// As if the disk had no volatile cache.
    fn sync_file_range(descriptor: c_int, offset: off_t, length: off_t, flags: c_uint) -> c_int,
    if owns(descriptor) => {
        // SAFETY: the caller's.
        unsafe { fsync(descriptor) }
    }

    fn syncfs(descriptor: c_int) -> c_int, if owns(descriptor) => {
        returned_int(ask(|kernel| {
            kernel.file_of(descriptor).map_err(|_| Errno::EINVAL)?;
            kernel.sync();
            Ok(())
        }))
    }

    fn sync() -> (), if is_simulated() => {
        ask(|kernel| kernel.sync())
    }
}
