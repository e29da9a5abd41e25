//! The stub's code for x86-64. The folder of each processor has these public items.

mod assembly;
mod calls;
mod context;
mod gate;
mod keys;
mod vdso;
mod visitor;

pub use self::assembly::{after_copy, copy, sigreturn};
pub use self::calls::{EPOLL_EVENT, SIGNAL_FRAME, TRAP_CALL, shape};
use self::context::PROGRAM_FLAGS;
pub use self::visitor::is_running as has_visitor;
use crate::protocol::{FLAGS, Gates, Message, RIP, Registers, SIMULATOR, VECTORS};
use crate::turn::give_turn;
use crate::{Info, SIGALRM, SIGTRAP, own_turn};

const SINGLE_STEP: u64 = 0x100;

/// The start of `ucontext_t`.
#[repr(C)]
pub struct Context {
    header: [u64; 5],
    pub general: [u64; 18],
    segments: u64,
    exception: [u64; 2],
    unused: [u64; 2],
    vectors: *const u8,
}

impl Context {
    pub fn exception(&self) -> [u64; 2] {
        self.exception
    }

    pub fn save(&self, registers: &mut Registers) {
        registers.general = self.general;
        // SAFETY: The kernel has saved the vector registers there, with their size at offset 480.
        unsafe {
            let size = self.vectors.add(480).cast::<u32>().read() as usize;
            copy(registers.vectors.as_mut_ptr(), self.vectors, size.min(VECTORS));
        }
    }
}

/// Prepares the processor, at the start of the stub.
pub fn prepare() {
    context::detect();
    keys::detect();
}

pub fn gates() -> Gates {
    let [call, visitor] = [gate::call, visitor::park].map(|it| it as *const () as u64);
    Gates { call, visitor }
}

/// True if the simulator need not know of a signal.
pub fn absorbs(signal: i32, context: &mut Context) -> bool {
    // A single step into a system call ends with the report of that call.
    if signal == SIGTRAP && context.general[RIP] == gate::call as *const () as u64 {
        context.general[FLAGS] &= !SINGLE_STEP;
        return true;
    }
    // An alarm must not end a single step before its instruction.
    signal == SIGALRM && context.general[FLAGS] & SINGLE_STEP != 0
}

/// Sees a trap before its report. Returns unless it is that of a visitor.
pub fn take_trap(info: &Info, context: &mut Context) {
    if has_visitor() {
        visitor::send_home(info, context);
    }
}

/// Completes the saved registers of the program.
pub fn complete(registers: &mut Registers) {
    registers.general[FLAGS] &= PROGRAM_FLAGS;
    registers.storage = context::fs();
}

/// Lets the simulator continue.
pub fn pass_turn(message: &mut Message, has_failed: bool) {
    match core::mem::take(&mut message.home) {
        0 => give_turn(own_turn(), SIMULATOR),
        // SAFETY: The simulator has sent the address.
        home => unsafe { visitor::unpark(home as _, has_failed) },
    }
}

/// The processor notices changes of code by itself.
///
/// # Safety
///
/// The address is readable.
pub unsafe fn update_caches(_: u64) {}

/// Continues the program.
///
/// # Safety
///
/// The frames on the present stack are abandoned.
pub unsafe fn resume(registers: &mut Registers) -> ! {
    keys::lock();
    // SAFETY: As above.
    unsafe { context::resume(registers) }
}
