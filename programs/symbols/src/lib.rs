//! Runs unmodified programs on a simulated operating system.
//!
//! This crate defines the C functions by which programs reach the operating system: those of sockets,
//! clocks, threads and so on. If the calling thread belongs to a [`Process`], its simulated
//! [`Kernel`](stormglass_kernel::Kernel) answers. Every other thread gets the function of the C library.
//!
//! All threads of all processes take turns on the thread that calls [`Process::run`]. One runs until it
//! waits: for a descriptor, another thread, or a time.
//!
//! The crate is empty except on x86-64 Linux with glibc.
#![cfg(all(target_os = "linux", target_arch = "x86_64", target_env = "gnu"))]
#![allow(unsafe_code, reason = "defines C functions, and switches between the stacks of threads")]
#![deny(unsafe_op_in_unsafe_fn, clippy::undocumented_unsafe_blocks)]

mod attributes;
mod calls;
mod clocks;
mod direct;
mod fiber;
mod files;
mod folders;
mod fork;
mod locks;
mod memory;
mod names;
mod options;
mod panics;
mod paths;
mod polls;
mod process;
mod real;
mod refused;
mod sockets;
mod statics;
mod threads;

pub use direct::{portable_path, simulates_direct_calls};
pub use files::new_files;
pub use fork::{fix_addresses, fork, try_to_fix_addresses};
pub use panics::Panic;
pub use process::{Ended, Process, fault, last_published, publish};
