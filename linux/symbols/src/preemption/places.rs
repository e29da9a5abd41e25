//! Preempts the threads of functions, where that is safe.

use std::ffi::{c_int, c_void};

use stormglass_kernel::Kernel;
use stormglass_kernel::internal::preemption::Preemption;
use stormglass_kernel::internal::thread_notes::Stack;

use crate::fibers::fiber::Fiber;
use crate::memory::breakpoints::Wanted;
use crate::node::access::{suspend, with};
use crate::node::guard::Guard;
use crate::node::state::OWNER;
use crate::preemption::spins;
use crate::system::objects;
use crate::system::paths::OWN_EXECUTABLE;

/// Number of frames of the C library below the start routine of a thread.
const START: usize = 2;

/// Passes the place before or after a call of the program. The calling thread may be preempted there.
#[inline(always)]
pub(crate) fn pass_call(guard: &Guard, number: u64, is_after: bool) {
    // SAFETY: the fiber runs, and is not in a call of `with`.
    if unsafe { (*OWNER.get()).kernel.may_preempt_at_calls() } && guard.is_outermost {
        count_call(number, is_after);
    }
}

#[inline(never)]
fn count_call(number: u64, is_after: bool) {
    let due = with(|state| {
        let due = state.kernel.pass_call(Fiber::thread_id(), number, is_after, 0);
        offer_stack(&mut state.kernel);
        due
    });
    if let Some(preemption) = due.flatten() {
        preempt(preemption);
    }
}

/// Gives the kernel the stack of the calling thread, which has just passed a place, if it wants that.
#[inline]
pub(crate) fn offer_stack(kernel: &mut Kernel) {
    if kernel.notes_threads() && kernel.wants_stack(Fiber::thread_id()) {
        let addresses = stack().into_iter().filter_map(objects::in_file);
        let code = addresses.map(|address| (OWN_EXECUTABLE.into(), address)).collect();
        kernel.add_stack(Stack { code, ..Stack::default() });
    }
}

/// Lets the calling thread wait, unless it may hold a lock of the C library or of the panic hook. All nodes and the
/// simulation share those.
#[cold]
pub(crate) fn preempt(preemption: Preemption) {
    let waits = with(|state| {
        let frames = stack();
        let in_library = || frames.iter().map(|address| objects::is_in_c_library(*address));
        let start = in_library().rev().take(START).take_while(|is_in| *is_in).count();
        // The wrapper of a system call holds no lock.
        let allowed = start + usize::from(preemption.place.call().is_some());
        if std::thread::panicking() || in_library().filter(|is_in| *is_in).count() > allowed {
            return false;
        }
        spins::watch();
        if preemption.place.call().is_none() {
            state.breakpoints.iter_mut().for_each(Wanted::add_pauses);
        }
        state.kernel.preempt(preemption, frames.into_iter().filter_map(objects::in_file).collect());
        true
    });
    if waits == Some(true) {
        suspend();
    }
}

type Visit = extern "C" fn(*mut c_void, *mut c_void) -> c_int;

unsafe extern "C" {
    fn _Unwind_Backtrace(visit: Visit, argument: *mut c_void) -> c_int;
    fn _Unwind_GetIPInfo(context: *mut c_void, is_exact: *mut c_int) -> usize;
}

/// The address of the current instruction in each frame of the calling thread, the innermost first. The backtraces
/// of Rust take a lock, which a preempted thread may hold.
pub(crate) fn stack() -> Vec<usize> {
    extern "C" fn visit(context: *mut c_void, frames: *mut c_void) -> c_int {
        let mut is_exact = 0;
        // SAFETY: the unwinder passes its context, and the address of the list.
        unsafe {
            if let address @ 1.. = _Unwind_GetIPInfo(context, &mut is_exact) {
                (*frames.cast::<Vec<usize>>()).push(address - usize::from(is_exact == 0));
            }
        }
        0
    }
    let mut frames = Vec::<usize>::new();
    // SAFETY: the function gets the address of such a list.
    unsafe { _Unwind_Backtrace(visit, (&raw mut frames).cast()) };
    frames
}
