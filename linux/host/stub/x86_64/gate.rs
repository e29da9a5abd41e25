//! The entry for system calls that jump to the stub. It reports them exactly as the handler of `SIGSYS` does.

use core::arch::naked_asm;
use core::mem::offset_of;

use super::context::PARTS;
use crate::protocol::{ARCHITECTURE, CHANNEL, Channel, RIP, Registers, Trap};

/// RCX has the address after the call, and R11 is free. The program's stack stays untouched.
#[unsafe(naked)]
pub extern "C" fn call() {
    naked_asm!(
        "movabs r11, {general}",
        "mov [r11 + 8 * 15], rsp",
        "lea rsp, [rip + {stack} + {half}]",
        "mov [r11], r8",
        "mov [r11 + 8], r9",
        "mov [r11 + 8 * 2], r10",
        "mov [r11 + 8 * 4], r12",
        "mov [r11 + 8 * 5], r13",
        "mov [r11 + 8 * 6], r14",
        "mov [r11 + 8 * 7], r15",
        "mov [r11 + 8 * 8], rdi",
        "mov [r11 + 8 * 9], rsi",
        "mov [r11 + 8 * 10], rbp",
        "mov [r11 + 8 * 11], rbx",
        "mov [r11 + 8 * 12], rdx",
        "mov [r11 + 8 * 13], rax",
        "mov [r11 + 8 * 14], rcx",
        "mov [r11 + 8 * 16], rcx",
        // `SYSCALL` copies the flags to R11.
        "pushfq",
        "pop rax",
        "mov [r11 + 8 * 3], rax",
        "mov [r11 + 8 * 17], rax",
        "mov rax, [rip + {parts}]",
        "xor edx, edx",
        "xsave64 [r11 - {vectors}]",
        // Compiled code expects the default direction and rounding, and is slow while AVX is in use.
        "cld",
        "mov dword ptr [rsp], 0x1f80",
        "ldmxcsr [rsp]",
        "test al, 4",
        "jz 2f",
        "vzeroupper",
        "2:",
        "call {report}",
        general = const CHANNEL + offset_of!(Channel, message.registers.general) as u64,
        vectors = const offset_of!(Registers, general),
        stack = sym crate::STACK,
        half = const crate::STACK_SIZE / 2,
        parts = sym PARTS,
        report = sym report,
    )
}

extern "C" fn report() -> ! {
    const SYS_USER_DISPATCH: i32 = 2;
    // SAFETY: The stub has the turn while the program runs.
    let message = unsafe { &mut (*(CHANNEL as *mut Channel)).message };
    message.trap = Trap {
        signal: crate::SIGSYS,
        code: SYS_USER_DISPATCH,
        address: message.registers.general[RIP],
        architecture: ARCHITECTURE,
        exception: [0; 2],
    };
    crate::report(message)
}
