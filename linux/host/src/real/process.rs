//! Starts, kills and reaps real processes.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Write};
use std::os::fd::{AsRawFd, BorrowedFd, FromRawFd, OwnedFd};
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::process::{Command, ExitStatus, Stdio};
use std::rc::Rc;
use std::sync::OnceLock;

use super::{Channel, memory_file};

/// The stub's executable, as a memory file.
fn stub_file() -> io::Result<&'static File> {
    static FILE: OnceLock<File> = OnceLock::new();
    if let Some(file) = FILE.get() {
        return Ok(file);
    }
    // Linux knows the flag since 6.3.
    let name = c"stormglass-stub";
    let mut file = memory_file(name, libc::MFD_EXEC).or_else(|_| memory_file(name, 0))?;
    file.write_all(include_bytes!(concat!(env!("OUT_DIR"), "/stub")))?;
    Ok(FILE.get_or_init(|| file))
}

thread_local! {
    /// The processes of this thread that have not ended yet.
    static OWNED: RefCell<BTreeMap<i32, Option<Rc<Handle>>>> = const { RefCell::new(BTreeMap::new()) };
}

/// Kills and reaps the real processes of all nodes of this thread. For a process that exits without dropping them:
/// otherwise they stay zombies in a container whose first process reaps no orphans.
pub fn end_all() {
    // Those of the process from which this one was forked are no children, and are left alone.
    OWNED.take().into_iter().for_each(|(id, handle)| drop(RealProcess::of(id, handle)));
}

/// Number of the bytes that this process and the real processes of its nodes share with no other process.
pub fn private_memory() -> u64 {
    let of = |name: String| {
        let sums = std::fs::read_to_string(format!("/proc/{name}/smaps_rollup")).ok()?;
        let kilobytes = sums.split_once("Private_Dirty:")?.1.split_whitespace().next()?;
        Some(kilobytes.parse::<u64>().ok()? << 10)
    };
    let stubs = OWNED.with_borrow(|owned| Vec::from_iter(owned.keys().map(i32::to_string)));
    stubs.into_iter().chain(["self".to_owned()]).filter_map(of).sum()
}

/// The process of a stub. Dropping it kills it, and waits for its end.
pub(crate) struct RealProcess {
    id: i32,
    /// Only if its parent is a snapshot that this process comes from. That one reaps it.
    handle: Option<Rc<Handle>>,
    /// Set once it is reaped. Its id may then belong to another process.
    end: Option<ExitStatus>,
    /// False if it belongs to the snapshot that this process is a copy of. It then outlives this value.
    is_own: bool,
}

/// A descriptor of `pidfd_open(2)`.
struct Handle(OwnedFd);

impl Handle {
    fn open(id: i32) -> io::Result<Rc<Handle>> {
        // SAFETY: The call touches no memory.
        match unsafe { libc::syscall(libc::SYS_pidfd_open, id, 0) } {
            -1 => Err(io::Error::last_os_error()),
            // SAFETY: The descriptor is new, and has no other owner.
            descriptor => Ok(Rc::new(Handle(unsafe { OwnedFd::from_raw_fd(descriptor as i32) }))),
        }
    }

    fn kill(&self) {
        // SAFETY: The call takes a null pointer.
        unsafe {
            libc::syscall(
                libc::SYS_pidfd_send_signal,
                self.0.as_raw_fd(),
                libc::SIGKILL,
                0_usize,
                0,
            )
        };
    }

    /// True if the process has ended within so many milliseconds.
    fn ends_within(&self, timeout: i32) -> bool {
        let mut wanted = libc::pollfd { fd: self.0.as_raw_fd(), events: libc::POLLIN, revents: 0 };
        // SAFETY: The pointer is valid during the call.
        unsafe { libc::poll(&raw mut wanted, 1, timeout) > 0 }
    }
}

impl RealProcess {
    /// Starts a stub, whose descriptors 0 and 1 are the file of its channel and the node's memory file.
    pub(crate) fn spawn(channel: &Channel, memory: BorrowedFd<'_>) -> io::Result<RealProcess> {
        let child = Command::new(format!("/proc/self/fd/{}", stub_file()?.as_raw_fd()))
            .arg0("stormglass-stub")
            .arg(channel.position.to_string())
            .env_clear()
            .stdin(channel.channels.file.try_clone()?)
            .stdout(memory.try_clone_to_owned()?)
            .stderr(Stdio::null())
            // Ctrl-C is for the simulator, which may want to finish its run.
            .process_group(0)
            .spawn()?;
        Ok(RealProcess::adopt(child.id() as i32, None))
    }

    fn adopt(id: i32, handle: Option<Rc<Handle>>) -> RealProcess {
        assert!(id > 0, "other numbers name groups of processes");
        OWNED.with_borrow_mut(|owned| owned.insert(id, handle.clone()));
        RealProcess::of(id, handle)
    }

    fn of(id: i32, handle: Option<Rc<Handle>>) -> RealProcess {
        RealProcess { id, handle, end: None, is_own: true }
    }

    /// Takes over a new process that has the same parent.
    pub(crate) fn adopt_sibling(&self, id: i32) -> io::Result<RealProcess> {
        let handle = self.handle.as_ref().map(|_| Handle::open(id)).transpose()?;
        Ok(RealProcess::adopt(id, handle))
    }

    /// Leaves the process to the snapshot that this one is a copy of.
    pub(crate) fn disown(&mut self) -> io::Result<()> {
        OWNED.with_borrow_mut(|owned| owned.remove(&self.id));
        self.is_own = false;
        self.handle = Some(Handle::open(self.id)?);
        Ok(())
    }

    pub(crate) fn id(&self) -> u32 {
        self.id as u32
    }

    /// Its status, if it has ended. Only a parent learns the true one.
    pub(crate) fn end(&mut self) -> Option<ExitStatus> {
        self.reap(false);
        self.end
    }

    fn reap(&mut self, waits: bool) {
        while self.end.is_none() {
            self.end = match &self.handle {
                Some(handle) => {
                    let has_ended = handle.ends_within(if waits { -1 } else { 0 });
                    has_ended.then(|| ExitStatus::from_raw(libc::SIGKILL))
                }
                None => wait(self.id, if waits { 0 } else { libc::WNOHANG }),
            };
            if self.end.is_some() {
                let _ = OWNED.try_with(|owned| owned.borrow_mut().remove(&self.id));
            } else if !waits {
                return;
            }
        }
    }
}

/// The status of a child that has ended.
fn wait(id: i32, options: i32) -> Option<ExitStatus> {
    let mut status = 0;
    // SAFETY: The pointer is valid during the call.
    match unsafe { libc::waitpid(id, &raw mut status, options) } {
        0 => None,
        -1 if io::Error::last_os_error().kind() == io::ErrorKind::Interrupted => None,
        // With another error, the kernel has reaped it because SIGCHLD is ignored.
        _ => Some(ExitStatus::from_raw(status)),
    }
}

impl Drop for RealProcess {
    fn drop(&mut self) {
        if self.is_own && self.end().is_none() {
            match &self.handle {
                Some(handle) => handle.kill(),
                // SAFETY: The call touches no memory. The id is still that of the child.
                None => _ = unsafe { libc::kill(self.id, libc::SIGKILL) },
            }
            self.reap(true);
        }
    }
}
