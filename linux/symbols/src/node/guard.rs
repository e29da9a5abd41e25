//! Marks the code of the simulator on the thread of a node, in which that thread is never preempted.
//!
//! Names are not enough for that: the simulator shares generic functions with the program.

use std::cell::Cell;

use crate::node::state::OWNER;
use crate::system::switches::is_simulated;

thread_local! {
    /// The low half has the number of living guards of this thread, and the high half that of its guards so far.
    static GUARDS: Cell<u64> = const { Cell::new(0) };
}

const ENTRY: u64 = 1 << u32::BITS;

/// While it lives, its thread runs the code of the simulator.
pub(crate) struct Guard {
    /// The thread has come from the code of the program.
    pub(crate) is_outermost: bool,
    /// The address of [`GUARDS`], which is slow to find without optimisation.
    count: *mut u64,
}

impl Guard {
    #[inline]
    pub(crate) fn enter() -> Guard {
        let count = GUARDS.with(Cell::as_ptr);
        // SAFETY: the variable belongs to this thread.
        unsafe {
            *count = (*count).wrapping_add(ENTRY + 1);
            Guard { is_outermost: *count as u32 == 1, count }
        }
    }

    /// A number that changes whenever the calling thread enters the simulator. `None` while it is there.
    pub(crate) fn entries() -> Option<u64> {
        Some(GUARDS.get()).filter(|guards| guards.is_multiple_of(ENTRY))
    }
}

impl Drop for Guard {
    #[inline]
    fn drop(&mut self) {
        if self.is_outermost {
            update_breakpoints();
        }
        // SAFETY: a guard stays on its thread.
        unsafe { *self.count = (*self.count).wrapping_sub(1) };
    }
}

/// Prepares the breakpoints for the code of the calling thread's node, to which the thread returns.
#[inline]
fn update_breakpoints() {
    if is_simulated() {
        // SAFETY: the fiber runs, and is not in a call of `with`.
        let state = unsafe { &mut *OWNER.get() };
        if let Some(wanted) = &mut state.breakpoints {
            wanted.update(&state.kernel);
        }
    }
}
