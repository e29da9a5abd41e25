//! Opens, reads and writes files, and lists folders.

use libc::{AT_FDCWD, O_CLOEXEC, O_CREAT, O_TRUNC, O_WRONLY};

use super::descriptors::check_flags;
use super::faults::HOSTS;
use super::io::{self, Buffers};
use super::state::About;
use super::{Call, Done, NO_DESCRIPTOR};
use crate::descriptors::lines::Channel;
use crate::descriptors::{Object, ObjectId};
use crate::files::watches::Inotify;
use crate::files::{FileId, S_IFDIR, WRITE};
use crate::internal::{Family, Reason};
use crate::network::hosts::O_LOOKUP;
use crate::process::thread::Answer;
use crate::{DiskCall, Errno, Result};

impl Call<'_> {
    /// The open file of a descriptor that has a position. `None` for a device, which ignores it.
    fn seekable(&self, descriptor: i32) -> Result<Option<FileId>> {
        self.check_usable(descriptor)?;
        match self.kernel.descriptors.object(descriptor)? {
            Object::File(file) => Ok(Some(*file)),
            Object::Null | Object::Zeros | Object::Full | Object::Random => Ok(None),
            Object::Lines(writer) if writer.channel == Channel::Reports => Ok(None),
            _ => Err(Errno::ESPIPE),
        }
    }
}

pub(super) fn open(call: &mut Call<'_>, path: u64, flags: i32, mode: u32) -> Done<i32> {
    openat(call, AT_FDCWD, path, flags, mode)
}

pub(super) fn creat(call: &mut Call<'_>, path: u64, mode: u32) -> Done<i32> {
    openat(call, AT_FDCWD, path, O_CREAT | O_WRONLY | O_TRUNC, mode)
}

pub(super) fn openat(
    call: &mut Call<'_>,
    folder: i32,
    path: u64,
    flags: i32,
    mode: u32,
) -> Done<i32> {
    if let Some((_, end)) = call.progress.held {
        return await_partner(call, end, flags);
    }
    let path = call.path_at(folder, path)?;
    if path.at().path == HOSTS {
        // The C library turns `EAGAIN` into `EAI_AGAIN`.
        let answer = call.ask(call.kernel.lookup_faults(), About::Nothing)?;
        call.kernel.network.is_stale = matches!(answer, Answer::Chosen(_));
        if flags == O_LOOKUP {
            return Ok(call.kernel.open(Object::Null)?);
        }
    }
    let only_reads = flags & !(O_CLOEXEC | libc::O_NONBLOCK) == libc::O_RDONLY;
    let is_loader = call.memory.is_loader();
    let descriptor = match only_reads.then(|| call.kernel.find_library(path.at(), is_loader)) {
        Some(Some(library)) => call.kernel.open_library(library?, flags)?,
        _ => call.kernel.open_file(path.at(), flags, mode)?,
    };
    call.kernel.note_if_dated(descriptor);
    let id = call.kernel.descriptors.find(descriptor)?;
    if flags & libc::O_NONBLOCK == 0 && lacks_partner(call, id) {
        // Only the call keeps it open, so that a signal or the end of the thread closes it.
        call.kernel.retain(id);
        (call.retained, call.progress.held) = (Some(id), Some((NO_DESCRIPTOR, id)));
        call.kernel.close(descriptor)?;
        return await_partner(call, id, flags);
    }
    // A pipe that is opened again keeps its mode.
    let mode = if call.kernel.is_nonblocking(descriptor)? { libc::O_NONBLOCK } else { 0 };
    call.created(descriptor, flags | mode)
}

fn lacks_partner(call: &Call<'_>, id: ObjectId) -> bool {
    matches!(call.kernel.descriptors.get(id).object, Object::Pipe(end) if !call.kernel.has_had_partner(end))
}

/// Gives an end of a named pipe its descriptor, once the other end has been opened.
fn await_partner(call: &mut Call<'_>, end: ObjectId, flags: i32) -> Done<i32> {
    if lacks_partner(call, end) {
        return call.wait(Reason::Object(end), None);
    }
    let descriptor = call.kernel.duplicate_object(end)?;
    call.created(descriptor, flags)
}

pub(super) fn memfd_create(call: &mut Call<'_>, name: u64, flags: u32) -> Done<i32> {
    /// Maximum length of the name, which has no effect.
    const NAME_MAX: usize = 249;
    if flags & libc::MFD_HUGETLB != 0 {
        return call.lack("MFD_HUGETLB", Errno::EINVAL);
    }
    check_flags(flags as i32, (libc::MFD_CLOEXEC | libc::MFD_ALLOW_SEALING) as i32)?;
    match call.memory.text(name, NAME_MAX + 1) {
        Err(Errno::ENAMETOOLONG) => return Err(Errno::EINVAL.into()),
        name => name?,
    };
    call.kernel.descriptors.table.free(0)?;
    let file = call.kernel.files(|files| files.open_volatile());
    let descriptor = call.kernel.open(Object::File(file))?;
    call.created(descriptor, if flags & libc::MFD_CLOEXEC == 0 { 0 } else { O_CLOEXEC })
}

