//! The stub's assembly code.

use core::arch::{global_asm, naked_asm};

global_asm!(
    ".globl _start, memcpy, memset, copy_bytes, copy_singly, copy_end",
    ".hidden memcpy, memset, copy_bytes, copy_singly, copy_end",
    ".p2align 2",
    "_start:",
    "ldr x0, [sp, 16]",
    "adrp x1, {stack} + {half}",
    "add x1, x1, :lo12:{stack} + {half}",
    "mov sp, x1",
    "bl {main}",
    // The compiler calls these two.
    "memset:",
    "mov x3, x0",
    "dup v0.16b, w1",
    "2:",
    "cmp x2, 16",
    "b.lo 3f",
    "str q0, [x3], 16",
    "sub x2, x2, 16",
    "b 2b",
    "3:",
    "cbz x2, 4f",
    "strb w1, [x3], 1",
    "sub x2, x2, 1",
    "b 3b",
    "4:",
    "ret",
    "memcpy:",
    "mov x5, x0",
    "mov x6, x30",
    "bl copy_bytes",
    "mov x0, x5",
    "ret x6",
    "copy_bytes:",
    "cmp x2, 32",
    "b.lo copy_singly",
    "ldp q0, q1, [x1]",
    "stp q0, q1, [x0]",
    "add x0, x0, 32",
    "add x1, x1, 32",
    "sub x2, x2, 32",
    "b copy_bytes",
    "copy_singly:",
    "cbz x2, copy_end",
    "ldrb w3, [x1], 1",
    "strb w3, [x0], 1",
    "sub x2, x2, 1",
    "b copy_singly",
    "copy_end:",
    "mov x0, x2",
    "ret",
    stack = sym crate::STACK,
    half = const crate::STACK_SIZE / 2,
    main = sym crate::main,
);

unsafe extern "C" {
    /// Copies bytes until it meets a fault. Returns the number of those that are left.
    #[link_name = "copy_bytes"]
    pub fn copy(to: *mut u8, from: *const u8, length: usize) -> usize;
    fn copy_singly();
    fn copy_end();
}

/// The address at which the stub continues after a fault, if that occurred in [`copy`]. Single bytes find the exact end.
pub fn after_copy(address: u64) -> Option<u64> {
    let labels = [copy as *const (), copy_singly as *const (), copy_end as *const ()];
    let [start, singly, end] = labels.map(|it| it as u64);
    (start..end).contains(&address).then_some(if address < singly { singly } else { end })
}

/// The return address of the signal handler.
#[unsafe(naked)]
pub extern "C" fn sigreturn() {
    naked_asm!("mov x8, 139", "svc 0")
}
