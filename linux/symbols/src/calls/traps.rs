//! Lets Linux report the system calls and the `RDTSC` instructions of nodes as signals.
//!
//! Syscall user dispatch reports each call of a thread while a byte of that thread says so.

use std::ffi::c_void;
use std::sync::OnceLock;

use libc::{REG_RAX, REG_RCX, REG_RDX, REG_RIP, c_int, siginfo_t, ucontext_t};
use stormglass_kernel::Result;
use stormglass_kernel::calls::Sysno;

use crate::calls::gate;
use crate::fibers::fiber::{Fiber, answer_setup};
use crate::node::access::ask;
use crate::system::linux::{
    Action, Handler, address_of, die_of, on_linux, set_action, stormglass_exempt_call,
    stormglass_exempt_end, stormglass_sigaction_return, unblock,
};
use crate::system::switches::{SWITCHES, is_simulated, switches};

const PR_SET_SYSCALL_USER_DISPATCH: c_int = 59;
const PR_SYS_DISPATCH_ON: u64 = 1;
/// The `si_code` of a reported call.
const SYS_USER_DISPATCH: c_int = 2;
/// True if this computer can report system calls, which functions need. It takes Linux 5.11.
pub fn simulates_direct_calls() -> bool {
    report_calls().is_ok()
}

/// Prepares the calling thread for the code of nodes. Returns the reason if the computer cannot run them.
#[inline]
pub(crate) fn turn_on() -> std::result::Result<(), String> {
    let is_on = SWITCHES.with(|it| it.reports_calls.get() && it.reports_counter.get());
    if is_on { Ok(()) } else { report_all() }
}

#[cold]
fn report_all() -> std::result::Result<(), String> {
    report_calls().map_err(|error| {
        format!(
            "functions as nodes need syscall user dispatch, and this computer refuses it with {error:?}. Use Linux \
             5.11 or later, without a sandbox or an emulator such as gVisor, QEMU's user mode, Rosetta or Valgrind. Or \
             build the program as an executable, which can also run through seccomp"
        )
    })?;
    report_counter(true).map_err(|error| {
        format!("programs need prctl(PR_SET_TSC), and this computer refuses it with {error:?}")
    })
}

fn report_calls() -> Result<()> {
    SWITCHES.with(|switches| {
        if switches.reports_calls.get() {
            return Ok(());
        }
        set_handlers();
        let start = address_of(stormglass_exempt_call);
        let length = address_of(stormglass_exempt_end) - start;
        let (option, selector) = (PR_SET_SYSCALL_USER_DISPATCH as u64, switches.is_inside.as_ptr());
        [libc::SIGSYS, libc::SIGSEGV].into_iter().for_each(unblock);
        // SAFETY: the selector lives as long as the thread.
        unsafe {
            on_linux(Sysno::prctl, [option, PR_SYS_DISPATCH_ON, start, length, selector as u64])?;
        }
        switches.reports_calls.set(true);
        Ok(())
    })
}

/// Turns the reports of `RDTSC` on or off. That takes microseconds in a virtual machine, so they stay on between
/// steps.
fn report_counter(reports: bool) -> Result<()> {
    // SAFETY: they outlive the caller.
    let switch = unsafe { &(*switches()).reports_counter };
    if switch.get() != reports {
        let mode = if reports { libc::PR_TSC_SIGSEGV } else { libc::PR_TSC_ENABLE };
        // SAFETY: the signal has its handler.
        unsafe { on_linux(Sysno::prctl, [libc::PR_SET_TSC as u64, mode as u64])? };
        switch.set(reports);
    }
    Ok(())
}

/// Lets `RDTSC` trap in the calling thread, as it does in executables. In a virtual machine, a switch between two
/// processes takes three times as long if they differ in that. The thread's own next `RDTSC` undoes it.
pub fn trap_counter() {
    // Executables may run without dispatch, so this must not ask for it.
    if !SWITCHES.with(|it| it.reports_counter.get()) {
        set_handlers();
        unblock(libc::SIGSEGV);
        let _ = report_counter(true);
    }
}

/// Lets `RDTSC` work again until the next node runs. New threads and processes inherit the setting, and the
/// loader of a new program would die of it.
pub(crate) fn release_counter() {
    let _ = report_counter(false);
}

/// Called in a new process, which inherits only the reports of `RDTSC`.
pub(crate) extern "C" fn after_fork() {
    SWITCHES.with(|switches| {
        switches.reports_calls.set(false);
        switches.generation.update(|earlier| earlier + 1);
    });
    release_counter();
}

