//! Moves the simulator's thread to another process, and takes it back.

use std::arch::naked_asm;
use std::mem::offset_of;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::{AcqRel, Acquire, Relaxed};

use libc::{SYS_futex, SYS_getpid, SYS_kill, SYS_waitid};

use super::context::resume;
use crate::protocol::{Home, SLEEPER, STUB};
use crate::real::PATIENCE;
use crate::real::system::system_call;
use crate::real::turn::give_turn;

/// Parks the thread and gives a stub the turn. Usually returns in that stub's process. False if that has died.
///
/// # Safety
///
/// The stub's message names `home`, and the caller has written to it since its last travel. Each address of the
/// simulator is either unmapped in that process, or shows the same memory. `stack` is the top of an unused stack.
#[unsafe(naked)]
pub(super) unsafe extern "C" fn travel(
    home: *mut Home,
    turn: &AtomicU32,
    gate: u64,
    stack: *mut u8,
) -> bool {
    naked_asm!(
        ".irp register, rbx, rbp, r12, r13, r14, r15",
        "push \\register",
        ".endr",
        "mov [rdi + {stack}], rsp",
        "lea rax, [rip + 3f]",
        "mov [rdi + {next}], rax",
        // No page ends between the test and the jump, so no fault sends the thread home there.
        ".p2align 4",
        "test byte ptr [rdi + {turn}], {away}",
        "jz 2f",
        "jmp rdx",
        "2:",
        "mov rbx, rdi",
        "mov rsp, rcx",
        "call {wait}",
        "mov rsp, [rbx + {stack}]",
        "3:",
        ".irp register, r15, r14, r13, r12, rbp, rbx",
        "pop \\register",
        ".endr",
        "ret",
        turn = const offset_of!(Home, turn),
        stack = const offset_of!(Home, stack),
        next = const offset_of!(Home, next),
        away = const STUB,
        wait = sym wait,
    )
}

/// Sends the thread off, and waits for it. Returns only if it is parked then.
///
/// The thread runs meanwhile, so this must not use its heap or its thread-local storage, not even `errno`.
unsafe extern "C" fn wait(home: *mut Home, first: &AtomicU32) -> bool {
    // SAFETY: The page stays mapped while the thread is away.
    let (turn, is_parked, process) =
        unsafe { (&(*home).turn, &(*home).is_parked, &(*home).process) };
    is_parked.store(true, Relaxed);
    turn.store(STUB, Relaxed);
    give_turn(first, STUB);
    while turn.load(Acquire) & STUB != 0 {
        let _ = turn.compare_exchange(STUB, STUB | SLEEPER, AcqRel, Acquire);
        let (value, timeout) = ((STUB | SLEEPER).into(), PATIENCE);
        let arguments = [turn.as_ptr() as u64, 0, value, &raw const timeout as u64];
        // SAFETY: FUTEX_WAIT only reads.
        let result = unsafe { system_call(SYS_futex as u64, arguments) };
        if matches!(-result as i32, libc::ETIMEDOUT | libc::EINTR)
            && has_died(process.load(Relaxed).into())
            && turn.swap(0, AcqRel) & STUB != 0
        {
            if !is_parked.load(Relaxed) {
                die();
            }
            return false;
        }
    }
    // SAFETY: A stub has saved all registers of the thread.
    is_parked.load(Relaxed) || unsafe { resume(&mut (*home).registers) }
}

/// Leaves a child unreaped. Any other process is the child of a snapshot, which reaps it at once.
fn has_died(process: u64) -> bool {
    let options = (libc::WEXITED | libc::WNOHANG | libc::WNOWAIT) as u64;
    let mut info = [0_i32; 32];
    let arguments = [libc::P_PID.into(), process, info.as_mut_ptr() as u64, options];
    // SAFETY: The array has the size of `siginfo_t`, and signal 0 has no effect.
    unsafe {
        system_call(SYS_waitid as u64, arguments);
        info[0] != 0 || system_call(SYS_kill as u64, [process, 0]) < 0
    }
}

/// Ends this process, whose thread was killed with another one.
fn die() {
    // SAFETY: The calls touch no memory.
    unsafe {
        let own = system_call(SYS_getpid as u64, []) as u64;
        system_call(SYS_kill as u64, [own, libc::SIGKILL as u64]);
    }
}
