use std::hash::{Hash, Hasher};

use stormglass_machine::Time;

use super::{FileOrder, Ino};

pub(crate) const S_ISUID: u32 = 0o4000;
pub(crate) const S_ISGID: u32 = 0o2000;
pub(crate) const S_IXGRP: u32 = 0o010;

/// The kinds of access. For a folder, `EXECUTE` is the right to look up its names.
pub(crate) const READ: u32 = 4;
pub(crate) const WRITE: u32 = 2;
pub(crate) const EXECUTE: u32 = 1;

/// The user and the group of a mounted file, whose real ones differ between computers. Each process sees its own.
pub(super) const ANYONE: u32 = u32::MAX;

/// Mask of the type in a mode.
pub const S_IFMT: u32 = 0o170_000;
/// Type of a folder.
pub const S_IFDIR: u32 = 0o040_000;
/// Type of a regular file.
pub const S_IFREG: u32 = 0o100_000;
/// Type of a symbolic link.
pub const S_IFLNK: u32 = 0o120_000;
/// Type of a character device.
pub const S_IFCHR: u32 = 0o020_000;
/// Type of a pipe.
pub const S_IFIFO: u32 = 0o010_000;
/// Type of a socket.
pub const S_IFSOCK: u32 = 0o140_000;

/// The attributes of an inode that programs can set.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Attributes {
    /// Permissions.
    pub mode: u32,
    /// User number of the owner.
    pub uid: u32,
    /// Group number of the owner.
    pub gid: u32,
    /// Time of the last access.
    pub accessed: Time,
    /// Time of the last change of the content.
    pub modified: Time,
}

/// The copy of a mounted file has the same hash in each checkout.
impl Hash for Attributes {
    fn hash<H: Hasher>(&self, into: &mut H) {
        let [accessed, modified] = [self.accessed, self.modified].map(FileOrder::unranked);
        (self.mode, self.uid, self.gid, accessed, modified).hash(into);
    }
}

/// The result of `stat`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stat {
    /// Number of the inode.
    pub inode: Ino,
    /// Permissions, owner and times. The mode includes the type.
    pub attributes: Attributes,
    /// Number of hard links.
    pub links: u32,
    /// Length in bytes.
    pub length: u64,
    /// Occupied space in units of 512 bytes.
    pub blocks: u64,
    /// Time of the last change of content or attributes.
    pub changed: Time,
    /// Time of creation.
    pub created: Time,
}
