//! The stub's code for ARM64. The folder of each processor has these public items.

mod assembly;
mod calls;
mod vdso;

use core::arch::asm;
use core::sync::atomic::AtomicU64;
use core::sync::atomic::Ordering::Relaxed;

pub use self::assembly::{after_copy, copy, sigreturn};
pub use self::calls::{EPOLL_EVENT, SIGNAL_FRAME, TRAP_CALL, shape};
pub use crate::protocol::Context;
use crate::protocol::{
    FLAGS, Frame, Gates, MOST_RECORDS, Message, PROGRAM_FLAGS, Registers, SIMULATOR, syndrome,
};
use crate::system::{PRCTL, system_call};
use crate::turn::give_turn;
use crate::{Info, SIGSYS, STACK, STACK_SIZE, exit, own_turn};

/// The flag that lets loads overtake stores. Linux chooses it, and code is slower without it.
const SSBS: u64 = 1 << 12;
/// Its value at the last trap. Linux sets it for a new process by default.
static SPECULATION: AtomicU64 = AtomicU64::new(SSBS);

impl Context {
    fn records(&self) -> &[u8] {
        let end = (&raw const *self).addr() + size_of::<Context>();
        // SAFETY: The stub only has contexts from Linux, which puts the records after them.
        unsafe { core::slice::from_raw_parts(end as *const u8, MOST_RECORDS) }
    }

    pub fn exception(&self) -> [u64; 2] {
        [syndrome(self.records()), 0]
    }

    pub fn save(&self, registers: &mut Registers) {
        registers.general = self.general;
        registers.read_records(self.records()).unwrap_or_else(|| exit());
    }
}

/// Prepares the processor, at the start of the stub. Each call fails on a computer without the feature.
pub fn prepare() {
    let (set_counter, trap) = (26, 2);
    let (set_vector_length, set_enabled_keys, all_keys) = (50, 60, 15);
    // SAFETY: The calls touch no memory, and the stack has no signed address.
    unsafe {
        // Before Linux 6.12, only the instructions that the simulator has replaced trap.
        system_call(PRCTL, [set_counter, trap]);
        // The keys of pointer authentication are random.
        system_call(PRCTL, [set_enabled_keys, all_keys, 0]);
        system_call(PRCTL, [set_vector_length, 16]);
    }
}

pub fn gates() -> Gates {
    Gates
}

pub fn has_visitor() -> bool {
    false
}

/// True if the simulator need not know of a signal.
pub fn absorbs(_: i32, _: &mut Context) -> bool {
    false
}

/// Sees a trap before its report.
pub fn take_trap(info: &Info, context: &mut Context) {
    SPECULATION.store(context.general[FLAGS] & SSBS, Relaxed);
    if info.signal == SIGSYS {
        calls::restore(info, &mut context.general);
    }
}

/// Completes the saved registers of the program.
pub fn complete(registers: &mut Registers) {
    registers.general[FLAGS] &= PROGRAM_FLAGS;
    // SAFETY: Each program may read the register.
    unsafe { asm!("mrs {}, tpidr_el0", out(reg) registers.storage, options(nomem, nostack)) };
}

/// Lets the simulator continue.
pub fn pass_turn(_: &mut Message, _: bool) {
    give_turn(own_turn(), SIMULATOR);
}

/// Lets the processor see a changed instruction.
///
/// # Safety
///
/// The address is readable.
pub unsafe fn update_caches(address: u64) {
    // SAFETY: As above.
    unsafe {
        asm!("dc cvau, {0}", "dsb ish", "ic ivau, {0}", "dsb ish", "isb", in(reg) address, options(nostack));
    }
}

/// Continues the program. Only Linux can set the program counter together with all other registers.
///
/// # Safety
///
/// The frames on the present stack are abandoned.
pub unsafe fn resume(registers: &mut Registers) -> ! {
    let mut general = registers.general;
    general[FLAGS] = general[FLAGS] & PROGRAM_FLAGS | SPECULATION.load(Relaxed);
    let stack = [&raw mut STACK as u64, 0, STACK_SIZE as u64];
    let context =
        Context { flags: 0, link: 0, stack, mask: 0, unused: [0; 16], fault_address: 0, general };
    let frame = Frame { info: [0; 128], context, records: registers.records(0) };
    // SAFETY: The frame has the layout of Linux. A signal's frame would lie below it.
    unsafe {
        asm!(
            "msr tpidr_el0, {storage}",
            "mov sp, {frame}",
            "b {sigreturn}",
            storage = in(reg) registers.storage,
            frame = in(reg) &raw const frame,
            sigreturn = sym sigreturn,
            options(noreturn),
        )
    }
}
