//! Tells the folders of a test from those of its nodes.

use std::ffi::{c_char, c_int};

use crate::fibers::fiber::Fiber;
use crate::system::temporary::create_folder;

/// Creates a folder: see `mkdir(2)`.
///
/// # Safety
///
/// As for the function of the C library.
#[unsafe(no_mangle)]
pub unsafe extern "C-unwind" fn mkdir(path: *const c_char, mode: libc::mode_t) -> c_int {
    // SAFETY: the caller's.
    unsafe { create_folder(path, mode, Fiber::own().is_null()) }
}