fn read_at(call: &mut Call<'_>, descriptor: i32, buffers: Buffers, offset: i64) -> Done<usize> {
    check_offset(offset)?;
    let is_file = call.seekable(descriptor)?.is_some();
    call.check_direct(descriptor, buffers)?;
    call.ask_about_file(&[Family::FAILING_READ], descriptor, libc::O_RDONLY)?;
    Ok(call.scatter(buffers, 0, |kernel, into, done| match is_file {
        true => {
            kernel.file(descriptor, |files, file| files.pread(file, into, offset + done as i64))
        }
        false => kernel.read(descriptor, into, false),
    })?)
}

fn write_at(call: &mut Call<'_>, descriptor: i32, buffers: Buffers, offset: i64) -> Done<usize> {
    check_offset(offset)?;
    if call.seekable(descriptor)?.is_none() {
        return io::write_from(call, descriptor, buffers, true);
    }
    call.check_direct(descriptor, buffers)?;
    call.await_disk(descriptor, DiskCall::Write)?;
    Ok(call.gather(buffers, (0, buffers.length), |kernel, bytes| {
        kernel.file(descriptor, |files, file| files.pwrite(file, bytes, offset))
    })?)
}

fn check_offset(offset: i64) -> Result<()> {
    if offset < 0 { Err(Errno::EINVAL) } else { Ok(()) }
}

pub(super) fn pread64(
    call: &mut Call<'_>,
    descriptor: i32,
    to: u64,
    length: usize,
    offset: i64,
) -> Done<usize> {
    read_at(call, descriptor, Buffers::one(to, length), offset)
}

pub(super) fn pwrite64(
    call: &mut Call<'_>,
    descriptor: i32,
    from: u64,
    length: usize,
    offset: i64,
) -> Done<usize> {
    write_at(call, descriptor, Buffers::one(from, length), offset)
}

pub(super) fn preadv(
    call: &mut Call<'_>,
    descriptor: i32,
    list: u64,
    count: usize,
    offset: i64,
) -> Done<usize> {
    let buffers = Buffers::list(call.memory, list, count)?;
    read_at(call, descriptor, buffers, offset)
}

pub(super) fn pwritev(
    call: &mut Call<'_>,
    descriptor: i32,
    list: u64,
    count: usize,
    offset: i64,
) -> Done<usize> {
    let buffers = Buffers::list(call.memory, list, count)?;
    write_at(call, descriptor, buffers, offset)
}

pub(super) fn preadv2(
    call: &mut Call<'_>,
    descriptor: i32,
    list: u64,
    count: usize,
    offset: i64,
    _: u64,
    flags: i32,
) -> Done<usize> {
    // Files never make a thread wait.
    let ignored = if call.kernel.file_of(descriptor).is_ok() { libc::RWF_NOWAIT } else { 0 };
    match offset {
        _ if flags & !(ignored | libc::RWF_HIPRI) != 0 => {
            call.lack("flags of preadv2", Errno::EOPNOTSUPP)
        }
        -1 => io::readv(call, descriptor, list, count),
        _ => preadv(call, descriptor, list, count, offset),
    }
}

pub(super) fn pwritev2(
    call: &mut Call<'_>,
    descriptor: i32,
    list: u64,
    count: usize,
    offset: i64,
    _: u64,
    flags: i32,
) -> Done<usize> {
    match offset {
        _ if flags & !libc::RWF_HIPRI != 0 => call.lack("flags of pwritev2", Errno::EOPNOTSUPP),
        -1 => io::writev(call, descriptor, list, count),
        _ => pwritev(call, descriptor, list, count, offset),
    }
}

pub(super) fn lseek(call: &mut Call<'_>, descriptor: i32, offset: i64, whence: i32) -> Done<u64> {
    match call.seekable(descriptor)? {
        Some(_) => {
            Ok(call.kernel.file(descriptor, |files, file| files.lseek(file, offset, whence))?)
        }
        None => Ok(0),
    }
}

pub(super) fn truncate(call: &mut Call<'_>, path: u64, length: i64) -> Done {
    check_offset(length)?;
    let file = call.find_at(AT_FDCWD, path, 0)?;
    call.kernel.files.check_access(&file, WRITE)?;
    Ok(call.kernel.files(|files| files.truncate(&file, length as u64))?)
}

