//! Calls and signals of the real Linux. Only the few instructions in this file are exempt from syscall user dispatch.

use std::arch::{asm, global_asm};
use std::ffi::c_void;

use libc::{c_int, siginfo_t};
use stormglass_kernel::calls::Sysno;
use stormglass_kernel::{Errno, Result};

/// Size of a page of memory.
pub(crate) const PAGE: usize = 4096;

const SA_RESTORER: c_int = 0x0400_0000;

// Unwinders know the return from a handler by its bytes, and gdb also by the word in its name.
global_asm!(
    ".pushsection .text.stormglass_exempt, \"ax\", @progbits",
    ".globl stormglass_exempt_call, stormglass_sigaction_return, stormglass_exempt_end",
    ".hidden stormglass_exempt_call, stormglass_sigaction_return, stormglass_exempt_end",
    "stormglass_exempt_call:",
    "syscall",
    "ret",
    "nop",
    "stormglass_sigaction_return:",
    ".byte 0x48, 0xc7, 0xc0, 15, 0, 0, 0",
    "syscall",
    "ud2",
    "stormglass_exempt_end:",
    "ud2",
    ".popsection",
);

unsafe extern "C" {
    /// The instruction `syscall`, and a return.
    pub(crate) fn stormglass_exempt_call();
    pub(crate) fn stormglass_sigaction_return();
    pub(crate) fn stormglass_exempt_end();
}

pub(crate) fn address_of(code: unsafe extern "C" fn()) -> u64 {
    code as *const () as u64
}

/// Makes a call of the real system, even on a thread of a node. It does not change `errno`.
///
/// # Safety
///
/// As for the call.
pub(crate) unsafe fn on_linux<const N: usize>(call: Sysno, given: [u64; N]) -> Result<u64> {
    let mut arguments = [0; 6];
    arguments[..N].copy_from_slice(&given);
    let value: i64;
    // SAFETY: the caller's.
    unsafe {
        asm!(
            "call {}",
            sym stormglass_exempt_call,
            inout("rax") i64::from(call.id()) => value,
            in("rdi") arguments[0],
            in("rsi") arguments[1],
            in("rdx") arguments[2],
            in("r10") arguments[3],
            in("r8") arguments[4],
            in("r9") arguments[5],
            out("rcx") _,
            out("r11") _,
        );
    }
    if is_error(value) { Err(Errno(-value as i32)) } else { Ok(value as u64) }
}

/// True if a call that returns this value has failed. The value is then the negated number of the error.
pub(crate) fn is_error(value: i64) -> bool {
    (-4095..0).contains(&value)
}

/// The value that a call with this result returns.
pub(crate) fn value_of(result: Result<u64>) -> i64 {
    result.map_or_else(|Errno(number)| -i64::from(number), |value| value as i64)
}

pub(crate) type Handler = extern "C-unwind" fn(c_int, *mut siginfo_t, *mut c_void);

/// The argument of `rt_sigaction(2)`: handler, flags, restorer and mask.
pub(crate) type Action = [u64; 4];

/// Lets the real thread receive a signal.
pub(crate) fn unblock(signal: c_int) {
    let set: u64 = 1 << (signal - 1);
    let arguments = [libc::SIG_UNBLOCK as u64, &raw const set as u64, 0, 8];
    // SAFETY: the set has 8 bytes.
    let _ = unsafe { on_linux(Sysno::rt_sigprocmask, arguments) };
}

/// Returns the earlier action.
pub(crate) fn set_action(signal: c_int, handler: usize, flags: c_int) -> Action {
    // The alternate stack is small and serves all fibers, so the timer of spins must not interrupt its handlers.
    let mask = u64::from(flags & libc::SA_ONSTACK != 0) << (libc::SIGVTALRM - 1);
    let flags = (flags | libc::SA_SIGINFO | SA_RESTORER) as u64;
    let action: Action = [handler as u64, flags, address_of(stormglass_sigaction_return), mask];
    let mut earlier = Action::default();
    let arguments = [signal as u64, &raw const action as u64, &raw mut earlier as u64, 8];
    // SAFETY: the handlers of this crate have the type that SA_SIGINFO asks for.
    let _ = unsafe { on_linux(Sysno::rt_sigaction, arguments) };
    earlier
}

/// Ends the real process as a signal without a handler does.
pub(crate) fn die_of(signal: c_int) {
    set_action(signal, libc::SIG_DFL, 0);
    // SAFETY: these calls take no addresses.
    let _ = unsafe {
        on_linux(Sysno::gettid, []).and_then(|own| on_linux(Sysno::tkill, [own, signal as u64]))
    };
}
