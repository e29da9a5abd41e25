//! The way of a thread to the state of its node, and back to the simulation.

use std::backtrace::Backtrace;
use std::cell::Cell;
use std::hint::black_box;
use std::panic::{AssertUnwindSafe, catch_unwind};

use stormglass_kernel::Kernel;

use crate::ends::{Ended, Panic};
use crate::fibers::fiber::Fiber;
use crate::node::guard::Guard;
use crate::node::state::{Inspection, OWNER, State};
use crate::system::switches::{UNDERLYING, is_simulated, return_inside};

thread_local! {
    /// A panic of the operating system during a call of this thread.
    pub(super) static IN_SYSTEM: Cell<Option<Panic>> = const { Cell::new(None) };
}

/// Gives the state of the calling thread's process to a function. Nothing if it belongs to none.
///
/// Meanwhile the thread counts as one of the simulation: its calls reach the real system. A panic of the function
/// ends the program, since it cannot unwind through the C function that the program has called.
#[inline]
pub(crate) fn with<T>(work: impl FnOnce(&mut State) -> T) -> Option<T> {
    // SAFETY: the thread is simulated.
    is_simulated().then(|| unsafe { within(&Guard::enter(), work) })
}

/// Like [`with`], for a thread that has a guard already.
///
/// # Safety
///
/// The calling thread [is simulated](is_simulated).
#[inline(always)]
pub(crate) unsafe fn within<T>(_: &Guard, work: impl FnOnce(&mut State) -> T) -> T {
    // SAFETY: the real thread under a running fiber is alive.
    let is_inside = unsafe { &(*UNDERLYING.get()).is_inside };
    set_before_next_call(is_inside, false);
    // SAFETY: the calling thread is the only one that runs, and cannot let others run before `work` ends.
    let state = unsafe { &mut *OWNER.get() };
    let Ok(done) = catch_unwind(AssertUnwindSafe(|| work(state))) else {
        end_after_panic_of_system()
    };
    set_before_next_call(is_inside, true);
    done
}

/// Writes a byte that Linux reads. The compiler assumes that `malloc` cannot see it.
#[inline]
fn set_before_next_call(selector: &Cell<bool>, value: bool) {
    // SAFETY: the pointer is that of a reference. The empty code keeps calls on their side of the write.
    unsafe {
        selector.as_ptr().write_volatile(value);
        std::arch::asm!("", options(nostack, preserves_flags));
    }
}

/// Asks the kernel of the calling thread's node, which must be a simulated one.
pub(crate) fn ask<T>(call: impl FnOnce(&mut Kernel) -> T) -> T {
    with(|state| call(&mut state.kernel)).expect("only simulated threads ask")
}

/// Returns to the simulation for ever, since the calling thread or its program has ended.
pub(crate) fn stop() -> ! {
    loop {
        suspend();
    }
}

/// Returns to the simulation until the calling thread, which belongs to a node, runs again.
#[inline(always)]
pub(crate) fn suspend() {
    debug_assert!(is_simulated(), "no reference to the state exists");
    let _guard = Guard::enter();
    let panicking = u32::from(std::thread::panicking());
    // SAFETY: the fiber runs, and is not in a call of `with`.
    unsafe {
        let state = OWNER.get();
        (*state).panicking += panicking;
        Fiber::suspend();
        if (*state).inspection.is_some() {
            inspect();
        }
        (*state).panicking -= panicking;
    }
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

/// Ends the program, since the operating system has panicked during a call of this thread.
pub(crate) fn end_after_panic_of_system() -> ! {
    return_inside();
    let panic = IN_SYSTEM.take().unwrap_or_else(|| Panic {
        place: file!().to_owned(),
        message: "the operating system has panicked".to_owned(),
    });
    with(|state| state.end(Ended::Panicked(panic)));
    stop()
}
