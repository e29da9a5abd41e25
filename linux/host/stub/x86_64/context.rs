//! Passes a thread from one process to another. Both the stub and the simulator have this code.

use core::arch::asm;
use core::mem::offset_of;
use core::sync::atomic::AtomicU64;
use core::sync::atomic::Ordering::Relaxed;

use crate::protocol::{FLAGS, Registers, VECTOR_PARTS};

/// The flags that a program can change, and those that are always set.
pub(crate) const PROGRAM_FLAGS: u64 = 0x24_0fd7;

/// The parts of the vector registers that this processor has.
pub(crate) static PARTS: AtomicU64 = AtomicU64::new(0);

/// Finds out which vector registers exist.
pub(crate) fn detect() {
    let parts: u32;
    // SAFETY: The simulator has checked that the processor has XSAVE.
    unsafe { asm!("xgetbv", in("ecx") 0, out("eax") parts, out("edx") _, options(nomem, nostack)) };
    PARTS.store(u64::from(parts) & VECTOR_PARTS, Relaxed);
}

pub(crate) fn fs() -> u64 {
    let base;
    // SAFETY: The simulator has checked that the instruction is enabled.
    unsafe { asm!("rdfsbase {}", out(reg) base, options(nomem, nostack)) };
    base
}

/// Continues a thread. This is several times as fast as `sigreturn`.
///
/// # Safety
///
/// The frames on the present stack are abandoned.
pub(crate) unsafe fn resume(registers: &mut Registers) -> ! {
    // The registers may come from a signal frame of the program. Reserved bits would cause a fault.
    let parts = PARTS.load(Relaxed);
    let (words, _) = registers.vectors.as_chunks_mut::<8>();
    words[64] = (u64::from_le_bytes(words[64]) & parts).to_le_bytes();
    words[65..72].fill([0; 8]);
    words[3][2..4].fill(0);
    registers.general[FLAGS] &= PROGRAM_FLAGS;
    // SAFETY: The registers are aligned for XRSTOR. 0x2b and 0x33 are the segments of 64-bit programs.
    unsafe {
        asm!(
            "xrstor64 [rdi]",
            "wrfsbase rsi",
            "add rdi, {general}",
            "push 0x2b",
            "push qword ptr [rdi + 8 * 15]",
            "push qword ptr [rdi + 8 * 17]",
            "push 0x33",
            "push qword ptr [rdi + 8 * 16]",
            "mov r8, [rdi]",
            "mov r9, [rdi + 8]",
            "mov r10, [rdi + 8 * 2]",
            "mov r11, [rdi + 8 * 3]",
            "mov r12, [rdi + 8 * 4]",
            "mov r13, [rdi + 8 * 5]",
            "mov r14, [rdi + 8 * 6]",
            "mov r15, [rdi + 8 * 7]",
            "mov rsi, [rdi + 8 * 9]",
            "mov rbp, [rdi + 8 * 10]",
            "mov rbx, [rdi + 8 * 11]",
            "mov rdx, [rdi + 8 * 12]",
            "mov rax, [rdi + 8 * 13]",
            "mov rcx, [rdi + 8 * 14]",
            "mov rdi, [rdi + 8 * 8]",
            // After a system call, RCX has the next address, and a jump is much faster. A single step would begin too early.
            "cmp rcx, [rsp]",
            "jne 2f",
            "test dword ptr [rsp + 16], 0x100",
            "jnz 2f",
            "add rsp, 16",
            "popfq",
            "pop rsp",
            "jmp rcx",
            "2:",
            "iretq",
            general = const offset_of!(Registers, general),
            in("rsi") registers.storage,
            in("rdi") registers,
            in("rax") parts,
            in("rdx") 0,
            options(noreturn),
        )
    }
}
