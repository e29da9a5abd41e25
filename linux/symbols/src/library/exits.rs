//! `exit` and `abort`, which end a node alone.

use std::ffi::{c_int, c_void};
use std::thread;

use crate::ends::{Ended, killed_by};
use crate::library::define::symbols;
use crate::library::streams;
use crate::node::access::{end_after_panic_of_system, stop, with};
use crate::system::objects;
use crate::system::real::real;
use crate::system::switches::{is_outside, is_simulated};

fn end(status: c_int) -> ! {
    with(|state| state.end(Ended::Exited(status)));
    stop()
}

/// Rust's standard library keeps the `errno` address of the thread that exits, and lets all later ones sleep for ever.
/// With shared statics, those include the main thread of the test.
fn let_others_exit() {
    // SAFETY: the function has no preconditions. Only that static has the address, and it is an atomic.
    unsafe {
        let own = libc::__errno_location() as usize;
        objects::words_with(own).for_each(|word| word.write_volatile(0));
    }
}

symbols! {
    fn exit(status: c_int) -> () {
        while let Some((function, argument)) = with(|state| state.at_exit.pop()).flatten() {
            // SAFETY: the program has registered it.
            unsafe { function(argument) };
        }
        streams::flush_all();
        if with(|state| state.has_own_statics) == Some(false) {
            let_others_exit();
        }
        end(status)
    }

    /// A function for statics that the node shares is never called: others still use them.
    fn __cxa_atexit(function: unsafe extern "C" fn(*mut c_void), argument: *mut c_void, library: usize) -> c_int {
        with(|state| {
            if state.has_own_statics && objects::is_exchanged(function as usize) {
                state.at_exit.push((function, argument));
            }
        });
        0
    }
}

/// Ends the process: see `abort(3)`.
///
/// # Safety
///
/// As for the function of the C library.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn abort() -> ! {
    if is_outside() && thread::panicking() {
        end_after_panic_of_system();
    }
    if is_simulated() {
        end(killed_by(libc::SIGABRT));
    }
    let abort = real!(abort as fn() -> c_int);
    // SAFETY: the caller's.
    unsafe { abort() };
    unreachable!("it does not return")
}
