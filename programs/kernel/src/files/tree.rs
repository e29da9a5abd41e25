//! The durable state of a file system.

use std::collections::BTreeMap;
use std::fmt;

use stormglass_machine::Time;

use super::content::{Content, PAGE};
use super::{Attributes, Bytes, Edit, NewNode};
use crate::{Errno, Result};

/// Number of an inode. It is not used again after the inode is removed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Ino(pub u64);

/// The root folder. The number is that of ext4.
pub(super) const ROOT: Ino = Ino(2);

/// All inodes of a file system.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Tree {
    inodes: BTreeMap<Ino, Inode>,
    next: Ino,
    /// Number of pages that all inodes occupy.
    pages: u64,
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
        let mut tree = Tree { inodes: BTreeMap::new(), next: ROOT, pages: 0 };
        tree.create(ROOT, &NewNode::Folder, 0o755, Time::ZERO);
        tree.inodes.get_mut(&ROOT).expect("it was created").names = 1;
        tree
    }

    /// The number of the next new inode.
    pub(super) fn next(&self) -> Ino {
        self.next
    }

    /// Number of pages that are occupied.
    pub(super) fn pages(&self) -> u64 {
        self.pages
    }

    /// Approximate size in bytes.
    pub(super) fn weight(&self) -> u64 {
        self.pages * PAGE + (self.inodes.len() * size_of::<Inode>()) as u64
    }

    pub(super) fn inode(&self, inode: Ino) -> Result<&Inode> {
        self.inodes.get(&inode).ok_or(Errno::ENOENT)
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

    /// A copy without the files that have no name.
    pub(super) fn named(&self) -> Tree {
        let mut tree = self.clone();
        tree.inodes.retain(|_, inode| inode.names > 0);
        tree.pages = tree.inodes.values().map(|inode| inode.node.pages()).sum();
        tree
    }

    /// Applies a change. Returns the inode that it leaves without a name, if any.
    ///
    /// A change of something that does not exist has no effect.
    pub(super) fn apply(&mut self, edit: &Edit, time: Time) -> Option<Ino> {
        match edit {
            Edit::Create { folder, name, inode, node, mode } => {
                self.create(*inode, node, *mode, time);
                self.attach(*folder, name, *inode, time)
            }
            Edit::Link { folder, name, inode } => self.attach(*folder, name, *inode, time),
            Edit::Unlink { folder, name } => self.detach(*folder, name, time),
            Edit::Rename { folder, name, new_folder, new_name } => {
                let inode = *self.folder(*folder).ok()?.entries.get(name)?;
                self.detach(*folder, name, time);
                self.attach(*new_folder, new_name, inode, time)
            }
            Edit::SetAttributes { inode, attributes } => {
                let inode = self.inodes.get_mut(inode)?;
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

    fn edit_content(&mut self, inode: Ino, edit: &Edit, time: Time) {
        let Some(inode) = self.inodes.get_mut(&inode) else { return };
        let Node::File(content) = &mut inode.node else { return };
        let before = content.pages();
        match edit {
            Edit::Write { at, data, .. } => content.write(*at, data),
            Edit::SetLength { length, .. } => content.set_length(*length),
            Edit::Allocate { at, end, length, .. } => {
                content.allocate(&(*at..*end));
                content.extend(*length);
            }
            Edit::Punch { at, end, .. } => content.punch(*at..*end),
            _ => {}
        }
        self.pages = self.pages - before + content.pages();
        (inode.attributes.modified, inode.changed) = (time, time);
    }

    fn create(&mut self, number: Ino, node: &NewNode, mode: u32, time: Time) {
        let inode = Inode {
            node: Node::new(node),
            attributes: Attributes { mode, uid: 0, gid: 0, accessed: time, modified: time },
            changed: time,
            created: time,
            names: 0,
            place: (number, Bytes::from(&b""[..])),
        };
        self.next = self.next.max(Ino(number.0 + 1));
        self.pages += inode.node.pages();
        self.inodes.insert(number, inode);
    }

    /// Removes an inode without a name.
    pub(super) fn remove(&mut self, inode: Ino) {
        if let Some(inode) = self.inodes.remove(&inode) {
            self.pages -= inode.node.pages();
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
        let inode = self.inodes.get_mut(&inode)?;
        inode.names += 1;
        (inode.place, inode.changed) = ((folder, name.clone()), time);
        replaced
    }

    /// Removes a name. Returns the inode if it was the last one.
    fn detach(&mut self, folder: Ino, name: &Bytes, time: Time) -> Option<Ino> {
        let number = *self.folder(folder).ok()?.entries.get(name)?;
        let inode = self.inodes.get_mut(&number)?;
        inode.names -= 1;
        inode.changed = time;
        let (is_folder, unnamed) = (inode.node.is_folder(), inode.names == 0);
        let entries = self.edit_folder(folder, time)?;
        entries.entries.remove(name);
        entries.folders -= u32::from(is_folder);
        unnamed.then_some(number)
    }

    fn edit_folder(&mut self, folder: Ino, time: Time) -> Option<&mut Folder> {
        let inode = self.inodes.get_mut(&folder)?;
        let Node::Folder(folder) = &mut inode.node else { return None };
        (inode.attributes.modified, inode.changed) = (time, time);
        Some(folder)
    }
}

impl fmt::Debug for Tree {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} inodes with {} pages", self.inodes.len(), self.pages)
    }
}
