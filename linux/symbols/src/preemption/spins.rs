//! Recognizes a thread that waits for a preempted one in a loop without system calls, as for a spin lock.
//!
//! A real timer interrupts it. It spins if it is found several times at a `PAUSE`, or with registers that it has had
//! before. Then it changes nothing, so the moment at which it gives way leaves no trace in the run.

use std::cell::Cell;
use std::ffi::{c_int, c_void};

use libc::{REG_RIP, siginfo_t, ucontext_t};
use stormglass_kernel::calls::Sysno;
use stormglass_machine::internal::mix;

use crate::fibers::fiber::Fiber;
use crate::node::access::{ask, suspend};
use crate::node::guard::Guard;
use crate::system::linux::{Handler, PAGE, on_linux, set_action, unblock};
use crate::system::objects;
use crate::system::switches::is_simulated;

/// Period of the timer, in microseconds of processor time.
const TICK: u64 = 4000;
/// Number of ticks that must find the thread spinning.
const FINDINGS: u32 = 4;
/// Number of ticks after which any loop counts as a wait for a thread that is preempted at an instruction.
const LONGEST_LOOP: usize = 128;
const PAUSE: [u8; 2] = [0xf3, 0x90];

/// The ticks since a thread has last entered the simulator.
#[derive(Clone, Copy)]
struct Ticks {
    entries: u64,
    /// Hashes of the latest registers.
    states: [u64; 64],
    count: usize,
    findings: u32,
}

const NONE: Ticks = Ticks { entries: 0, states: [0; 64], count: 0, findings: 0 };

thread_local! {
    static TICKS: Cell<Ticks> = const { Cell::new(NONE) };
}

/// Starts the timer, unless it runs. Only in a forked process, which has one real thread.
pub(crate) fn watch() {
    let (which, period, mut earlier) =
        (libc::ITIMER_VIRTUAL as u64, [0, TICK, 0, TICK], [0_u64; 4]);
    // SAFETY: both arrays have the layout of `itimerval`, and the signal gets its handler first.
    unsafe {
        let _ = on_linux(Sysno::getitimer, [which, &raw mut earlier as u64]);
        if earlier[1] == 0 {
            let flags = libc::SA_NODEFER | libc::SA_RESTART;
            set_action(libc::SIGVTALRM, on_tick as Handler as usize, flags);
            unblock(libc::SIGVTALRM);
            let _ = on_linux(Sysno::setitimer, [which, &raw const period as u64]);
        }
    }
}

/// Stops the timer.
pub(crate) fn stop_watching() {
    let never = [0_u64; 4];
    // SAFETY: the array has the layout of `itimerval`.
    let _ = unsafe {
        on_linux(Sysno::setitimer, [libc::ITIMER_VIRTUAL as u64, &raw const never as u64])
    };
}

/// Before its guard, it must call no function that can have a [breakpoint](crate::memory::breakpoints).
extern "C-unwind" fn on_tick(_: c_int, _: *mut siginfo_t, context: *mut c_void) {
    let Some(entries) = Guard::entries().filter(|_| is_simulated()) else { return };
    // SAFETY: Linux passes the registers of the interrupted thread. The page of its instruction is readable.
    let (registers, has_paused) = unsafe {
        let registers = &(&(*context.cast::<ucontext_t>()).uc_mcontext.gregs)[..=REG_RIP as usize];
        let next = registers[REG_RIP as usize] as usize;
        (
            registers,
            next % PAGE >= PAUSE.len() && *((next - PAUSE.len()) as *const [u8; 2]) == PAUSE,
        )
    };
    let state = registers.iter().fold(1, |hash, register| mix(hash ^ *register as u64));
    let mut ticks = Some(TICKS.get()).filter(|it| it.entries == entries).unwrap_or(NONE);
    ticks.findings += u32::from(has_paused || ticks.states.contains(&state));
    ticks.states[ticks.count % NONE.states.len()] = state;
    TICKS.set(Ticks { entries, count: ticks.count + 1, ..ticks });
    let spins = ticks.findings >= FINDINGS;
    // The C library may hold a lock that the simulator needs. Only its spin locks pause.
    let may_stop = has_paused || !objects::is_in_c_library(registers[REG_RIP as usize] as usize);
    if may_stop && (spins || ticks.count >= LONGEST_LOOP) {
        let _guard = Guard::enter();
        // SAFETY: the address is that of a variable of the calling thread.
        let errno = unsafe { *libc::__errno_location() };
        if ask(|kernel| {
            (spins || kernel.is_preempted_in_code()) && kernel.interrupt_spin(Fiber::thread_id())
        }) {
            suspend();
        }
        // SAFETY: as above.
        unsafe { *libc::__errno_location() = errno };
    }
}
