//! A test program with another allocator than that of the system.
#![allow(unsafe_code, clippy::undocumented_unsafe_blocks, reason = "defines an allocator")]

use std::alloc::{GlobalAlloc, Layout, System};
use std::sync::LazyLock;

use stormglass_symbols::{Ended, Process};

use crate::{has_passed_with, kernel};

/// True in the second process of the test.
static MAPS: LazyLock<bool> =
    LazyLock::new(|| !unsafe { libc::getenv(c"MAPS".as_ptr()) }.is_null());

/// Passes all calls to the system's allocator, or maps pages that it never frees.
struct Either;

#[global_allocator]
static ALLOCATOR: Either = Either;

unsafe impl GlobalAlloc for Either {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        if !*MAPS {
            return unsafe { System.alloc(layout) };
        }
        let (access, kind) =
            (libc::PROT_READ | libc::PROT_WRITE, libc::MAP_PRIVATE | libc::MAP_ANONYMOUS);
        unsafe { libc::mmap(std::ptr::null_mut(), layout.size(), access, kind, -1, 0) }.cast()
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        if !*MAPS {
            unsafe { System.dealloc(block, layout) };
        }
    }
}

#[test]
fn is_refused_by_name() {
    let ended = Process::new(kernel(0, 1), || ()).run();
    if *MAPS {
        let Err(Ended::Panicked(panic)) = ended else { panic!("{ended:?}") };
        return assert!(panic.message.contains("mimalloc or jemalloc"), "{panic:?}");
    }
    assert_eq!(ended, Ok(()));
    assert!(has_passed_with("MAPS"));
}
