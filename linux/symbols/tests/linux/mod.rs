//! Each test here runs on real Linux and as a node, and both must observe the same.
//!
//! Both sides run in a child process with a session of its own and without the rights of root. Use relative
//! paths, and loopback addresses with port 0. The node is a function on x86-64, and an executable on ARM64.
#![allow(unsafe_code, clippy::undocumented_unsafe_blocks, reason = "the tests make system calls")]
#![allow(unused_must_use, reason = "`see!` notes a result, and also returns it")]

/// Notes the value of an expression. It may call unsafe functions.
macro_rules! see {
    ($seen:expr, $value:expr) => {{
        #[allow(unused_unsafe, clippy::macro_metavars_in_unsafe)]
        let value = unsafe { $value };
        $seen.note(&format!("{}: {}", line!(), stringify!($value)), &value);
        value
    }};
}

/// Makes a system call by its number: `sys!(SYS_close, file)`. Returns its value, or the negated error.
macro_rules! sys {
    ($call:ident $(, $argument:expr)* $(,)?) => {{
        #[cfg(target_arch = "x86_64")]
        #[allow(unused_unsafe, clippy::macro_metavars_in_unsafe)]
        let value = unsafe { libc::syscall(libc::$call $(, $argument as usize)*) };
        #[cfg(target_arch = "aarch64")]
        #[allow(unused_unsafe, clippy::macro_metavars_in_unsafe)]
        let value = unsafe { $crate::linux::harness::call_by_name(stringify!($call), [$($argument as usize),*]) };
        $crate::linux::or_errno(value)
    }};
}

/// Formats a call with some of its arguments, and its result.
macro_rules! shown {
    ($call:expr $(, $argument:ident)*) => {
        format!("{} {:?} = {:?}", stringify!($call).replace('\n', " "), ($(&$argument,)*), $call)
    };
}

mod executable;
mod harness;

mod descriptors;
mod file_sequences;
mod files;
mod futex_sequences;
mod futexes;
mod identity;
mod library;
mod maps;
mod multicast;
mod net;
mod polls;
mod sequences;
mod signal_sequences;
mod signals;
mod sockets;
mod tcp;
mod time;
mod time_sequences;
mod udp;
mod unix;
mod urgent;

pub(crate) use harness::{Seen, as_node, compare, for_each_seed, or_errno, same, same_in_some_run};
