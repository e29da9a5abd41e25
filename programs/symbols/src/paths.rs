//! Paths, and the names to which they lead.

use std::ffi::{CStr, CString};

use libc::{AT_FDCWD, AT_REMOVEDIR, AT_SYMLINK_FOLLOW, c_char, c_int, c_uint, mode_t};
use stormglass_kernel::files::{FileId, Files, PathAt};
use stormglass_kernel::{Errno, Kernel, Result};

use crate::calls::{ask, owns, returned, returned_int, symbols};
use crate::process::is_simulated;
use crate::real::real;
use crate::sockets::buffer;

/// True if paths that begin in this folder are those of a node.
pub(crate) fn is_here(folder: c_int) -> bool {
    if folder == AT_FDCWD { is_simulated() } else { owns(folder) }
}

/// The open folder behind a descriptor, or none for the working folder.
pub(crate) fn folder_of(kernel: &Kernel, folder: c_int) -> Result<Option<FileId>> {
    match folder {
        AT_FDCWD => Ok(None),
        // A folder of the real disk.
        _ if !stormglass_kernel::is_simulated(folder) => Err(Errno::EROFS),
        _ => kernel.file_of(folder).map(Some),
    }
}

/// A path, and the folder in which it begins if it is relative.
#[derive(Clone, Copy)]
pub(crate) struct Place<'a> {
    folder: c_int,
    pub(crate) path: &'a [u8],
}

impl Place<'_> {
    /// Calls the file system.
    fn ask<T>(self, call: impl FnOnce(&mut Files, PathAt<'_>) -> Result<T>) -> Result<T> {
        ask(|kernel| {
            let folder = folder_of(kernel, self.folder)?;
            kernel.files(|files| call(files, PathAt { folder, path: self.path }))
        })
    }

    /// The path of the real disk, if it leads there.
    pub(crate) fn outside(self) -> Option<CString> {
        let path = self.ask(|files, path| Ok(files.real_path(path))).ok()??;
        CString::new(path).ok()
    }
}

/// A path that the program passes.
///
/// # Safety
///
/// It is null, or ends with a zero byte.
pub(crate) unsafe fn place<'a>(folder: c_int, path: *const c_char) -> Result<Place<'a>> {
    if path.is_null() {
        return Err(Errno::EFAULT);
    }
    // SAFETY: the caller's.
    Ok(Place { folder, path: unsafe { CStr::from_ptr(path) }.to_bytes() })
}

