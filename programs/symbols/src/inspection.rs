//! Looks into suspended threads, for summaries and debuggers. Only a thread itself can unwind its stack.

use std::backtrace::Backtrace;
use std::cell::Cell;
use std::hint::black_box;
use std::rc::Rc;
use std::sync::PoisonError;

use crate::caller::frames;
use crate::fiber::Fiber;
use crate::process::{Process, TURN};
use crate::state::with;
use crate::traps;

/// Work for a thread before it continues.
pub(crate) enum Inspection {
    /// It captures its stack, and stays suspended.
    Stack(Rc<Cell<Option<Backtrace>>>),
    /// It calls the function with an address that it reaches next.
    Pause(Box<dyn FnOnce(u64)>),
}

/// Carries out the inspections of the calling thread, which was just resumed.
#[cold]
pub(crate) fn inspect() {
    while let Some(inspection) = with(|state| state.inspection.take()).flatten() {
        match inspection {
            Inspection::Stack(stack) => {
                with(move |_| stack.set(Some(Backtrace::force_capture())));
                // SAFETY: the fiber runs, and is not in a call of `with`.
                unsafe { Fiber::suspend() };
            }
            Inspection::Pause(pause) => {
                with(|_| pause(thread_continues as *const () as u64));
                thread_continues();
            }
        }
    }
}

/// A place for a breakpoint.
#[inline(never)]
fn thread_continues() {
    // Keeps the function, and keeps it apart from other empty ones.
    black_box(0x570a_u32);
}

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
