//! Starts, kills and reaps real processes.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Write};
use std::os::fd::{AsRawFd, BorrowedFd};
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::process::{Command, ExitStatus, Stdio};
use std::sync::OnceLock;

use super::{Channel, memory_file};
use crate::Error;

/// Checks that the processor has the instructions of the stub.
pub(crate) fn check_processor() -> Result<(), Error> {
    const HWCAP2_FSGSBASE: u64 = 2;
    // SAFETY: The function has no preconditions.
    let has_fs = unsafe { libc::getauxval(libc::AT_HWCAP2) } & HWCAP2_FSGSBASE != 0;
    if has_fs && is_x86_feature_detected!("xsave") {
        return Ok(());
    }
    let needs = "Linux 5.11 or later, and a processor with FSGSBASE and XSAVE";
    Err(Error(format!("executables need {needs}; this computer does not offer these instructions")))
}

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
    /// The ids of this thread's children that are not reaped yet.
    static CHILDREN: RefCell<BTreeSet<i32>> = const { RefCell::new(BTreeSet::new()) };
}

/// Kills and reaps the real processes of all nodes of this thread. For a process that exits without dropping them:
/// otherwise they stay zombies in a container whose first process reaps no orphans.
pub fn end_all() {
    // Those of the process from which this one was forked are no children, and are left alone.
    CHILDREN.take().into_iter().for_each(|id| drop(RealProcess { id, end: None }));
}

/// A child of this process. Dropping it kills and reaps it.
pub(crate) struct RealProcess {
    id: i32,
    /// Set once it is reaped. Its id may then belong to another process.
    end: Option<ExitStatus>,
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
        Ok(RealProcess::adopt(child.id() as i32))
    }

    /// Takes over a child that nothing else reaps.
    pub(crate) fn adopt(id: i32) -> RealProcess {
        assert!(id > 0, "other numbers name groups of processes");
        CHILDREN.with_borrow_mut(|children| children.insert(id));
        RealProcess { id, end: None }
    }

    pub(crate) fn id(&self) -> u32 {
        self.id as u32
    }

    /// Its status, if it has ended.
    pub(crate) fn end(&mut self) -> Option<ExitStatus> {
        self.reap(libc::WNOHANG);
        self.end
    }

    fn reap(&mut self, options: i32) {
        let mut status = 0;
        while self.end.is_none() {
            // SAFETY: The pointer is valid during the call.
            match unsafe { libc::waitpid(self.id, &raw mut status, options) } {
                0 => return,
                -1 if io::Error::last_os_error().kind() == io::ErrorKind::Interrupted => {}
                // With another error, the kernel has reaped it because SIGCHLD is ignored.
                _ => self.end = Some(ExitStatus::from_raw(status)),
            }
        }
        let _ = CHILDREN.try_with(|children| children.borrow_mut().remove(&self.id));
    }
}

impl Drop for RealProcess {
    fn drop(&mut self) {
        if self.end().is_none() {
            // SAFETY: The call touches no memory. The id is still that of the child.
            unsafe { libc::kill(self.id, libc::SIGKILL) };
            self.reap(0);
        }
    }
}
