//! Processes that wait in the middle of a run, and exact copies of them.

use std::cell::RefCell;
use std::io::{self, PipeWriter, Read, Write};
use std::net::Shutdown;
use std::os::fd::AsRawFd as _;
use std::os::linux::net::SocketAddrExt as _;
use std::os::unix::net::{SocketAddr, UnixListener, UnixStream};

use stormglass_kernel::calls::Sysno;

#[cfg(target_arch = "aarch64")]
use crate::aarch64::on_linux;
use crate::copies::fork::{Child, wait_for_input};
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

thread_local! {
    /// The copies of this process that have not been reaped.
    static COPIES: RefCell<Vec<libc::pid_t>> = const { RefCell::new(Vec::new()) };
}

/// The stream on which a snapshot gets its orders. Its copies answer on it, too.
pub struct Orders(UnixStream);

impl Orders {
    /// Listens under a name, calls `announce`, and waits for a connection of this user.
    ///
    /// # Errors
    ///
    /// If the name is taken.
    pub fn accept(name: &str, announce: &mut dyn FnMut()) -> io::Result<Orders> {
        let listener = UnixListener::bind_addr(&SocketAddr::from_abstract_name(name)?)?;
        announce();
        loop {
            let (stream, _) = listener.accept()?;
            if is_of_this_user(&stream) {
                return Ok(Orders(stream));
            }
        }
    }
}

pub(super) fn is_of_this_user(stream: &UnixStream) -> bool {
    let mut peer = libc::ucred { pid: 0, uid: 0, gid: 0 };
    let (socket, mut length) = (stream.as_raw_fd(), size_of_val(&peer) as libc::socklen_t);
    // SAFETY: the pointer comes with the size of its structure.
    unsafe {
        let into = (&raw mut peer).cast();
        libc::getsockopt(socket, libc::SOL_SOCKET, libc::SO_PEERCRED, into, &raw mut length) == 0
            && peer.uid == libc::geteuid()
    }
}

impl Read for Orders {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        wait_for_input(&self.0, keeps_reaping);
        self.0.read(into)
    }
}

impl Write for Orders {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// The result of [`split`].
pub enum Side {
    /// This process is the copy.
    Copy(Release),
    /// This process is the original, and the copy has released it.
    Original,
    /// The same, and the copy has died before that.
    Bereft,
}

/// Lets the original of a copy continue.
pub struct Release(PipeWriter);

impl Release {
    /// Does so.
    pub fn send(mut self) {
        // Without an original, this process ends, too.
        let _ = self.0.write_all(&[0]);
    }
}

/// Copies a process of [`serve`] between two steps of its nodes. The original waits until the copy releases it.
///
/// # Errors
///
/// If the process cannot be copied.
pub fn split() -> io::Result<Side> {
    let (mut from_copy, to_original) = io::pipe()?;
    let Some(copy) = copy_process()? else {
        COPIES.take();
        return Ok(Side::Copy(Release(to_original)));
    };
    drop(to_original);
    COPIES.with_borrow_mut(|all| all.push(copy));
    wait_for_input(&from_copy, keeps_reaping);
    Ok(if from_copy.read_exact(&mut [0]).is_ok() { Side::Original } else { Side::Bereft })
}

/// Ends the copies of this process, so that none stays a zombie in a container whose first process reaps no orphans.
pub fn end_copies() {
    for copy in COPIES.take() {
        // SAFETY: the copy has not been reaped, so the id is still its own. The second call takes a null pointer.
        unsafe {
            libc::kill(copy, libc::SIGKILL);
            libc::waitpid(copy, std::ptr::null_mut(), 0);
        }
    }
    keeps_reaping();
}

/// Reaps the children that have ended: copies, and the real processes of their executables. It cancels no wait.
fn keeps_reaping() -> bool {
    // SAFETY: the call takes a null pointer.
    while let child @ 1.. = unsafe { libc::waitpid(-1, std::ptr::null_mut(), libc::WNOHANG) } {
        COPIES.with_borrow_mut(|all| all.retain(|it| *it != child));
    }
    false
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
