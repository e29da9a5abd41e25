//! Passes each system call of a node to the table of its kernel, and carries out the outcome.

use std::ffi::CStr;

use stormglass_kernel::calls::{Outcome, Sysno};
use stormglass_kernel::{Errno, Result};

use crate::ends::Ended;
use crate::fibers::fiber::Fiber;
use crate::memory::mappings::Own;
use crate::node::access::{stop, suspend, with, within};
use crate::node::guard::Guard;
use crate::node::state::State;
use crate::node::{signals, threads};
use crate::preemption::places::pass_call;
use crate::system::caller::caller;
use crate::system::glibc::TID_MARK;
use crate::system::linux::{on_linux, value_of};
use crate::system::objects;
use crate::system::switches::{note_change, note_mapping};

/// The work of a thread after an attempt of its call. Unlike an [`Outcome`], it fits into registers.
#[derive(Clone, Copy)]
enum Next {
    Return(i64),
    Wait,
    Repeat,
    Stop,
}

/// Makes a system call of the calling thread, which belongs to a node. Returns its value.
///
/// # Safety
///
/// The arguments are those of the call.
#[inline(never)]
pub(crate) unsafe fn call(number: u64, arguments: &[u64; 6]) -> i64 {
    // SAFETY: the caller's.
    unsafe { make(|| number, arguments) }
}

/// Like [`call`], compiled for one of the most frequent calls.
///
/// # Safety
///
/// The arguments are those of the call.
#[inline(never)]
pub(crate) unsafe fn call_of<const NUMBER: i64>(arguments: &[u64; 6]) -> i64 {
    // SAFETY: the caller's.
    unsafe { make(|| NUMBER as u64, arguments) }
}

/// The number is a function, so that a constant one is compiled into each attempt.
///
/// # Safety
///
/// The arguments are those of the call.
#[inline(always)]
unsafe fn make(number: impl Fn() -> u64, arguments: &[u64; 6]) -> i64 {
    let (guard, thread) = (&Guard::enter(), Fiber::thread_id());
    pass_call(guard, number(), false);
    loop {
        let attempt = |state: &mut State| {
            let memory = &mut Own { shared: &mut state.shared };
            let next = match state.kernel.call(thread, number(), arguments, memory) {
                Outcome::Returned(value) => Next::Return(value),
                Outcome::Waits => Next::Wait,
                Outcome::Restarts => Next::Repeat,
                Outcome::Exited => Next::Stop,
                Outcome::Refused(name) => state.refuse(&name),
                _ => state.refuse(Sysno::new(number() as usize).map_or("", |name| name.name())),
            };
            (next, state.kernel.has_signal(thread))
        };
        // SAFETY: the caller's.
        let (next, has_signal) = unsafe { within(guard, attempt) };
        let signal = has_signal.then(signals::take).flatten();
        match next {
            Next::Wait => suspend(),
            Next::Stop => stop(),
            Next::Return(_) | Next::Repeat => {}
        }
        if let Some(signal) = signal {
            signals::handle(&signal);
        }
        if let Next::Return(value) = next {
            pass_call(guard, number(), true);
            return value;
        }
    }
}

/// Like [`call`], for a call of any kind. It may come from inside the C library.
///
/// # Safety
///
/// The arguments are those of the call.
pub(crate) unsafe fn trapped(number: u64, mut arguments: [u64; 6]) -> i64 {
    let guard = Guard::enter();
    if let Some(name) = Sysno::new(number as usize) {
        // SAFETY: the caller's.
        if let Some(result) = unsafe { of_real_process(name, arguments) } {
            return value_of(result);
        }
        match name {
            Sysno::exit => threads::finish(),
            Sysno::tgkill | Sysno::rt_tgsigqueueinfo => arguments[1] &= !u64::from(TID_MARK),
            Sysno::sched_getaffinity
            | Sysno::sched_setaffinity
            | Sysno::sched_getparam
            | Sysno::sched_setparam
            | Sysno::sched_getscheduler
            | Sysno::sched_setscheduler => arguments[0] &= !u64::from(TID_MARK),
            _ => {}
        }
    }
    drop(guard);
    // SAFETY: the caller's.
    unsafe { call(number, &arguments) }
}

/// Answers the calls that concern the real process: those for its private memory, and for the locks of its C
/// library.
///
/// `malloc` makes them while it holds a lock, so nothing may be allocated. They also depend on the earlier use of the
/// heap, so the kernel must not count them.
///
/// # Safety
///
/// The arguments are those of the call.
unsafe fn of_real_process(name: Sysno, arguments: [u64; 6]) -> Option<Result<u64>> {
    let [address, length, advice, flags, ..] = arguments;
    let is_private = || with(|state| !state.shared.overlaps(address, length)) == Some(true);
    let is_real = match name {
        Sysno::brk => true,
        Sysno::mmap => {
            let kind = flags as i32
                & (libc::MAP_TYPE | libc::MAP_ANONYMOUS | libc::MAP_LOCKED | libc::MAP_POPULATE);
            kind == libc::MAP_PRIVATE | libc::MAP_ANONYMOUS && is_private()
        }
        Sysno::munmap | Sysno::mprotect => is_private(),
        Sysno::madvise => {
            matches!(advice as i32, libc::MADV_DONTNEED | libc::MADV_HUGEPAGE) && is_private()
        }
        Sysno::mremap => flags as i32 & libc::MREMAP_FIXED == 0 && is_private(),
        // Other real threads may hold these locks, or wait for them.
        Sysno::futex => {
            objects::is_lock_of_c_library(address as usize)
                && with(|state| state.has_own_statics) == Some(false)
        }
        // SAFETY: the caller's.
        Sysno::openat if unsafe { is_read_by_malloc(arguments[1]) } => {
            return Some(Err(Errno::ENOENT));
        }
        _ => false,
    };
    // Arenas grow in this way. If that changes a mapping of the start, its size shows it.
    let unprotects = name == Sysno::mprotect && advice as i32 == libc::PROT_READ | libc::PROT_WRITE;
    if is_real && name == Sysno::mmap {
        note_mapping(address, length, flags as i32);
    } else if is_real && name != Sysno::futex && !unprotects {
        note_change(address, if name == Sysno::brk { 1 } else { length });
    }
    // SAFETY: the caller's.
    is_real.then(|| unsafe { on_linux(name, arguments) })
}

/// True for the path of the setting that `malloc` reads before it first shrinks a heap.
///
/// # Safety
///
/// The address is that of a path.
unsafe fn is_read_by_malloc(path: u64) -> bool {
    // SAFETY: the caller's.
    objects::is_in_c_library(path as usize)
        && unsafe { CStr::from_ptr(path as *const _) } == c"/proc/sys/vm/overcommit_memory"
}

/// Ends the program because of a call that is not simulated.
pub(crate) fn refuse(call: &str) -> ! {
    with(|state| state.refuse(call));
    stop()
}

impl State {
    #[cold]
    fn refuse(&mut self, call: &str) -> Next {
        // Names of functions are read from the real program.
        self.end(Ended::Escaped { call: call.to_owned(), caller: caller() });
        Next::Stop
    }
}