/// Called in an exact copy of a process, which continues its nodes.
pub(crate) fn after_split() {
    if SWITCHES.with(|switches| switches.reports_calls.replace(false)) {
        report_calls().expect("the original process reports calls");
    }
}

/// The handler of `SIGSEGV` before that of this module. Rust has one for the overflow of stacks.
static EARLIER: OnceLock<Action> = OnceLock::new();

fn set_handlers() {
    EARLIER.get_or_init(|| {
        // A thread can wait in this handler while others run.
        set_action(libc::SIGSYS, on_call as Handler as usize, libc::SA_NODEFER);
        // The handler of Rust would ask the node to restore the default, and then fault again for ever.
        set_action(libc::SIGBUS, libc::SIG_DFL, 0);
        set_action(libc::SIGSEGV, on_fault as Handler as usize, libc::SA_ONSTACK)
    });
}

extern "C-unwind" fn on_call(signal: c_int, info: *mut siginfo_t, context: *mut c_void) {
    use libc::{REG_R8, REG_R9, REG_R10, REG_RDI, REG_RSI};
    // SAFETY: Linux passes the registers of the interrupted thread. Nothing else uses them, and they are
    // those of a system call.
    unsafe {
        if (*info).si_code != SYS_USER_DISPATCH {
            return die_of(signal);
        }
        let registers = &mut (*context.cast::<ucontext_t>()).uc_mcontext.gregs;
        let number = registers[REG_RAX as usize];
        if number == libc::SYS_rt_sigreturn {
            // The handler of a real signal has interrupted the node, as that of a profiler does.
            registers[REG_RIP as usize] = address_of(stormglass_sigaction_return) as i64;
            return;
        }
        let arguments = [REG_RDI, REG_RSI, REG_RDX, REG_R10, REG_R8, REG_R9];
        let arguments = arguments.map(|register| registers[register as usize] as u64);
        let errno = *libc::__errno_location();
        registers[REG_RAX as usize] = answer_setup(number, arguments, registers)
            .unwrap_or_else(|| gate::trapped(number as u64, arguments));
        *libc::__errno_location() = errno;
    }
}

extern "C-unwind" fn on_fault(signal: c_int, info: *mut siginfo_t, context: *mut c_void) {
    // SAFETY: Linux passes the registers of the interrupted thread. With this code, it has fetched the instruction.
    let (registers, length) = unsafe {
        let registers = &mut (*context.cast::<ucontext_t>()).uc_mcontext.gregs;
        let code = registers[REG_RIP as usize] as *const u8;
        (registers, if (*info).si_code == libc::SI_KERNEL { counter_reading(code) } else { None })
    };
    match (length, EARLIER.get()) {
        (Some(length), _) if is_simulated() => {
            // The counter has one tick for each nanosecond.
            let time = ask(|kernel| kernel.read_clock(libc::CLOCK_MONOTONIC));
            let ticks = time.map_or(0, |time| time.as_nanos());
            registers[REG_RAX as usize] = (ticks & 0xffff_ffff) as i64;
            registers[REG_RDX as usize] = (ticks >> 32) as i64;
            if length == RDTSCP.len() {
                registers[REG_RCX as usize] = 0;
            }
            registers[REG_RIP as usize] += length as i64;
        }
        (Some(_), _) => {
            // SAFETY: they outlive the caller.
            unsafe { (*switches()).reports_counter.set(true) };
            release_counter();
        }
        (None, Some([handler, ..]))
            if *handler > libc::SIG_IGN as u64 && Fiber::own().is_null() =>
        {
            // SAFETY: it was set as the handler of this signal.
            let handler = unsafe { std::mem::transmute::<u64, Handler>(*handler) };
            handler(signal, info, context);
        }
        (None, _) => die_of(signal),
    }
}

const RDTSC: &[u8] = &[0x0f, 0x31];
const RDTSCP: &[u8] = &[0x0f, 0x01, 0xf9];

/// The length of an instruction, if it reads the time stamp counter.
///
/// # Safety
///
/// The instruction is readable.
unsafe fn counter_reading(code: *const u8) -> Option<usize> {
    // SAFETY: each byte that is read belongs to the instruction, since those before it are no whole one.
    let is_there =
        |bytes: &&[u8]| (0..).zip(*bytes).all(|(nth, byte)| unsafe { *code.add(nth) } == *byte);
    [RDTSC, RDTSCP].into_iter().find(is_there).map(<[u8]>::len)
}
