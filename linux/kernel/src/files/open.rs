//! Opens and closes files.

use std::sync::Arc;

use super::constants::{
    O_ACCMODE, O_APPEND, O_CREAT, O_DIRECT, O_DIRECTORY, O_EXCL, O_NOATIME, O_NOFOLLOW, O_NONBLOCK,
    O_PATH, O_RDONLY, O_RDWR, O_TMPFILE, O_TRUNC,
};
use super::ids::{FileId, SHM};
use super::lower::{Body, Handle};
use super::path::{Follow, Generate, Located};
use super::real::RealFile;
use super::state::OpenFile;
use super::{
    EXECUTE, Edit, Files, LockOwner, NewNode, PathAt, S_IFDIR, S_IFLNK, S_IFSOCK, WRITE, watches,
};
use crate::{Errno, Result};

/// The flags that `F_SETFL` can change.
const CHANGEABLE: i32 = O_APPEND | O_NONBLOCK | O_DIRECT | O_NOATIME;

/// The file that `open` is about to open.
pub(super) enum Opening<'a> {
    Existing(Handle),
    New(Located<'a>),
}

/// The flags of `open` that have an effect.
pub(super) fn effective(flags: i32) -> i32 {
    if flags & O_PATH == 0 { flags } else { flags & (O_PATH | O_DIRECTORY | O_NOFOLLOW) }
}

impl Files {
    /// Opens a file, and creates it if the flags say so.
    pub fn open(&mut self, path: PathAt<'_>, flags: i32, mode: u32) -> Result<FileId> {
        let flags = effective(flags);
        if flags & O_CREAT != 0 {
            self.leave_package(path)?;
        }
        let opening = self.opening(path, flags, None)?;
        self.finish_opening(opening, flags, mode)
    }

