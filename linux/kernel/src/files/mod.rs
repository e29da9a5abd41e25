//! The file system of one node: what Linux does with ext4, in memory.
//!
//! The functions are named after the system calls that they implement. Permissions are enforced only
//! in a node that has users, and reading a file does not change its access time (`noatime`).
//!
//! Every change of the tree is also a [`Change`], the record that the node's disk keeps:
//! [`Files::take_changes`] returns them, and [`Files::restore`] applies them after a restart. Each
//! change is complete in itself, so a crash may lose any number of the last ones. Open files, locks
//! and files without a name do not survive a restart.
//!
//! The tree lies over real and generated files, which never change: see [`Layout`].

use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::sync::Arc;

use stormglass_machine::Time;

use crate::{Errno, PAGE};

mod attributes;
mod bytecode;
mod bytes;
mod change;
mod constants;
mod content;
mod data;
pub(crate) mod dated;
mod edit;
mod encoding;
mod extents;
mod folders;
#[cfg(system_calls)]
pub(crate) mod generated;
mod hints;
mod ids;
mod inodes;
pub(crate) mod installed;
mod known;
mod layout;
pub(crate) mod libraries;
mod listing;
mod locks;
mod lower;
mod mapped;
mod missed;
pub(crate) mod mounts;
mod names;
mod open;
mod overlay;
mod page;
mod path;
mod permissions;
pub(crate) mod pool;
mod processes;
pub(crate) mod real;
mod roots;
mod shared;
pub(crate) mod sharing;
mod stat;
pub(crate) mod state;
mod system;
pub(crate) mod times;
pub(crate) mod tree;
pub(crate) mod users;
pub(crate) mod watches;

pub use attributes::{
    Attributes, S_IFCHR, S_IFDIR, S_IFIFO, S_IFLNK, S_IFMT, S_IFREG, S_IFSOCK, Stat,
};
pub(crate) use attributes::{EXECUTE, S_ISGID, S_ISUID, S_IXGRP, WRITE};
pub use bytes::Bytes;
pub use constants::*;
pub(crate) use data::{DIRECT_ALIGNMENT, Mappable};
pub use edit::{Edit, NewNode};
pub(crate) use hints::Hints;
pub use ids::{FileId, Ino};
pub use layout::Layout;
pub use locks::{LockKind, LockOwner, RangeLock};
pub use lower::Entry;
pub(crate) use lower::Handle;
pub use names::{RENAME_EXCHANGE, RENAME_NOREPLACE};
pub(crate) use page::{Pages, WHOLE};
pub use path::PathAt;
pub use system::{Image, ImageContent};
pub(crate) use system::{Mounted, Status};
pub use times::FileOrder;
pub use tree::{Change, Tree};

use change::Record;
use ids::{ROOT, SHM};
use locks::Locks;
use real::RealDisk;
use sharing::{Operation, Sharing};
use state::{Mapped, OpenFile, Process};
use tree::Left;
use watches::Watches;

/// Number of pages that fit into `/dev/shm` and the other volatile files.
const VOLATILE_PAGES: u64 = (4 << 30) / PAGE;

/// A checkpoint is due when the changes since the last one are this many times larger than the
/// tree …
const CHECKPOINT_RATIO: u64 = 4;
/// … and have at least this size in bytes.
const CHECKPOINT_MIN: u64 = 1 << 20;

