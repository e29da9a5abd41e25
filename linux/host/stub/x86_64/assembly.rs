//! The stub's assembly code.

use core::arch::{global_asm, naked_asm};

global_asm!(
    ".globl _start, memcpy, memset, copy_bytes, copy_instruction",
    ".hidden memcpy, memset, copy_bytes, copy_instruction",
    "_start:",
    "mov rdi, [rsp + 16]",
    "lea rsp, [rip + {stack} + {half}]",
    "call {main}",
    // The compiler calls these two.
    "memcpy:",
    "mov rax, rdi",
    "mov rcx, rdx",
    "rep movsb",
    "ret",
    "memset:",
    "mov r8, rdi",
    "mov eax, esi",
    "mov rcx, rdx",
    "rep stosb",
    "mov rax, r8",
    "ret",
    "copy_bytes:",
    "mov rcx, rdx",
    "copy_instruction:",
    "rep movsb",
    "mov rax, rcx",
    "ret",
    stack = sym crate::STACK,
    half = const crate::STACK_SIZE / 2,
    main = sym crate::main,
);

unsafe extern "C" {
    /// Copies bytes until it meets a fault. Returns the number of those that are left.
    #[link_name = "copy_bytes"]
    pub fn copy(to: *mut u8, from: *const u8, length: usize) -> usize;
    fn copy_instruction();
}

/// The address at which the stub continues after a fault, if that occurred in [`copy`].
pub fn after_copy(address: u64) -> Option<u64> {
    (address == copy_instruction as *const () as u64).then_some(address + 2)
}

/// The return address of the signal handler.
#[unsafe(naked)]
pub extern "C" fn sigreturn() {
    naked_asm!("mov eax, 15", "syscall")
}
