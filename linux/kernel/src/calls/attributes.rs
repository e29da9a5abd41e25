//! Reads and sets the attributes of files and of file systems.

use libc::{AT_EMPTY_PATH, AT_FDCWD, AT_NO_AUTOMOUNT, AT_STATX_SYNC_TYPE, AT_SYMLINK_NOFOLLOW};

use super::descriptors::check_flags;
use super::{Call, Done};
use crate::files::times::{file_time, timespec_of};
use crate::files::{Attributes, DIRECT_ALIGNMENT, Handle, Mounted, NAME_MAX, Status};
use crate::files::{S_IFDIR, S_IFMT, S_IFREG, WRITE};
use crate::process::USER;
use crate::processor::{StatFields, encode_stat};
use crate::{Errno, Result};

const BLOCK: u32 = 4096;
/// The flags of the calls that take the attributes of a path.
const STAT_FLAGS: i32 = AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH | AT_NO_AUTOMOUNT | AT_STATX_SYNC_TYPE;

impl Call<'_> {
    /// Like [`find_at`](Call::find_at). With `AT_EMPTY_PATH` the path may also be null.
    fn find_for_stat(&mut self, folder: i32, path: u64, flags: i32) -> Result<Handle> {
        check_flags(flags, STAT_FLAGS)?;
        if path == 0 && flags & AT_EMPTY_PATH != 0 && folder != AT_FDCWD {
            return self.kernel.handle_of(folder);
        }
        self.find_at(folder, path, flags)
    }

    /// The file of a descriptor that was not opened with `O_PATH`.
    fn opened(&self, descriptor: i32) -> Result<Handle> {
        self.check_usable(descriptor)?;
        self.kernel.handle_of(descriptor)
    }

    fn put_stat(&mut self, file: &Handle, to: u64) -> Done {
        let Status { stat, minor: own, device: [major, minor], .. } = self.kernel.status(file)?;
        let Attributes { mode, uid, gid, accessed, modified } = stat.attributes;
        let fields = StatFields {
            device: libc::makedev(0, own),
            inode: stat.inode.0,
            links: stat.links,
            mode,
            owner: [uid, gid],
            special_device: (major << 8 | minor).into(),
            length: stat.length,
            block_size: BLOCK,
            blocks: stat.blocks,
            times: [accessed, modified, stat.changed].map(timespec_of),
        };
        Ok(self.memory.put(to, encode_stat(fields))?)
    }

    fn put_statfs(&mut self, file: &Handle, to: u64) -> Done {
        const INODES: u64 = 1 << 20;
        /// Says that the flags are valid.
        const ST_VALID: u64 = 0x20;
        let Status { mounted, minor, .. } = self.kernel.status(file)?;
        let kind = match mounted {
            Mounted::Disk | Mounted::Real => libc::EXT4_SUPER_MAGIC,
            Mounted::Memory | Mounted::Objects => libc::TMPFS_MAGIC,
            Mounted::Proc => libc::PROC_SUPER_MAGIC,
            Mounted::Sys => libc::SYSFS_MAGIC,
        };
        let [total, free] = self.kernel.space(mounted, file.inode());
        let access = if self.kernel.check_writable(file).is_ok() { 0 } else { libc::ST_RDONLY };
        let counts = [kind as u64, BLOCK.into(), total, free, free, INODES, INODES];
        let rest =
            [minor.into(), NAME_MAX as u64, BLOCK.into(), ST_VALID | libc::ST_NOATIME | access];
        Ok(self.memory.put(to, (counts, rest, [0_u64; 4]))?)
    }

    /// Changes attributes. Those of devices, pipes and sockets stay as they are.
    fn change_attributes(&mut self, file: &Handle, change: impl FnOnce(&mut Attributes)) -> Done {
        if file.is_special() {
            return Ok(());
        }
        Ok(self.kernel.files(|files| files.edit_attributes(file, change))?)
    }

    fn change_mode(&mut self, file: &Handle, mode: u32) -> Done {
        let mode = self.kernel.files.permitted_mode(file, mode)?;
        self.change_attributes(file, |attributes| attributes.mode = mode)
    }

    fn check_access(&mut self, folder: i32, path: u64, mode: i32, flags: i32) -> Done {
        let file = self.find_at(folder, path, flags)?;
        let found = self.kernel.status(&file)?.stat.attributes.mode;
        if mode & libc::X_OK != 0 && found & S_IFMT != S_IFDIR && found & 0o111 == 0 {
            return Err(Errno::EACCES.into());
        }
        if mode & libc::W_OK != 0 {
            self.kernel.check_writable(&file)?;
        }
        Ok(self.kernel.files.check_access(&file, mode as u32)?)
    }

    /// In a node without users, all files that can be changed belong to one user, who cannot give them away.
    fn change_owner(&mut self, file: &Handle, owner: [u32; 2]) -> Done {
        self.kernel.check_writable(file)?;
        if self.kernel.files.has_users() {
            return Ok(self.kernel.files(|files| files.change_owner(file, owner))?);
        }
        if owner.iter().any(|number| !matches!(*number, USER | u32::MAX)) {
            return self.lack("a change of the owner of a file", Errno::EPERM);
        }
        self.change_attributes(file, |_| {})
    }

    /// Sets the times of the last access and change, or both to the present.
    fn change_times(&mut self, file: &Handle, times: Option<[[i64; 2]; 2]>) -> Done {
        let now = self.kernel.wall_time();
        let time = |[seconds, nanos]: [i64; 2]| match nanos {
            libc::UTIME_NOW => Ok(Some(now)),
            libc::UTIME_OMIT => Ok(None),
            0..1_000_000_000 => Ok(Some(file_time(seconds, nanos as u32))),
            _ => Err(Errno::EINVAL),
        };
        let (times, files) = (times.unwrap_or([[0, libc::UTIME_NOW]; 2]), &self.kernel.files);
        let (accessed, modified) = (time(times[0])?, time(times[1])?);
        match times.map(|[_, nanos]| nanos) {
            [libc::UTIME_OMIT, libc::UTIME_OMIT] => return Ok(()),
            [libc::UTIME_NOW, libc::UTIME_NOW] => {
                files.check_owner(file).or(files.check_access(file, WRITE))?
            }
            _ => files.check_owner(file)?,
        }
        self.change_attributes(file, |attributes| {
            attributes.accessed = accessed.unwrap_or(attributes.accessed);
            attributes.modified = modified.unwrap_or(attributes.modified);
        })
    }

    /// The file whose times change. Without a path it is that of the descriptor.
    fn find_for_times(&mut self, folder: i32, path: u64, flags: i32) -> Result<Handle> {
        if path == 0 && folder != AT_FDCWD {
            check_flags(flags, 0)?;
            return self.opened(folder);
        }
        check_flags(flags, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH)?;
        self.find_at(folder, path, flags)
    }
}