/// Carries out a call that changes the tree.
///
/// # Safety
///
/// As for [`place`].
pub(crate) unsafe fn change(
    folder: c_int,
    path: *const c_char,
    call: impl FnOnce(&mut Files, PathAt<'_>) -> Result<()>,
) -> c_int {
    // SAFETY: the caller's.
    returned_int(unsafe { place(folder, path) }.and_then(|place| place.ask(call)))
}

/// Carries out a call with two paths.
///
/// # Safety
///
/// As for [`place`].
unsafe fn change_two(
    old: (c_int, *const c_char),
    new: (c_int, *const c_char),
    call: impl FnOnce(&mut Files, PathAt<'_>, PathAt<'_>) -> Result<()>,
) -> c_int {
    // SAFETY: the caller's.
    let places = unsafe { place(old.0, old.1).and_then(|old| Ok((old, place(new.0, new.1)?))) };
    returned_int(places.and_then(|(old, new)| {
        let folder = ask(|kernel| folder_of(kernel, new.folder))?;
        old.ask(|files, old| call(files, old, PathAt { folder, path: new.path }))
    }))
}

/// Carries out a call that only reads. `real` does so on the real disk, if the path leads there.
///
/// # Safety
///
/// As for [`place`].
pub(crate) unsafe fn look<T>(
    folder: c_int,
    path: *const c_char,
    call: impl FnOnce(&mut Files, PathAt<'_>) -> Result<T>,
    real: impl FnOnce(*const c_char) -> T,
) -> Result<T> {
    // SAFETY: the caller's.
    let place = unsafe { place(folder, path) }?;
    match place.ask(call) {
        Err(Errno::EROFS) => {
            let path = place.outside().ok_or(Errno::EROFS)?;
            Ok(real(path.as_ptr()))
        }
        result => result,
    }
}

/// Copies a text to the program's buffer, or to a new one that it will free.
///
/// # Safety
///
/// The buffer is null, or has this size.
unsafe fn put_text(text: &[u8], to: *mut c_char, size: usize) -> Result<*mut c_char> {
    if !to.is_null() && text.len() >= size {
        return Err(Errno::ERANGE);
    }
    // SAFETY: there is room for the text and a zero byte.
    unsafe {
        let to = if to.is_null() { libc::malloc(text.len() + 1).cast() } else { to };
        if to.is_null() {
            return Err(Errno::ENOMEM);
        }
        text.as_ptr().copy_to_nonoverlapping(to.cast(), text.len());
        to.add(text.len()).write(0);
        Ok(to)
    }
}

/// Returns a pointer to a C program, or null with `errno`.
pub(crate) fn returned_pointer<T>(result: Result<*mut T>) -> *mut T {
    result.unwrap_or_else(|error| {
        returned::<()>(Err(error));
        std::ptr::null_mut()
    })
}

symbols! {
    fn mkdir(path: *const c_char, mode: mode_t) -> c_int, if is_simulated() => {
        // SAFETY: the program passes a path.
        unsafe { change(AT_FDCWD, path, |files, path| files.mkdir(path, mode)) }
    }

    fn mkdirat(folder: c_int, path: *const c_char, mode: mode_t) -> c_int, if is_simulated() => {
        // SAFETY: the program passes a path.
        unsafe { change(folder, path, |files, path| files.mkdir(path, mode)) }
    }

    fn rmdir(path: *const c_char) -> c_int, if is_simulated() => {
        // SAFETY: the program passes a path.
        unsafe { change(AT_FDCWD, path, |files, path| files.rmdir(path)) }
    }

    fn unlink(path: *const c_char) -> c_int, if is_simulated() => {
        // SAFETY: the program passes a path.
        unsafe { change(AT_FDCWD, path, |files, path| files.unlink(path)) }
    }

    fn unlinkat(folder: c_int, path: *const c_char, flags: c_int) -> c_int, if is_simulated() => {
        // SAFETY: the program passes a path.
        unsafe {
            change(folder, path, |files, path| match flags & AT_REMOVEDIR {
                0 => files.unlink(path),
                _ => files.rmdir(path),
            })
        }
    }

    fn rename(old: *const c_char, new: *const c_char) -> c_int, if is_simulated() => {
        // SAFETY: the caller's.
        unsafe { renameat2(AT_FDCWD, old, AT_FDCWD, new, 0) }
    }

    fn renameat(old_folder: c_int, old: *const c_char, new_folder: c_int, new: *const c_char) -> c_int,
    if is_simulated() => {
        // SAFETY: the caller's.
        unsafe { renameat2(old_folder, old, new_folder, new, 0) }
    }

    fn renameat2(
        old_folder: c_int,
        old: *const c_char,
        new_folder: c_int,
        new: *const c_char,
        flags: c_uint,
    ) -> c_int, if is_simulated() => {
        // SAFETY: the program passes two paths.
        unsafe {
            change_two((old_folder, old), (new_folder, new), |files, old, new| {
                files.rename(old, new, flags)
            })
        }
    }

    fn link(old: *const c_char, new: *const c_char) -> c_int, if is_simulated() => {
        // SAFETY: the caller's.
        unsafe { linkat(AT_FDCWD, old, AT_FDCWD, new, 0) }
    }

    fn linkat(
        old_folder: c_int,
        old: *const c_char,
        new_folder: c_int,
        new: *const c_char,
        flags: c_int,
    ) -> c_int, if is_simulated() => {
        // SAFETY: the program passes two paths.
        unsafe {
            change_two((old_folder, old), (new_folder, new), |files, old, new| {
                files.link(old, new, flags & AT_SYMLINK_FOLLOW != 0)
            })
        }
    }

    fn symlink(target: *const c_char, path: *const c_char) -> c_int, if is_simulated() => {
        // SAFETY: the program passes two paths.
        unsafe {
            match place(AT_FDCWD, target) {
                Ok(target) => {
                    change(AT_FDCWD, path, |files, path| files.symlink(target.path, path))
                }
                Err(error) => returned_int::<()>(Err(error)),
            }
        }
    }

    fn readlink(path: *const c_char, to: *mut c_char, size: usize) -> isize, if is_simulated() => {
        let real = real!(readlink as fn(*const c_char, *mut c_char, usize) -> isize);
        // SAFETY: the program passes a path and a buffer of this size.
        returned(unsafe {
            let read = |files: &mut Files, path: PathAt<'_>| {
                let target = files.readlink(path)?;
                let length = target.len().min(size);
                buffer(to.cast(), length).copy_from_slice(&target[..length]);
                Ok(length)
            };
            look(AT_FDCWD, path, read, |path| real(path, to, size) as usize)
        })
    }

    fn realpath(path: *const c_char, to: *mut c_char) -> *mut c_char, if is_simulated() => {
        let real = real!(realpath as fn(*const c_char, *mut c_char) -> *mut c_char);
        // SAFETY: the program passes a path, and null or a buffer for every path.
        returned_pointer(unsafe {
            let find = |files: &mut Files, path: PathAt<'_>| {
                put_text(&files.realpath(path)?, to, libc::PATH_MAX as usize)
            };
            look(AT_FDCWD, path, find, |path| real(path, to))
        })
    }

    fn chdir(path: *const c_char) -> c_int, if is_simulated() => {
        // SAFETY: the program passes a path.
        unsafe { change(AT_FDCWD, path, |files, path| files.chdir(path)) }
    }

    fn getcwd(to: *mut c_char, size: usize) -> *mut c_char, if is_simulated() => {
        let path = ask(|kernel| kernel.files(|files| files.getcwd()));
        // SAFETY: the program passes null or a buffer of this size.
        returned_pointer(path.and_then(|path| unsafe { put_text(&path, to, size) }))
    }
}
