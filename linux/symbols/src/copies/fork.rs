//! Child processes that begin with a copy of this one's memory.

use std::ffi::c_int;
use std::io::{self, PipeReader, Read, Write};
use std::mem::ManuallyDrop;
use std::os::fd::AsRawFd;
use std::os::unix::process::ExitStatusExt as _;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::ExitStatus;
use std::sync::{Arc, PoisonError};
use std::time::Duration;

use crate::system::coverage;
use crate::system::forked::{LOCKED, MAY_GIVE_UP, THREADS, TURN, can_give_up, give_up};

/// Exit status of a child in which `child` has panicked, as of any Rust program.
const PANICKED: i32 = 101;

/// Number of processes for one function. The pauses between them double, and add up to 6.5 s. The last one waits
/// for its lock, which the function itself may hold.
const MOST_ATTEMPTS: u32 = 16;

/// Higher numbers of descriptors are [simulated](stormglass_kernel::is_simulated).
const MOST_FILES: u64 = 1 << 16;

/// Milliseconds between two checks for cancellation.
const POLL_EVERY: c_int = 100;

/// Calls `child` in a new process, which ends after it and not later than the calling thread. Meanwhile
/// calls `parent`, which reads what `child` writes. Returns how the new process has ended.
///
/// The new process has only the calling thread, so a lock that another thread holds at that moment is never released
/// there. If `child` waits for such a lock of the standard library, it begins again in a new process. It must then
/// write the same bytes again, and `parent` reads them only once.
///
/// # Errors
///
/// If no process can be started. For the first one, neither function is then called.
pub fn fork(
    child: &mut dyn FnMut(&mut dyn Write),
    parent: &mut dyn FnMut(&mut dyn Read),
) -> io::Result<ExitStatus> {
    fork_until(|| false, child, parent)
}

/// Like [`fork`], and kills the new process once `is_cancelled` returns true.
///
/// # Errors
///
/// The same.
pub fn fork_until(
    is_cancelled: fn() -> bool,
    child: &mut dyn FnMut(&mut dyn Write),
    parent: &mut dyn FnMut(&mut dyn Read),
) -> io::Result<ExitStatus> {
    let process = Child::start(io::pipe, &mut |to| child(to), true)?;
    let mut output =
        Output { child, process, is_cancelled, attempts: 1, delivered: 0, error: None };
    parent(&mut output);
    let rest = io::copy(&mut output, &mut io::sink());
    let status = output.process.wait();
    output.error.map_or(rest, Err).and(status)
}

/// The bytes that a function writes, in as many processes as it needs.
struct Output<'c> {
    child: &'c mut dyn FnMut(&mut dyn Write),
    process: Child<PipeReader>,
    is_cancelled: fn() -> bool,
    attempts: u32,
    /// Number of bytes that were read.
    delivered: u64,
    /// The reason for which the function could not begin again.
    error: Option<io::Error>,
}

impl Output<'_> {
    fn begin_again(&mut self) -> io::Result<()> {
        // If this process is a child itself, it has inherited the lock, too.
        if can_give_up() {
            give_up();
        }
        #[allow(clippy::disallowed_methods, reason = "waits for another real thread")]
        std::thread::sleep(Duration::from_micros(100 << self.attempts));
        self.attempts += 1;
        let may_give_up = self.attempts < MOST_ATTEMPTS;
        self.process = Child::start(io::pipe, &mut |to| (self.child)(to), may_give_up)?;
        io::copy(&mut (&self.process.output).take(self.delivered), &mut io::sink()).map(drop)
    }
}

impl Read for Output<'_> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        loop {
            let count = self.process.read(into, self.is_cancelled)?;
            self.delivered += count as u64;
            if count > 0
                || into.is_empty()
                || self.attempts == MOST_ATTEMPTS
                || self.error.is_some()
                || self.process.wait()?.code() != Some(LOCKED)
            {
                return Ok(count);
            }
            self.error = self.begin_again().err();
        }
    }
}

/// A process of [`fork`].
pub(crate) struct Child<R> {
    id: libc::pid_t,
    pub(crate) output: R,
    end: Option<ExitStatus>,
}

