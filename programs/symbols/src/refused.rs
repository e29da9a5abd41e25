//! Functions of the C library that would reach the real system. They end the program.

use crate::calls::symbols;
use crate::direct::escaped;
use crate::process::is_simulated;

macro_rules! refused {
    ($($name:ident)*) => {
        symbols! {$(
            fn $name(a: usize, b: usize, c: usize, d: usize, e: usize, f: usize) -> isize,
            if is_simulated() => {
                escaped(stringify!($name))
            }
        )*}
    };
}

refused! {
    fork posix_spawn posix_spawnp
    truncate truncate64 mkstemp mkstemp64 mkdtemp mkfifo
    statvfs statvfs64 fstatvfs fstatvfs64
    recvmmsg sendmmsg select ppoll inotify_init1
}
