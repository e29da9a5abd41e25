//! Reads and sets the attributes of files.

use super::attributes::{Attributes, S_IFDIR, S_IFLNK, S_IFMT, S_IFREG, Stat};
use super::inodes::{Inode, Node};
use super::lower::Handle;
use super::path::Follow;
use super::{Edit, FileId, Files, Ino, PathAt};
use crate::{PAGE, Result};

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
