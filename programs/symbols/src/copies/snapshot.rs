//! Processes that wait in the middle of a run, and exact copies of them.

use std::io::{self, Read, Write};
use std::net::Shutdown;
use std::os::unix::net::UnixStream;

use stormglass_kernel::calls::Sysno;

#[cfg(target_arch = "aarch64")]
use crate::aarch64::on_linux;
use crate::copies::fork::Child;
use crate::system::coverage;
use crate::system::forked::has_other_threads;
#[cfg(target_arch = "x86_64")]
use crate::system::linux::on_linux;

/// A child process, and a stream in both directions to it. Dropping it closes the stream, and waits for the child.
pub struct Server {
    child: Child<UnixStream>,
    is_cancelled: fn() -> bool,
}

/// Like [`fork`](crate::fork()), for a child that goes on after this returns. It must end at the end of its stream.
/// If it has inherited a lock, it ends without an answer.
///
/// # Errors
///
/// If no process can be started.
pub fn serve(child: &mut dyn FnMut(&mut UnixStream)) -> io::Result<Server> {
    Child::start(UnixStream::pair, child, true)
        .map(|child| Server { child, is_cancelled: || false })
}

impl Server {
    /// Lets a read kill the child once `is_cancelled` returns true.
    #[doc(hidden)]
    #[must_use]
    pub fn until(mut self, is_cancelled: fn() -> bool) -> Server {
        self.is_cancelled = is_cancelled;
        self
    }
}

impl Read for Server {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        self.child.read(into, self.is_cancelled)
    }
}

impl Write for Server {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.child.output.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // Children that were started since have the descriptor, too.
        let _ = self.child.output.shutdown(Shutdown::Both);
        let _ = self.child.wait();
    }
}

/// Copies a process of [`serve`] between two steps of its nodes. Returns true in the copy. The original reaps all its
/// children until the copy has ended, and then returns false.
///
/// # Errors
///
/// If the process cannot be copied, or if the copy has not ended by itself.
pub fn split() -> io::Result<bool> {
    copy_process()?.map_or(Ok(true), |copy| wait_for(copy).map(|()| false))
}

/// Returns the id of the copy in the original, and nothing in the copy.
pub(super) fn copy_process() -> io::Result<Option<libc::pid_t>> {
    if has_other_threads() {
        return Err(io::Error::other("a process with several threads cannot be copied"));
    }
    let (timer, mut period) = (libc::ITIMER_VIRTUAL as u64, [0_u64; 4]);
    // SAFETY: the array has the layout of `itimerval`. The process has one thread, so the copy is complete. The C
    // library must not learn of it: it would forget the threads whose descriptors the fibers use.
    unsafe {
        let _ = on_linux(Sysno::getitimer, [timer, &raw mut period as u64]);
        let original = on_linux(Sysno::getpid, []);
        let copy = on_linux(Sysno::clone, [libc::SIGCHLD as u64])
            .map_err(|error| io::Error::from_raw_os_error(error.0))?;
        if copy != 0 {
            return Ok(Some(copy as libc::pid_t));
        }
        let _ = on_linux(Sysno::prctl, [libc::PR_SET_PDEATHSIG as u64, libc::SIGKILL as u64]);
        if on_linux(Sysno::getppid, []) != original {
            libc::_exit(libc::EXIT_FAILURE);
        }
        let _ = on_linux(Sysno::setitimer, [timer, &raw const period as u64]);
    }
    #[cfg(target_arch = "x86_64")]
    crate::calls::traps::after_split();
    coverage::reset();
    Ok(None)
}

/// Waits for a child. The others that end meanwhile are the real processes of its executables.
fn wait_for(child: libc::pid_t) -> io::Result<()> {
    let mut status = 0;
    // SAFETY: the pointer is valid during each call.
    let mut reap = |options| unsafe { (libc::waitpid(-1, &raw mut status, options), status) };
    let status = loop {
        match reap(0) {
            (id, status) if id == child => break status,
            (-1, _) if io::Error::last_os_error().kind() != io::ErrorKind::Interrupted => {
                return Err(io::Error::last_os_error());
            }
            _ => {}
        }
    };
    while reap(libc::WNOHANG).0 > 0 {}
    if status == 0 { Ok(()) } else { Err(io::Error::other("the copy of a process has died")) }
}
