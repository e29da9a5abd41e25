//! Child processes that begin with a copy of this one's memory.

use std::io::{self, Read, Write};
use std::os::unix::process::ExitStatusExt as _;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::ExitStatus;
use std::sync::PoisonError;

use crate::panics::keep_panics;
use crate::process::TURN;
use crate::statics;

/// Exit status of a child in which `child` has panicked, as of any Rust program.
const PANICKED: i32 = 101;

/// Calls `child` in a new process, which ends after it and not later than the calling thread. Meanwhile
/// calls `parent`, which reads what `child` writes. Returns how the new process has ended.
///
/// The new process has only the calling thread. So no other thread may hold a lock that `child` needs.
///
/// # Errors
///
/// If no process can be started. Then neither function is called.
pub fn fork(
    child: &mut dyn FnMut(&mut dyn Write),
    parent: &mut dyn FnMut(&mut dyn Read),
) -> io::Result<ExitStatus> {
    // While another thread panics, the new process could not set the hook.
    keep_panics();
    // No other simulation of this process is in the middle of a program, or of a fork: its child would keep
    // an end of this pipe.
    let turn = TURN.lock().unwrap_or_else(PoisonError::into_inner);
    let (mut reader, mut writer) = io::pipe()?;
    // SAFETY: these functions have no preconditions. The new process has a copy of everything, and none of
    // the other threads.
    let process = unsafe {
        let this = libc::getpid();
        let process = libc::fork();
        if process == 0 {
            drop((turn, reader));
            statics::separate();
            libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL);
            // Otherwise the parent has ended before.
            if libc::getppid() == this {
                let ended = catch_unwind(AssertUnwindSafe(|| child(&mut writer)));
                libc::_exit(if ended.is_ok() { 0 } else { PANICKED });
            }
            libc::_exit(PANICKED);
        }
        process
    };
    let failed = io::Error::last_os_error();
    drop(writer);
    drop(turn);
    if process < 0 {
        return Err(failed);
    }
    parent(&mut reader);
    let mut status = 0;
    // SAFETY: the process is a child that nothing else waits for.
    while unsafe { libc::waitpid(process, &mut status, 0) } < 0 {
        let error = io::Error::last_os_error();
        if error.kind() != io::ErrorKind::Interrupted {
            return Err(error);
        }
    }
    Ok(ExitStatus::from_raw(status))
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
