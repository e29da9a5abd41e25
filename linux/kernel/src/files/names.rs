//! The names in folders: created, moved and removed.

use std::iter;

use super::inodes::Node;
use super::lower::{Handle, join};
use super::path::{Follow, Located, check_length};
use super::{Bytes, Edit, Files, Ino, NewNode, PathAt, S_IFDIR, S_IFSOCK, WRITE};
use crate::{Errno, Result};

/// Flag of `renameat2`: does not replace a file.
pub const RENAME_NOREPLACE: u32 = 1;
/// Flag of `renameat2`: the two names exchange their files.
pub const RENAME_EXCHANGE: u32 = 2;

/// Maximum number of names of a file.
const LINKS_MAX: u32 = 65_000;

impl Files {
    /// Creates a folder.
    pub fn mkdir(&mut self, path: PathAt<'_>, mode: u32) -> Result<()> {
        let (folder, name) = self.vacant(path, true)?;
        if self.free_pages(folder) == 0 {
            return Err(self.no_space());
        }
        self.replace_names(&[(folder, name.clone())], |files| {
            files.create(folder, name, NewNode::Folder, mode & 0o1777 & !files.process.umask);
            Ok(())
        })
    }

    /// Creates a symbolic link.
    pub fn symlink(&mut self, target: &[u8], path: PathAt<'_>) -> Result<()> {
        check_length(target)?;
        let (folder, name) = self.vacant(path, false)?;
        self.create(folder, name, NewNode::Symlink(target.into()), 0o777);
        Ok(())
    }

    /// Creates the name of a Unix socket.
    pub(crate) fn create_socket(&mut self, path: PathAt<'_>) -> Result<Ino> {
        self.mknod(path, S_IFSOCK | 0o777)
    }

    /// Creates a socket, a named pipe or, if the mode has no type, a regular file.
    #[doc(hidden)]
    pub fn mknod(&mut self, path: PathAt<'_>, mode: u32) -> Result<Ino> {
        let (folder, name) = self.vacant(path, false)?;
        Ok(self.create(folder, name, NewNode::File, mode & !self.process.umask))
    }

    /// The inode of a Unix socket. Fails with `ECONNREFUSED` for other files.
    pub(crate) fn socket_at(&self, path: PathAt<'_>) -> Result<Ino> {
        let file = self.resolve(path, Follow::Always)?;
        self.check_access(&file, WRITE)?;
        if self.file_type(&file)? == S_IFSOCK { Ok(file.inode()) } else { Err(Errno::ECONNREFUSED) }
    }

    /// Gives a file a further name. `follow` says whether a symbolic link stands for its target.
    pub fn link(&mut self, old: PathAt<'_>, new: PathAt<'_>, follow: bool) -> Result<()> {
        self.link_handle(&self.resolve(old, Follow::at_end(follow))?, new)
    }

    pub(crate) fn link_handle(&mut self, file: &Handle, new: PathAt<'_>) -> Result<()> {
        let (folder, name) = self.vacant(new, false)?;
        self.check_writable(file).map_err(|_| Errno::EXDEV)?;
        self.check_same_mount(file, &Handle::Own(folder))?;
        if self.file_type(file)? == S_IFDIR {
            return Err(Errno::EPERM);
        }
        let inode = self.own(file)?;
        let edit = Edit::Link { folder, name, inode };
        match self.tree.inode(inode)?.names {
            LINKS_MAX => return Err(Errno::EMLINK),
            // The disk knows nothing of a file that has never had a name.
            0 if self.linkable.remove(&inode) => {
                self.apply(&edit);
                self.record_checkpoint_of(inode);
            }
            0 => return Err(Errno::ENOENT),
            _ => self.edit(edit),
        }
        Ok(())
    }

    /// Removes the name of a file, and the file with the last name and when it is closed.
    pub fn unlink(&mut self, path: PathAt<'_>) -> Result<()> {
        let place = self.locate(path, Follow::Never)?;
        let name = place.name().ok_or(Errno::EISDIR)?;
        let file = place.occupant().ok_or(Errno::ENOENT)?;
        self.check_name(&place)?;
        if self.file_type(file)? == S_IFDIR {
            return Err(Errno::EISDIR);
        }
        if place.slash {
            return Err(Errno::ENOTDIR);
        }
        self.check_not_mounted(&place)?;
        self.check_writable(file)?;
        self.remove_name(&place.folder, name)
    }

    /// Removes an empty folder.
    pub fn rmdir(&mut self, path: PathAt<'_>) -> Result<()> {
        let place = self.locate(path, Follow::Never)?;
        let name = place.name().ok_or(match place.last() {
            b"." => Errno::EINVAL,
            b".." => Errno::ENOTEMPTY,
            _ => Errno::EBUSY,
        })?;
        let folder = place.occupant().ok_or(Errno::ENOENT)?;
        self.check_name(&place)?;
        self.check_mount_writable(&place.folder)?;
        self.check_not_mounted(&place)?;
        if self.is_fixed(&place) {
            return Err(Errno::EROFS);
        }
        self.check_empty(folder)?;
        self.remove_name(&place.folder, name)
    }

    /// True if the name is that of a real or generated folder that cannot be moved, removed or replaced.
    fn is_fixed(&self, place: &Located<'_>) -> bool {
        let hidden = self.hidden(&place.folder, place.last());
        hidden.is_some_and(|hidden| {
            self.file_type(&hidden) == Ok(S_IFDIR) && !self.is_removable(&hidden)
        })
    }

