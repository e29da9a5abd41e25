//! The file system of one node: what Linux does with ext4, in memory.
//!
//! The functions are named after the system calls that they implement. Permissions are stored but
//! not enforced, as for root, and reading a file does not change its access time (`noatime`).
//!
//! Every change of the tree is also a [`Change`], the record that the node's disk keeps:
//! [`Files::take_changes`] returns them, and [`Files::restore`] applies them after a restart. Each
//! change is complete in itself, so a crash may lose any number of the last ones. Open files, locks
//! and files without a name do not survive a restart.
//!
//! Parts of the real disk can be visible, see [`Files::new`]. Calls that lead there fail with
//! [`EROFS`](Errno::EROFS), which has no other cause, and [`Files::real_path`] returns the path with
//! which the real system can answer those that only read.

use std::collections::BTreeMap;
use std::mem;
use std::sync::Arc;

use stormglass_machine::Time;

use crate::{Errno, Result};

mod attributes;
mod bytes;
mod change;
mod content;
mod locks;
mod names;
mod open;
mod path;
mod tree;

pub use attributes::{Attributes, S_IFDIR, S_IFLNK, S_IFMT, S_IFREG, Stat};
pub use bytes::Bytes;
pub use change::{Change, Edit, NewNode};
pub use locks::{LockKind, LockOwner, RangeLock};
pub use names::{Entry, RENAME_NOREPLACE};
pub use open::*;
pub use path::PathAt;
pub use tree::{Ino, Tree};

use content::PAGE;
use locks::Locks;
use path::Follow;
use tree::ROOT;

/// Maximum length of a name in bytes.
pub const NAME_MAX: usize = 255;
/// Length in bytes from which on a path is too long.
pub const PATH_MAX: usize = 4096;
/// Maximum length of a file in bytes.
pub const LENGTH_MAX: u64 = (1 << 44) - PAGE;

/// A checkpoint is due when the changes since the last one are this many times larger than the
/// tree …
const CHECKPOINT_RATIO: u64 = 4;
/// … and have at least this size in bytes.
const CHECKPOINT_MIN: u64 = 1 << 20;

/// The file system of one node.
#[derive(Clone, Debug)]
pub struct Files {
    tree: Tree,
    /// Absolute paths of folders of the real disk.
    outside: Vec<Bytes>,
    open: BTreeMap<FileId, OpenFile>,
    next_file: FileId,
    locks: BTreeMap<Ino, Locks>,
    working_folder: Ino,
    umask: u32,
    now: Time,
    /// Number of pages that fit on the disk.
    capacity: u64,
    /// A call has failed for lack of space.
    lacked_space: bool,
    changes: Vec<Change>,
    /// Number of changes since the start.
    changed: u64,
    /// Size of the changes since the last checkpoint, in bytes.
    weight: u64,
}

impl Files {
    /// Creates an empty file system. Paths inside the folders `outside` lead to the real disk, which
    /// can only be read, and which [`list`](Files::list) does not show.
    pub fn new(outside: &[&str]) -> Files {
        Files {
            tree: Tree::new(),
            outside: outside.iter().map(|path| Bytes::from(path.as_bytes())).collect(),
            open: BTreeMap::new(),
            next_file: FileId(0),
            locks: BTreeMap::new(),
            working_folder: ROOT,
            umask: 0o022,
            now: Time::ZERO,
            capacity: (16 << 30) / PAGE,
            lacked_space: false,
            changes: Vec::new(),
            changed: 0,
            weight: 0,
        }
    }

    /// Sets the time that changed files get, a reading of the wall clock.
    pub fn set_time(&mut self, now: Time) {
        self.now = now;
    }

    /// Sets the size of the disk in bytes. Writes that need more fail with `ENOSPC`.
    pub fn set_capacity(&mut self, bytes: u64) {
        self.capacity = bytes / PAGE;
    }

    /// Size of the disk in bytes.
    pub fn capacity(&self) -> u64 {
        self.capacity * PAGE
    }

    /// Free space on the disk in bytes.
    pub fn free(&self) -> u64 {
        self.free_pages() * PAGE
    }

    fn free_pages(&self) -> u64 {
        self.capacity.saturating_sub(self.tree.pages())
    }

    /// The error of a call that needs more space.
    fn no_space(&mut self) -> Errno {
        self.lacked_space = true;
        Errno::ENOSPC
    }

    /// True if a call has failed for lack of space since the last call of this function.
    pub(crate) fn take_lack_of_space(&mut self) -> bool {
        mem::take(&mut self.lacked_space)
    }

    /// Returns the changes since the last call, oldest first. The last one is a checkpoint if that
    /// makes the next restart much faster.
    pub fn take_changes(&mut self) -> Vec<Change> {
        if self.weight > CHECKPOINT_MIN.max(CHECKPOINT_RATIO * self.tree.weight()) {
            self.changes.push(self.checkpoint());
            (self.changed, self.weight) = (self.changed + 1, 0);
        }
        mem::take(&mut self.changes)
    }

    /// The change that replaces all earlier ones.
    pub(crate) fn checkpoint(&self) -> Change {
        Change::Checkpoint(Arc::new(self.tree.named()))
    }

    /// The same files for another process, which has none of them open.
    pub(crate) fn reopened(&self) -> Files {
        Files { tree: self.tree.named(), outside: self.outside.clone(), ..Files::new(&[]) }
    }

    /// Applies a change that the disk has kept. Called for each of them, oldest first, before any
    /// file is opened.
    pub fn restore(&mut self, change: &Change) {
        match change {
            Change::Edit { time, edit } => {
                self.weight += edit.weight();
                if let Some(inode) = self.tree.apply(edit, *time) {
                    self.tree.remove(inode);
                }
            }
            Change::Checkpoint(tree) => (self.tree, self.weight) = ((**tree).clone(), 0),
        }
    }

    /// Number of changes since the start. `sync` has to wait until so many are durable.
    pub fn changed(&self) -> u64 {
        self.changed
    }

    /// Applies a change and records it.
    fn edit(&mut self, edit: Edit) {
        let unnamed = self.tree.apply(&edit, self.now);
        let is_named = |inode| self.tree.inode(inode).is_ok_and(|inode| inode.names > 0);
        if edit.inode().is_none_or(is_named) {
            self.weight += edit.weight();
            self.changed += 1;
            self.changes.push(Change::Edit { time: self.now, edit });
        }
        if let Some(inode) = unnamed {
            self.remove_unused(inode);
        }
    }

    /// Removes an inode that has no name and is not open.
    fn remove_unused(&mut self, inode: Ino) {
        let is_named = self.tree.inode(inode).is_ok_and(|inode| inode.names > 0);
        let is_open = self.open.values().any(|file| file.inode == inode);
        if !is_named && !is_open && self.working_folder != inode {
            self.tree.remove(inode);
        }
    }

    /// Changes the working folder.
    pub fn chdir(&mut self, path: PathAt<'_>) -> Result<()> {
        let folder = self.resolve(path, Follow::Always)?;
        self.tree.folder(folder)?;
        let left = mem::replace(&mut self.working_folder, folder);
        self.remove_unused(left);
        Ok(())
    }

    /// The absolute path of the working folder.
    pub fn getcwd(&self) -> Result<Vec<u8>> {
        self.tree.path(self.working_folder)
    }

    /// Sets the permissions that new files do not get. Returns the previous ones.
    pub fn umask(&mut self, mask: u32) -> u32 {
        mem::replace(&mut self.umask, mask & 0o777)
    }
}
