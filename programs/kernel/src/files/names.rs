//! The names in folders: created, moved, removed and listed.

use std::iter;

use super::path::{Follow, check_length};
use super::tree::Node;
use super::{Bytes, Edit, FileId, Files, Ino, NewNode, PathAt};
use crate::{Errno, Result};

/// Flag of `renameat2`: does not replace a file.
pub const RENAME_NOREPLACE: u32 = 1;

/// Maximum number of names of a file.
const LINKS_MAX: u32 = 65_000;

/// An entry of a folder.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The name.
    pub name: Bytes,
    /// Number of the inode.
    pub inode: Ino,
    /// The type, one of [`S_IFREG`](super::S_IFREG), [`S_IFDIR`](super::S_IFDIR) and
    /// [`S_IFLNK`](super::S_IFLNK).
    pub file_type: u32,
}

impl Files {
    /// Creates a folder.
    pub fn mkdir(&mut self, path: PathAt<'_>, mode: u32) -> Result<()> {
        let (folder, name) = self.vacant(path, true)?;
        if self.free_pages() == 0 {
            return Err(self.no_space());
        }
        self.create(folder, name, NewNode::Folder, mode & 0o1777 & !self.umask).map(drop)
    }

    /// Creates a symbolic link.
    pub fn symlink(&mut self, target: &[u8], path: PathAt<'_>) -> Result<()> {
        check_length(target)?;
        let (folder, name) = self.vacant(path, false)?;
        self.create(folder, name, NewNode::Symlink(target.into()), 0o777).map(drop)
    }

    /// Gives a file a further name. `follow` says whether a symbolic link stands for its target.
    pub fn link(&mut self, old: PathAt<'_>, new: PathAt<'_>, follow: bool) -> Result<()> {
        let inode = self.resolve(old, Follow::at_end(follow))?;
        let (folder, name) = self.vacant(new, false)?;
        match self.tree.inode(inode)? {
            old if old.node.is_folder() => Err(Errno::EPERM),
            old if old.names == LINKS_MAX => Err(Errno::EMLINK),
            _ => {
                self.edit(Edit::Link { folder, name, inode });
                Ok(())
            }
        }
    }

    /// Removes the name of a file, and the file with the last name and when it is closed.
    pub fn unlink(&mut self, path: PathAt<'_>) -> Result<()> {
        let place = self.locate(path, Follow::Never)?;
        let name = place.name().ok_or(Errno::EISDIR)?;
        match self.tree.inode(place.found.ok_or(Errno::ENOENT)?)?.node {
            Node::Folder(_) => Err(Errno::EISDIR),
            _ if place.slash => Err(Errno::ENOTDIR),
            _ => {
                self.edit(Edit::Unlink { folder: place.folder, name });
                Ok(())
            }
        }
    }

    /// Removes an empty folder.
    pub fn rmdir(&mut self, path: PathAt<'_>) -> Result<()> {
        let place = self.locate(path, Follow::Never)?;
        let name = place.name().ok_or(match place.last() {
            b"." => Errno::EINVAL,
            b".." => Errno::ENOTEMPTY,
            _ => Errno::EBUSY,
        })?;
        match &self.tree.inode(place.found.ok_or(Errno::ENOENT)?)?.node {
            Node::Folder(folder) if !folder.entries.is_empty() => Err(Errno::ENOTEMPTY),
            Node::Folder(_) => {
                self.edit(Edit::Unlink { folder: place.folder, name });
                Ok(())
            }
            _ => Err(Errno::ENOTDIR),
        }
    }

    /// Moves a file or a folder, which may replace a file or an empty folder. The only flag is
    /// [`RENAME_NOREPLACE`].
    pub fn rename(&mut self, old: PathAt<'_>, new: PathAt<'_>, flags: u32) -> Result<()> {
        if flags & !RENAME_NOREPLACE != 0 {
            return Err(Errno::EINVAL);
        }
        let keep = flags & RENAME_NOREPLACE != 0;
        let (old, new) = (self.locate(old, Follow::Never)?, self.locate(new, Follow::Never)?);
        let name = old.name().ok_or(Errno::EBUSY)?;
        let new_name = new.name().ok_or(if keep { Errno::EEXIST } else { Errno::EBUSY })?;
        let moved = old.found.ok_or(Errno::ENOENT)?;
        if keep && new.found.is_some() {
            return Err(Errno::EEXIST);
        }
        if !self.tree.inode(moved)?.node.is_folder() && (old.slash || new.slash) {
            return Err(Errno::ENOTDIR);
        }
        if self.is_within(new.folder, moved) {
            return Err(Errno::EINVAL);
        }
        if let Some(replaced) = new.found {
            if self.is_within(old.folder, replaced) {
                return Err(Errno::ENOTEMPTY);
            }
            if replaced == moved {
                return Ok(());
            }
            self.check_replacement(moved, replaced)?;
        }
        self.check_alive(new.folder)?;
        let (folder, new_folder) = (old.folder, new.folder);
        self.edit(Edit::Rename { folder, name, new_folder, new_name });
        Ok(())
    }