    /// Moves a file or a folder, which may replace a file or an empty folder. The flag may be
    /// [`RENAME_NOREPLACE`] or [`RENAME_EXCHANGE`].
    pub fn rename(&mut self, old: PathAt<'_>, new: PathAt<'_>, flags: u32) -> Result<()> {
        if !matches!(flags, 0 | RENAME_NOREPLACE | RENAME_EXCHANGE) {
            return Err(Errno::EINVAL);
        }
        let (keep, exchanges) = (flags == RENAME_NOREPLACE, flags == RENAME_EXCHANGE);
        let (old, new) = (self.locate(old, Follow::Never)?, self.locate(new, Follow::Never)?);
        self.check_same_mount(&old.folder, &new.folder)?;
        let name = old.name().ok_or(Errno::EBUSY)?;
        let new_name = new.name().ok_or(if keep { Errno::EEXIST } else { Errno::EBUSY })?;
        let moved = old.occupant().ok_or(Errno::ENOENT)?;
        match new.occupant() {
            Some(_) if keep => return Err(Errno::EEXIST),
            Some(_) if exchanges => drop(self.target(&new)?),
            None if exchanges => return Err(Errno::ENOENT),
            _ => {}
        }
        if self.file_type(moved)? != S_IFDIR && (old.slash || new.slash && !exchanges) {
            return Err(Errno::ENOTDIR);
        }
        self.check_movable(&old).and(self.check_not_mounted(&new))?;
        let touched = [Some(moved), new.occupant(), Some(&new.folder)];
        touched.into_iter().flatten().try_for_each(|file| self.check_writable(file))?;
        if self.is_fixed(&old) || self.is_fixed(&new) {
            return Err(Errno::EXDEV);
        }
        self.check_move(&old, &new, exchanges)?;
        let (folder, new_folder) = (self.own(&old.folder)?, self.own(&new.folder)?);
        let names = [(folder, name.clone()), (new_folder, new_name.clone())];
        let moved = self.own(moved)?;
        if self.is_within(new_folder, moved) {
            return Err(Errno::EINVAL);
        }
        if let Some(replaced) = new.occupant() {
            let replaced = self.own(replaced)?;
            if self.is_within(folder, replaced) {
                return Err(if exchanges { Errno::EINVAL } else { Errno::ENOTEMPTY });
            }
            if replaced == moved {
                return Ok(());
            }
            if exchanges {
                return self.replace_names(&names, |files| {
                    files.edit(Edit::exchange((folder, name), (new_folder, &new_name)));
                    Ok(())
                });
            }
            self.check_replacement(moved, replaced)?;
            self.hints.replacements.insert(moved);
        }
        self.check_alive(new_folder)?;
        if self.caches_bytecode(new_folder, &name, &new_name) {
            // No fault can tear an empty file, and Python ignores it.
            self.create(new_folder, new_name, NewNode::File, 0o644);
            return self.remove_name(&Handle::Own(folder), name);
        }
        self.replace_names(&names, |files| {
            files.edit(Edit::Rename { folder, name: name.clone(), new_folder, new_name });
            match files.hidden(&old.folder, &name) {
                Some(_) => files.remove_name(&Handle::Own(folder), name),
                None => Ok(()),
            }
        })
    }

    fn check_replacement(&self, moved: Ino, replaced: Ino) -> Result<()> {
        match (&self.tree.inode(moved)?.node, &self.tree.inode(replaced)?.node) {
            (Node::Folder(_), Node::Folder(_)) => self.check_empty(&Handle::Own(replaced)),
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
        self.link_text(&self.resolve(path, Follow::BeforeSlash)?).ok_or(Errno::EINVAL)
    }

    /// The absolute path without symbolic links.
    pub fn realpath(&self, path: PathAt<'_>) -> Result<Vec<u8>> {
        let file = self.resolve(path, Follow::Always)?;
        // A file of the tree may have other names.
        if let Ok(place) = self.locate(path, Follow::Always)
            && let Some(name) = place.name().filter(|_| place.found.is_some())
        {
            return Ok(join(&self.path_of(&place.folder)?, &name));
        }
        self.path_of(&file)
    }

    /// The folder and the name for a new entry.
    fn vacant(&mut self, path: PathAt<'_>, is_folder: bool) -> Result<(Ino, Bytes)> {
        self.leave_package(path)?;
        let place = self.locate(path, Follow::Never)?;
        let name = place.name().ok_or(Errno::EEXIST)?;
        if place.occupant().is_some() {
            return Err(Errno::EEXIST);
        }
        if place.slash && !is_folder {
            return Err(Errno::ENOENT);
        }
        self.check_name(&place)?;
        let folder = self.own(&place.folder)?;
        self.check_alive(folder)?;
        Ok((folder, name))
    }

    /// Refuses new entries in a folder that was removed.
    pub(super) fn check_alive(&self, folder: Ino) -> Result<()> {
        if self.tree.inode(folder)?.names == 0 { Err(Errno::ENOENT) } else { Ok(()) }
    }

    /// Creates an inode under a vacant name.
    pub(super) fn create(&mut self, folder: Ino, name: Bytes, node: NewNode, mode: u32) -> Ino {
        let inode = self.tree.next(folder);
        let (node, mode) = self.with_owner(folder, node, mode);
        self.edit(Edit::Create { folder, name, inode, node, mode });
        inode
    }
}
