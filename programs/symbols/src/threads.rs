//! Threads, and the system calls by which they wait for each other.

use std::sync::atomic::{AtomicU32, Ordering};

use libc::{c_int, c_void, pthread_attr_t, pthread_t, timespec};
use stormglass_kernel::{Errno, Result, ThreadId, Wait, Woken};
use stormglass_machine::Time;

use crate::calls::{ask, returned, symbols};
use crate::clocks::duration_of;
use crate::direct;
use crate::fiber::{Fiber, PAGE, Routine};
use crate::process::{
    self, Ended, State, create_thread, current, give_way, is_simulated, pause, stop, with,
};
use crate::real::real;

/// Number of processors that programs see. Several, so that they use threads.
const PROCESSORS: usize = 2;

/// The thread of the calling process with this name for C functions.
fn find(state: &State, thread: pthread_t) -> Option<ThreadId> {
    let mut fibers = state.fibers.iter().flatten();
    fibers.find(|fiber| fiber.thread() == thread).map(|fiber| fiber.id)
}

fn has_finished(state: &State, thread: ThreadId) -> bool {
    state.fibers[thread.0 as usize].as_ref().is_some_and(|fiber| fiber.finished)
}

/// Waits at an address, or wakes those that wait there: `futex(2)`.
fn futex(
    word: &AtomicU32,
    operation: usize,
    value: u32,
    timeout: Option<timespec>,
) -> Result<usize> {
    const REALTIME: c_int = libc::FUTEX_CLOCK_REALTIME;
    let (at, operation) = (Wait::Futex(word.as_ptr() as usize), operation as c_int);
    match operation & !(libc::FUTEX_PRIVATE_FLAG | REALTIME) {
        wait @ (libc::FUTEX_WAIT | libc::FUTEX_WAIT_BITSET) => {
            if word.load(Ordering::SeqCst) != value {
                return Err(Errno::EAGAIN);
            }
            let until = timeout.map(|timeout| until(timeout, wait, operation & REALTIME != 0));
            match pause(at, until.transpose()?) {
                Woken::Ready => Ok(0),
                Woken::TimedOut => Err(Errno::ETIMEDOUT),
            }
        }
        libc::FUTEX_WAKE | libc::FUTEX_WAKE_BITSET => {
            Ok(ask(|kernel| kernel.wake(at, value as usize)))
        }
        _ => Err(Errno::ENOSYS),
    }
}

/// The system call.
///
/// # Safety
///
/// The first argument is the address of a number, and the last that of a time or null.
pub(crate) unsafe fn call_futex([word, operation, value, timeout]: [usize; 4]) -> isize {
    // SAFETY: the caller's.
    let (word, timeout) = unsafe {
        let timeout = timeout as *const timespec;
        let waits = matches!(operation as c_int & 0x7f, libc::FUTEX_WAIT | libc::FUTEX_WAIT_BITSET);
        (&*(word as *const AtomicU32), (waits && !timeout.is_null()).then(|| timeout.read()))
    };
    returned(futex(word, operation, value as u32, timeout))
}

/// The time at which a futex call gives up: of its own clock, or relative to now.
fn until(timeout: timespec, operation: c_int, is_wall: bool) -> Result<Time> {
    let timeout = duration_of(timeout).ok_or(Errno::EINVAL)?;
    Ok(ask(|kernel| {
        let now = kernel.now();
        match operation {
            libc::FUTEX_WAIT => now + timeout,
            _ if is_wall => {
                now + (Time::ZERO + timeout).since(kernel.wall().min(Time::ZERO + timeout))
            }
            _ => Time::ZERO + timeout,
        }
    }))
}

/// Ends the process: see `exit(3)`.
///
/// # Safety
///
/// As for the function of the C library.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn exit(status: c_int) -> ! {
    if is_simulated() {
        with(|state| state.end(Ended::Exited(status)));
        stop();
    }
    let exit = real!(exit as fn(c_int) -> c_int);
    // SAFETY: the caller's.
    unsafe { exit(status) };
    unreachable!("it does not return")
}

