//! The functions that start processes. A function cannot be copied or replaced, so they end its node.

use libc::c_int;

use crate::calls::gate::refuse;
use crate::calls::traps::release_counter;
use crate::system::real::real;
use crate::system::switches::is_simulated;

macro_rules! starters {
    ($(fn $name:ident($($argument:ident),*) -> $result:ty;)*) => {$(
        /// See the manual page of the function.
        ///
        /// # Safety
        ///
        /// As for the function of the C library.
        #[unsafe(no_mangle)]
        pub unsafe extern "C" fn $name($($argument: usize),*) -> $result {
            if is_simulated() {
                // The C library would take its locks first, and keep them.
                refuse(stringify!($name));
            }
            release_counter();
            let real = real!($name as fn($(starters!(@word $argument)),*) -> $result);
            // SAFETY: the caller's.
            unsafe { real($($argument),*) }
        }
    )*};
    (@word $argument:ident) => { usize };
}

starters! {
    fn fork() -> c_int;
    fn forkpty(master, name, settings, size) -> c_int;
    fn daemon(keeps_folder, keeps_output) -> c_int;
    fn posix_spawn(id, path, actions, attributes, arguments, environment) -> c_int;
    fn posix_spawnp(id, name, actions, attributes, arguments, environment) -> c_int;
    fn system(command) -> c_int;
    fn popen(command, mode) -> usize;
}
