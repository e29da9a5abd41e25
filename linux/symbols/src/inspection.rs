//! Looks into suspended threads, for summaries and debuggers. Only a thread itself can unwind its stack.

use std::cell::Cell;
use std::rc::Rc;
use std::sync::PoisonError;

use crate::calls::traps;
use crate::fibers::fiber::Fiber;
use crate::node::state::Inspection;
use crate::process::Process;
use crate::system::caller::frames;
use crate::system::forked::TURN;

impl Process {
    /// Describes each thread, with the functions on its stack from the innermost one on. Leaves out those of the
    /// standard library and of the simulation.
    pub fn stacks(&self) -> Vec<(String, Vec<String>)> {
        let _turn = TURN.lock().unwrap_or_else(PoisonError::into_inner);
        // A thread that has not run yet makes system calls before it begins.
        traps::simulates_direct_calls();
        let (state, stack) = (self.0, Rc::new(Cell::new(None)));
        // SAFETY: no thread of the process runs while the simulation does. Each reference ends before a fiber runs,
        // and that runs no code of the program.
        let describe = |thread: stormglass_kernel::ThreadId| unsafe {
            let fiber =
                (*state).fibers.as_mut_slice().get_mut(thread.0 as usize)?.as_deref_mut()?;
            let fiber = (!fiber.has_finished).then_some(&raw mut *fiber)?;
            (*state).inspection = Some(Inspection::Stack(stack.clone()));
            Fiber::resume(fiber);
            let stack = stack.take()?.to_string();
            let is_of_program = !stack.contains("stormglass_symbols::process::answer_calls");
            is_of_program.then(|| ((*state).kernel.describe_thread(thread), frames(&stack)))
        };
        // SAFETY: as above.
        let threads = unsafe { (*state).kernel.live_threads() };
        threads.into_iter().filter_map(describe).collect()
    }

    /// Calls a function before the next thread continues, with an address that this thread reaches first.
    #[doc(hidden)]
    pub fn before_it_runs(&mut self, pause: impl FnOnce(u64) + 'static) {
        // SAFETY: no thread of the process runs while the simulation does, and it has this reference only.
        unsafe { (*self.0).inspection = Some(Inspection::Pause(Box::new(pause))) };
    }
}
