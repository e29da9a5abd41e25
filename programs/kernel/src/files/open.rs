//! Open files: what is read, written and cut off.

use std::ops::Range;

use super::path::Follow;
use super::tree::Node;
use super::{Edit, Files, Ino, LENGTH_MAX, NewNode, PathAt};
use crate::{Errno, Result};

macro_rules! constants {
    ($($name:ident = $value:literal, $text:literal;)*) => {
        $(#[doc = $text] pub const $name: i32 = $value;)*
    };
}

// Flags and numbers of Linux on x86-64.
constants! {
    O_ACCMODE = 0o3, "Mask of the access mode in the flags of `open`.";
    O_RDONLY = 0o0, "Opens a file for reading.";
    O_WRONLY = 0o1, "Opens a file for writing.";
    O_RDWR = 0o2, "Opens a file for reading and writing.";
    O_CREAT = 0o100, "Creates the file if it does not exist.";
    O_EXCL = 0o200, "With `O_CREAT`: fails if the file exists.";
    O_TRUNC = 0o1000, "Removes the content.";
    O_APPEND = 0o2000, "Writes to the end of the file only.";
    O_NONBLOCK = 0o4000, "Has no effect on files.";
    O_DSYNC = 0o10_000, "Makes each write durable.";
    O_DIRECT = 0o40_000, "Has no effect, since there is no page cache.";
    O_DIRECTORY = 0o200_000, "Opens folders only.";
    O_NOFOLLOW = 0o400_000, "Does not open the target of a symbolic link.";
    O_NOATIME = 0o1_000_000, "Has no effect, since reading never changes the access time.";
    O_PATH = 0o10_000_000, "Not supported.";
    O_TMPFILE = 0o20_000_000, "Not supported. In C the constant includes `O_DIRECTORY`.";
    SEEK_SET = 0, "Offset from the start of the file.";
    SEEK_CUR = 1, "Offset from the position of the open file.";
    SEEK_END = 2, "Offset from the end of the file.";
    SEEK_DATA = 3, "The next place with data.";
    SEEK_HOLE = 4, "The next hole.";
    FALLOC_FL_KEEP_SIZE = 1, "Does not change the length.";
    FALLOC_FL_PUNCH_HOLE = 2, "Replaces the range by a hole.";
    FALLOC_FL_ZERO_RANGE = 16, "Replaces the range by zeros.";
}

/// The flags that `F_SETFL` can change.
const CHANGEABLE: i32 = O_APPEND | O_NONBLOCK | O_DIRECT | O_NOATIME;

/// An open file. Descriptors made by `dup` share one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct FileId(pub(super) u64);

#[derive(Clone, Debug)]
pub(super) struct OpenFile {
    pub(super) inode: Ino,
    flags: i32,
    position: u64,
    /// Number of descriptors.
    descriptors: u32,
}

impl OpenFile {
    pub(super) fn is_readable(&self) -> bool {
        matches!(self.flags & O_ACCMODE, O_RDONLY | O_RDWR)
    }

    pub(super) fn is_writable(&self) -> bool {
        matches!(self.flags & O_ACCMODE, O_WRONLY | O_RDWR)
    }
}

impl Files {
    /// Opens a file, and creates it if the flags say so.
    pub fn open(&mut self, path: PathAt<'_>, flags: i32, mode: u32) -> Result<FileId> {
        let creates = flags & O_CREAT != 0;
        if flags & O_TMPFILE != 0 {
            return Err(Errno::EOPNOTSUPP);
        }
        if flags & O_PATH != 0 || creates && flags & O_DIRECTORY != 0 {
            return Err(Errno::EINVAL);
        }
        let exclusive = creates && flags & O_EXCL != 0;
        let follow = match flags & O_NOFOLLOW == 0 && !exclusive {
            follow if !creates => Follow::at_end(follow),
            true => Follow::WithoutSlash,
            false => Follow::Never,
        };
        let place = self.locate(path, follow)?;
        let inode = match (place.found, place.name()) {
            (_, Some(_)) if creates && place.slash => return Err(Errno::EISDIR),
            (Some(_), _) if exclusive => return Err(Errno::EEXIST),
            (Some(_), _) => {
                let inode = self.target(&place)?;
                self.open_existing(inode, flags)?;
                inode
            }
            (None, Some(name)) if creates => {
                self.check_alive(place.folder)?;
                self.create(place.folder, name, NewNode::File, mode & 0o7777 & !self.umask)?
            }
            (None, _) => return Err(Errno::ENOENT),
        };
        let file = self.next_file;
        self.next_file.0 += 1;
        self.open.insert(file, OpenFile { inode, flags, position: 0, descriptors: 1 });
        Ok(file)
    }

    /// Checks whether a file can be opened with these flags, and removes its content if they say so.
    fn open_existing(&mut self, inode: Ino, flags: i32) -> Result<()> {
        let writes = flags & O_ACCMODE != O_RDONLY || flags & (O_CREAT | O_TRUNC) != 0;
        match self.tree.inode(inode)?.node {
            Node::Folder(_) if writes => Err(Errno::EISDIR),
            Node::Folder(_) => Ok(()),
            _ if flags & O_DIRECTORY != 0 => Err(Errno::ENOTDIR),
            Node::Symlink(_) => Err(Errno::ELOOP),
            _ => {
                if flags & O_TRUNC != 0 {
                    self.edit(Edit::SetLength { inode, length: 0 });
                }
                Ok(())
            }
        }
    }

    /// Adds a descriptor to an open file.
    pub fn dup(&mut self, file: FileId) -> Result<()> {
        self.file_mut(file)?.descriptors += 1;
        Ok(())
    }

    /// Closes a descriptor. Releases the record locks of the process on this file, and with the
    /// last descriptor also the locks of the open file.
    pub fn close(&mut self, file: FileId) -> Result<()> {
        let open = self.file_mut(file)?;
        open.descriptors -= 1;
        let (inode, last) = (open.inode, open.descriptors == 0);
        self.release_locks(inode, last.then_some(file));
        if last {
            self.open.remove(&file);
            self.remove_unused(inode);
        }
        Ok(())
    }

    pub(super) fn file(&self, file: FileId) -> Result<&OpenFile> {
        self.open.get(&file).ok_or(Errno::EBADF)
    }

    fn file_mut(&mut self, file: FileId) -> Result<&mut OpenFile> {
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

    /// Reads from the position of the open file, and moves it.
    pub fn read(&mut self, file: FileId, into: &mut [u8]) -> Result<usize> {
        let position = self.file(file)?.position;
        let length = self.read_at(file, into, position)?;
        self.file_mut(file)?.position += length as u64;
        Ok(length)
    }

    /// Reads at an offset.
    pub fn pread(&self, file: FileId, into: &mut [u8], offset: i64) -> Result<usize> {
        self.read_at(file, into, unsigned(offset)?)
    }

    fn read_at(&self, file: FileId, into: &mut [u8], at: u64) -> Result<usize> {
        let open = self.file(file)?;
        if !open.is_readable() {
            return Err(Errno::EBADF);
        }
        Ok(self.tree.content(open.inode)?.read(at, into))
    }

    /// Writes at the position of the open file, or at the end with [`O_APPEND`], and moves the
    /// position. Returns less than the length of the data if the disk becomes full.
    pub fn write(&mut self, file: FileId, data: &[u8]) -> Result<usize> {
        let position = self.file(file)?.position;
        let (at, length) = self.write_at(file, data, position)?;
        if length > 0 {
            self.file_mut(file)?.position = at + length as u64;
        }
        Ok(length)
    }

    /// Writes at an offset. With [`O_APPEND`] Linux ignores the offset.
    pub fn pwrite(&mut self, file: FileId, data: &[u8], offset: i64) -> Result<usize> {
        Ok(self.write_at(file, data, unsigned(offset)?)?.1)
    }

    /// Returns the place and the number of the written bytes.
    fn write_at(&mut self, file: FileId, data: &[u8], at: u64) -> Result<(u64, usize)> {
        let open = self.writable(file)?;
        let (inode, appends) = (open.inode, open.flags & O_APPEND != 0);
        let content = self.tree.content(inode)?;
        let at = if appends { content.length() } else { at };
        if data.is_empty() {
            return Ok((at, 0));
        }
        let length = LENGTH_MAX.saturating_sub(at).min(data.len() as u64) as usize;
        if length == 0 {
            return Err(Errno::EFBIG);
        }
        let length = content.fitting(at, length, self.free_pages());
        if length == 0 {
            return Err(self.no_space());
        }
        self.edit(Edit::Write { inode, at, data: data[..length].into() });
        Ok((at, length))
    }

    fn writable(&self, file: FileId) -> Result<&OpenFile> {
        self.file(file)
            .and_then(|open| if open.is_writable() { Ok(open) } else { Err(Errno::EBADF) })
    }

    /// Moves the position of an open file. Returns the new one.
    pub fn lseek(&mut self, file: FileId, offset: i64, whence: i32) -> Result<u64> {
        let position = match whence {
            SEEK_DATA | SEEK_HOLE => {
                let content = self.tree.content(self.file(file)?.inode)?;
                let at = u64::try_from(offset).map_err(|_| Errno::ENXIO)?;
                let next =
                    if whence == SEEK_DATA { content.next_data(at) } else { content.next_hole(at) };
                next.ok_or(Errno::ENXIO)?
            }
            _ => {
                let position = self.origin(file, whence)?.checked_add(offset);
                unsigned(position.ok_or(Errno::EINVAL)?)?
            }
        };
        if position > LENGTH_MAX {
            return Err(Errno::EINVAL);
        }
        self.file_mut(file)?.position = position;
        Ok(position)
    }

    /// The place from which an offset counts.
    pub(super) fn origin(&self, file: FileId, whence: i32) -> Result<i64> {
        let open = self.file(file)?;
        match whence {
            SEEK_SET => Ok(0),
            SEEK_CUR => Ok(open.position as i64),
            SEEK_END => Ok(self.stat_inode(open.inode)?.length as i64),
            _ => Err(Errno::EINVAL),
        }
    }

    /// Cuts a file off, or extends it with zeros.
    pub fn ftruncate(&mut self, file: FileId, length: i64) -> Result<()> {
        let length = unsigned(length)?;
        // Linux has this error instead of EBADF.
        let inode = self.file(file)?.inode;
        self.writable(file).map_err(|_| Errno::EINVAL)?;
        if length > LENGTH_MAX {
            return Err(Errno::EFBIG);
        }
        self.edit(Edit::SetLength { inode, length });
        Ok(())
    }

    /// Reserves space, or removes a range. Supports [`FALLOC_FL_KEEP_SIZE`],
    /// [`FALLOC_FL_PUNCH_HOLE`] and [`FALLOC_FL_ZERO_RANGE`].
    pub fn fallocate(&mut self, file: FileId, mode: i32, offset: i64, length: i64) -> Result<()> {
        let at = unsigned(offset)?;
        let end = match unsigned(length)? {
            0 => return Err(Errno::EINVAL),
            length => at + length,
        };
        let keeps = mode & FALLOC_FL_KEEP_SIZE != 0;
        let punches = match mode & !FALLOC_FL_KEEP_SIZE {
            0 => false,
            FALLOC_FL_PUNCH_HOLE if keeps => true,
            FALLOC_FL_ZERO_RANGE => true,
            _ => return Err(Errno::EOPNOTSUPP),
        };
        let inode = self.writable(file)?.inode;
        if end > LENGTH_MAX {
            return Err(Errno::EFBIG);
        }
        if punches {
            self.edit(Edit::Punch { inode, at, end });
        }
        if mode & FALLOC_FL_PUNCH_HOLE != 0 {
            return Ok(());
        }
        self.allocate(inode, at..end, keeps)
    }

    fn allocate(
        &mut self,
        inode: Ino,
        Range { start, end }: Range<u64>,
        keeps: bool,
    ) -> Result<()> {
        if self.tree.content(inode)?.missing(&(start..end)) > self.free_pages() {
            return Err(self.no_space());
        }
        let length = if keeps { 0 } else { end };
        self.edit(Edit::Allocate { inode, at: start, end, length });
        Ok(())
    }
}

/// Refuses negative offsets and lengths.
fn unsigned(number: i64) -> Result<u64> {
    u64::try_from(number).map_err(|_| Errno::EINVAL)
}
