//! Replaces mimalloc and jemalloc by `malloc`, which gives each node a heap of its own.
//!
//! Their state lies partly in statics, which nodes exchange, and partly in memory that all share. The compiler may inline
//! Rust's allocator, but not the C functions that it calls. So each of those gets a jump to its replacement.

use std::arch::asm;
use std::fs::File;
use std::os::unix::fs::FileExt as _;
use std::{io, ptr};

use libc::{c_int, c_void, calloc, free, malloc, malloc_usable_size, realloc};

use crate::memory::heap::ALIGNMENT;

type Block = *mut c_void;

/// The flags of jemalloc: the logarithm of the alignment, and a request for zeros.
const LOG_ALIGNMENT: c_int = 0x3f;
const ZERO: c_int = 0x40;

/// The address of a function, or 0 if the executable lacks it.
macro_rules! linked {
    ($name:literal) => {{
        let address: usize;
        // SAFETY: it only reads the global offset table.
        unsafe { asm!(concat!(".weak ", $name), concat!("mov {}, [rip + ", $name, "@GOTPCREL]"), out(reg) address) };
        address
    }};
}

/// The address of each function, with that of its replacement.
macro_rules! replacements {
    ($($($name:literal)|* => $new:ident,)*) => { [$($((linked!($name), $new as *const () as usize),)*)*] };
}

/// Allocates nothing.
///
/// # Safety
///
/// No other thread runs, and no block of these allocators is in use.
pub(super) unsafe fn replace() -> io::Result<()> {
    // An allocator that also defines `malloc` has served the constructors of libraries already.
    if linked!("malloc") != linked!("stormglass_malloc") {
        return Ok(());
    }
    let functions = replacements! {
        "mi_malloc" | "_rjem_malloc" => malloc,
        "mi_calloc" | "_rjem_calloc" => calloc,
        "mi_realloc" | "_rjem_realloc" => realloc,
        "mi_free" | "mi_free_size" | "mi_free_aligned" | "mi_free_size_aligned" => free,
        "_rjem_free" | "_rjem_dallocx" | "_rjem_sdallocx" => free,
        "mi_usable_size" | "_rjem_malloc_usable_size" | "_rjem_sallocx" => malloc_usable_size,
        "mi_zalloc" => zalloc,
        "mi_malloc_aligned" => malloc_aligned,
        "mi_zalloc_aligned" => zalloc_aligned,
        "mi_realloc_aligned" => realloc_aligned,
        "_rjem_mallocx" => mallocx,
        "_rjem_rallocx" => rallocx,
    };
    for (old, new) in functions.into_iter().filter(|(old, _)| *old != 0) {
        // A shared library is too far away. The test is then refused.
        let Ok(distance) = i32::try_from(new.wrapping_sub(old + 5) as isize) else { continue };
        let [a, b, c, d] = distance.to_le_bytes();
        // jmp new
        File::options()
            .write(true)
            .open("/proc/self/mem")?
            .write_all_at(&[0xe9, a, b, c, d], old as u64)?;
    }
    Ok(())
}

extern "C" fn malloc_aligned(size: usize, alignment: usize) -> Block {
    // SAFETY: the functions have no preconditions.
    unsafe { if alignment <= ALIGNMENT { malloc(size) } else { libc::memalign(alignment, size) } }
}

extern "C" fn zalloc(size: usize) -> Block {
    // SAFETY: the function has no preconditions.
    unsafe { calloc(size, 1) }
}

extern "C" fn zalloc_aligned(size: usize, alignment: usize) -> Block {
    if alignment <= ALIGNMENT {
        return zalloc(size);
    }
    let block = malloc_aligned(size, alignment);
    if !block.is_null() {
        // SAFETY: the block has this size.
        unsafe { block.write_bytes(0, size) };
    }
    block
}

/// # Safety
///
/// As for `realloc`.
unsafe extern "C" fn realloc_aligned(old: Block, size: usize, alignment: usize) -> Block {
    // SAFETY: the caller's. Both blocks have the bytes that are copied.
    unsafe {
        if alignment <= ALIGNMENT {
            return realloc(old, size);
        }
        let new = malloc_aligned(size, alignment);
        if !new.is_null() && !old.is_null() {
            ptr::copy_nonoverlapping(old, new, size.min(malloc_usable_size(old)));
            free(old);
        }
        new
    }
}

extern "C" fn mallocx(size: usize, flags: c_int) -> Block {
    let alignment = 1 << (flags & LOG_ALIGNMENT);
    if flags & ZERO == 0 {
        malloc_aligned(size, alignment)
    } else {
        zalloc_aligned(size, alignment)
    }
}

/// # Safety
///
/// As for `realloc`.
unsafe extern "C" fn rallocx(old: Block, size: usize, flags: c_int) -> Block {
    // SAFETY: the caller's.
    unsafe { realloc_aligned(old, size, 1 << (flags & LOG_ALIGNMENT)) }
}
