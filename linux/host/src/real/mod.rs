//! The real computer: processes, shared memory and cores.
#![allow(unsafe_code, reason = "calls the C library, and shares memory with other processes")]
#![deny(clippy::undocumented_unsafe_blocks)]

mod channel;
mod cores;
mod fallback;
mod process;
#[path = "../../stub/system.rs"]
pub(crate) mod system;
#[path = "../../stub/turn.rs"]
pub(crate) mod turn;

use std::ffi::CStr;
use std::fs::File;
use std::io;
use std::os::fd::{AsRawFd, BorrowedFd, FromRawFd};
use std::os::unix::fs::MetadataExt as _;

pub(crate) use channel::{Channel, Channels};
pub(crate) use cores::{Pin, share_core};
pub use cores::{move_to_free_core, release_core};
pub use fallback::{Fallback, VisitCounts, count_visit, visit_counts};
pub(crate) use process::RealProcess;
pub use process::{end_all, private_memory};

/// Time after which the simulator checks that a stub is alive.
pub(crate) const PATIENCE: libc::timespec = libc::timespec { tv_sec: 0, tv_nsec: 100_000_000 };

/// An entry of the simulator's own auxiliary vector, or 0.
pub(crate) fn auxiliary(kind: u64) -> u64 {
    // SAFETY: The function has no preconditions.
    unsafe { libc::getauxval(kind) }
}

pub(crate) fn memory_file(name: &CStr, flags: u32) -> io::Result<File> {
    // SAFETY: The name ends with a zero byte.
    match unsafe { libc::memfd_create(name.as_ptr(), libc::MFD_CLOEXEC | flags) } {
        -1 => Err(io::Error::last_os_error()),
        // SAFETY: The descriptor is new, and has no other owner.
        descriptor => Ok(unsafe { File::from_raw_fd(descriptor) }),
    }
}

/// Lets the descriptor of a memory file name a new one, which has as many zeros. Returns the inode of the former file.
///
/// # Errors
///
/// If this process can open no further file.
pub fn renew_memory_file(descriptor: BorrowedFd<'_>) -> io::Result<u64> {
    let former = File::from(descriptor.try_clone_to_owned()?).metadata()?;
    let new = memory_file(c"stormglass-copy", 0)?;
    new.set_len(former.len())?;
    // SAFETY: The descriptor stays open, and keeps its owner.
    match unsafe { libc::dup3(new.as_raw_fd(), descriptor.as_raw_fd(), libc::O_CLOEXEC) } {
        -1 => Err(io::Error::last_os_error()),
        _ => Ok(former.ino()),
    }
}

/// The positions at which a pair of bytes occurs. The C library's search is fast in unoptimised builds too.
pub(crate) fn occurrences(bytes: &[u8], pair: [u8; 2]) -> impl Iterator<Item = usize> {
    let find = move |from: usize| {
        let rest = &bytes[from..];
        // SAFETY: The pointer comes with the length of its slice.
        let found = unsafe { libc::memchr(rest.as_ptr().cast(), pair[1].into(), rest.len()) };
        (!found.is_null()).then(|| found.addr() - bytes.as_ptr().addr())
    };
    let seconds = std::iter::successors(find(0), move |last| find(last + 1));
    seconds
        .filter_map(move |at| if at > 0 && bytes[at - 1] == pair[0] { Some(at - 1) } else { None })
}
