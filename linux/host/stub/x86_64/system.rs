//! The system calls of x86-64.

use core::arch::asm;

pub(crate) const WRITE: u64 = 1;
pub(crate) const CLOSE: u64 = 3;
pub(crate) const MMAP: u64 = 9;
pub(crate) const SIGACTION: u64 = 13;
pub(crate) const SIGPROCMASK: u64 = 14;
pub(crate) const NANOSLEEP: u64 = 35;
pub(crate) const CLONE: u64 = 56;
pub(crate) const GETPPID: u64 = 110;
pub(crate) const SIGALTSTACK: u64 = 131;
pub(crate) const PRCTL: u64 = 157;
pub(crate) const FUTEX: u64 = 202;
pub(crate) const EXIT_GROUP: u64 = 231;
pub(crate) const OPENAT: u64 = 257;
pub(crate) const SECCOMP: u64 = 317;

/// # Safety
///
/// The call must not break the memory of the caller.
pub(crate) unsafe fn system_call<const N: usize>(number: u64, arguments: [u64; N]) -> i64 {
    let argument = |index| arguments.get(index).copied().unwrap_or(0);
    let result;
    // SAFETY: The caller answers for the effects of the call.
    unsafe {
        asm!(
            "syscall",
            inlateout("rax") number => result,
            in("rdi") argument(0), in("rsi") argument(1), in("rdx") argument(2),
            in("r10") argument(3), in("r8") argument(4), in("r9") argument(5),
            out("rcx") _, out("r11") _,
            options(nostack),
        );
    }
    result
}

/// Raises `SIGILL`.
pub(crate) fn crash() -> ! {
    // SAFETY: The instruction has no other effect.
    unsafe { asm!("ud2", options(noreturn)) }
}

/// The first instructions of an executable. They call a function with the number of words and the first argument.
macro_rules! start {
    ($main:path) => {
        core::arch::naked_asm!("mov rdi, [rsp]", "mov rsi, [rsp + 16]", "call {}", sym $main)
    };
}
pub(crate) use start;