    pub(super) fn opening<'a>(
        &self,
        path: PathAt<'a>,
        flags: i32,
        generate: Generate<'_>,
    ) -> Result<Opening<'a>> {
        let (creates, follows) = (flags & O_CREAT != 0, flags & O_NOFOLLOW == 0);
        let is_folder = flags & O_DIRECTORY != 0;
        let is_writing = flags & O_ACCMODE != O_RDONLY;
        if creates && is_folder || flags & O_TMPFILE != 0 && !(is_folder && is_writing) {
            return Err(Errno::EINVAL);
        }
        if !creates {
            return self.find(path, Follow::at_end(follows), generate).map(Opening::Existing);
        }
        let exclusive = flags & O_EXCL != 0;
        let follow = if follows && !exclusive { Follow::WithoutSlash } else { Follow::Never };
        let place = self.locate_with(path, follow, generate)?;
        match (place.occupant(), place.name()) {
            (_, Some(_)) if place.slash => Err(Errno::EISDIR),
            (None, Some(_)) => Ok(Opening::New(place)),
            _ if exclusive => Err(Errno::EEXIST),
            _ => self.target(&place).map(Opening::Existing),
        }
    }

    pub(super) fn finish_opening(
        &mut self,
        opening: Opening<'_>,
        flags: i32,
        mode: u32,
    ) -> Result<FileId> {
        let mode = mode & 0o7777 & !self.process.umask;
        let handle = match opening {
            Opening::New(place) => {
                self.check_name(&place)?;
                let folder = self.own(&place.folder)?;
                self.check_alive(folder)?;
                Handle::Own(self.create(folder, place.last().into(), NewNode::File, mode))
            }
            Opening::Existing(file) => self.open_existing(file, flags, mode)?,
        };
        let real = match (&handle, handle.body()) {
            (Handle::Lower(file), Some(Body::RealFile(path))) if flags & O_PATH == 0 => {
                Some(Arc::new(RealFile::open(path, file.stat.length)?))
            }
            _ => None,
        };
        Ok(self.add_open(handle, flags, real))
    }

    fn add_open(&mut self, handle: Handle, flags: i32, real: Option<Arc<RealFile>>) -> FileId {
        let file = self.next_file;
        self.next_file.0 += 1;
        if flags & O_PATH == 0 {
            self.notice(handle.inode(), watches::IN_OPEN);
        }
        let open = OpenFile { handle, flags, position: 0, descriptors: 1, real, entries: None };
        self.open.insert(file, open);
        file
    }

    /// Checks whether a file can be opened with these flags, and removes its content if they say so.
    fn open_existing(&mut self, file: Handle, flags: i32, mode: u32) -> Result<Handle> {
        let writes = flags & O_ACCMODE != O_RDONLY || flags & O_TRUNC != 0;
        match self.file_type(&file)? {
            S_IFDIR if flags & O_TMPFILE != 0 => {
                self.check_access(&file, WRITE | EXECUTE)?;
                let folder = self.own(&file)?;
                let inode = self.tree.next(folder);
                let (node, mode) = self.with_owner(folder, NewNode::File, mode);
                self.tree.create(inode, &node, mode, self.now);
                self.linkable.extend((flags & O_EXCL == 0).then_some(inode));
                Ok(Handle::Own(inode))
            }
            S_IFDIR if writes || flags & O_CREAT != 0 => Err(Errno::EISDIR),
            kind if kind != S_IFDIR && flags & O_DIRECTORY != 0 => Err(Errno::ENOTDIR),
            _ if flags & O_PATH != 0 => Ok(file),
            S_IFLNK => Err(Errno::ELOOP),
            S_IFSOCK => Err(Errno::ENXIO),
            _ if writes && file.setting().is_none() => {
                self.check_opening(&file, flags)?;
                let inode = self.own(&file)?;
                if flags & O_TRUNC != 0 {
                    self.edit(Edit::SetLength { inode, length: 0 });
                }
                Ok(Handle::Own(inode))
            }
            _ => self.check_opening(&file, flags).map(|()| file),
        }
    }

    /// Opens a new file that has no name and is only in memory.
    pub(crate) fn open_volatile(&mut self) -> FileId {
        let inode = self.tree.next(SHM);
        let (node, mode) = self.with_owner(SHM, NewNode::File, 0o777);
        self.tree.create(inode, &node, mode, self.now);
        self.add_open(Handle::Own(inode), O_RDWR, None)
    }

    /// Adds a descriptor to an open file.
    pub fn dup(&mut self, file: FileId) -> Result<()> {
        self.file_mut(file)?.descriptors += 1;
        Ok(())
    }

    /// Closes a descriptor. Releases the record locks of the process on this file, and with the
    /// last descriptor also the locks of the open file.
    pub fn close(&mut self, file: FileId) -> Result<()> {
        self.release_process_locks(file);
        self.release(file)
    }

    /// Drops a reference to an open file, such as that of a call that has waited. The process keeps its locks.
    pub(crate) fn release(&mut self, file: FileId) -> Result<()> {
        let open = self.file_mut(file)?;
        open.descriptors -= 1;
        let (inode, last) = (open.handle.inode(), open.descriptors == 0);
        let event =
            if open.is_writable() { watches::IN_CLOSE_WRITE } else { watches::IN_CLOSE_NOWRITE };
        if last && open.usable().is_ok() {
            self.release_locks(inode, LockOwner::File(file));
            self.notice(inode, event);
        }
        if last {
            self.open.remove(&file);
            self.remove_unused(inode);
        }
        Ok(())
    }

    /// The file that is open.
    pub(crate) fn handle(&self, file: FileId) -> Result<&Handle> {
        Ok(&self.file(file)?.handle)
    }

    pub(crate) fn file(&self, file: FileId) -> Result<&OpenFile> {
        self.open.get(&file).ok_or(Errno::EBADF)
    }

    pub(super) fn file_mut(&mut self, file: FileId) -> Result<&mut OpenFile> {
        self.open.get_mut(&file).ok_or(Errno::EBADF)
    }

    /// The flags with which a file was opened, for `F_GETFL`.
    pub fn flags(&self, file: FileId) -> Result<i32> {
        Ok(self.file(file)?.flags & !(O_CREAT | O_EXCL | O_TRUNC))
    }

    /// Changes the flags that `F_SETFL` can change.
    pub fn set_flags(&mut self, file: FileId, flags: i32) -> Result<()> {
        let open = self.file_mut(file)?;
        open.flags = open.flags & !CHANGEABLE | flags & CHANGEABLE;
        Ok(())
    }
}
