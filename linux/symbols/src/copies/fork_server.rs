//! A snapshot that forks a copy for each connection, so that several processes can use it at the same time.
//!
//! It listens on an abstract socket, which leaves no file. Both sides refuse a peer of another user. Each copy leads a
//! process group, which the server kills when the copy or its connection ends.
//!
//! A server ends with its owner, unless it is [independent](ForkServer::start_independent).

use std::collections::BTreeMap;
use std::ffi::c_int;
use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::net::Shutdown;
use std::os::fd::{AsRawFd, RawFd};
use std::os::linux::net::SocketAddrExt as _;
use std::os::unix::net::{SocketAddr, UnixListener, UnixStream};
use std::time::Duration;

use libc::{POLLIN, POLLRDHUP, pid_t, pollfd};

use crate::copies::fork::{Child, wait_for_input};
use crate::copies::snapshot::{copy_process, is_of_this_user};

/// Milliseconds between two looks for children that have ended.
const REAP_EVERY: c_int = 20;

/// The same for an independent server without copies.
const IDLE_POLL: c_int = 1_000;

/// A descriptor that `poll` ignores.
const NONE: RawFd = -1;

/// Time in which a server can reap its children. One that is still busy with its start is killed after that.
const GRACE: Duration = Duration::from_millis(500);

/// The process of a server. It ends when this is dropped, and not later than the thread that has started it.
pub struct ForkServer(Child<UnixStream>);

impl ForkServer {
    /// Starts a process that listens under a name, and calls `child` there at the first connection.
    ///
    /// # Errors
    ///
    /// If no process can be started, or the name is taken.
    pub fn start(name: &str, child: &mut dyn FnMut(&mut Listener)) -> io::Result<ForkServer> {
        let address = &SocketAddr::from_abstract_name(name)?;
        let mut life = |owner: &mut UnixStream| {
            let Ok(socket) = UnixListener::bind_addr(address) else { return };
            let (socket, copies) = (Some(socket), BTreeMap::new());
            let mut listener = Listener { socket, owner: owner.as_raw_fd(), copies, idle: None };
            // SAFETY: the call touches no memory.
            unsafe { libc::prctl(libc::PR_SET_CHILD_SUBREAPER, 1) };
            if owner.write_all(&[0]).is_ok() && listener.wait_for_connection().is_some() {
                child(&mut listener);
            }
        };
        let mut server = ForkServer(Child::start(UnixStream::pair, &mut life, true)?);
        server.0.output.read_exact(&mut [0]).map(|()| server)
    }

    /// Like [`start`](ForkServer::start), for a server in a session of its own and without standard streams. It ends
    /// with this thread unless it has begun to [linger](Listener::linger).
    ///
    /// # Errors
    ///
    /// The same.
    pub fn start_independent(name: &str, child: &mut dyn FnMut(&mut Listener)) -> io::Result<()> {
        let mut life = |listener: &mut Listener| {
            if leave_session().is_ok() {
                child(listener);
            }
        };
        ForkServer::start(name, &mut life).map(std::mem::forget)
    }
}

impl Drop for ForkServer {
    fn drop(&mut self) {
        let stream = &mut self.0.output;
        // Each failure only brings the kill forward.
        let _ = stream
            .shutdown(Shutdown::Write)
            .and_then(|()| stream.set_read_timeout(Some(GRACE)))
            .and_then(|()| stream.read_exact(&mut [0]));
        self.0.kill();
        let _ = self.0.wait();
    }
}

/// The state of a server in its own process.
pub struct Listener {
    /// A copy has none.
    socket: Option<UnixListener>,
    /// The stream from the [`ForkServer`].
    owner: RawFd,
    /// The connections by the ids of their copies, which are not reaped yet.
    copies: BTreeMap<pid_t, UnixStream>,
    /// The time without copies after which it ends.
    idle: Option<Duration>,
}

impl Listener {
    /// Lets an independent server outlive its owner, until it has had no copy for some time.
    pub fn linger(&mut self, idle: Duration) {
        (self.owner, self.idle) = (NONE, Some(idle));
        // SAFETY: the call touches no memory.
        unsafe { libc::prctl(libc::PR_SET_PDEATHSIG, 0) };
    }

    /// Returns a connection in each copy, and nothing in the original when that must end.
    ///
    /// One copy at a time calls `detach`. If that fails, it may have damaged the original, which ends. If a
    /// connection shows that the server `is_outdated`, the server frees its name, and ends after its last copy.
    pub fn fork_for_each(
        &mut self,
        is_outdated: &dyn Fn(&UnixStream) -> bool,
        detach: &dyn Fn() -> bool,
    ) -> Option<UnixStream> {
        loop {
            self.wait_for_connection()?;
            let (stream, _) = self.socket.as_ref()?.accept().ok()?;
            if !is_of_this_user(&stream) {
                continue;
            }
            if is_outdated(&stream) {
                (self.socket, self.idle) = (None, Some(Duration::ZERO));
                continue;
            }
            let (mut from_copy, mut to_original) = io::pipe().ok()?;
            let Some(copy) = copy_process().ok()? else {
                (self.socket, self.copies) = Default::default();
                // SAFETY: the calls touch no memory.
                unsafe {
                    if libc::setpgid(0, 0) != 0 || !detach() {
                        libc::_exit(libc::EXIT_FAILURE);
                    }
                }
                return to_original.write_all(&[0]).ok().map(|()| stream);
            };
            drop(to_original);
            self.copies.insert(copy, stream);
            from_copy.read_exact(&mut [0]).ok()?;
        }
    }

