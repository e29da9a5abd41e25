//! The statics of programs. Each node has its own, as in a process of its own.
//!
//! They lie in one segment of the executable, which is small: constants are elsewhere. A copy of it is made
//! before anything has changed it. The simulation and each program keep only the blocks in which their statics
//! differ from this copy. So an exchange mostly reads memory that is in the processor's cache. Statics of shared
//! libraries are not exchanged.
//!
//! Other threads would notice. So this happens only in [forked](crate::fork()) processes, where there are none.

use std::cell::Cell;
use std::ptr::slice_from_raw_parts_mut;
use std::sync::OnceLock;

use libc::{c_int, c_void, dl_phdr_info};

use crate::fiber;

/// The unit in which statics are compared and saved.
#[derive(Clone, Copy)]
#[repr(align(32))]
struct Block([u64; 16]);

thread_local! {
    /// True if this is the only thread of the process but for those of programs.
    static IS_ALONE: Cell<bool> = const { Cell::new(false) };
}

/// The statics as they were when the process began.
static NEW: OnceLock<Box<[Block]>> = OnceLock::new();

/// Copies the statics before `main` begins.
#[used]
#[unsafe(link_section = ".init_array")]
static COPY: extern "C" fn() = copy;

extern "C" fn copy() {
    fiber::prepare();
    // SAFETY: no other thread exists, and the segment is readable.
    let new = unsafe { segment().as_ref() }.map(Box::from);
    let _ = NEW.set(new.unwrap_or_default());
}

/// The segment with the statics of the executable. Empty if there is none.
fn segment() -> *mut [Block] {
    let mut found: *mut [Block] = slice_from_raw_parts_mut(std::ptr::dangling_mut(), 0);
    // SAFETY: the function gets the address of a pointer to a slice, as it expects.
    unsafe { libc::dl_iterate_phdr(Some(find), (&raw mut found).cast()) };
    found
}

/// Finds the writable segment of the first object, which is the executable.
///
/// # Safety
///
/// For `dl_iterate_phdr`, with the address of a pointer to a slice.
unsafe extern "C" fn find(info: *mut dl_phdr_info, _: usize, found: *mut c_void) -> c_int {
    // SAFETY: the C library passes valid headers.
    let (base, headers) = unsafe {
        let info = &*info;
        (info.dlpi_addr, std::slice::from_raw_parts(info.dlpi_phdr, info.dlpi_phnum.into()))
    };
    // The part that becomes constant after the program is loaded.
    let constant = headers.iter().find(|header| header.p_type == libc::PT_GNU_RELRO);
    let constant_end = constant.map_or(0, |header| header.p_vaddr + header.p_memsz);
    let writable = headers.iter().rfind(|header| {
        header.p_type == libc::PT_LOAD
            && header.p_flags & libc::PF_W != 0
            && header.p_vaddr + header.p_memsz > constant_end
    });
    if let Some(header) = writable {
        // Whole blocks do not reach into other pages.
        let size = size_of::<Block>() as u64;
        let start = (base + header.p_vaddr.max(constant_end)) / size;
        let end = (base + header.p_vaddr + header.p_memsz).div_ceil(size);
        let blocks = slice_from_raw_parts_mut((start * size) as *mut Block, (end - start) as usize);
        // SAFETY: the caller's.
        unsafe { *found.cast() = blocks };
    }
    1
}

/// Lets programs of this thread have their own statics.
///
/// # Safety
///
/// The process has no other thread.
pub(crate) unsafe fn separate() {
    IS_ALONE.set(true);
}

/// The statics of a program while it does not run.
pub(crate) struct Statics {
    segment: *mut [Block],
    /// Empty if the program shares the statics of the simulation.
    new: &'static [Block],
    /// The changed blocks of the side that does not run, with their positions.
    saved: Vec<(usize, Block)>,
    /// Room for those of the other side, so that an exchange does not allocate.
    spare: Vec<(usize, Block)>,
    has_avx2: bool,
}

impl Statics {
    pub(crate) fn new() -> Statics {
        let new = NEW.get().filter(|_| IS_ALONE.get()).map_or(&[][..], |new| new);
        let [saved, spare] = [(); 2].map(|()| Vec::with_capacity(new.len()));
        Statics {
            segment: segment(),
            new,
            saved,
            spare,
            has_avx2: is_x86_feature_detected!("avx2"),
        }
    }

    /// True unless the program shares the statics of the simulation.
    pub(crate) fn are_separate(&self) -> bool {
        !self.new.is_empty()
    }

    /// Exchanges the statics of the program and those of the simulation.
    ///
    /// # Safety
    ///
    /// No reference to a changeable static exists but in the code that is about to continue.
    pub(crate) unsafe fn exchange(&mut self) {
        if !self.are_separate() {
            return;
        }
        // SAFETY: the caller's, and no other thread uses the segment.
        let segment = unsafe { &mut *self.segment };
        // Without optimisation, the comparison of the C library is faster.
        if self.has_avx2 && !cfg!(debug_assertions) {
            // SAFETY: the processor has these instructions.
            unsafe { self.exchange_with_avx2(segment) }
        } else {
            self.exchange_blocks(segment, |one, other| one.0 != other.0);
        }
    }

    #[target_feature(enable = "avx2")]
    fn exchange_with_avx2(&mut self, segment: &mut [Block]) {
        self.exchange_blocks(segment, |one, other| {
            one.0.iter().zip(&other.0).fold(0, |bits, (one, other)| bits | (one ^ other)) != 0
        });
    }

    #[inline(always)]
    fn exchange_blocks(&mut self, segment: &mut [Block], differ: impl Fn(&Block, &Block) -> bool) {
        for (position, (block, new)) in segment.iter_mut().zip(self.new).enumerate() {
            if differ(block, new) {
                self.spare.push((position, *block));
                *block = *new;
            }
        }
        for (position, block) in &self.saved {
            segment[*position] = *block;
        }
        self.saved.clear();
        std::mem::swap(&mut self.saved, &mut self.spare);
    }
}