symbols! {
    fn pthread_create(
        thread: *mut pthread_t,
        attributes: *const pthread_attr_t,
        routine: Routine,
        argument: *mut c_void,
    ) -> c_int, if is_simulated() => {
        // SAFETY: the calling thread is the only one that runs, and the arguments are the program's.
        match unsafe { create_thread(current(), attributes, routine, argument) } {
            Ok(created) => {
                // SAFETY: the program passes room for it.
                unsafe { thread.write(created) };
                0
            }
            Err(error) => error,
        }
    }

    fn pthread_join(thread: pthread_t, result: *mut *mut c_void) -> c_int, if is_simulated() => {
        let Some(id) = with(|state| find(state, thread)).flatten() else { return libc::ESRCH };
        while with(|state| !has_finished(state, id)) == Some(true) {
            pause(Wait::Thread(id), None);
        }
        // SAFETY: the thread has finished, and only the calling one runs.
        let returned = unsafe { process::join(current(), id) };
        if !result.is_null() {
            // SAFETY: the program passes room for it.
            unsafe { result.write(returned) };
        }
        0
    }

    fn pthread_detach(thread: pthread_t) -> c_int, if is_simulated() => {
        let Some(id) = with(|state| find(state, thread)).flatten() else { return libc::ESRCH };
        if with(|state| has_finished(state, id)) == Some(true) {
            // SAFETY: the thread has finished, and only the calling one runs.
            unsafe { process::join(current(), id) };
        } else {
            with(|state| {
                let fiber = state.fibers[id.0 as usize].as_mut();
                fiber.expect("it has not been joined").is_detached = true;
            });
        }
        0
    }

    fn pthread_getattr_np(thread: pthread_t, attributes: *mut pthread_attr_t) -> c_int,
    if is_simulated() => {
        let get = real!(pthread_getattr_np as fn(pthread_t, *mut pthread_attr_t) -> c_int);
        // SAFETY: the caller's. glibc does not know the page below a stack that it has not made itself.
        unsafe {
            match get(thread, attributes) {
                0 => libc::pthread_attr_setguardsize(attributes, PAGE),
                error => error,
            }
        }
    }

    fn pthread_setname_np(thread: pthread_t, name: *const libc::c_char) -> c_int,
    if is_simulated() => {
        0
    }

    fn getpid() -> libc::pid_t, if is_simulated() => {
        1
    }

    fn gettid() -> libc::pid_t, if is_simulated() => {
        // SAFETY: the current fiber is alive.
        unsafe { (*Fiber::current()).id.0 as libc::pid_t + 1 }
    }

    fn sched_yield() -> c_int, if is_simulated() => {
        give_way();
        0
    }

    fn sched_getaffinity(process: libc::pid_t, size: usize, set: *mut libc::cpu_set_t) -> c_int,
    if is_simulated() => {
        // SAFETY: the program passes a set of this size.
        unsafe {
            set.cast::<u8>().write_bytes(0, size);
            (0..PROCESSORS).for_each(|processor| libc::CPU_SET(processor, &mut *set));
        }
        0
    }

    /// Threads handle the overflow of their stacks by themselves.
    fn sigaltstack(new: *const libc::stack_t, old: *mut libc::stack_t) -> c_int, if is_simulated() => {
        if !old.is_null() {
            // SAFETY: the program passes room for it. It looks as if there were one already.
            unsafe { old.write(libc::stack_t { ss_sp: old.cast(), ss_flags: 0, ss_size: 1 << 16 }) };
        }
        0
    }

    fn __cxa_thread_atexit_impl(
        destructor: unsafe extern "C" fn(*mut c_void),
        object: *mut c_void,
        library: *mut c_void,
    ) -> c_int, if is_simulated() => {
        // SAFETY: the current fiber is alive, and nothing else uses it.
        unsafe { (*Fiber::current()).at_end(destructor, object) };
        0
    }

    fn syscall(
        number: usize,
        a: usize,
        b: usize,
        c: usize,
        d: usize,
        e: usize,
        f: usize,
    ) -> isize, if is_simulated() => {
        // SAFETY: the arguments are those of the call.
        unsafe { direct::call(number, [a, b, c, d, e, f]) }
    }
}