/// The file system of one node.
#[derive(Clone, Debug)]
pub struct Files {
    tree: Tree,
    /// With it, there are also generated files.
    real: Option<Arc<RealDisk>>,
    /// A [`Layout`] makes the changes, and so they may hide any real file.
    is_given: bool,
    /// The kernel looks up a path for itself, so no program has missed that.
    is_probing: bool,
    /// See [`Files::unchecked`].
    ignores_read_only: bool,
    /// Absolute paths of folders that the caller reads by itself.
    outside: Vec<Bytes>,
    open: BTreeMap<FileId, OpenFile>,
    next_file: FileId,
    locks: BTreeMap<Ino, Locks>,
    /// The inodes that stay without a name and a descriptor, once for each reason.
    held: Vec<Ino>,
    mapped: BTreeMap<Ino, Mapped>,
    /// The page cache of a killed process, if it is the last restored record.
    page_cache: Option<Arc<Left>>,
    /// The files without a name that can get their first one.
    linkable: BTreeSet<Ino>,
    /// The process that runs.
    process: Process,
    others: Vec<Process>,
    /// Decides the order of the entries of folders.
    salt: u64,
    pub(crate) watches: Watches,
    /// `None` unless the node shares a volume with others.
    pub(crate) sharing: Option<Box<Sharing>>,
    now: Time,
    /// Number of pages that fit on the disk.
    capacity: u64,
    has_shortage: bool,
    /// A file was written since the last [commit](crate::Kernel::take_commits).
    pub(crate) is_written: bool,
    /// The next append to this file needs a new block.
    pub(crate) at_end_of_block: Option<FileId>,
    /// A call has exceeded `RLIMIT_FSIZE`, and its signal is not raised yet.
    pub(crate) has_exceeded_size: bool,
    /// Bytes that the node may still write, or `None` if it has tried more. Overwritten data counts, since the
    /// disk keeps its records until a flush.
    pub(crate) budget: Option<u64>,
    changes: Vec<Change>,
    pub(crate) hints: Hints,
    /// Number of changes since the start.
    changed: u64,
    /// Size of the changes since the last checkpoint, in bytes.
    weight: u64,
}

impl Files {
    /// Creates an empty file system, without the real and generated files of a [`Layout`].
    ///
    /// Calls that lead into the folders `outside` fail with [`EROFS`](Errno::EROFS), and
    /// [`real_path`](Files::real_path) returns the path to which they lead.
    pub fn new(outside: &[&str]) -> Files {
        Files::with_tree(Tree::new(), outside)
    }

