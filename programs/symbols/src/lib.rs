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
//! The crate is empty except on x86-64 Linux with glibc.
#![cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
#![allow(unsafe_code, reason = "defines C functions, and switches between the stacks of threads")]
#![deny(unsafe_op_in_unsafe_fn, clippy::undocumented_unsafe_blocks)]

mod calls;
mod copies;
mod fibers;
mod inspection;
mod library;
mod memory;
mod node;
mod preemption;
mod process;
mod system;

pub use calls::traps::{simulates_direct_calls, trap_counter};
pub use copies::fork::{fix_addresses, fork, try_to_fix_addresses};
pub use node::ends::{Ended, Panic};
pub use process::{Process, fault, new_files, publish};
pub use system::caller::portable_path;

/// Items that only the other crates of Stormglass use. They may change in any release.
#[doc(hidden)]
pub mod internal {
    pub use crate::copies::fork::fork_until;
    pub use crate::copies::rewind::repeat;
    pub use crate::copies::snapshot::{Server, serve, split};
    pub use crate::library::temporary::temporary_folders;
    pub use crate::node::references::import;
    pub use crate::preemption::instructions::OWN_EXECUTABLE;
    pub use crate::process::{is_stopping, last_published};
    pub use crate::system::forked::has_other_threads;
}

/// Private parts that the tests need. Unit tests would compile the library a second time.
#[doc(hidden)]
pub mod tested {
    pub use crate::memory::statics::{BLOCK, Block, GROUP, Segment};
    pub use crate::system::caller::frames;
}
