//! The inodes of one device.

use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use std::path::PathBuf;

use stormglass_machine::Time;

use super::content::Content;
use super::ids::Ino;
use super::shared::Shared;
use super::{Attributes, Bytes, NewNode, S_IFCHR};

/// The mode of an entry of the tree that says that the file below it was removed.
pub(super) const WHITEOUT: u32 = S_IFCHR;

/// The inodes of one device.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Inodes {
    pub(super) all: Shared<BTreeMap<Ino, Shared<Inode>>>,
    pub(super) next: Ino,
    /// Number of pages that they occupy.
    pub(super) pages: u64,
    /// Number of those that have no data yet.
    pub(super) reserved: u64,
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
    pub(super) fn new(number: Ino, node: &NewNode, mode: u32, time: Time) -> Inode {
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
