//! Ends the time slice of a thread that works in a loop until another one acts.
//!
//! A real timer cannot do that: it would stop a loop that counts its rounds in another round each time. So the
//! [loops that may wait](crate::code::loops) count their passes, and a slice is a number of passes. A loop that only
//! looks like such a loop takes the same time for each pass, which may be much more than on a real processor.

use std::path::Path;
use std::time::Duration;

use libc::SIGILL;

use crate::processes::{LONGEST_SPIN, Next};
use crate::protocol::{PC, Trap};
use crate::thread::Thread;
use crate::turns::END_OF_SLICE;
use crate::{End, Processes};

/// The time that the passes of a slice take.
const SLICE: Duration = Duration::from_millis(1);
/// After long work, a slice takes this fraction of the time so far. That bounds the real time of an endless loop.
const SLOWDOWN: u32 = 2048;
/// A call for memory counts as so many passes. It shows a loop that fills a queue, in any language or library.
const ALLOCATION: u64 = 50;

impl Processes {
    /// Replaces [`find_loops`](crate::internal::find_loops) by a function that has a cache.
    #[doc(hidden)]
    pub fn find_loops_by(&mut self, find: fn(&Path) -> Vec<u8>) {
        self.find_loops = find;
    }

    /// Like [`run_to_trap`](Self::run_to_trap), across the passes of loops that do not end the slice.
    pub(crate) fn run_slice(&mut self, thread: &mut Thread) -> Result<Option<Trap>, End> {
        loop {
            thread.space.borrow_mut().stub.message().passes.left = thread.slices.left;
            let trap = self.run_to_trap(thread)?;
            let space = &mut *thread.space.borrow_mut();
            space.leave_counter(&mut thread.registers)?;
            thread.slices.left = space.stub.message().passes.left;
            let is_counted = space.counts_at(thread.registers.general[PC]);
            let pass = trap.filter(|trap| trap.signal == SIGILL && is_counted);
            if pass.is_none() || thread.slices.left <= 1 {
                space.remove_counters();
                return Ok(pass.map(|trap| Trap { signal: END_OF_SLICE, ..trap }).or(trap));
            }
            thread.slices.left -= 1;
            space.pass_loop(&mut thread.registers, self.call_count());
        }
    }

    /// Ends a slice at the branch of a loop. If no sleep can help, the rules for endless loops apply from now on.
    pub(crate) fn end_slice_in_loop(&mut self, thread: &mut Thread) -> Next {
        let next = self.end_slice(thread);
        let (space, address) = (&mut *thread.space.borrow_mut(), thread.registers.general[PC]);
        match next {
            Next::Runs => space.retire_loop(address),
            Next::Stops => space.keep_loop(address),
        }
        next
    }

    /// Lets the other threads go first after a call that releases a lock in which a slice has ended. The loop would
    /// otherwise take that lock again, and might hold it at the end of each slice. Returns true if the thread waits.
    pub(crate) fn passes_turn(&mut self, thread: &mut Thread) -> bool {
        let owes_turn = std::mem::take(&mut thread.slices.owes_turn);
        if owes_turn {
            self.kernel.give_way(thread.id);
        }
        owes_turn
    }

    /// Counts a call for memory, before which the thread may have to sleep.
    pub(crate) fn count_allocation(&mut self, thread: &mut Thread) -> Next {
        thread.slices.interruptions = 0;
        thread.slices.left = thread.slices.left.saturating_sub(ALLOCATION);
        if thread.slices.left == 0 { self.end_slice(thread) } else { Next::Runs }
    }

    fn end_slice(&mut self, thread: &mut Thread) -> Next {
        let slices = &mut thread.slices;
        slices.ended += 1;
        slices.left = slices.length();
        if self.is_alone() || slices.worked >= LONGEST_SPIN {
            return Next::Runs;
        }
        let time = SLICE.max(slices.worked / SLOWDOWN);
        slices.worked += time;
        self.sleep_after_work(thread, time);
        Next::Stops
    }
}
