//! Runs unmodified Linux executables on a simulated operating system.
//!
//! Each simulated process is one real process with one real thread. A small *stub* lives in it at a high address,
//! and receives the program's system calls as signals, by syscall user dispatch or else by seccomp. It passes them
//! through shared memory to the node's [`Kernel`](stormglass_kernel::Kernel), which stays in the simulator.
//!
//! On x86-64, the frequent calls of a busy process become jumps to the stub, and the simulator's thread moves into that process. A call
//! then needs neither a signal nor a switch of processes.
//!
//! The simulator loads executables and chooses all addresses. A thread is a saved set of registers, so the host
//! never schedules. The only calls that reach the real kernel change the address space, or copy the process.
//!
//! This needs Linux 5.11, and neither root nor `ptrace`. It is no sandbox: hostile code can reach the stub.
//!
//! The crate is empty except on Linux for x86-64 and ARM64.
#![cfg(all(target_os = "linux", any(target_arch = "x86_64", target_arch = "aarch64")))]

mod code;
mod computation;
mod counter;
mod end;
mod forks;
mod handlers;
mod inspection;
mod interpreters;
mod memory;
mod mutexes;
mod native;
mod preemption;
mod probe;
mod processes;
mod processor;
#[path = "../stub/protocol.rs"]
#[allow(dead_code, reason = "the stub uses the rest")]
mod protocol;
mod real;
mod sanitizers;
mod slices;
mod snapshots;
mod spins;
mod stub;
mod survey;
mod thread;
mod thread_notes;
mod trace;
mod traps;
mod turns;

pub use code::scan::{Scans, reuse_scans, scans};
pub use end::{End, Error};
pub use processes::Processes;
pub use real::end_all;
pub use trace::signal_name;

/// Items that only the other crates of Stormglass use. They may change in any release.
#[doc(hidden)]
pub mod internal {
    pub use crate::code::loops::find_loops;
    pub use crate::code::{
        library::Library,
        own::{is_installed, own_frame},
        sites::{SiteClass, SiteName, Sites},
        source::{Frame, Source},
    };
    pub use crate::interpreters::has_interpreter;
    pub use crate::interpreters::lines::{Line, LineName};
    pub use crate::interpreters::tracing::Untraced;
    pub use crate::probe::{Interception, probe};
    pub use crate::processor::visits::{allow_visits, can_protect_visits, end_visits};
    pub use crate::real::{
        Fallback, VisitCounts, count_visit, move_to_free_core, private_memory, release_core,
        renew_memory_file, visit_counts,
    };

    /// The shared library that the SDKs of Antithesis look for.
    pub static SDK_LIBRARY: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/voidstar"));

    /// The program by which a set-up for Antithesis pauses the faults.
    pub static STOP_FAULTS: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/stop_faults"));
}
