//! `malloc` and its relatives. They give the code of nodes its [heap], and pass all other calls on.
//!
//! The definitions are weak, so that a test with another allocator still links.

use std::arch::global_asm;
use std::ffi::CStr;
use std::sync::atomic::{AtomicUsize, Ordering};

use crate::memory::heap;
use crate::memory::heap::ALIGNMENT;
use crate::node::access::{ask, stop};

/// The registers of the first three arguments, and the address of the calling code.
type Function = unsafe extern "C" fn(usize, usize, usize, usize) -> usize;

/// Defines each C function, and the table of those that it hides. Outside of the step of a node, and unless the first
/// argument is an address of the heap, it jumps to the hidden one.
macro_rules! functions {
    ($($name:ident: $position:ident = $number:literal;)*) => {
        $(const $position: usize = $number;)*
        const NAMES: &[&str] = &[$(concat!(stringify!($name), "\0")),*];

        global_asm!(
            ".pushsection .text.stormglass_malloc, \"ax\", @progbits",
            ".weak stormglass_malloc",
            "stormglass_malloc:",
            $(
                concat!(".weak ", stringify!($name)),
                concat!(".type ", stringify!($name), ", @function"),
                concat!(stringify!($name), ":"),
                ".cfi_startproc",
                "cmp qword ptr [rip + {active}], 0",
                "jne 2f",
                "mov rax, rdi",
                "shr rax, {bits}",
                "cmp rax, {high}",
                "je 2f",
                concat!("mov rax, [rip + {hidden} + 8 * ", $number, "]"),
                "test rax, rax",
                "jz 2f",
                "jmp rax",
                "2:",
                "mov rcx, [rsp]",
                concat!("jmp {", stringify!($name), "}"),
                ".cfi_endproc",
            )*
            ".popsection",
            active = sym heap::ACTIVE,
            hidden = sym HIDDEN,
            bits = const heap::BITS,
            high = const heap::START >> heap::BITS,
            $($name = sym $name,)*
        );
    };
}

functions! {
    malloc: MALLOC = 0;
    calloc: CALLOC = 1;
    realloc: REALLOC = 2;
    free: FREE = 3;
    posix_memalign: POSIX_MEMALIGN = 4;
    aligned_alloc: ALIGNED_ALLOC = 5;
    memalign: MEMALIGN = 6;
    malloc_usable_size: MALLOC_USABLE_SIZE = 7;
}

/// The addresses of the hidden functions. The first call finds all, before the process has a second thread.
static HIDDEN: [AtomicUsize; NAMES.len()] = [const { AtomicUsize::new(0) }; NAMES.len()];

/// Calls a hidden function.
///
/// # Safety
///
/// As for that function.
#[inline(always)]
unsafe fn hidden(position: usize, first: usize, second: usize, third: usize) -> usize {
    // SAFETY: the table changes only in the first call, and has functions with at most three arguments.
    unsafe {
        let slot = &raw const HIDDEN[position] as *const usize;
        if *slot == 0 {
            find_hidden();
        }
        std::mem::transmute::<usize, Function>(*slot)(first, second, third, 0)
    }
}

// An exported name lets each linker take the definitions of this module.
#[unsafe(export_name = "stormglass_find_malloc")]
fn find_hidden() {
    /// Before glibc 2.34, `dlsym` calls `calloc`, and continues if that fails.
    extern "C" fn fail() -> usize {
        0
    }
    HIDDEN[CALLOC].store(fail as *const () as usize, Ordering::Relaxed);
    for (slot, name) in HIDDEN.iter().zip(NAMES) {
        let name = CStr::from_bytes_with_nul(name.as_bytes()).expect("it ends with a zero byte");
        // SAFETY: the function has no further preconditions.
        slot.store(
            unsafe { libc::dlsym(libc::RTLD_NEXT, name.as_ptr()) } as usize,
            Ordering::Relaxed,
        );
    }
}

/// A block of the heap of nodes, or 0.
#[inline(always)]
fn own(size: usize, alignment: usize, caller: usize) -> usize {
    // SAFETY: the reference ends here.
    let Some(heap) = (unsafe { heap::of_node() }) else { return 0 };
    match heap.allocate(size, alignment, caller) {
        0 if heap.room < 0 => exceed_memory(),
        address => address,
    }
}

