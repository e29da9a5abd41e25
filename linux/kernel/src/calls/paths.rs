//! Paths, and the names to which they lead.

use libc::{AT_EMPTY_PATH, AT_FDCWD, AT_REMOVEDIR, AT_SYMLINK_FOLLOW, AT_SYMLINK_NOFOLLOW};

use super::descriptors::check_flags;
use super::{Call, Done};
use crate::descriptors::Object;
use crate::files::{
    FileId, Files, Handle, O_PATH, PathAt, S_IFDIR, S_IFIFO, S_IFMT, S_IFREG, S_IFSOCK,
};
use crate::{Errno, Result};

/// A path that a program has passed.
pub(crate) struct PassedPath {
    folder: Option<FileId>,
    path: Vec<u8>,
}

impl PassedPath {
    pub(crate) fn at(&self) -> PathAt<'_> {
        PathAt { folder: self.folder, path: &self.path }
    }
}

impl Call<'_> {
    /// Reads a path that begins in the folder of a descriptor if it is relative.
    pub(crate) fn path_at(&mut self, folder: i32, address: u64) -> Result<PassedPath> {
        let path = self.memory.path(address)?;
        if folder == AT_FDCWD || path.is_empty() || path.starts_with(b"/") {
            return Ok(PassedPath { folder: None, path });
        }
        self.kernel.descriptors.find(folder)?;
        let folder = self.kernel.file_of(folder).map_err(|_| Errno::ENOTDIR)?;
        Ok(PassedPath { folder: Some(folder), path })
    }

    /// Fails with `EBADF` if a descriptor is closed, or was opened with `O_PATH`.
    pub(super) fn check_usable(&self, descriptor: i32) -> Result<()> {
        match self.kernel.descriptors.object(descriptor)? {
            Object::File(file) if self.kernel.files.flags(*file)? & O_PATH != 0 => {
                Err(Errno::EBADF)
            }
            _ => Ok(()),
        }
    }

    /// The open file of a descriptor. Fails with `error` for other objects.
    pub(super) fn file_or(&self, descriptor: i32, error: Errno) -> Result<FileId> {
        self.check_usable(descriptor)?;
        self.kernel.file_of(descriptor).map_err(|_| error)
    }

    /// The file to which a path leads, with the flags `AT_SYMLINK_NOFOLLOW` and `AT_EMPTY_PATH`.
    pub(super) fn find_at(&mut self, folder: i32, address: u64, flags: i32) -> Result<Handle> {
        let path = self.path_at(folder, address)?;
        match folder {
            _ if !path.path.is_empty() || flags & AT_EMPTY_PATH == 0 => {
                let library = self.kernel.find_library(path.at(), self.memory.is_loader());
                library.unwrap_or_else(|| {
                    self.kernel.find_file(path.at(), flags & AT_SYMLINK_NOFOLLOW == 0)
                })
            }
            AT_FDCWD => self.kernel.find_file(".".into(), true),
            _ => self.kernel.handle_of(folder),
        }
    }

    fn change_at(
        &mut self,
        (folder, address): (i32, u64),
        change: impl FnOnce(&mut Files, PathAt<'_>) -> Result<()>,
    ) -> Done {
        let path = self.path_at(folder, address)?;
        Ok(self.kernel.files(|files| change(files, path.at()))?)
    }
}

pub(super) fn mkdir(call: &mut Call<'_>, path: u64, mode: u32) -> Done {
    mkdirat(call, AT_FDCWD, path, mode)
}

pub(super) fn mkdirat(call: &mut Call<'_>, folder: i32, path: u64, mode: u32) -> Done {
    call.change_at((folder, path), |files, path| files.mkdir(path, mode))
}

pub(super) fn mknod(call: &mut Call<'_>, path: u64, mode: u32) -> Done {
    mknodat(call, AT_FDCWD, path, mode)
}

pub(super) fn mknodat(call: &mut Call<'_>, folder: i32, path: u64, mode: u32) -> Done {
    let mode = match mode & S_IFMT {
        0 | S_IFREG => mode & 0o7777,
        kind @ (S_IFSOCK | S_IFIFO) => mode & 0o7777 | kind,
        libc::S_IFCHR | libc::S_IFBLK => return call.lack("mknod of a device", Errno::EPERM),
        S_IFDIR => return Err(Errno::EPERM.into()),
        _ => return Err(Errno::EINVAL.into()),
    };
    call.change_at((folder, path), |files, path| files.mknod(path, mode).map(drop))
}

