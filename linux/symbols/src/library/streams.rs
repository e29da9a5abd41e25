//! Flushes the `FILE` streams of a node.

use std::ffi::c_int;
use std::ptr::null_mut;

use libc::FILE;

use crate::library::define::symbols;
use crate::memory::streams::{__fpending, _IO_list_all, stdout};
use crate::node::access::with;
use crate::system::real::real;

/// Position of the pointer to the next stream. It belongs to the ABI.
const CHAIN: usize = 104;

/// Writes the buffers of the calling node's streams, if it has a list of its own.
///
/// The C library would hold its lock of the list while the thread waits for the disk, and the node may crash then.
pub(crate) fn flush_all() -> c_int {
    let flush = real!(fflush as fn(*mut FILE) -> c_int);
    // SAFETY: the list has open streams, and the standard output is one.
    unsafe {
        let mut result = flush(stdout);
        let is_own = with(|state| state.has_own_statics) == Some(true);
        let mut stream = if is_own { _IO_list_all } else { null_mut() };
        while !stream.is_null() {
            if __fpending(stream) > 0 {
                result |= flush(stream);
            }
            stream = stream.byte_add(CHAIN).cast::<*mut FILE>().read();
        }
        result
    }
}

symbols! {
    fn fflush(stream: *mut FILE) -> c_int {
        let flush = real!(fflush as fn(*mut FILE) -> c_int);
        if stream.is_null() && with(|state| state.has_own_statics) == Some(true) {
            return flush_all();
        }
        // SAFETY: the caller's.
        unsafe { flush(stream) }
    }
}