    /// Meanwhile cleans up after the copies. Returns nothing once the server must end.
    fn wait_for_connection(&mut self) -> Option<()> {
        let mut left = self.idle;
        loop {
            let mut timeout = REAP_EVERY;
            if let Some(left) = left.as_mut().filter(|_| self.copies.is_empty()) {
                (!left.is_zero()).then_some(())?;
                timeout = IDLE_POLL;
                *left = left.saturating_sub(Duration::from_millis(IDLE_POLL as u64));
            }
            let socket = self.socket.as_ref().map_or(NONE, AsRawFd::as_raw_fd);
            let own = [self.owner, socket].map(|fd| (fd, POLLIN));
            let of_copies = self.copies.values().map(|it| (it.as_raw_fd(), POLLRDHUP));
            let all = own.into_iter().chain(of_copies);
            let mut all = Vec::from_iter(all.map(|(fd, events)| pollfd { fd, events, revents: 0 }));
            // SAFETY: the pointer comes with the length of its list.
            unsafe { libc::poll(all.as_mut_ptr(), all.len() as _, timeout) };
            let closed = self.copies.keys().zip(&all[own.len()..]).filter(|it| it.1.revents != 0);
            for copy in Vec::from_iter(closed.map(|it| *it.0)) {
                self.end(copy);
            }
            self.reap(libc::WNOHANG);
            match (all[0].revents, all[1].revents) {
                (0, 0) => {}
                (0, _) => return Some(()),
                _ => return None,
            }
        }
    }

    /// Kills the group of a child, if that is a copy.
    fn end(&mut self, child: pid_t) {
        if let Some(stream) = self.copies.remove(&child) {
            // SAFETY: the copy has not been reaped, so no other group has its id.
            unsafe { libc::kill(-child, libc::SIGKILL) };
            let _ = stream.shutdown(Shutdown::Both);
        }
    }

    fn reap(&mut self, options: c_int) {
        let options = options | libc::WEXITED | libc::WNOWAIT;
        // SAFETY: zeros are a valid `siginfo_t`, and the pointer is valid during the call.
        let next_ended = || unsafe {
            let mut info: libc::siginfo_t = std::mem::zeroed();
            libc::waitid(libc::P_ALL, 0, &raw mut info, options);
            info.si_pid()
        };
        while let child @ 1.. = next_ended() {
            self.end(child);
            // SAFETY: the call takes a null pointer.
            unsafe { libc::waitpid(child, std::ptr::null_mut(), 0) };
        }
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        if self.socket.take().is_some() {
            while let Some(&copy) = self.copies.keys().next() {
                self.end(copy);
            }
            self.reap(0);
        }
    }
}

/// A stream to a copy of a server. Dropping it ends the copy.
pub struct Connection {
    stream: UnixStream,
    is_cancelled: fn() -> bool,
}

impl Connection {
    /// Connects to the server with this name, if there is one. The stream ends once `is_cancelled` returns true.
    pub fn open(name: &str, is_cancelled: fn() -> bool) -> Option<Connection> {
        let stream = UnixStream::connect_addr(&SocketAddr::from_abstract_name(name).ok()?).ok()?;
        is_of_this_user(&stream).then_some(Connection { stream, is_cancelled })
    }
}

impl Read for Connection {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        if wait_for_input(&self.stream, self.is_cancelled) { self.stream.read(into) } else { Ok(0) }
    }
}

impl Write for Connection {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.stream.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        // Children that were started since have the descriptor, too.
        let _ = self.stream.shutdown(Shutdown::Both);
    }
}

/// Gives up the terminal, the inherited streams and the handlers of signals. A shell waits for each writer of its pipes.
fn leave_session() -> io::Result<()> {
    let null = File::options().read(true).write(true).open("/dev/null")?;
    let open = fs::read_dir("/proc/self/fd")?.flatten();
    let open = Vec::from_iter(open.filter_map(|it| it.file_name().to_str()?.parse::<RawFd>().ok()));
    // SAFETY: the calls touch no memory, and each descriptor stays open.
    unsafe {
        libc::setsid();
        for inherited in open.into_iter().filter(|it| libc::fcntl(*it, libc::F_GETFD) == 0) {
            libc::dup2(null.as_raw_fd(), inherited);
        }
        for signal in [libc::SIGHUP, libc::SIGINT, libc::SIGTERM] {
            libc::signal(signal, libc::SIG_DFL);
        }
    }
    Ok(())
}
