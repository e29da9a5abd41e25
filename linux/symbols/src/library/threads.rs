//! The functions that create and join threads. The C library does the rest, by futexes.

use libc::{c_char, c_int, c_void, pthread_attr_t, pthread_key_t, pthread_t};

use crate::calls::traps;
use crate::library::define::symbols;
use crate::library::fast;
use crate::node::access::{ask, stop, with};
use crate::node::guard::Guard;
use crate::node::state::State;
use crate::preemption::places::pass_call;
use crate::system::linux::PAGE;
use crate::system::real::{Routine, real};
use crate::system::switches::is_simulated;
use crate::system::{forked, objects};

/// Creates a thread: see `pthread_create(3)`.
///
/// # Safety
///
/// As for the function of the C library.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn pthread_create(
    thread: *mut pthread_t,
    attributes: *const pthread_attr_t,
    routine: Routine,
    argument: *mut c_void,
) -> c_int {
    // SAFETY: the caller's.
    unsafe {
        if !is_simulated() {
            traps::release_counter();
            return forked::create_real_thread(thread, attributes, routine, argument);
        }
        let guard = Guard::enter();
        let created = with(|state| state.create_thread(attributes, routine, argument));
        let created = created.expect("the thread is simulated").map(|id| thread.write(id));
        if ask(|kernel| kernel.excess().is_some()) {
            stop();
        }
        with(State::plant_breakpoints);
        pass_call(&guard, libc::SYS_clone as u64, true);
        created.err().unwrap_or(0)
    }
}

/// Defines functions that join a thread as those of the C library do, and then free its stack.
macro_rules! joins {
    ($(fn $name:ident($($argument:ident: $type:ty),*);)*) => {
        symbols! {$(
            fn $name(thread: pthread_t, $($argument: $type),*) -> c_int {
                let join = real!($name as fn(pthread_t, $($type),*) -> c_int);
                // SAFETY: the caller's.
                let error = unsafe { join(thread, $($argument),*) };
                if error == 0 {
                    with(|state| state.detach(thread, true));
                }
                error
            }
        )*}
    };
}

joins! {
    fn pthread_join(result: usize);
    fn pthread_tryjoin_np(result: usize);
    fn pthread_timedjoin_np(result: usize, until: usize);
    fn pthread_clockjoin_np(result: usize, clock: c_int, until: usize);
}

symbols! {
    fn pthread_detach(thread: pthread_t) -> c_int {
        if with(|state| state.detach(thread, false)) == Some(true) { 0 } else { libc::ESRCH }
    }

    fn pthread_getattr_np(thread: pthread_t, attributes: *mut pthread_attr_t) -> c_int {
        let get = real!(pthread_getattr_np as fn(pthread_t, *mut pthread_attr_t) -> c_int);
        // SAFETY: the caller's. glibc does not know the page below a stack that it has not made itself.
        unsafe {
            match get(thread, attributes) {
                0 => libc::pthread_attr_setguardsize(attributes, PAGE),
                error => error,
            }
        }
    }

    /// A thread can only name itself.
    fn pthread_setname_np(thread: pthread_t, name: *const c_char) -> c_int {
        // SAFETY: the caller's.
        unsafe {
            if thread == libc::pthread_self() {
                fast::call(libc::SYS_prctl, [libc::PR_SET_NAME as u64, name as u64]);
            }
        }
        0
    }

    /// The real process has 1,024 keys. Those that only the statics of a node know are deleted at its end.
    fn pthread_key_create(key: *mut pthread_key_t, destructor: usize) -> c_int {
        let create = real!(pthread_key_create as fn(*mut pthread_key_t, usize) -> c_int);
        // SAFETY: the caller's.
        let error = unsafe { create(key, destructor) };
        if error == 0 && [destructor, key as usize].into_iter().any(objects::is_exchanged) {
            // SAFETY: the function has written it.
            with(|state| state.keys.extend(state.has_own_statics.then(|| unsafe { *key })));
        }
        error
    }

    fn pthread_key_delete(key: pthread_key_t) -> c_int {
        with(|state| state.keys.retain(|own| *own != key));
        let delete = real!(pthread_key_delete as fn(pthread_key_t) -> c_int);
        // SAFETY: the caller's.
        unsafe { delete(key) }
    }
}