pub(super) fn rmdir(call: &mut Call<'_>, path: u64) -> Done {
    unlinkat(call, AT_FDCWD, path, AT_REMOVEDIR)
}

pub(super) fn unlink(call: &mut Call<'_>, path: u64) -> Done {
    unlinkat(call, AT_FDCWD, path, 0)
}

pub(super) fn unlinkat(call: &mut Call<'_>, folder: i32, path: u64, flags: i32) -> Done {
    check_flags(flags, AT_REMOVEDIR)?;
    call.change_at((folder, path), if flags == 0 { Files::unlink } else { Files::rmdir })
}

pub(super) fn rename(call: &mut Call<'_>, old: u64, new: u64) -> Done {
    renameat2(call, AT_FDCWD, old, AT_FDCWD, new, 0)
}

pub(super) fn renameat(call: &mut Call<'_>, from: i32, old: u64, to: i32, new: u64) -> Done {
    renameat2(call, from, old, to, new, 0)
}

pub(super) fn renameat2(
    call: &mut Call<'_>,
    from: i32,
    old: u64,
    to: i32,
    new: u64,
    flags: u32,
) -> Done {
    if flags == libc::RENAME_WHITEOUT {
        return call.lack("RENAME_WHITEOUT", Errno::EINVAL);
    }
    let old = call.path_at(from, old)?;
    // An error on the way to the old name comes before a wrong second descriptor.
    let new = call
        .path_at(to, new)
        .or_else(|error| call.kernel.files.check_way(old.at()).and(Err(error)))?;
    Ok(call.kernel.files(|files| files.rename(old.at(), new.at(), flags))?)
}

pub(super) fn link(call: &mut Call<'_>, old: u64, new: u64) -> Done {
    linkat(call, AT_FDCWD, old, AT_FDCWD, new, 0)
}

pub(super) fn linkat(
    call: &mut Call<'_>,
    from: i32,
    old: u64,
    to: i32,
    new: u64,
    flags: i32,
) -> Done {
    check_flags(flags, AT_SYMLINK_FOLLOW | AT_EMPTY_PATH)?;
    let follow = if flags & AT_SYMLINK_FOLLOW == 0 { AT_SYMLINK_NOFOLLOW } else { 0 };
    let file = call.find_at(from, old, flags | follow)?;
    call.change_at((to, new), |files, new| files.link_handle(&file, new))
}

pub(super) fn symlink(call: &mut Call<'_>, target: u64, path: u64) -> Done {
    symlinkat(call, target, AT_FDCWD, path)
}

pub(super) fn symlinkat(call: &mut Call<'_>, target: u64, folder: i32, path: u64) -> Done {
    let target = call.memory.path(target)?;
    if target.is_empty() {
        return Err(Errno::ENOENT.into());
    }
    call.change_at((folder, path), |files, path| files.symlink(&target, path))
}

pub(super) fn readlink(call: &mut Call<'_>, path: u64, to: u64, room: i32) -> Done<usize> {
    readlinkat(call, AT_FDCWD, path, to, room)
}

pub(super) fn readlinkat(
    call: &mut Call<'_>,
    folder: i32,
    path: u64,
    to: u64,
    room: i32,
) -> Done<usize> {
    if room <= 0 {
        return Err(Errno::EINVAL.into());
    }
    let file = call.find_at(folder, path, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH)?;
    let Some(target) = call.kernel.files.link_text(&file) else {
        let is_empty = call.memory.get::<u8>(path)? == 0;
        return Err(if is_empty { Errno::ENOENT } else { Errno::EINVAL }.into());
    };
    let length = target.len().min(room as usize);
    call.memory.write(to, &target[..length])?;
    Ok(length)
}

pub(super) fn chdir(call: &mut Call<'_>, path: u64) -> Done {
    let folder = call.find_at(AT_FDCWD, path, 0)?;
    Ok(call.kernel.files(|files| files.work_in(folder))?)
}

pub(super) fn fchdir(call: &mut Call<'_>, descriptor: i32) -> Done {
    let folder = call.kernel.handle_of(descriptor)?;
    Ok(call.kernel.files(|files| files.work_in(folder))?)
}

pub(super) fn getcwd(call: &mut Call<'_>, to: u64, room: usize) -> Done<usize> {
    let mut path = call.kernel.files.getcwd()?;
    path.push(0);
    if path.len() > room {
        return Err(Errno::ERANGE.into());
    }
    call.memory.write(to, &path)?;
    Ok(path.len())
}

pub(super) fn umask(call: &mut Call<'_>, mask: u32) -> Done<u32> {
    Ok(call.kernel.files.umask(mask))
}
