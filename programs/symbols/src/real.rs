//! The functions of the C library behind those that this crate defines.

use std::sync::atomic::{AtomicPtr, AtomicU32, Ordering};

use libc::{c_int, c_void};

use crate::fiber::Routine;

/// Finds a function behind the one of this crate, once.
///
/// The type of the caller must be that of the C function.
macro_rules! real {
    ($name:ident as fn($($type:ty),*) -> $result:ty) => {{
        static FOUND: std::sync::atomic::AtomicPtr<libc::c_void> =
            std::sync::atomic::AtomicPtr::new(std::ptr::null_mut());
        let address = $crate::real::find(
            &FOUND,
            concat!(stringify!($name), "\0").as_ptr().cast(),
        );
        // SAFETY: the C library defines the function with this type.
        unsafe {
            std::mem::transmute::<*mut libc::c_void, unsafe extern "C" fn($($type),*) -> $result>(
                address,
            )
        }
    }};
}
pub(crate) use real;

/// Address of the next definition of a symbol. Kept in `found`.
pub(crate) fn find(found: &AtomicPtr<c_void>, name: *const libc::c_char) -> *mut c_void {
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

/// # Safety
///
/// As `pthread_create(3)`.
pub(crate) unsafe fn pthread_create(
    thread: *mut libc::pthread_t,
    attributes: *const libc::pthread_attr_t,
    routine: Routine,
    argument: *mut c_void,
) -> c_int {
    let create = real!(
        pthread_create
            as fn(*mut libc::pthread_t, *const libc::pthread_attr_t, Routine, *mut c_void) -> c_int
    );
    // SAFETY: the caller's.
    unsafe { create(thread, attributes, routine, argument) }
}

/// # Safety
///
/// As `pthread_join(3)`.
pub(crate) unsafe fn pthread_join(thread: libc::pthread_t, result: *mut *mut c_void) -> c_int {
    let join = real!(pthread_join as fn(libc::pthread_t, *mut *mut c_void) -> c_int);
    // SAFETY: the caller's.
    unsafe { join(thread, result) }
}

/// # Safety
///
/// As `syscall(2)`.
pub(crate) unsafe fn syscall(number: usize, [a, b, c, d, e, f]: [usize; 6]) -> isize {
    let call = real!(syscall as fn(usize, usize, usize, usize, usize, usize, usize) -> isize);
    // SAFETY: the caller's.
    unsafe { call(number, a, b, c, d, e, f) }
}

/// Addresses of two functions of the C library, which may lie in two files.
pub(crate) fn addresses() -> [usize; 2] {
    [c"exit", c"pthread_create"].map(|name| find(&AtomicPtr::default(), name.as_ptr()) as usize)
}

/// Waits for, or wakes, the waiting threads of this process.
pub(crate) fn futex(word: &AtomicU32, operation: c_int, value: u32) {
    let operation = operation | libc::FUTEX_PRIVATE_FLAG;
    let arguments = [word.as_ptr() as usize, operation as usize, value as usize, 0, 0, 0];
    // SAFETY: the word is alive, and neither operation uses the further arguments.
    unsafe { syscall(libc::SYS_futex as usize, arguments) };
}
