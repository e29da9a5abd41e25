//! The durable state of a file system, and the records in which a disk keeps it.
//!
//! These types contain each other: a checkpoint is a [`Change`] with a [`Tree`], and an empty tree carries the pending changes
//! of a killed process.

use std::collections::BTreeMap;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use stormglass_machine::Time;

use super::constants::SHM_PATH;
use super::content::Content;
use super::encoding::Renaming;
use super::ids::{Ino, ROOT, SHM, VolumeId};
use super::inodes::{Folder, Inode, Inodes, Node, WHITEOUT};
use super::shared::Shared;
use super::{Bytes, Edit, NewNode};
use crate::{Errno, PAGE, Result};

/// All inodes of a file system.
#[derive(Clone, PartialEq, Eq)]
pub struct Tree {
    durable: Inodes,
    volatile: Inodes,
    pub(super) volumes: BTreeMap<VolumeId, Inodes>,
    pub(super) mounts: Option<Arc<Mounts>>,
    /// Only in the empty tree of [`Change::page_cache`](super::Change::page_cache).
    pub(super) page_cache: Option<Arc<Left>>,
}

impl Hash for Tree {
    fn hash<H: Hasher>(&self, into: &mut H) {
        (&self.durable, &self.volatile).hash(into);
        self.volumes.values().for_each(|volume| volume.hash(into));
    }
}

impl Tree {
    /// Creates a tree with an empty root folder.
    pub(super) fn new() -> Tree {
        Tree {
            durable: Inodes::new(ROOT, 0o755),
            volatile: Inodes::new(SHM, 0o1777),
            volumes: BTreeMap::new(),
            mounts: None,
            page_cache: None,
        }
    }

    #[inline]
    pub(super) fn device(&self, inode: Ino) -> &Inodes {
        let own = if inode.is_volatile() { &self.volatile } else { &self.durable };
        inode.volume().and_then(|volume| self.volumes.get(&volume)).unwrap_or(own)
    }

    #[inline]
    pub(super) fn device_mut(&mut self, inode: Ino) -> &mut Inodes {
        let own = if inode.is_volatile() { &mut self.volatile } else { &mut self.durable };
        inode.volume().and_then(|volume| self.volumes.get_mut(&volume)).unwrap_or(own)
    }

    /// Adds up the devices in memory, or those on the disk.
    #[inline]
    fn sum(&self, is_volatile: bool, of: impl Fn(&Inodes) -> u64) -> u64 {
        let own = of(if is_volatile { &self.volatile } else { &self.durable });
        if self.volumes.is_empty() {
            return own;
        }
        let volumes = self.volumes.iter().filter(|(it, _)| it.root().is_volatile() == is_volatile);
        own + volumes.map(|(_, volume)| of(volume)).sum::<u64>()
    }

    /// The number of the next new inode on the device of a folder.
    pub(super) fn next(&self, folder: Ino) -> Ino {
        self.device(folder).next
    }

    /// Number of pages that are occupied on the tmpfs or the disk of an inode.
    pub(super) fn pages(&self, inode: Ino) -> u64 {
        if inode.is_volatile() { self.device(inode).pages } else { self.sum(false, |it| it.pages) }
    }

    /// Approximate size in bytes.
    pub(super) fn weight(&self) -> u64 {
        self.sum(false, |it| it.pages * PAGE + (it.all.len() * size_of::<Inode>()) as u64)
    }

    /// Approximate size of the data and the inodes in bytes: in memory for a volatile inode, or else on the disk.
    #[inline]
    pub(super) fn size(&self, inode: Ino) -> u64 {
        self.sum(inode.is_volatile(), |Inodes { all, pages, reserved, .. }| {
            (pages - reserved) * PAGE + (all.len() * size_of::<Inode>()) as u64
        })
    }

    pub(super) fn inode(&self, inode: Ino) -> Result<&Inode> {
        self.device(inode).all.get(&inode).map(|inode| &**inode).ok_or(Errno::ENOENT)
    }

    fn inode_mut(&mut self, inode: Ino) -> Option<&mut Inode> {
        self.device_mut(inode).all.make_mut().get_mut(&inode).map(Shared::make_mut)
    }

    pub(super) fn folder(&self, inode: Ino) -> Result<&Folder> {
        match &self.inode(inode)?.node {
            Node::Folder(folder) => Ok(folder),
            _ => Err(Errno::ENOTDIR),
        }
    }

    /// The content of a regular file.
    pub(super) fn content(&self, inode: Ino) -> Result<&Content> {
        match &self.inode(inode)?.node {
            Node::File(content) => Ok(content),
            Node::Folder(_) => Err(Errno::EISDIR),
            Node::Symlink(_) => Err(Errno::EINVAL),
        }
    }

