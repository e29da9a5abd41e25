//! The system calls of ARM64.

use core::arch::asm;

pub(crate) const OPENAT: u64 = 56;
pub(crate) const CLOSE: u64 = 57;
pub(crate) const WRITE: u64 = 64;
pub(crate) const EXIT_GROUP: u64 = 94;
pub(crate) const FUTEX: u64 = 98;
pub(crate) const NANOSLEEP: u64 = 101;
pub(crate) const SIGALTSTACK: u64 = 132;
pub(crate) const SIGACTION: u64 = 134;
pub(crate) const SIGPROCMASK: u64 = 135;
pub(crate) const PRCTL: u64 = 167;
pub(crate) const GETPPID: u64 = 173;
pub(crate) const CLONE: u64 = 220;
pub(crate) const MMAP: u64 = 222;
pub(crate) const SECCOMP: u64 = 277;

/// # Safety
///
/// The call must not break the memory of the caller.
pub(crate) unsafe fn system_call<const N: usize>(number: u64, arguments: [u64; N]) -> i64 {
    let argument = |index| arguments.get(index).copied().unwrap_or(0);
    let result;
    // SAFETY: The caller answers for the effects of the call.
    unsafe {
        asm!(
            "svc 0",
            in("x8") number,
            inlateout("x0") argument(0) => result, in("x1") argument(1), in("x2") argument(2),
            in("x3") argument(3), in("x4") argument(4), in("x5") argument(5),
            options(nostack),
        );
    }
    result
}

/// Raises `SIGILL`.
pub(crate) fn crash() -> ! {
    // SAFETY: The instruction has no other effect.
    unsafe { asm!("udf 0", options(noreturn)) }
}

/// The first instructions of an executable. They call a function with the number of words and the first argument.
macro_rules! start {
    ($main:path) => {
        core::arch::naked_asm!("ldr x0, [sp]", "ldr x1, [sp, 16]", "bl {}", sym $main)
    };
}
pub(crate) use start;
