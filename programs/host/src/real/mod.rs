//! The real computer: processes, shared memory and cores. All `unsafe` code of the library is here.
#![allow(unsafe_code, reason = "calls the C library, and shares memory with other processes")]
#![deny(clippy::undocumented_unsafe_blocks)]

mod channel;
#[path = "../../stub/context.rs"]
mod context;
mod cores;
mod process;
mod visits;

use std::ffi::CStr;
use std::fs::File;
use std::io;
use std::os::fd::FromRawFd;
use std::sync::atomic::Ordering::Relaxed;

pub(crate) use channel::{Channel, Channels};
pub(crate) use cores::Pin;
pub use process::end_all;
pub(crate) use process::{RealProcess, check_processor};
pub(crate) use visits::Visited;
pub use visits::{
    Fallback, VisitCounts, allow_visits, can_protect_visits, count_visit, end_visits, visit_counts,
};

/// Number of bytes that the vector registers of this processor occupy. Most are those of AVX-512.
pub(crate) fn used_vectors() -> usize {
    const UP_TO_AVX: u64 = 7;
    if context::PARTS.load(Relaxed) == UP_TO_AVX { 832 } else { crate::protocol::VECTORS }
}

fn memory_file(name: &CStr, flags: u32) -> io::Result<File> {
    // SAFETY: The name ends with a zero byte.
    match unsafe { libc::memfd_create(name.as_ptr(), libc::MFD_CLOEXEC | flags) } {
        -1 => Err(io::Error::last_os_error()),
        // SAFETY: The descriptor is new, and has no other owner.
        descriptor => Ok(unsafe { File::from_raw_fd(descriptor) }),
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