    /// A copy without the files that have no name or are volatile.
    pub(super) fn named(&self) -> Tree {
        let (durable, volumes) = (self.durable.clone(), self.volumes.clone());
        let mut tree = Tree { durable, volumes, mounts: self.mounts.clone(), ..Tree::new() };
        self.unnamed().for_each(|inode| tree.remove(inode));
        tree.volumes.extend(self.mounts.iter().flat_map(|mounts| mounts.fresh.clone()));
        tree
    }

    /// The inodes without a name, on the disk and in volumes.
    pub(super) fn unnamed(&self) -> impl Iterator<Item = Ino> {
        let all = self.volumes.values().chain([&self.durable]).flat_map(|device| &*device.all);
        all.filter(|(_, inode)| inode.names == 0).map(|(inode, _)| *inode)
    }

    /// The absolute path of an inode. With several names, it is the one given last.
    pub(super) fn path(&self, mut inode: Ino) -> Result<Vec<u8>> {
        let mut names = Vec::new();
        while inode != ROOT && inode != SHM && self.mounted_at(inode).is_none() {
            let (folder, name) = &self.inode(inode)?.place;
            if self.folder(*folder).ok().and_then(|it| it.entries.get(name)) != Some(&inode) {
                return Err(Errno::ENOENT);
            }
            names.push(&name[..]);
            inode = *folder;
        }
        names.push(if inode == SHM { SHM_PATH } else { self.mounted_at(inode).unwrap_or(b"") });
        names.reverse();
        Ok(if names == [b""] { b"/".to_vec() } else { names.join(&b'/') })
    }

    /// Applies a change. Returns the inode that it leaves without a name, if any.
    ///
    /// A change of something that does not exist has no effect.
    pub(super) fn apply(&mut self, edit: &Edit, time: Time) -> Option<Ino> {
        match edit {
            Edit::Create { folder, name, inode, node, mode } => {
                self.create(*inode, node, *mode, time);
                self.attach(*folder, name, *inode, time).filter(|_| *folder != Ino::NONE)
            }
            Edit::Link { folder, name, inode } => self.attach(*folder, name, *inode, time),
            Edit::Unlink { folder, name } => self.detach(*folder, name, time),
            Edit::Rename { folder, name, new_folder, new_name } => {
                let inode = *self.folder(*folder).ok()?.entries.get(name)?;
                if let Renaming { new: (_, new_name), is_exchange: true, .. } = edit.renaming()? {
                    let other = *self.folder(*new_folder).ok()?.entries.get(new_name)?;
                    self.attach(*folder, name, other, time);
                    self.attach(*new_folder, &new_name.into(), inode, time);
                    return None;
                }
                self.detach(*folder, name, time);
                self.attach(*new_folder, new_name, inode, time)
            }
            Edit::SetAttributes { inode, attributes } => {
                let inode = self.inode_mut(*inode)?;
                (inode.attributes, inode.changed) = (*attributes, time);
                None
            }
            Edit::Write { inode, .. }
            | Edit::SetLength { inode, .. }
            | Edit::Allocate { inode, .. }
            | Edit::Punch { inode, .. } => {
                self.edit_content(*inode, edit, time);
                None
            }
        }
    }

    fn edit_content(&mut self, number: Ino, edit: &Edit, time: Time) {
        self.change_content(number, time, |content| match edit {
            Edit::Write { at, data, .. } => content.write(*at, data),
            Edit::SetLength { length, .. } => content.set_length(*length),
            Edit::Allocate { at, end, length, .. } => {
                content.allocate(&(*at..*end));
                content.extend(*length);
            }
            Edit::Punch { at, end, .. } => content.punch(*at..*end),
            _ => {}
        });
    }

    pub(super) fn change_content(
        &mut self,
        number: Ino,
        time: Time,
        change: impl FnOnce(&mut Content),
    ) {
        let Some(inode) = self.inode_mut(number) else { return };
        let Node::File(content) = &mut inode.node else { return };
        let (before, reserved_before) = (content.pages(), content.reserved_pages());
        change(content);
        let (after, reserved) = (content.pages(), content.reserved_pages());
        (inode.attributes.modified, inode.changed) = (time, time);
        let device = self.device_mut(number);
        device.pages = device.pages - before + after;
        device.reserved = device.reserved - reserved_before + reserved;
    }

    /// Creates an inode without a name.
    pub(super) fn create(&mut self, number: Ino, node: &NewNode, mode: u32, time: Time) {
        // A kill may have come between an earlier creation and its name.
        self.remove(number);
        let (inode, device) = (Inode::new(number, node, mode, time), self.device_mut(number));
        device.next = device.next.max(Ino(number.0 + 1));
        device.pages += inode.node.pages();
        device.all.make_mut().insert(number, Shared::new(inode));
    }

