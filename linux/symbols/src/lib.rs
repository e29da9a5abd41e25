//! Runs unmodified functions as processes of a simulated operating system.
//!
//! Each system call of a [`Process`] reaches its simulated [`Kernel`](stormglass_kernel::Kernel), whichever code
//! makes it: Linux reports the call as a signal, and does not carry it out. Frequent calls take a faster way,
//! since this crate defines their C functions. It also defines those for which the C library keeps state of the
//! real process, such as its threads and its environment. Every other thread gets the function of the C library.
//!
//! All threads of all processes take turns on the thread that calls [`Process::run`]. One runs until it
//! waits: for a descriptor, another thread, or a time.
//!
//! Functions run only on x86-64. On ARM64 the crate only copies real processes. It is empty on other processors, and
//! without Linux and glibc.
#![cfg(all(
    target_os = "linux",
    target_env = "gnu",
    any(target_arch = "x86_64", target_arch = "aarch64")
))]
#![allow(unsafe_code, reason = "defines C functions, and switches between the stacks of threads")]
#![deny(unsafe_op_in_unsafe_fn, clippy::undocumented_unsafe_blocks)]

#[cfg(target_arch = "aarch64")]
mod aarch64;
#[cfg(target_arch = "x86_64")]
mod calls;
mod copies;
mod ends;
#[cfg(target_arch = "x86_64")]
mod fibers;
#[cfg(target_arch = "x86_64")]
mod inspection;
#[cfg(target_arch = "x86_64")]
mod library;
#[cfg(target_arch = "x86_64")]
mod memory;
#[cfg(target_arch = "x86_64")]
mod node;
#[cfg(target_arch = "x86_64")]
mod preemption;
#[cfg(target_arch = "x86_64")]
mod process;
mod system;
mod tasks;

#[cfg(target_arch = "aarch64")]
use aarch64::process;
#[cfg(target_arch = "aarch64")]
pub use aarch64::{simulates_direct_calls, trap_counter};
#[cfg(target_arch = "x86_64")]
pub use calls::traps::{simulates_direct_calls, trap_counter};
pub use copies::fork::{fix_addresses, fork, try_to_fix_addresses};
pub use ends::{Ended, Panic};
pub use process::{Process, fault, publish};
pub use system::paths::{new_files, portable_path};

/// Items that only the other crates of Stormglass use. They may change in any release.
#[doc(hidden)]
pub mod internal {
    #[cfg(target_arch = "aarch64")]
    pub use crate::aarch64::{export, import, knows_tokio, main_task, repeat};
    pub use crate::copies::fork::fork_until;
    pub use crate::copies::fork_server::{Connection, ForkServer, Listener};
    #[cfg(target_arch = "x86_64")]
    pub use crate::copies::rewind::repeat;
    pub use crate::copies::snapshot::{Orders, Release, Server, Side, end_copies, serve, split};
    #[cfg(target_arch = "x86_64")]
    pub use crate::node::references::{export, import};
    pub use crate::process::{is_stopping, last_published, uninterrupted};
    pub use crate::system::forked::has_other_threads;
    pub use crate::system::paths::OWN_EXECUTABLE;
    pub use crate::system::temporary::temporary_folders;
    pub use crate::tasks::list::{
        Disturbance, Disturbed, Entries, FOREIGN_WAKE, Fault, MAIN_TASK, MainOrder, Plan, Polls,
        Tasks, WaitingTask,
    };
    #[cfg(target_arch = "x86_64")]
    pub use crate::tasks::{main_task::main_task, spawned::knows_tokio};
}

/// Private parts that the tests need. Unit tests would compile the library a second time.
#[cfg(target_arch = "x86_64")]
#[doc(hidden)]
pub mod tested {
    pub use crate::memory::statics::{BLOCK, Block, GROUP, Segment};
    pub use crate::system::caller::frames;
}
