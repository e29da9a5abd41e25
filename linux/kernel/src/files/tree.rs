//! The durable state of a file system.

use std::collections::BTreeMap;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::path::PathBuf;
use std::sync::Arc;

use stormglass_machine::Time;

use super::content::Content;
use super::encoding::Renaming;
use super::mounts::{Mounts, VolumeId};
use super::overlay::{SHM_PATH, WHITEOUT};
use super::shared::Shared;
use super::{Attributes, Bytes, Edit, NewNode};
use crate::disk::cache::Left;
use crate::{Errno, PAGE, Result};

/// Number of an inode. It is not used again after the inode is removed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Ino(pub u64);

/// The root folder. The number is that of ext4.
pub(super) const ROOT: Ino = Ino(2);
/// The folder `/dev/shm`. The inodes from this one on are volatile.
pub(super) const SHM: Ino = Ino(1 << 48);

impl Ino {
    /// No inode has this number.
    pub(crate) const NONE: Ino = Ino(0);

    /// True if the inode is only in memory, so that no change of it is recorded.
    pub(crate) fn is_volatile(self) -> bool {
        self >= SHM && !self.is_lower()
    }
}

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

/// The inodes of one device.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Inodes {
    all: Shared<BTreeMap<Ino, Shared<Inode>>>,
    next: Ino,
    /// Number of pages that they occupy.
    pages: u64,
    /// Number of those that have no data yet.
    reserved: u64,
    /// In a volume: the copies of real files, by their real paths.
    pub(super) copies: Shared<BTreeMap<PathBuf, Ino>>,
}

impl Hash for Inodes {
    fn hash<H: Hasher>(&self, into: &mut H) {
        (&self.all, self.next, self.pages).hash(into);
    }
}

impl Inodes {
    /// Creates a device with an empty folder.
    pub(super) fn new(root: Ino, mode: u32) -> Inodes {
        let folder = Inode { names: 1, ..Inode::new(root, &NewNode::Folder, mode, Time::ZERO) };
        let all = Shared::new(BTreeMap::from([(root, Shared::new(folder))]));
        Inodes { all, next: Ino(root.0 + 1), pages: 1, reserved: 0, copies: Shared::default() }
    }
}

#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Inode {
    pub(super) node: Node,
    pub(super) attributes: Attributes,
    pub(super) changed: Time,
    pub(super) created: Time,
    /// Number of names.
    pub(super) names: u32,
    /// The folder and the name that it got last.
    pub(super) place: (Ino, Bytes),
}

#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) enum Node {
    File(Content),
    Folder(Folder),
    Symlink(Bytes),
}

#[derive(Clone, Default, PartialEq, Eq, Hash)]
pub(super) struct Folder {
    pub(super) entries: BTreeMap<Bytes, Ino>,
    /// Number of entries that are folders.
    pub(super) folders: u32,
}

impl Inode {
    fn new(number: Ino, node: &NewNode, mode: u32, time: Time) -> Inode {
        let (node, (uid, gid)) = node.decode();
        Inode {
            node: Node::new(&node),
            attributes: Attributes { mode, uid, gid, accessed: time, modified: time },
            changed: time,
            created: time,
            names: 0,
            place: (number, Bytes::from(&b""[..])),
        }
    }
}

impl Node {
    fn new(new: &NewNode) -> Node {
        match new {
            NewNode::File => Node::File(Content::default()),
            NewNode::Folder => Node::Folder(Folder::default()),
            NewNode::Symlink(target) => Node::Symlink(target.clone()),
        }
    }

    pub(super) fn is_folder(&self) -> bool {
        matches!(self, Node::Folder(_))
    }

    /// Number of pages that it occupies.
    pub(super) fn pages(&self) -> u64 {
        match self {
            Node::File(content) => content.pages(),
            Node::Folder(_) => 1,
            Node::Symlink(_) => 0,
        }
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