    fn check_replacement(&self, moved: Ino, replaced: Ino) -> Result<()> {
        match (&self.tree.inode(moved)?.node, &self.tree.inode(replaced)?.node) {
            (Node::Folder(_), Node::Folder(old)) if old.entries.is_empty() => Ok(()),
            (Node::Folder(_), Node::Folder(_)) => Err(Errno::ENOTEMPTY),
            (Node::Folder(_), _) => Err(Errno::ENOTDIR),
            (_, Node::Folder(_)) => Err(Errno::EISDIR),
            _ => Ok(()),
        }
    }

    /// True if the folder is `ancestor` or inside it.
    fn is_within(&self, folder: Ino, ancestor: Ino) -> bool {
        let parent = |folder: &Ino| {
            let parent = self.tree.inode(*folder).ok()?.place.0;
            (parent != *folder).then_some(parent)
        };
        iter::successors(Some(folder), parent).any(|folder| folder == ancestor)
    }

    /// The target of a symbolic link.
    pub fn readlink(&self, path: PathAt<'_>) -> Result<Bytes> {
        match &self.tree.inode(self.resolve(path, Follow::BeforeSlash)?)?.node {
            Node::Symlink(target) => Ok(target.clone()),
            _ => Err(Errno::EINVAL),
        }
    }

    /// The absolute path without symbolic links.
    pub fn realpath(&self, path: PathAt<'_>) -> Result<Vec<u8>> {
        let place = self.locate(path, Follow::Always)?;
        let inode = self.target(&place)?;
        let Some(name) = place.name() else { return self.tree.path(inode) };
        let mut path = self.tree.path(place.folder)?;
        if path != b"/" {
            path.push(b'/');
        }
        path.extend_from_slice(&name);
        Ok(path)
    }

    /// The entries of an open folder in the order of their names, after `.` and `..`.
    pub fn list(&self, folder: FileId) -> Result<Vec<Entry>> {
        let inode = self.file(folder)?.inode;
        let entries = &self.tree.folder(inode)?.entries;
        let parent = self.tree.inode(inode)?.place.0;
        let own = [(&b"."[..], inode), (&b".."[..], parent)];
        let own =
            own.map(|(name, inode)| Entry { name: name.into(), inode, file_type: super::S_IFDIR });
        let others = entries.iter().map(|(name, inode)| {
            let file_type = self.tree.inode(*inode)?.node.file_type();
            Ok(Entry { name: name.clone(), inode: *inode, file_type })
        });
        own.into_iter().map(Ok).chain(others).collect()
    }

    /// The folder and the name for a new entry.
    pub(super) fn vacant(&self, path: PathAt<'_>, is_folder: bool) -> Result<(Ino, Bytes)> {
        let place = self.locate(path, Follow::Never)?;
        let name = place.name().ok_or(Errno::EEXIST)?;
        if place.found.is_some() {
            return Err(Errno::EEXIST);
        }
        if place.slash && !is_folder {
            return Err(Errno::ENOENT);
        }
        self.check_alive(place.folder)?;
        Ok((place.folder, name))
    }

    /// Refuses new entries in a folder that was removed.
    pub(super) fn check_alive(&self, folder: Ino) -> Result<()> {
        if self.tree.inode(folder)?.names == 0 { Err(Errno::ENOENT) } else { Ok(()) }
    }

    /// Creates an inode under a vacant name.
    pub(super) fn create(
        &mut self,
        folder: Ino,
        name: Bytes,
        node: NewNode,
        mode: u32,
    ) -> Result<Ino> {
        let inode = self.tree.next();
        self.edit(Edit::Create { folder, name, inode, node, mode });
        Ok(inode)
    }
}
