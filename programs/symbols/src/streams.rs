//! The `FILE` streams of C. The C library lists them for the whole real process, and buffers the output.

use std::ffi::c_int;
use std::ptr::null_mut;

use libc::FILE;

use crate::real::{real, symbols};
use crate::state::with;

unsafe extern "C" {
    static mut _IO_list_all: *mut FILE;
    static mut stdout: *mut FILE;
    fn __fpurge(stream: *mut FILE);
    fn __fpending(stream: *mut FILE) -> usize;
}

/// Position of the pointer to the next stream. It belongs to the ABI.
const CHAIN: usize = 104;

/// The list of open streams of the side that does not run. A new node has none.
pub(crate) struct Streams(*mut FILE);

impl Streams {
    pub(crate) fn new() -> Streams {
        Streams(null_mut())
    }

    /// Exchanges the list of a node and that of the simulation. So no other code flushes the streams of the node.
    ///
    /// # Safety
    ///
    /// No other thread exists.
    pub(crate) unsafe fn exchange(&mut self) {
        // SAFETY: the caller's.
        self.0 = unsafe { (&raw mut _IO_list_all).replace(self.0) };
    }
}

/// Takes the buffer from the standard output of a new process. It would mix the output of nodes.
pub(crate) fn stop_buffering() {
    // SAFETY: the stream exists.
    unsafe {
        __fpurge(stdout);
        libc::setvbuf(stdout, null_mut(), libc::_IONBF, 0);
    }
}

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
