//! Runs the simulator's thread in this process. `src/processor/x86_64/visits` describes such a visit.

use core::arch::{asm, naked_asm};
use core::sync::atomic::Ordering::Relaxed;
use core::sync::atomic::{AtomicPtr, AtomicU32};

use super::{Context, keys};
use crate::protocol::{CHANNEL, Channel, Home, RIP, SIMULATOR, STUB};
use crate::turn::give_turn;
use crate::{Info, SIGSEGV, SIGSYS, own_turn, serve};

/// Null unless the simulator's code runs here.
static HOME: AtomicPtr<Home> = AtomicPtr::new(core::ptr::null_mut());

pub fn is_running() -> bool {
    !HOME.load(Relaxed).is_null()
}

/// Continues the parked thread of the simulator. After a failed command, which may have concerned its memory, it
/// continues at home.
///
/// # Safety
///
/// The simulator has sent this address with its commands.
pub unsafe fn unpark(home: *mut Home, has_failed: bool) -> ! {
    own_turn().store(SIMULATOR, Relaxed);
    keys::unlock();
    // SAFETY: The thread is in no other process, and has left its other registers on its stack.
    unsafe {
        if has_failed {
            give_turn(&(*home).turn, SIMULATOR);
            serve();
        }
        (*home).is_parked.store(false, Relaxed);
        HOME.store(home, Relaxed);
        asm!(
            "wrfsbase {fs}",
            "mov rsp, {stack}",
            "jmp {next}",
            fs = in(reg) (*home).registers.storage,
            stack = in(reg) (*home).stack,
            next = in(reg) (*home).next,
            in("eax") 1,
            options(noreturn),
        )
    }
}

/// The simulator's thread jumps here with the arguments of [`pass_on`], when it has commands for any stub.
#[unsafe(naked)]
pub extern "C" fn park() {
    naked_asm!(
        "lea rsp, [rip + {stack} + {half}]",
        "call {pass_on}",
        stack = sym crate::STACK,
        half = const crate::STACK_SIZE / 2,
        pass_on = sym pass_on,
    )
}

/// If the turn is this stub's own, no process sleeps or wakes.
extern "C" fn pass_on(home: *mut Home, turn: &AtomicU32) -> ! {
    HOME.store(core::ptr::null_mut(), Relaxed);
    // SAFETY: The page is mapped during a visit.
    unsafe { (*home).is_parked.store(true, Relaxed) };
    give_turn(turn, STUB);
    serve()
}

/// Lets the simulator's own process repeat the instruction that has trapped.
pub fn send_home(info: &Info, context: &Context) -> ! {
    let home = HOME.swap(core::ptr::null_mut(), Relaxed);
    keys::unlock();
    // SAFETY: The page is mapped during a visit, and the registers belong to the process that has the thread.
    unsafe {
        context.save(&mut (*home).registers);
        match info.signal {
            SIGSYS => (*home).registers.general[RIP] -= 2,
            SIGSEGV => (*(CHANNEL as *const Channel)).missed.store(info.address, Relaxed),
            _ => {}
        }
        give_turn(&(*home).turn, SIMULATOR);
    }
    serve()
}
