//! A simulated operating system for one node of a cluster, as plain data and functions.
//!
//! A [`Kernel`] answers the system calls of a program, and says what the program has done: the
//! packets that it has sent, and so on. It has no side effects and never waits. A call that would
//! block returns [`EAGAIN`](Errno::EAGAIN); the caller then lets the thread
//! [wait](Kernel::wait) until the kernel says that it [can run](Kernel::next_runnable).
//!
//! # The network
//!
//! Node 0 has the address 10.0.0.1 and the name `node-0`, node 1 the next ones, and so on. Its IPv6
//! address is fd00::1. TCP, UDP and Unix sockets exist.
//!
//! A TCP connection is a sequence of numbered segments in each direction. The kernel puts them in
//! order and ignores repeated ones. There are no acknowledgements: the simulated network settles
//! when a segment arrives, and a loss is a delay. All that a program writes to a connection before
//! it waits is one segment, so that other buffer sizes do not change the segments of a run.
#![forbid(unsafe_code)]

mod action;
#[cfg(system_calls)]
pub mod calls;
mod census;
mod descriptors;
mod disk;
mod edges;
mod errno;
pub mod faults;
pub mod files;
mod kernel;
mod limits;
#[cfg(system_calls)]
mod maps;
mod network;
mod process;
mod processor;
mod released;

pub use action::Action;
pub use descriptors::epoll::{Interest, Readiness, Reported};
pub use descriptors::tables::{is_simulated, reset_descriptor_numbers};
pub use disk::order::CrashModel;
pub use disk::state::DiskCall;
pub use errno::{Errno, Result};
pub use kernel::Kernel;
pub use limits::NodeLimits;
pub use network::address::{address_of, ipv6_address_of, node_at, resolve};
pub use network::kinds::{Classifier, StreamFaults, plane_of};
pub use network::packet::{Packet, Segment};
pub use process::delivery::Delivery;
pub use process::ids::ThreadId;
pub use process::thread::{AlternateStack, Woken};
pub use process::{Launch, ProcessId};
pub use released::Wait;

/// Size of a page in bytes.
const PAGE: u64 = 4096;
/// The memory that each process, and the whole node, seems to use, in bytes. The true size would differ between runs.
const USED_MEMORY: u64 = 16 << 20;

/// Items that only the other crates of Stormglass use. They may change in any release.
#[doc(hidden)]
pub mod internal {
    pub use crate::calls::file_calls::DescribedFileCall;
    #[cfg(system_calls)]
    pub use crate::calls::row::{Argument, CallRow};
    #[cfg(system_calls)]
    pub use crate::calls::support::{Operation, Support};
    pub use crate::census::Census;
    #[cfg(system_calls)]
    pub use crate::disk::operations::FileOperation;
    pub use crate::edges::{Module, ReachedEdges};
    pub use crate::faults::families::Families;
    pub use crate::faults::row::{Asked, Class, Label, Row, Setting};
    pub use crate::faults::subjects::NamedFault;
    pub use crate::faults::table::Family;
    pub use crate::files::dated::{CERTIFICATE, Dated, DatedFile};
    #[cfg(system_calls)]
    pub use crate::files::generated::maps::{ListedRegion, RegionContent};
    pub use crate::files::installed::Installed;
    pub use crate::files::mounts::{Mounting, Origin};
    pub use crate::files::pool::PagePool;
    pub use crate::files::real::UNLISTED;
    pub use crate::files::sharing::SharedVolumes;
    pub use crate::files::users::Owners;
    pub use crate::limits::Excess;
    pub use crate::network::Zone;
    pub use crate::network::dialed::{Dialed, Listening};
    pub use crate::network::hosts::O_LOOKUP;
    pub use crate::network::kinds::is_unclassified;
    pub use crate::network::listing::ListedConnection;
    pub use crate::process::commands::CommandEnd;
    pub use crate::process::endings;
    pub use crate::process::preemption;
    pub use crate::process::reasons::Reason;
    pub use crate::process::thread_notes;
    pub use crate::process::threads::earlier;
    #[cfg(system_calls)]
    pub use crate::processor::{BRAND, ELF_MACHINE, MACHINE, SIGNATURE, clone_arguments, features};
}
