//! Runs the handlers of simulated signals, on the fiber of their thread.

use std::arch::naked_asm;
use std::ffi::{c_int, c_void};

use stormglass_kernel::Delivery;

use crate::fibers::fiber::Fiber;
use crate::node::access::{ask, stop};

/// Runs the handlers that the calling thread must run before it continues.
pub(crate) fn handle_pending() {
    if let Some(delivery) = take() {
        handle(&delivery);
    }
}

/// The next of these handlers. The box keeps common calls from copying its room.
#[cold]
pub(crate) fn take() -> Option<Box<Delivery>> {
    let thread = Fiber::thread_id();
    ask(|kernel| kernel.take_signal(thread).map(Box::new))
}

/// Runs a handler, and those of further signals. As on Linux, each that is not blocked interrupts the one before
/// at its start.
#[cold]
pub(crate) fn handle(first: &Delivery) {
    let (thread, mut begun) = (Fiber::thread_id(), vec![*first]);
    loop {
        begun.extend(std::iter::from_fn(|| ask(|kernel| kernel.take_signal(thread))));
        let Some(delivery) = begun.pop() else { return };
        let mask = run(&delivery);
        let has_ended = ask(|kernel| {
            kernel.return_from_signal(thread, mask);
            kernel.has_ended(thread)
        });
        if has_ended {
            stop();
        }
    }
}

/// Calls a handler. Returns the mask to restore, which the handler may change.
fn run(delivery: &Delivery) -> u64 {
    let stack = delivery.alternate_stack;
    let wants_stack = delivery.flags & libc::SA_ONSTACK as u64 != 0 && stack.size > 0;
    let is_on_stack = stack.contains(&raw const stack as u64);
    let top = if wants_stack && !is_on_stack { stack.address + stack.size } else { 0 };
    // SAFETY: both structures consist of numbers, and a set of signals begins with the 64 that Linux has. The
    // program has set the handler and the stack.
    unsafe {
        let mut info: libc::siginfo_t = std::mem::transmute(delivery.info);
        let mut context: libc::ucontext_t = std::mem::zeroed();
        let context = &raw mut context;
        let mask = (&raw mut (*context).uc_sigmask).cast::<u64>();
        mask.write(delivery.mask);
        call_on(delivery.signal, &mut info, context.cast(), delivery.handler, top);
        mask.read()
    }
}

/// Calls a handler on the stack with this top, or on the present one if that is 0.
///
/// # Safety
///
/// The handler takes these arguments, and nothing else uses the stack.
#[unsafe(naked)]
unsafe extern "C-unwind" fn call_on(
    signal: c_int,
    info: *mut libc::siginfo_t,
    context: *mut c_void,
    handler: u64,
    top: u64,
) {
    naked_asm!(
        ".cfi_startproc",
        "push rbp",
        ".cfi_def_cfa_offset 16",
        ".cfi_offset rbp, -16",
        "mov rbp, rsp",
        ".cfi_def_cfa_register rbp",
        "and r8, -16",
        "cmovnz rsp, r8",
        "call rcx",
        "leave",
        ".cfi_def_cfa rsp, 8",
        "ret",
        ".cfi_endproc",
    )
}
