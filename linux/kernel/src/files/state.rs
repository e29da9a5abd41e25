//! The state that the operations on files keep: open and mapped files, the folders of processes, and found libraries.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::path::PathBuf;
use std::sync::Arc;

use super::constants::{O_ACCMODE, O_PATH, O_RDONLY, O_RDWR, O_WRONLY};
use super::ids::ROOT;
use super::lower::Handle;
use super::page::Pages;
use super::real::RealFile;
use super::{Entry, FileId};
use crate::process::FIRST_PID;
use crate::process::credentials::Credentials;
use crate::{Errno, ProcessId, Result};

#[derive(Clone, Debug)]
pub(crate) struct OpenFile {
    pub(super) handle: Handle,
    pub(super) flags: i32,
    pub(super) position: u64,
    /// Number of descriptors.
    pub(super) descriptors: u32,
    /// The real file, if it is one.
    pub(super) real: Option<Arc<RealFile>>,
    /// The entries of a folder, as they were when the program began to read them.
    pub(super) entries: Option<Vec<Entry>>,
}

impl OpenFile {
    pub(super) fn is_readable(&self) -> bool {
        matches!(self.flags & (O_ACCMODE | O_PATH), O_RDONLY | O_RDWR)
    }

    pub(super) fn is_writable(&self) -> bool {
        matches!(self.flags & O_ACCMODE, O_WRONLY | O_RDWR)
    }

    /// The file, unless it was opened with [`O_PATH`].
    pub(crate) fn usable(&self) -> Result<&Handle> {
        if self.flags & O_PATH == 0 { Ok(&self.handle) } else { Err(Errno::EBADF) }
    }
}

#[derive(Clone, Debug)]
pub(super) struct Process {
    /// It owns record locks.
    pub(super) pid: i32,
    pub(super) has_ended: bool,
    pub(super) working_folder: Handle,
    /// The folder of `chroot(2)`.
    pub(super) root: Option<Handle>,
    /// `None` if no permission is checked.
    pub(super) credentials: Option<Arc<Credentials>>,
    pub(super) umask: u32,
    /// The soft limit of `RLIMIT_FSIZE`.
    pub(super) size_limit: u64,
}

impl Default for Process {
    fn default() -> Process {
        Process {
            pid: FIRST_PID,
            has_ended: false,
            working_folder: Handle::Own(ROOT),
            root: None,
            credentials: None,
            umask: 0o022,
            size_limit: u64::MAX,
        }
    }
}

#[derive(Clone, Debug)]
pub(super) struct Mapped {
    pub(super) pages: Arc<dyn Pages>,
    /// A program may have stored to the pages.
    pub(super) takes_stores: bool,
}

/// The libraries of the computer that lie outside of a node's files, and that its programs have looked for.
#[derive(Default)]
pub(crate) struct Libraries {
    /// Those that a loader has found, by their real paths. Each has one inode, so that no loader maps it twice.
    pub(super) found: BTreeMap<PathBuf, Handle>,
    /// Those that other code has missed.
    pub(super) missed: BTreeSet<PathBuf>,
}

/// A file that waits for the regions of its process.
#[derive(Clone, Copy)]
pub(crate) struct OpenedMaps {
    pub(super) file: FileId,
    pub(super) process: ProcessId,
    /// It is `smaps`.
    pub(super) has_sizes: bool,
}
