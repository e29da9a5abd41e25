//! Finds the functions of the C library behind those of this crate.

use std::ffi::{c_char, c_int, c_void};
use std::sync::atomic::{AtomicPtr, Ordering};

use libc::{pthread_attr_t, pthread_t};

/// Finds a function behind the one of this crate, once.
///
/// The type of the caller must be that of the C function.
macro_rules! real {
    ($name:ident as fn($($type:ty),*) -> $result:ty) => {{
        #[unsafe(link_section = "stormglass_found")]
        static FOUND: std::sync::atomic::AtomicPtr<libc::c_void> =
            std::sync::atomic::AtomicPtr::new(std::ptr::null_mut());
        let address = $crate::system::real::find(
            &FOUND,
            concat!(stringify!($name), "\0").as_ptr().cast(),
        );
        // SAFETY: the C library defines the function with this type.
        unsafe {
            std::mem::transmute::<*mut libc::c_void, unsafe extern "C-unwind" fn($($type),*) -> $result>(
                address,
            )
        }
    }};
}
pub(crate) use real;

/// The addresses of the statics with the functions that were found. They need no exchange.
#[cfg(target_arch = "x86_64")]
pub(crate) fn found() -> std::ops::Range<usize> {
    unsafe extern "C" {
        static __start_stormglass_found: u8;
        static __stop_stormglass_found: u8;
    }
    (&raw const __start_stormglass_found).addr()..(&raw const __stop_stormglass_found).addr()
}

/// Address of the next definition of a symbol. Kept in `found`. Never inlined into a program, whose breakpoints would
/// notice the first call.
#[inline(never)]
pub(crate) fn find(found: &AtomicPtr<c_void>, name: *const c_char) -> *mut c_void {
    let known = found.load(Ordering::Relaxed);
    if !known.is_null() {
        return known;
    }
    // SAFETY: `name` ends with a zero byte.
    let address = unsafe { libc::dlsym(libc::RTLD_NEXT, name) };
    assert!(!address.is_null(), "the C library defines all functions that are simulated");
    found.store(address, Ordering::Relaxed);
    address
}

/// The start routine of a thread.
pub(crate) type Routine = extern "C-unwind" fn(*mut c_void) -> *mut c_void;

type Create = unsafe extern "C-unwind" fn(
    *mut pthread_t,
    *const pthread_attr_t,
    Routine,
    *mut c_void,
) -> c_int;

pub(crate) fn find_pthread_create() -> Create {
    real!(
        pthread_create as fn(*mut pthread_t, *const pthread_attr_t, Routine, *mut c_void) -> c_int
    )
}

/// # Safety
///
/// As for `pthread_create(3)`.
pub(crate) unsafe fn real_pthread_create(
    thread: *mut pthread_t,
    attributes: *const pthread_attr_t,
    routine: Routine,
    argument: *mut c_void,
) -> c_int {
    // SAFETY: the caller's.
    unsafe { find_pthread_create()(thread, attributes, routine, argument) }
}