pub(super) fn stat(call: &mut Call<'_>, path: u64, to: u64) -> Done {
    newfstatat(call, AT_FDCWD, path, to, 0)
}

pub(super) fn lstat(call: &mut Call<'_>, path: u64, to: u64) -> Done {
    newfstatat(call, AT_FDCWD, path, to, AT_SYMLINK_NOFOLLOW)
}

pub(super) fn fstat(call: &mut Call<'_>, descriptor: i32, to: u64) -> Done {
    call.put_stat(&call.kernel.handle_of(descriptor)?, to)
}

pub(super) fn newfstatat(call: &mut Call<'_>, folder: i32, path: u64, to: u64, flags: i32) -> Done {
    let file = call.find_for_stat(folder, path, flags)?;
    call.put_stat(&file, to)
}

pub(super) fn statx(
    call: &mut Call<'_>,
    folder: i32,
    path: u64,
    flags: i32,
    _: u32,
    to: u64,
) -> Done {
    let file = call.find_for_stat(folder, path, flags)?;
    let Status { stat, minor, device, .. } = call.kernel.status(&file)?;
    let Attributes { mode, uid, gid, accessed, modified } = stat.attributes;
    let known = libc::STATX_BASIC_STATS | libc::STATX_BTIME | libc::STATX_DIOALIGN;
    let alignment = if mode & S_IFMT == S_IFREG { DIRECT_ALIGNMENT as u32 } else { 0 };
    let head = [known, BLOCK, 0, 0, stat.links, uid, gid, mode];
    let sizes = [stat.inode.0, stat.length, stat.blocks, 0];
    let times = [accessed, stat.created, stat.changed, modified].map(timespec_of);
    let devices = [device, [0, minor]];
    Ok(call.memory.put(to, (head, sizes, times, devices, 0_u64, [alignment; 2], [0_u64; 12]))?)
}

pub(super) fn statfs(call: &mut Call<'_>, path: u64, to: u64) -> Done {
    let file = call.find_at(AT_FDCWD, path, 0)?;
    call.put_statfs(&file, to)
}

pub(super) fn fstatfs(call: &mut Call<'_>, descriptor: i32, to: u64) -> Done {
    call.put_statfs(&call.kernel.handle_of(descriptor)?, to)
}

pub(super) fn access(call: &mut Call<'_>, path: u64, mode: i32) -> Done {
    faccessat2(call, AT_FDCWD, path, mode, 0)
}

pub(super) fn faccessat(call: &mut Call<'_>, folder: i32, path: u64, mode: i32) -> Done {
    faccessat2(call, folder, path, mode, 0)
}

