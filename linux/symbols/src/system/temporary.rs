//! Notes the temporary folders that a test creates. Only `mkdir` tells them from those of other processes.

use std::cell::RefCell;
use std::ffi::{CStr, OsStr, c_char, c_int};
use std::os::unix::ffi::OsStrExt as _;
use std::path::{Path, PathBuf};

use crate::system::real::real;

thread_local! {
    static CREATED: RefCell<Vec<PathBuf>> = const { RefCell::new(Vec::new()) };
}

/// The folders that the calling thread has created in [`std::env::temp_dir`] and that still exist, oldest first.
pub fn temporary_folders() -> Vec<PathBuf> {
    CREATED.with_borrow_mut(|created| {
        created.retain(|folder| folder.is_dir());
        created.clone()
    })
}

/// Creates a folder as `mkdir(2)` does, and notes a temporary one of the test.
///
/// # Safety
///
/// As for the function of the C library.
pub(crate) unsafe fn create_folder(
    path: *const c_char,
    mode: libc::mode_t,
    is_of_test: bool,
) -> c_int {
    let create = real!(mkdir as fn(*const c_char, libc::mode_t) -> c_int);
    // SAFETY: the caller's.
    let result = unsafe { create(path, mode) };
    if result == 0 && is_of_test {
        // SAFETY: Linux has read the path up to its zero byte.
        note(OsStr::from_bytes(unsafe { CStr::from_ptr(path) }.to_bytes()).as_ref());
    }
    result
}

fn note(folder: &Path) {
    if folder.parent() == Some(&std::env::temp_dir()) {
        let _ = CREATED.try_with(|created| {
            created.borrow_mut().retain(|other| other != folder);
            created.borrow_mut().push(folder.components().collect());
        });
    }
}
