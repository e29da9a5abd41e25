use std::hash::{Hash, Hasher};

use stormglass_machine::Time;

use super::lower::Handle;
use super::path::Follow;
use super::tree::{Inode, Node};
use super::{Edit, FileId, FileOrder, Files, Ino, PathAt};
use crate::{PAGE, Result};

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

impl Node {
    /// The type, as a part of the mode.
    fn file_type(&self) -> u32 {
        match self {
            Node::File(_) => S_IFREG,
            Node::Folder(_) => S_IFDIR,
            Node::Symlink(_) => S_IFLNK,
        }
    }

    fn length(&self) -> u64 {
        match self {
            Node::File(content) => content.length(),
            Node::Folder(_) => PAGE,
            Node::Symlink(target) => target.len() as u64,
        }
    }
}

impl Inode {
    /// The type and the permissions.
    pub(super) fn mode(&self) -> u32 {
        let mode = self.attributes.mode;
        if mode & S_IFMT == 0 { mode | self.node.file_type() } else { mode }
    }

    /// Number of hard links. A folder has one in its parent, itself, and one in each subfolder.
    fn links(&self) -> u32 {
        match &self.node {
            Node::Folder(folder) if self.names > 0 => 2 + folder.folders,
            _ => self.names,
        }
    }
}

impl Files {
    /// Attributes of a file. `follow` says whether a symbolic link stands for its target.
    pub fn stat(&self, path: PathAt<'_>, follow: bool) -> Result<Stat> {
        self.stat_handle(&self.resolve(path, Follow::at_end(follow))?)
    }

    /// Attributes of an open file.
    pub fn fstat(&self, file: FileId) -> Result<Stat> {
        self.stat_handle(&self.file(file)?.handle)
    }

    pub(super) fn stat_handle(&self, file: &Handle) -> Result<Stat> {
        match file {
            Handle::Own(inode) => self.stat_inode(*inode),
            Handle::Lower(lower) => Ok(lower.stat),
        }
    }

    pub(super) fn stat_inode(&self, number: Ino) -> Result<Stat> {
        let inode = self.tree.inode(number)?;
        let mode = inode.mode();
        Ok(Stat {
            inode: number,
            attributes: Attributes { mode, ..inode.attributes },
            links: inode.links(),
            length: inode.node.length(),
            blocks: inode.node.pages() * (PAGE / 512),
            changed: inode.changed,
            created: inode.created,
        })
    }

    /// Changes attributes of a file: `chmod`, `chown` and `utimensat`.
    pub fn set_attributes(
        &mut self,
        path: PathAt<'_>,
        follow: bool,
        change: impl FnOnce(&mut Attributes),
    ) -> Result<()> {
        self.edit_attributes(&self.resolve(path, Follow::at_end(follow))?, change)
    }

    pub(crate) fn edit_attributes(
        &mut self,
        file: &Handle,
        change: impl FnOnce(&mut Attributes),
    ) -> Result<()> {
        let inode = self.own(file)?;
        let mut attributes = self.tree.inode(inode)?.attributes;
        let file_type = attributes.mode & S_IFMT;
        change(&mut attributes);
        attributes.mode = attributes.mode & 0o7777 | file_type;
        self.edit(Edit::SetAttributes { inode, attributes });
        Ok(())
    }
}