    /// Removes an inode without a name.
    pub(super) fn remove(&mut self, inode: Ino) {
        let device = self.device_mut(inode);
        if let Some(inode) = device.all.make_mut().remove(&inode) {
            device.pages -= inode.node.pages();
            if let Node::File(content) = &inode.node {
                device.reserved -= content.reserved_pages();
            }
            let Node::Folder(folder) = &inode.node else { return };
            for entry in folder.entries.values() {
                if self.inode(*entry).is_ok_and(|it| it.attributes.mode == WHITEOUT) {
                    self.remove(*entry);
                }
            }
        }
    }

    /// Gives an inode a name. Returns the inode that is left without one: the one that had it
    /// before, or this one if there is no such folder.
    fn attach(&mut self, folder: Ino, name: &Bytes, inode: Ino, time: Time) -> Option<Ino> {
        let is_folder = self.inode(inode).ok()?.node.is_folder();
        let replaced = self.detach(folder, name, time);
        let Some(entries) = self.edit_folder(folder, time) else { return Some(inode) };
        entries.entries.insert(name.clone(), inode);
        entries.folders += u32::from(is_folder);
        let inode = self.inode_mut(inode)?;
        inode.names += 1;
        (inode.place, inode.changed) = ((folder, name.clone()), time);
        replaced
    }

    /// Removes a name. Returns the inode if it was the last one.
    fn detach(&mut self, folder: Ino, name: &Bytes, time: Time) -> Option<Ino> {
        let number = *self.folder(folder).ok()?.entries.get(name)?;
        let inode = self.inode_mut(number)?;
        inode.names -= 1;
        inode.changed = time;
        let (is_folder, unnamed) = (inode.node.is_folder(), inode.names == 0);
        let entries = self.edit_folder(folder, time)?;
        entries.entries.remove(name);
        entries.folders -= u32::from(is_folder);
        unnamed.then_some(number)
    }

    fn edit_folder(&mut self, folder: Ino, time: Time) -> Option<&mut Folder> {
        let inode = self.inode_mut(folder)?;
        let Node::Folder(folder) = &mut inode.node else { return None };
        (inode.attributes.modified, inode.changed) = (time, time);
        Some(folder)
    }
}

impl fmt::Debug for Tree {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} inodes with {} pages", self.durable.all.len(), self.durable.pages)
    }
}

/// The mounts of a node. They never change in a run.
#[derive(Clone, Default, PartialEq, Eq, Hash)]
pub(super) struct Mounts {
    /// A mount comes after those in which it lies.
    pub(super) all: Vec<Mount>,
    pub(super) is_root_read_only: bool,
    /// The content of each tmpfs after a start.
    pub(super) fresh: BTreeMap<VolumeId, Inodes>,
}

#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Mount {
    /// The path of `root`. If another mount of the node shows that inode, too, both have the path in the wider one.
    pub(super) at: Bytes,
    pub(super) point: Ino,
    pub(super) volume: VolumeId,
    /// `None` for a real file that never changes.
    pub(super) root: Option<Ino>,
    /// The real file or folder below it.
    pub(super) real: Option<PathBuf>,
    pub(super) is_read_only: bool,
    /// Number of pages that fit into a tmpfs.
    pub(super) capacity: Option<u64>,
}

/// A record of the node's disk. It takes effect completely or not at all.
#[derive(Clone, PartialEq, Eq, Hash)]
pub enum Change {
    /// One change of the tree.
    Edit {
        /// Reading of the wall clock.
        time: Time,
        /// The change.
        edit: Edit,
    },
    /// The whole tree. Replaces all earlier changes.
    Checkpoint(Arc<Tree>),
}

/// Number of a change in the order of the program. 0 for those of earlier processes.
pub(crate) type Serial = u64;

/// The reason for which a change stays in the page cache until a sync.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Hold {
    /// It only waits for earlier changes.
    None,
    Late,
    /// Like `Late`, and a power failure may keep all later changes.
    Overtaken,
}

/// A change of the program on its way to the disk.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Pending {
    pub(crate) change: Change,
    pub(crate) serial: Serial,
    /// The time at which the program has made it.
    pub(crate) made: Duration,
    pub(crate) hold: Hold,
    /// It is a part of a write with `O_DIRECT`.
    pub(crate) is_direct: bool,
    /// It makes its file shorter.
    pub(crate) shortens: bool,
    /// Its file was synced since, so it only waits for the name of that file.
    pub(crate) is_synced: bool,
}

/// The page cache of a killed process.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Left(pub(crate) Vec<Pending>);
