//! References into statics that pass between a node and the simulation.
//!
//! The address of a static has the value of the side that runs. A mirror has the values of the other side meanwhile,
//! at addresses of their own. So a reference that changes sides is redirected into the mirror of its owner.

use std::alloc::{Layout, alloc_zeroed, handle_alloc_error};
use std::arch::asm;
use std::ops::Range;

use crate::system::linux::PAGE;
use crate::system::objects;

/// Room for the statics of the executable. It is never freed, since references into it are `'static`.
#[derive(Clone, Copy)]
pub(crate) struct Mirror {
    /// Distance from a static to its place here.
    offset: usize,
}

impl Mirror {
    pub(crate) fn new() -> Mirror {
        let Range { start, end } = objects::statics_of_executable();
        let first = start / PAGE * PAGE;
        let layout = Layout::from_size_align(end.next_multiple_of(PAGE) - first, PAGE);
        let layout = layout.expect("the statics fit into memory");
        // SAFETY: the size is not 0, since this crate has statics.
        let room = unsafe { alloc_zeroed(layout) };
        if room.is_null() {
            handle_alloc_error(layout);
        }
        Mirror { offset: (room as usize).wrapping_sub(first) }
    }

    pub(crate) fn place_of(self, address: usize) -> usize {
        address.wrapping_add(self.offset)
    }

    /// Lets the references in a value lead to the statics again.
    pub(crate) fn release<T: ?Sized>(self, value: &mut T) {
        let statics = objects::statics_of_executable();
        let mirrored = self.place_of(statics.start)..self.place_of(statics.end);
        redirect(value, mirrored, |address| address.wrapping_sub(self.offset));
    }
}

/// Changes each word of a value that is an address in a range. Others than references have such a value only by chance,
/// as padding does.
pub(crate) fn redirect<T: ?Sized>(
    value: *mut T,
    range: Range<usize>,
    mut target: impl FnMut(usize) -> usize,
) {
    // SAFETY: callers pass a value that is alive, and that nothing else uses meanwhile.
    let layout = Layout::for_value(unsafe { &*value });
    let words = if layout.align() < 8 { 0 } else { layout.size() / 8 };
    for word in (0..words).map(|nth| value.cast::<usize>().wrapping_add(nth)) {
        let address: usize;
        // SAFETY: the word lies in the value. Only assembly code may read padding.
        unsafe {
            asm!("mov {}, [{}]", out(reg) address, in(reg) word, options(nostack, readonly));
            if range.contains(&address) {
                asm!("mov [{}], {}", in(reg) word, in(reg) target(address), options(nostack));
            }
        }
    }
}
