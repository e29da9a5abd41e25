//! Marks the code of the simulator on the thread of a node, in which that thread is never preempted.
//!
//! Names are not enough for that: the simulator shares generic functions with the program.

use std::cell::Cell;

use crate::breakpoints;

thread_local! {
    /// Number of living guards of this thread.
    static DEPTH: Cell<u32> = const { Cell::new(0) };
    /// Number of its guards so far.
    static ENTRIES: Cell<u64> = const { Cell::new(0) };
}

/// While it lives, its thread runs the code of the simulator.
pub(crate) struct Guard {
    /// The thread has come from the code of the program.
    pub(crate) is_outermost: bool,
}

impl Guard {
    #[inline]
    pub(crate) fn enter() -> Guard {
        ENTRIES.set(ENTRIES.get() + 1);
        Guard { is_outermost: DEPTH.replace(DEPTH.get() + 1) == 0 }
    }

    /// A number that changes whenever the calling thread enters the simulator. `None` while it is there.
    pub(crate) fn entries() -> Option<u64> {
        (DEPTH.get() == 0).then(|| ENTRIES.get())
    }
}

impl Drop for Guard {
    #[inline]
    fn drop(&mut self) {
        if self.is_outermost {
            breakpoints::restore();
        }
        DEPTH.set(DEPTH.get() - 1);
    }
}
