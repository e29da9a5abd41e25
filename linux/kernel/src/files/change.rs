use std::fmt;
use std::sync::Arc;

use stormglass_machine::Time;

use super::encoding::Record;
use super::{Attributes, Bytes, Ino, Tree};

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

/// A change of the content or the attributes of an inode, or of the names in a folder.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[expect(missing_docs, reason = "the fields are named for what they are")]
pub enum Edit {
    /// Creates an inode with its first name. The mode has a type only for a socket, and for the mark of a
    /// removed real file. In the folder 0, the inode waits for a [`Link`](Edit::Link).
    Create { folder: Ino, name: Bytes, inode: Ino, node: NewNode, mode: u32 },
    /// Gives an inode a further name.
    Link { folder: Ino, name: Bytes, inode: Ino },
    /// Removes a name, and its inode with the last one.
    Unlink { folder: Ino, name: Bytes },
    /// Moves a name, which may replace another one. With a slash before `new_name`, the two names exchange
    /// their inodes.
    Rename { folder: Ino, name: Bytes, new_folder: Ino, new_name: Bytes },
    /// Writes to a file.
    Write { inode: Ino, at: u64, data: Bytes },
    /// Cuts a file off, or extends it with zeros.
    SetLength { inode: Ino, length: u64 },
    /// Reserves space, and extends the file to `length` if it is shorter.
    Allocate { inode: Ino, at: u64, end: u64, length: u64 },
    /// Replaces a range of a file by a hole.
    Punch { inode: Ino, at: u64, end: u64 },
    /// Replaces the attributes.
    SetAttributes { inode: Ino, attributes: Attributes },
}

/// The kind of a new inode.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum NewNode {
    /// An empty regular file.
    File,
    /// An empty folder.
    Folder,
    /// A symbolic link to this path. After a zero byte: an inode of any kind with its owner.
    Symlink(Bytes),
}

impl Change {
    /// A record without any effect.
    pub(crate) fn empty() -> Change {
        Change::Edit { time: Time::ZERO, edit: Edit::SetLength { inode: Ino::NONE, length: 0 } }
    }

    pub(crate) fn as_edit(&self) -> Option<&Edit> {
        if let Change::Edit { edit, .. } = self { Some(edit) } else { None }
    }
}

impl Edit {
    /// The inode whose content or attributes change. None for changes of names.
    pub fn inode(&self) -> Option<Ino> {
        match *self {
            Edit::Write { inode, .. }
            | Edit::SetLength { inode, .. }
            | Edit::Allocate { inode, .. }
            | Edit::Punch { inode, .. }
            | Edit::SetAttributes { inode, .. } => Some(inode),
            Edit::Create { .. } | Edit::Link { .. } | Edit::Unlink { .. } | Edit::Rename { .. } => {
                None
            }
        }
    }

    /// That inode, or else the folder of the name.
    #[inline]
    pub(super) fn subject(&self) -> Ino {
        match *self {
            Edit::Create { folder, .. }
            | Edit::Link { folder, .. }
            | Edit::Unlink { folder, .. }
            | Edit::Rename { folder, .. } => folder,
            _ => self.inode().unwrap_or(Ino::NONE),
        }
    }

    /// Approximate size in bytes.
    pub(super) fn weight(&self) -> u64 {
        let data = if let Edit::Write { data, .. } = self { data.len() } else { 0 };
        (size_of::<Change>() + data) as u64
    }
}

impl fmt::Debug for Change {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.record() {
            _ if *self == Change::empty() => formatter.write_str("Padding"),
            _ if self.is_placeholder() => formatter.write_str("SharedVolume"),
            Record::Edit(_, &Edit::Create { folder, ref name, inode, ref node, mode }) => {
                Edit::Create { folder, name: name.clone(), inode, node: node.decode().0, mode }
                    .fmt(formatter)
            }
            Record::Edit(_, &Edit::Write { inode, at, ref data }) => {
                let data = stormglass_decoders::secrets::piece_without_secrets(data)[..].into();
                Edit::Write { inode, at, data }.fmt(formatter)
            }
            Record::Edit(_, edit) => edit.fmt(formatter),
            Record::Checkpoint(tree) => write!(formatter, "Checkpoint of {tree:?}"),
            Record::PageCache(_) => formatter.write_str("PageCache"),
        }
    }
}
