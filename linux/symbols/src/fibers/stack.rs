//! The stacks of fibers.
//!
//! The stacks are ours. glibc would give a forked process those of the threads that it does not have,
//! and these hold what the forking thread has borrowed.

use libc::{c_int, c_void, pthread_attr_t};

use crate::memory::heap;
use crate::system::linux::PAGE;

/// The memory for the stack of a thread, with a page below it that nothing may touch.
pub(crate) struct Stack {
    pub(super) start: *mut c_void,
    pub(super) size: usize,
    /// It belongs to a larger mapping, and keeps its pages.
    is_reserved: bool,
}

/// Room for the simulated kernel and the frames of signals, which a program does not expect on its stack.
const HEADROOM: usize = 128 * 1024;

impl Stack {
    /// Reserves a stack of the size in `attributes`, or of the usual size if that is null.
    pub(super) fn new(attributes: *const pthread_attr_t) -> Result<Stack, c_int> {
        let mut size = 0;
        // SAFETY: the attributes are either the caller's or initialised here. The new mapping is no other
        // memory.
        unsafe {
            if attributes.is_null() {
                let mut usual = std::mem::zeroed();
                libc::pthread_attr_init(&mut usual);
                libc::pthread_attr_getstacksize(&usual, &mut size);
                libc::pthread_attr_destroy(&mut usual);
            } else {
                libc::pthread_attr_getstacksize(attributes, &mut size);
            }
            let size = size.next_multiple_of(PAGE) + HEADROOM + PAGE;
            let access = libc::PROT_READ | libc::PROT_WRITE;
            let kind =
                libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_STACK | libc::MAP_NORESERVE;
            let (place, is_reserved) = heap::place_for_stack(size);
            let place = place as *mut c_void;
            let start =
                if is_reserved { place } else { libc::mmap(place, size, access, kind, -1, 0) };
            if start == libc::MAP_FAILED {
                return Err(libc::EAGAIN);
            }
            libc::mprotect(start, PAGE, libc::PROT_NONE);
            Ok(Stack { start, size, is_reserved })
        }
    }

    /// Frees the pages below a stack pointer. The others stay for ever: statics may have their addresses.
    pub(super) fn abandon(&self, pointer: usize) {
        if self.is_reserved {
            return;
        }
        // A handler of a signal may have been on another stack.
        let unused = (pointer / PAGE * PAGE).wrapping_sub(self.start as usize);
        let unused = if unused < self.size { unused } else { 0 };
        // SAFETY: no thread uses the stack. Without the guard, Linux merges the mappings of such stacks.
        unsafe {
            libc::mprotect(self.start, PAGE, libc::PROT_READ | libc::PROT_WRITE);
            libc::madvise(self.start, unused, libc::MADV_DONTNEED);
        }
    }
}

impl Drop for Stack {
    fn drop(&mut self) {
        if !self.is_reserved {
            // SAFETY: its thread has ended, and the mapping is ours.
            unsafe { libc::munmap(self.start, self.size) };
        }
    }
}