pub(super) fn ftruncate(call: &mut Call<'_>, descriptor: i32, length: i64) -> Done {
    // Some writers of reports begin with this, and give up if it fails.
    let object = call.kernel.descriptors.object(descriptor)?;
    if matches!(object, Object::Lines(writer) if writer.channel == Channel::Reports) {
        return Ok(());
    }
    let file = call.file_or(descriptor, Errno::EINVAL)?;
    call.ask_about_file(&[Family::FAILING_TRUNCATION], descriptor, libc::O_WRONLY)?;
    Ok(call.kernel.files(|files| files.ftruncate(file, length))?)
}

pub(super) fn fallocate(
    call: &mut Call<'_>,
    descriptor: i32,
    mode: i32,
    offset: i64,
    length: i64,
) -> Done {
    let file = call.seekable(descriptor)?.ok_or(Errno::ENODEV)?;
    Ok(call.kernel.files(|files| files.fallocate(file, mode, offset, length))?)
}

pub(super) fn fadvise64(
    call: &mut Call<'_>,
    descriptor: i32,
    _: i64,
    length: i64,
    advice: i32,
) -> Done {
    call.seekable(descriptor)?;
    let is_valid = length >= 0 && (0..=libc::POSIX_FADV_NOREUSE).contains(&advice);
    if is_valid { Ok(()) } else { Err(Errno::EINVAL.into()) }
}

pub(super) fn readahead(call: &mut Call<'_>, descriptor: i32) -> Done {
    Ok(call.file_or(descriptor, Errno::EINVAL).map(drop)?)
}

pub(super) fn getdents64(call: &mut Call<'_>, descriptor: i32, to: u64, room: u32) -> Done<usize> {
    list(call, descriptor, (to, room), false)
}

pub(super) fn getdents(call: &mut Call<'_>, descriptor: i32, to: u64, room: u32) -> Done<usize> {
    list(call, descriptor, (to, room), true)
}

/// Lists a folder. The old form of an entry has its type at the end, and not before its name.
fn list(call: &mut Call<'_>, descriptor: i32, (to, room): (u64, u32), is_old: bool) -> Done<usize> {
    /// Size of a `linux_dirent64` without its name.
    const HEADER: usize = 19;
    let (folder, mut bytes) = (call.file_or(descriptor, Errno::ENOTDIR)?, Vec::new());
    let has_more = call.kernel.read_folder(folder, |entry, next| {
        let size = (HEADER + entry.name.len() + 1).next_multiple_of(8);
        let end = bytes.len() + size;
        if end > room as usize {
            return false;
        }
        bytes.extend([entry.inode.0, next].map(u64::to_le_bytes).as_flattened());
        bytes.extend((size as u16).to_le_bytes());
        bytes.push((entry.file_type >> 12) as u8);
        bytes.extend_from_slice(&entry.name);
        bytes.resize(end, 0);
        if is_old {
            bytes[end - size + HEADER - 1..].rotate_left(1);
        }
        true
    })?;
    match bytes.len() {
        0 if has_more => return Err(Errno::EINVAL.into()),
        0 => {}
        _ => call.memory.write(to, &bytes)?,
    }
    Ok(bytes.len())
}

pub(super) fn inotify_init(call: &mut Call<'_>) -> Done<i32> {
    inotify_init1(call, 0)
}

pub(super) fn inotify_init1(call: &mut Call<'_>, flags: i32) -> Done<i32> {
    check_flags(flags, libc::IN_CLOEXEC | libc::IN_NONBLOCK)?;
    let descriptor = call.kernel.open(Object::Inotify(Inotify::default()))?;
    call.created(descriptor, flags)
}

pub(super) fn inotify_add_watch(
    call: &mut Call<'_>,
    descriptor: i32,
    path: u64,
    mask: u32,
) -> Done<i32> {
    let both = libc::IN_MASK_ADD | libc::IN_MASK_CREATE;
    if mask == 0 || mask & both == both {
        return Err(Errno::EINVAL.into());
    }
    let object = call.kernel.descriptors.find(descriptor)?;
    let flags = if mask & libc::IN_DONT_FOLLOW == 0 { 0 } else { libc::AT_SYMLINK_NOFOLLOW };
    let file = call.find_at(AT_FDCWD, path, flags)?;
    if mask & libc::IN_ONLYDIR != 0 && call.kernel.files.file_type(&file)? != S_IFDIR {
        return Err(Errno::ENOTDIR.into());
    }
    let is_shared = call.kernel.files.volume_of(&file).is_some_and(|it| it.root().is_shared());
    let inode = if is_shared { call.kernel.files(|files| files.pin(&file)) } else { file.inode() };
    Ok(call.kernel.add_watch(object, inode, mask)?)
}

pub(super) fn inotify_rm_watch(call: &mut Call<'_>, descriptor: i32, watch: i32) -> Done {
    let object = call.kernel.descriptors.find(descriptor)?;
    Ok(call.kernel.remove_watch(object, watch)?)
}