impl<R> Child<R> {
    /// `connect` creates the end of a stream for this process, and the end for `child`.
    pub(crate) fn start<W>(
        connect: fn() -> io::Result<(R, W)>,
        child: &mut dyn FnMut(&mut W),
        may_give_up: bool,
    ) -> io::Result<Self> {
        // While another thread panics, the new process could not set the hook.
        #[cfg(target_arch = "x86_64")]
        crate::node::panics::keep_panics();
        // No other simulation of this process is in the middle of a program, or of a fork: its child would keep
        // an end of this pipe.
        let turn = TURN.lock().unwrap_or_else(PoisonError::into_inner);
        let (output, mut writer) = connect()?;
        // SAFETY: these functions have no preconditions. The new process has a copy of everything, and none of
        // the other threads.
        let id = unsafe {
            let this = libc::getpid();
            let id = libc::fork();
            if id == 0 {
                drop((turn, output));
                THREADS.set(ManuallyDrop::new(Some(Arc::default())));
                MAY_GIVE_UP.set(may_give_up);
                #[cfg(target_arch = "x86_64")]
                crate::memory::streams::stop_buffering();
                coverage::reset();
                stormglass_kernel::reset_descriptor_numbers();
                set_limits();
                // Fibers never allocate at the same time, and an arena for each costs system calls and page faults.
                libc::mallopt(libc::M_ARENA_MAX, 1);
                libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL);
                // Otherwise the parent has ended before.
                if libc::getppid() == this {
                    let ended = catch_unwind(AssertUnwindSafe(|| child(&mut writer)));
                    coverage::write();
                    libc::_exit(if ended.is_ok() { 0 } else { PANICKED });
                }
                libc::_exit(PANICKED);
            }
            id
        };
        let failed = io::Error::last_os_error();
        drop(writer);
        drop(turn);
        if id < 0 { Err(failed) } else { Ok(Child { id, output, end: None }) }
    }

    pub(crate) fn wait(&mut self) -> io::Result<ExitStatus> {
        let mut status = 0;
        // SAFETY: the process is a child that nothing else waits for.
        while self.end.is_none() && unsafe { libc::waitpid(self.id, &mut status, 0) } < 0 {
            let error = io::Error::last_os_error();
            if error.kind() != io::ErrorKind::Interrupted {
                return Err(error);
            }
        }
        Ok(*self.end.get_or_insert(ExitStatus::from_raw(status)))
    }
}

impl<R: Read + AsRawFd> Child<R> {
    /// Reads from its stream. Once `is_cancelled` returns true, kills the process and ends the stream.
    pub(crate) fn read(
        &mut self,
        into: &mut [u8],
        is_cancelled: fn() -> bool,
    ) -> io::Result<usize> {
        if wait_for_input(&self.output, is_cancelled) {
            return self.output.read(into);
        }
        self.kill();
        Ok(0)
    }

    pub(crate) fn kill(&mut self) {
        if self.end.is_none() {
            // SAFETY: the child has not been reaped, so the id is still its own.
            unsafe { libc::kill(self.id, libc::SIGKILL) };
        }
    }
}

/// Waits until a stream can be read. Returns false once `is_cancelled` returns true.
pub(super) fn wait_for_input(stream: &impl AsRawFd, is_cancelled: fn() -> bool) -> bool {
    let mut wanted = libc::pollfd { fd: stream.as_raw_fd(), events: libc::POLLIN, revents: 0 };
    while !is_cancelled() {
        // SAFETY: the pointer is valid during the call.
        match unsafe { libc::poll(&raw mut wanted, 1, POLL_EVERY) } {
            0 => {}
            -1 if io::Error::last_os_error().kind() == io::ErrorKind::Interrupted => {}
            _ => return true,
        }
    }
    false
}

/// Lets this process dump no core for a fault of a node, and open as many real files as it may for all nodes.
fn set_limits() {
    for (resource, most) in [(libc::RLIMIT_CORE, 0), (libc::RLIMIT_NOFILE, MOST_FILES)] {
        let mut limit = libc::rlimit { rlim_cur: 0, rlim_max: 0 };
        // SAFETY: both functions take the address of such a limit.
        unsafe {
            if libc::getrlimit(resource, &mut limit) == 0 {
                libc::setrlimit(
                    resource,
                    &libc::rlimit { rlim_cur: limit.rlim_max.min(most), ..limit },
                );
            }
        }
    }
}

/// Lets the programs that this thread starts have the same addresses in each run, if the system allows
/// it. Some hash maps take their order from them.
pub fn fix_addresses() {
    let _ = try_to_fix_addresses();
}

/// Like [`fix_addresses`].
///
/// # Errors
///
/// If the system refuses it, as the default seccomp profiles of Docker and Podman do.
pub fn try_to_fix_addresses() -> io::Result<()> {
    const READ: libc::c_ulong = 0xffff_ffff;
    // SAFETY: the call changes only how later programs of this thread are started.
    let personality = |flags| match unsafe { libc::personality(flags) } {
        -1 => Err(io::Error::last_os_error()),
        before => Ok(before),
    };
    let current = personality(READ)?;
    if current & libc::ADDR_NO_RANDOMIZE == 0 {
        personality((current | libc::ADDR_NO_RANDOMIZE) as libc::c_ulong)?;
    }
    Ok(())
}
