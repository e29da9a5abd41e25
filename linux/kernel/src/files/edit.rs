//! The changes of inodes and of the names in folders.

use super::{Attributes, Bytes, Ino};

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
}
