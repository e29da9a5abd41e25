//! The switch from one fiber to another.

use std::arch::naked_asm;
use std::mem::offset_of;

use libc::{c_int, greg_t};

use crate::system::glibc::WRITES_BASE;
use crate::system::linux::stormglass_exempt_call;

/// The place at which a suspended fiber continues.
#[derive(Clone, Copy)]
#[repr(C)]
pub(crate) struct Context {
    /// The stack pointer. The registers that a function preserves lie above it.
    pub(super) stack: usize,
    /// Address of the thread-local storage: the base of the segment FS.
    pub(super) local: usize,
}

/// Saves the current context, and continues another one.
///
/// # Safety
///
/// `to` must be a saved context that nothing else continues.
#[unsafe(naked)]
pub(crate) unsafe extern "C" fn switch(from: *mut Context, to: *const Context) {
    naked_asm!(
        "push rbp",
        "push rbx",
        "push r12",
        "push r13",
        "push r14",
        "push r15",
        "mov [rdi + {stack}], rsp",
        "mov rsp, [rsi + {stack}]",
        "mov rsi, [rsi + {local}]",
        "cmp byte ptr [rip + {writes_base}], 0",
        "je 2f",
        "wrfsbase rsi",
        "jmp 3f",
        "2:",
        // arch_prctl(ARCH_SET_FS, rsi)
        "mov edi, 0x1002",
        "mov eax, 158",
        "call {exempt}",
        "3:",
        "pop r15",
        "pop r14",
        "pop r13",
        "pop r12",
        "pop rbx",
        "pop rbp",
        "ret",
        stack = const offset_of!(Context, stack),
        local = const offset_of!(Context, local),
        writes_base = sym WRITES_BASE,
        exempt = sym stormglass_exempt_call,
    )
}

/// Returns from `clone` as a new thread does. The first [`switch`] to a fiber leads here.
#[unsafe(naked)]
unsafe extern "C" fn return_from_clone() {
    naked_asm!(
        "pop rdi",
        "pop rsi",
        "pop rdx",
        "pop r10",
        "pop r8",
        "pop r9",
        "xor eax, eax",
        "ret"
    )
}

impl Context {
    /// The context in which a new thread returns from the call with these registers.
    ///
    /// # Safety
    ///
    /// Nothing uses the memory below the stack pointer.
    pub(super) unsafe fn after_clone(registers: &[greg_t], stack: usize, local: usize) -> Context {
        use libc::{REG_R8, REG_R9, REG_R10, REG_RDI, REG_RDX, REG_RIP, REG_RSI};
        use libc::{REG_R12, REG_R13, REG_R14, REG_R15, REG_RBP, REG_RBX};
        let value = |register: c_int| registers[register as usize];
        let frame = [
            &[REG_R15, REG_R14, REG_R13, REG_R12, REG_RBX, REG_RBP].map(value)[..],
            &[return_from_clone as *const () as greg_t],
            &[REG_RDI, REG_RSI, REG_RDX, REG_R10, REG_R8, REG_R9, REG_RIP].map(value),
        ];
        let mut stack = stack as *mut greg_t;
        for word in frame.into_iter().flatten().rev() {
            // SAFETY: the caller's.
            unsafe {
                stack = stack.sub(1);
                stack.write(*word);
            }
        }
        Context { stack: stack as usize, local }
    }
}