#[cold]
fn exceed_memory() -> ! {
    ask(|kernel| kernel.exceed_memory());
    stop()
}

/// Like [`own`], for an alignment of the program's choice.
fn aligned(size: usize, alignment: usize, caller: usize) -> usize {
    let is_valid = alignment.is_power_of_two() && alignment >= size_of::<usize>();
    if is_valid { own(size, alignment.max(ALIGNMENT), caller) } else { 0 }
}

unsafe extern "C" fn malloc(size: usize, _: usize, _: usize, caller: usize) -> usize {
    // SAFETY: the caller's. The reference ends before the next call.
    unsafe {
        if let Some(heap) = heap::of_node()
            && let address @ 1.. = heap.reuse(size, caller)
        {
            return address;
        }
        malloc_new(size, caller)
    }
}

/// The rare part of [`malloc`], which then needs to save no registers.
#[inline(never)]
unsafe extern "C" fn malloc_new(size: usize, caller: usize) -> usize {
    match own(size, ALIGNMENT, caller) {
        // SAFETY: the caller's.
        0 => unsafe { hidden(MALLOC, size, 0, 0) },
        address => address,
    }
}

unsafe extern "C" fn calloc(count: usize, each: usize, _: usize, caller: usize) -> usize {
    let size = count.saturating_mul(each);
    // SAFETY: the caller's, and the block has this size.
    unsafe {
        match own(size, ALIGNMENT, caller) {
            0 => hidden(CALLOC, count, each, 0),
            address => {
                heap::clear(address, size);
                address
            }
        }
    }
}

unsafe extern "C" fn realloc(old: usize, size: usize, _: usize, caller: usize) -> usize {
    // SAFETY: the caller's. Both blocks have the bytes that are copied.
    unsafe {
        if old == 0 {
            return malloc(size, 0, 0, caller);
        }
        if !heap::contains(old) {
            return hidden(REALLOC, old, size, 0);
        }
        let usable = heap::usable_size(old);
        if usable / 2 < size && size <= usable {
            return old;
        }
        let new = if size == 0 { 0 } else { malloc(size, 0, 0, caller) };
        if new != 0 {
            (old as *const u8).copy_to_nonoverlapping(new as *mut u8, size.min(usable));
        }
        if new != 0 || size == 0 {
            free(old, 0, 0, caller);
        }
        new
    }
}

unsafe extern "C" fn free(address: usize, _: usize, _: usize, _: usize) {
    // SAFETY: the caller's.
    unsafe {
        if !heap::contains(address) {
            hidden(FREE, address, 0, 0);
        } else if let Some(heap) = heap::of_node() {
            heap.free(address);
        }
    }
}

unsafe extern "C" fn posix_memalign(
    to: usize,
    alignment: usize,
    size: usize,
    caller: usize,
) -> usize {
    // SAFETY: the caller's.
    unsafe {
        match aligned(size, alignment, caller) {
            0 => hidden(POSIX_MEMALIGN, to, alignment, size),
            address => {
                *(to as *mut usize) = address;
                0
            }
        }
    }
}

unsafe extern "C" fn aligned_alloc(
    alignment: usize,
    size: usize,
    _: usize,
    caller: usize,
) -> usize {
    match aligned(size, alignment, caller) {
        // SAFETY: the caller's.
        0 => unsafe { hidden(ALIGNED_ALLOC, alignment, size, 0) },
        address => address,
    }
}

unsafe extern "C" fn memalign(alignment: usize, size: usize, _: usize, caller: usize) -> usize {
    match aligned(size, alignment, caller) {
        // SAFETY: the caller's.
        0 => unsafe { hidden(MEMALIGN, alignment, size, 0) },
        address => address,
    }
}

unsafe extern "C" fn malloc_usable_size(address: usize, _: usize, _: usize, _: usize) -> usize {
    // SAFETY: the caller's.
    unsafe {
        match heap::contains(address) {
            true => heap::usable_size(address),
            false => hidden(MALLOC_USABLE_SIZE, address, 0, 0),
        }
    }
}