    fn with_tree(tree: Tree, outside: &[&str]) -> Files {
        Files {
            tree,
            real: None,
            is_given: false,
            is_probing: false,
            ignores_read_only: false,
            outside: outside.iter().map(|path| Bytes::from(path.as_bytes())).collect(),
            open: BTreeMap::new(),
            next_file: FileId(0),
            locks: BTreeMap::new(),
            held: Vec::new(),
            mapped: BTreeMap::new(),
            page_cache: None,
            linkable: BTreeSet::new(),
            process: Process::default(),
            others: Vec::new(),
            salt: 0,
            watches: Watches::default(),
            sharing: None,
            now: Time::ZERO,
            capacity: (16 << 30) / PAGE,
            has_shortage: false,
            is_written: false,
            at_end_of_block: None,
            has_exceeded_size: false,
            budget: Some(u64::MAX),
            changes: Vec::new(),
            hints: Hints::default(),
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
        self.free_pages(ROOT) * PAGE
    }

    /// Approximate size of the data and the inodes on the disk, in bytes.
    pub(crate) fn size_on_disk(&self) -> u64 {
        self.tree.size(ROOT)
    }

    /// The same for the volatile files.
    #[inline]
    pub(crate) fn size_in_memory(&self) -> u64 {
        self.tree.size(SHM)
    }

    /// Takes bytes from the budget. Returns false if it has fewer.
    fn spend(&mut self, bytes: u64) -> bool {
        self.budget = self.budget.and_then(|left| left.checked_sub(bytes));
        self.budget.is_some()
    }

    /// Number of pages that fit on the device of an inode.
    fn total_pages(&self, inode: Ino) -> u64 {
        if !inode.is_volatile() {
            return self.capacity;
        }
        let mount = self.tree.mounts().iter().find(|mount| Some(mount.volume) == inode.volume());
        mount.and_then(|mount| mount.capacity).unwrap_or(VOLATILE_PAGES)
    }

    fn free_pages(&self, inode: Ino) -> u64 {
        self.total_pages(inode).saturating_sub(self.tree.pages(inode))
    }

    /// The error of a call that needs more space.
    fn no_space(&mut self) -> Errno {
        self.has_shortage = true;
        Errno::ENOSPC
    }

    /// True if a call has lacked space since the last call of this function.
    pub(crate) fn take_shortage(&mut self) -> bool {
        std::mem::take(&mut self.has_shortage)
    }

    /// Returns the changes since the last call, oldest first. The last one is a checkpoint if that
    /// makes the next restart much faster.
    pub fn take_changes(&mut self) -> Vec<Change> {
        if self.weight > CHECKPOINT_MIN.max(CHECKPOINT_RATIO * self.tree.weight()) {
            self.record_checkpoint();
        }
        mem::take(&mut self.changes)
    }

    fn record_checkpoint(&mut self) {
        self.changes.push(self.checkpoint());
        (self.changed, self.weight) = (self.changed + 1, 0);
    }

    /// The change that replaces all earlier ones.
    #[doc(hidden)]
    pub fn checkpoint(&self) -> Change {
        Change::Checkpoint(Arc::new(self.tree.named()))
    }

    /// The same files for another process, which has none of them open.
    pub(crate) fn reopened(&self) -> Files {
        let (real, outside) = (self.real.clone(), self.outside.clone());
        Files {
            tree: self.tree.named(),
            real,
            outside,
            hints: self.hints.clone(),
            ..Files::new(&[])
        }
    }

    /// Applies a change that the disk has kept. Called for each of them, oldest first, before any
    /// file is opened.
    pub fn restore(&mut self, change: &Change) {
        self.page_cache = None;
        match change.record() {
            Record::PageCache(left) => self.page_cache = Some(Arc::clone(left)),
            // A shared volume has a disk of its own.
            Record::Edit(..) if self.tree.mounts.is_some() && change.is_shared() => {}
            Record::Edit(time, edit) => {
                self.weight += edit.weight();
                if let Some(inode) = self.tree.apply(edit, time) {
                    self.tree.remove(inode);
                }
            }
            Record::Checkpoint(tree) => (self.tree, self.weight) = (tree.clone(), 0),
        }
    }

    pub(crate) fn take_page_cache(&mut self) -> Option<Arc<Left>> {
        self.page_cache.take()
    }

    /// Number of changes since the start. `sync` has to wait until so many are durable.
    pub fn changed(&self) -> u64 {
        self.changed
    }

    /// Applies a change and records it.
    fn edit(&mut self, edit: Edit) {
        self.write_through(&edit);
        self.record(edit);
    }

    /// Like [`edit`](Files::edit), if the mapped pages have the change already.
    fn record(&mut self, edit: Edit) {
        self.apply(&edit);
        let subject = edit.subject();
        let shared = self.shared_volume_of(subject);
        let is_durable = !subject.is_volatile() && edit.inode().is_none_or(|it| self.is_named(it));
        if is_durable || shared.is_some() {
            self.spend(edit.weight());
            self.weight += edit.weight();
            let change = Change::Edit { time: self.now, edit };
            if let Some(volume) = shared {
                return self.share(volume, Operation::Change(change));
            }
            self.changed += 1;
            self.changes.push(change);
        }
    }

    /// Applies a change without recording it.
    fn apply(&mut self, edit: &Edit) {
        self.notice_edit(edit);
        if let Some(inode) = self.tree.apply(edit, self.now) {
            self.remove_unused(inode);
        }
    }

    pub(crate) fn is_named(&self, inode: Ino) -> bool {
        self.tree.inode(inode).is_ok_and(|inode| inode.names > 0)
    }

    /// Keeps an inode, even without a name and a descriptor, until [`let_go`](Files::let_go).
    pub(crate) fn hold(&mut self, inode: Ino) {
        self.held.push(inode);
    }

    pub(crate) fn let_go(&mut self, inode: Ino) {
        if let Some(place) = self.held.iter().position(|held| *held == inode) {
            self.held.swap_remove(place);
            self.remove_unused(inode);
        }
    }

    /// Removes an inode that has no name and is not in use.
    fn remove_unused(&mut self, inode: Ino) {
        let is_used = inode.is_lower()
            || self.is_named(inode)
            || self.neighbours().iter().any(|neighbour| neighbour.used.contains(&inode))
            || self.held.contains(&inode)
            || self.open.values().any(|file| file.handle.inode() == inode)
            || self.processes().any(|process| process.working_folder.inode() == inode);
        if !is_used {
            self.notice_removal(inode);
            self.linkable.remove(&inode);
            self.tree.remove(inode);
        }
    }
}
