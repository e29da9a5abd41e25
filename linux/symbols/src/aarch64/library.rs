//! The C functions through which this crate learns of real threads, inherited locks and temporary folders.

use libc::{c_char, c_int, c_void, pthread_attr_t, pthread_t};

use crate::system::forked::{create_real_thread, give_up_if_locked};
use crate::system::real::{Routine, real};
use crate::system::temporary::create_folder;

#[unsafe(no_mangle)]
unsafe extern "C" fn pthread_create(
    thread: *mut pthread_t,
    attributes: *const pthread_attr_t,
    routine: Routine,
    argument: *mut c_void,
) -> c_int {
    // SAFETY: the caller's.
    unsafe { create_real_thread(thread, attributes, routine, argument) }
}

/// Linux on ARM64 passes variable arguments in the registers of fixed ones.
#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn syscall(
    number: u64,
    a: u64,
    b: u64,
    c: u64,
    d: u64,
    e: u64,
    f: u64,
) -> i64 {
    let real = real!(syscall as fn(u64, u64, u64, u64, u64, u64, u64) -> i64);
    // SAFETY: the caller's.
    unsafe {
        give_up_if_locked(number, [a, b, c, d]);
        real(number, a, b, c, d, e, f)
    }
}

#[unsafe(no_mangle)]
unsafe extern "C-unwind" fn mkdir(path: *const c_char, mode: libc::mode_t) -> c_int {
    // SAFETY: the caller's.
    unsafe { create_folder(path, mode, true) }
}