pub(super) fn faccessat2(
    call: &mut Call<'_>,
    folder: i32,
    path: u64,
    mode: i32,
    flags: i32,
) -> Done {
    check_flags(mode, libc::R_OK | libc::W_OK | libc::X_OK)?;
    check_flags(flags, libc::AT_EACCESS | AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH)?;
    if flags & libc::AT_EACCESS != 0 || !call.kernel.files.has_users() {
        return call.check_access(folder, path, mode, flags);
    }
    let own = call.kernel.process().inherited.credentials.clone();
    call.kernel.files.act_as(&own.of_real_user().into());
    let result = call.check_access(folder, path, mode, flags);
    call.kernel.files.act_as(&own);
    result
}

pub(super) fn chmod(call: &mut Call<'_>, path: u64, mode: u32) -> Done {
    fchmodat2(call, AT_FDCWD, path, mode, 0)
}

pub(super) fn fchmod(call: &mut Call<'_>, descriptor: i32, mode: u32) -> Done {
    call.change_mode(&call.opened(descriptor)?, mode)
}

pub(super) fn fchmodat(call: &mut Call<'_>, folder: i32, path: u64, mode: u32) -> Done {
    fchmodat2(call, folder, path, mode, 0)
}

pub(super) fn fchmodat2(
    call: &mut Call<'_>,
    folder: i32,
    path: u64,
    mode: u32,
    flags: i32,
) -> Done {
    check_flags(flags, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH)?;
    let file = call.find_at(folder, path, flags)?;
    if call.kernel.files.link_text(&file).is_some() {
        return Err(Errno::EOPNOTSUPP.into());
    }
    call.change_mode(&file, mode)
}

pub(super) fn chown(call: &mut Call<'_>, path: u64, uid: u32, gid: u32) -> Done {
    fchownat(call, AT_FDCWD, path, uid, gid, 0)
}

pub(super) fn lchown(call: &mut Call<'_>, path: u64, uid: u32, gid: u32) -> Done {
    fchownat(call, AT_FDCWD, path, uid, gid, AT_SYMLINK_NOFOLLOW)
}

pub(super) fn fchown(call: &mut Call<'_>, descriptor: i32, uid: u32, gid: u32) -> Done {
    call.change_owner(&call.opened(descriptor)?, [uid, gid])
}

pub(super) fn fchownat(
    call: &mut Call<'_>,
    folder: i32,
    path: u64,
    uid: u32,
    gid: u32,
    flags: i32,
) -> Done {
    check_flags(flags, AT_SYMLINK_NOFOLLOW | AT_EMPTY_PATH)?;
    let file = call.find_at(folder, path, flags)?;
    call.change_owner(&file, [uid, gid])
}

pub(super) fn utime(call: &mut Call<'_>, path: u64, times: u64) -> Done {
    let times = call.memory.get_optional::<[i64; 2]>(times)?;
    let file = call.find_at(AT_FDCWD, path, 0)?;
    call.change_times(&file, times.map(|times| times.map(|seconds| [seconds, 0])))
}

pub(super) fn utimes(call: &mut Call<'_>, path: u64, times: u64) -> Done {
    futimesat(call, AT_FDCWD, path, times)
}

pub(super) fn futimesat(call: &mut Call<'_>, folder: i32, path: u64, times: u64) -> Done {
    let times = call.memory.get_optional::<[[i64; 2]; 2]>(times)?;
    let in_nanos = |[seconds, micros]: [i64; 2]| [seconds, micros.saturating_mul(1000)];
    let file = call.find_for_times(folder, path, 0)?;
    call.change_times(&file, times.map(|times| times.map(in_nanos)))
}

pub(super) fn utimensat(
    call: &mut Call<'_>,
    folder: i32,
    path: u64,
    times: u64,
    flags: i32,
) -> Done {
    let times = call.memory.get_optional(times)?;
    let file = call.find_for_times(folder, path, flags)?;
    call.change_times(&file, times)
}

/// Answers a call for extended attributes, which the file system lacks. Their list is empty.
pub(super) fn extended(call: &mut Call<'_>, name: super::Sysno) -> Done<i64> {
    let (name, first) = (name.name(), call.arguments[0]);
    match name.as_bytes() {
        [b'f', ..] => call.opened(first as i32)?,
        [b'l', b'i', ..] | [b'g' | b's' | b'r', ..] => call.find_at(AT_FDCWD, first, 0)?,
        _ => call.find_at(AT_FDCWD, first, AT_SYMLINK_NOFOLLOW)?,
    };
    if name.ends_with("listxattr") {
        Ok(0)
    } else {
        call.lack("extended attributes", Errno::EOPNOTSUPP)
    }
}
