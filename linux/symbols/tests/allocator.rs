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

// Stand-ins for mimalloc and jemalloc, which would take minutes to compile. They crash unless they are replaced.
std::arch::global_asm!(
    ".pushsection .text",
    ".irp name, mi_zalloc_aligned, mi_realloc_aligned, mi_free, _rjem_mallocx, _rjem_rallocx, _rjem_sdallocx",
    r".globl \name",
    r"\name: ud2; ud2; ud2",
    ".endr",
    ".popsection",
);

unsafe extern "C" {
    fn mi_zalloc_aligned(size: usize, alignment: usize) -> *mut u8;
    fn mi_realloc_aligned(block: *mut u8, size: usize, alignment: usize) -> *mut u8;
    fn mi_free(block: *mut u8);
    fn _rjem_mallocx(size: usize, flags: i32) -> *mut u8;
    fn _rjem_rallocx(block: *mut u8, size: usize, flags: i32) -> *mut u8;
    fn _rjem_sdallocx(block: *mut u8, size: usize, flags: i32);
}

#[test]
fn mimalloc_and_jemalloc_are_replaced() {
    let allocate = || unsafe {
        for bits in [0, 4, 8, 12, 8, 4] {
            let blocks = [mi_zalloc_aligned(100, 1 << bits), _rjem_mallocx(100, bits | 0x40)];
            assert_eq!(
                blocks.map(|it| (it.addr() % (1 << bits), it.add(99).replace(7))),
                [(0, 0); 2]
            );
            let blocks = [
                mi_realloc_aligned(blocks[0], 9000, 1 << bits),
                _rjem_rallocx(blocks[1], 9000, bits),
            ];
            assert_eq!(blocks.map(|it| (it.addr() % (1 << bits), it.add(99).read())), [(0, 7); 2]);
            mi_free(blocks[0]);
            _rjem_sdallocx(blocks[1], 9000, bits);
        }
    };
    allocate();
    assert_eq!(Process::new(kernel(0, 1), allocate).run(), Ok(()));
}
