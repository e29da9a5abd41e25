//! The `FILE` streams of C. The C library lists them for the whole real process, and buffers the output.

use std::ptr::null_mut;

use libc::FILE;

unsafe extern "C" {
    pub(crate) static mut _IO_list_all: *mut FILE;
    pub(crate) static mut stdout: *mut FILE;
    fn __fpurge(stream: *mut FILE);
    pub(crate) fn __fpending(stream: *mut FILE) -> usize;
}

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
