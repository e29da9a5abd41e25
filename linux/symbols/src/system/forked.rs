//! The knowledge that a forked process has of its real threads and its inherited locks.

use std::cell::{Cell, RefCell};
use std::ffi::{c_int, c_void};
use std::mem::ManuallyDrop;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex};

use crate::system::real::{Routine, real_pthread_create};

/// Held by the simulation whose programs run.
pub(crate) static TURN: Mutex<()> = Mutex::new(());

/// Exit status of a child that waits for a lock which it has inherited.
pub(crate) const LOCKED: i32 = 117;

thread_local! {
    /// Only in a process of `fork`: each further thread has a clone while it runs.
    pub(crate) static THREADS: RefCell<ManuallyDrop<Option<Arc<()>>>> = const { RefCell::new(ManuallyDrop::new(None)) };
    /// True for the first thread of a process of `fork`, unless that is the last attempt.
    pub(crate) static MAY_GIVE_UP: Cell<bool> = const { Cell::new(false) };
}

/// Ends a process of `fork` before a real system call in which its only thread would wait for a lock for ever.
///
/// # Safety
///
/// The arguments are those of the call.
pub(crate) unsafe fn give_up_if_locked(number: u64, [word, operation, value, timeout]: [u64; 4]) {
    // The form in which the standard library waits.
    let waits = number == libc::SYS_futex as u64
        && operation as c_int == libc::FUTEX_WAIT_BITSET | libc::FUTEX_PRIVATE_FLAG
        && timeout == 0;
    // SAFETY: the caller's. A thread that has just ended may have changed the word.
    let is_held =
        || unsafe { AtomicU32::from_ptr(word as *mut u32) }.load(Ordering::Acquire) == value as u32;
    if waits && can_give_up() && is_held() {
        give_up();
    }
}

/// True if no thread of this process can release a lock, and its parent would start another one.
pub(crate) fn can_give_up() -> bool {
    MAY_GIVE_UP.get() && !has_other_threads()
}

pub(crate) fn give_up() -> ! {
    // SAFETY: the function has no preconditions.
    unsafe { libc::_exit(LOCKED) }
}

/// True for the first thread of a process of `fork`.
#[cfg(target_arch = "x86_64")]
pub(crate) fn is_child() -> bool {
    THREADS.with_borrow(|threads| threads.is_some())
}

/// True while a thread runs that this one has started since the `fork`.
#[inline]
pub fn has_other_threads() -> bool {
    THREADS.with_borrow(|threads| threads.as_ref().is_some_and(|all| Arc::strong_count(all) > 1))
}

/// Creates a thread that belongs to no node.
///
/// # Safety
///
/// As for `pthread_create(3)`.
pub(crate) unsafe fn create_real_thread(
    thread: *mut libc::pthread_t,
    attributes: *const libc::pthread_attr_t,
    routine: Routine,
    argument: *mut c_void,
) -> c_int {
    type Start = (Routine, *mut c_void, Arc<()>);
    extern "C-unwind" fn counted(start: *mut c_void) -> *mut c_void {
        // SAFETY: it was made of such a box.
        let (routine, argument, _running) = *unsafe { Box::from_raw(start.cast::<Start>()) };
        routine(argument)
    }
    // SAFETY: the caller's. The box is freed once.
    unsafe {
        let Some(running) = THREADS.with_borrow(|threads| Option::clone(threads)) else {
            return real_pthread_create(thread, attributes, routine, argument);
        };
        let start = Box::<Start>::into_raw(Box::new((routine, argument, running)));
        let error = real_pthread_create(thread, attributes, counted, start.cast());
        if error != 0 {
            drop(Box::from_raw(start));
        }
        error
    }
}
