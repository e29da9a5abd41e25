//! How C functions are defined, and how they return.

use libc::c_int;
use stormglass_kernel::{DiskCall, Errno, Kernel, Result, Wait, Woken};
use stormglass_machine::Time;

use crate::process::{is_simulated, pause, with};

/// Defines C functions. The body runs if the condition is true; otherwise the function of the C library
/// does.
macro_rules! symbols {
    ($(
        $(#[$attribute:meta])*
        fn $name:ident($($argument:ident: $type:ty),* $(,)?) -> $result:ty, if $condition:expr => $body:block
    )*) => {$(
        $(#[$attribute])*
        /// See the manual page of the function.
        ///
        /// # Safety
        ///
        /// As for the function of the C library.
        #[unsafe(no_mangle)]
        pub unsafe extern "C" fn $name($($argument: $type),*) -> $result {
            if $condition {
                $body
            } else {
                let real = $crate::real::real!($name as fn($($type),*) -> $result);
                // SAFETY: the caller's.
                unsafe { real($($argument),*) }
            }
        }
    )*};
}
pub(crate) use symbols;

/// Defines functions that have a second name for large files. Here all files can be large.
macro_rules! large {
    ($(
        fn $name:ident, $large:ident $arguments:tt -> $result:ty, if $condition:expr => $body:block
    )*) => {
        $crate::calls::symbols! {$(
            fn $name $arguments -> $result, if $condition => $body
            fn $large $arguments -> $result, if $condition => $body
        )*}
    };
}
pub(crate) use large;

/// A result as C functions return it.
pub(crate) trait Returned {
    fn c_value(self) -> isize;
}

impl Returned for () {
    fn c_value(self) -> isize {
        0
    }
}

impl Returned for usize {
    fn c_value(self) -> isize {
        self as isize
    }
}

impl Returned for i32 {
    fn c_value(self) -> isize {
        self as isize
    }
}

/// Returns a result to a C program, with `errno`.
pub(crate) fn returned<T: Returned>(result: Result<T>) -> isize {
    match result {
        Ok(value) => value.c_value(),
        Err(Errno(number)) => {
            // SAFETY: the address is that of a variable of the calling thread.
            unsafe { *libc::__errno_location() = number };
            -1
        }
    }
}

/// Returns the result of a function that returns an `int`.
pub(crate) fn returned_int<T: Returned>(result: Result<T>) -> c_int {
    returned(result) as c_int
}

/// Asks the kernel of the calling thread's node, which must be a simulated one.
pub(crate) fn ask<T>(call: impl FnOnce(&mut Kernel) -> T) -> T {
    with(|state| call(&mut state.kernel)).expect("only simulated threads ask")
}

/// True if the calling thread belongs to a node, and the descriptor does.
#[inline]
pub(crate) fn owns(descriptor: c_int) -> bool {
    stormglass_kernel::is_simulated(descriptor) && is_simulated()
}

/// Lets the simulation decide whether the next call fails, if the descriptor is that of a file.
pub(crate) fn wait_for_disk(descriptor: c_int, call: DiskCall) {
    if ask(|kernel| kernel.may_fail(descriptor, call)) {
        pause(Wait::Disk(call), None);
    }
}

/// Asks the kernel, and lets the calling thread wait until the call no longer would block. The program
/// may want neither, or to wait until a time only.
pub(crate) fn blocking<T>(
    descriptor: c_int,
    until: Option<Time>,
    mut call: impl FnMut(&mut Kernel) -> Result<T>,
) -> Result<T> {
    loop {
        let result = ask(&mut call);
        let would_block = matches!(result, Err(Errno::EAGAIN | Errno::EINPROGRESS));
        if !would_block || ask(|kernel| kernel.is_nonblocking(descriptor))? {
            return result;
        }
        let change = ask(|kernel| kernel.change_of(descriptor))?;
        if pause(change, until) == Woken::TimedOut {
            return Err(Errno::EAGAIN);
        }
    }
}
