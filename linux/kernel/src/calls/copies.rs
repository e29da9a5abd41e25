//! Copies bytes from one descriptor to another.

use super::io::{Buffers, read_into, write_from};
use super::{Call, Done, Stop};
use crate::descriptors::Object;
use crate::files::{O_ACCMODE, O_APPEND, O_RDONLY, O_WRONLY, S_IFDIR, S_IFIFO, SEEK_CUR};
use crate::{DiskCall, Errno, Kernel, Result};

/// Most bytes that are copied at a time.
const CHUNK: usize = 64 * 1024;
/// Most bytes that one call copies.
const MOST_BYTES: usize = 0x7fff_f000;

/// The source or the destination of a copy.
#[derive(Clone, Copy)]
struct End {
    descriptor: i32,
    /// The offset that the program has passed instead of the position, and its address.
    offset: Option<(i64, u64)>,
}

impl End {
    fn new(call: &mut Call<'_>, descriptor: i32, address: u64) -> Result<End> {
        call.check_usable(descriptor)?;
        let offset = call.memory.get_optional::<i64>(address)?;
        if offset.is_some() {
            call.kernel.file_of(descriptor)?;
        }
        Ok(End { descriptor, offset: offset.map(|offset| (offset, address)) })
    }

    /// Reads bytes, and leaves them in place.
    fn peek(self, kernel: &mut Kernel, into: &mut [u8]) -> Result<usize> {
        if kernel.file_of(self.descriptor).is_err() {
            return kernel.read(self.descriptor, into, true);
        }
        let at = self.position(kernel)?;
        kernel.file(self.descriptor, |files, file| files.pread(file, into, at))
    }

    fn position(self, kernel: &mut Kernel) -> Result<i64> {
        match self.offset {
            Some((offset, _)) => Ok(offset),
            None => Ok(kernel.files.lseek(kernel.file_of(self.descriptor)?, 0, SEEK_CUR)? as i64),
        }
    }

    /// Takes the bytes that were peeked at.
    fn consume(&mut self, kernel: &mut Kernel, bytes: &mut [u8]) -> Result<()> {
        match &mut self.offset {
            Some((offset, _)) => *offset += bytes.len() as i64,
            None => drop(kernel.read(self.descriptor, bytes, false)?),
        }
        Ok(())
    }

    fn write(&mut self, kernel: &mut Kernel, bytes: &[u8]) -> Result<usize> {
        let Some((offset, _)) = &mut self.offset else {
            return kernel.write(self.descriptor, bytes);
        };
        let count =
            kernel.file(self.descriptor, |files, file| files.pwrite(file, bytes, *offset))?;
        *offset += count as i64;
        Ok(count)
    }

    /// The flags, if it is a file.
    fn flags(self, kernel: &Kernel) -> Option<i32> {
        kernel.files.flags(kernel.file_of(self.descriptor).ok()?).ok()
    }

    fn has_type(self, kernel: &Kernel, file_type: u32) -> Result<bool> {
        Ok(kernel.files.file_type(&kernel.handle_of(self.descriptor)?)? == file_type)
    }
}

/// Fails if one of the ends is a file with the wrong access mode.
fn check_access(kernel: &Kernel, from: End, to: End) -> Result<()> {
    let has_access =
        |end: End, access| end.flags(kernel).is_some_and(|it| it & O_ACCMODE == access);
    if has_access(from, O_WRONLY) || has_access(to, O_RDONLY) { Err(Errno::EBADF) } else { Ok(()) }
}

fn appends(kernel: &Kernel, end: End) -> bool {
    end.flags(kernel).is_some_and(|flags| flags & O_APPEND != 0)
}

/// Copies as much as is possible without a wait. With `waits`, waits for the first byte.
fn copy(
    call: &mut Call<'_>,
    mut from: End,
    mut to: End,
    length: usize,
    waits: bool,
) -> Done<usize> {
    call.await_disk(to.descriptor, DiskCall::Write)?;
    let (length, mut done) = (length.min(MOST_BYTES), 0);
    let mut bytes = vec![0; length.min(CHUNK)];
    while done < length {
        let bytes = &mut bytes[..CHUNK.min(length - done)];
        let copied = match from.peek(call.kernel, bytes) {
            Ok(0) => break,
            Ok(count) => to.write(call.kernel, &bytes[..count]).map_err(|error| (error, false)),
            Err(error) => Err((error, true)),
        };
        match copied {
            Ok(count) => {
                from.consume(call.kernel, &mut bytes[..count])?;
                done += count;
            }
            Err(_) if done > 0 => break,
            Err((Errno::EAGAIN, true)) if waits => return call.block(from.descriptor, true),
            Err((Errno::EAGAIN, false)) if waits => return call.block(to.descriptor, false),
            Err((error, _)) => return Err(error.into()),
        }
    }
    for (offset, address) in [from.offset, to.offset].into_iter().flatten() {
        call.memory.put(address, offset)?;
    }
    Ok(done)
}

pub(super) fn sendfile(
    call: &mut Call<'_>,
    to: i32,
    from: i32,
    offset: u64,
    length: usize,
) -> Done<usize> {
    let (from, to) = (End::new(call, from, offset)?, End::new(call, to, 0)?);
    let kernel = &*call.kernel;
    check_access(kernel, from, to)?;
    if from.flags(kernel).is_none() || from.has_type(kernel, S_IFDIR)? || appends(kernel, to) {
        return Err(Errno::EINVAL.into());
    }
    copy(call, from, to, length, true)
}

pub(super) fn copy_file_range(
    call: &mut Call<'_>,
    from: i32,
    from_offset: u64,
    to: i32,
    to_offset: u64,
    length: usize,
    flags: u32,
) -> Done<usize> {
    let (source, target) = (call.file_or(from, Errno::EINVAL)?, call.file_or(to, Errno::EINVAL)?);
    let (from, to) = (End::new(call, from, from_offset)?, End::new(call, to, to_offset)?);
    let kernel = &mut *call.kernel;
    if flags != 0 {
        return Err(Errno::EINVAL.into());
    }
    if from.has_type(kernel, S_IFDIR)? || to.has_type(kernel, S_IFDIR)? {
        return Err(Errno::EISDIR.into());
    }
    check_access(kernel, from, to)?;
    if appends(kernel, to) {
        return Err(Errno::EBADF.into());
    }
    let (source, target) = (kernel.files.fstat(source)?, kernel.files.fstat(target)?);
    let mut length = length;
    if source.inode == target.inode {
        let (read, written) = (from.position(kernel)?, to.position(kernel)?);
        length = length.min(source.length.saturating_sub(read as u64) as usize);
        if read.abs_diff(written) < length as u64 {
            return Err(Errno::EINVAL.into());
        }
    }
    copy(call, from, to, length, true)
}

pub(super) fn splice(
    call: &mut Call<'_>,
    from: i32,
    from_offset: u64,
    to: i32,
    to_offset: u64,
    length: usize,
    flags: u32,
) -> Done<usize> {
    let (from, to) = (End::new(call, from, from_offset)?, End::new(call, to, to_offset)?);
    let kernel = &*call.kernel;
    check_access(kernel, from, to)?;
    let has_pipe = from.has_type(kernel, S_IFIFO)? || to.has_type(kernel, S_IFIFO)?;
    // Random numbers cannot be peeked at, and objects without a type have no stream of bytes.
    let is_random = matches!(kernel.descriptors.object(from.descriptor)?, Object::Random);
    if !has_pipe || is_random || from.has_type(kernel, 0)? || appends(kernel, to) {
        return Err(Errno::EINVAL.into());
    }
    copy(call, from, to, length, flags & libc::SPLICE_F_NONBLOCK == 0)
}

pub(super) fn tee(
    call: &mut Call<'_>,
    from: i32,
    to: i32,
    length: usize,
    flags: u32,
) -> Done<usize> {
    let (kernel, waits) = (&mut *call.kernel, flags & libc::SPLICE_F_NONBLOCK == 0);
    let ends = (kernel.descriptors.object(from)?, kernel.descriptors.object(to)?);
    if !matches!(ends, (Object::Pipe(from), Object::Pipe(to)) if from.pipe != to.pipe) {
        return Err(Errno::EINVAL.into());
    }
    let mut bytes = vec![0; length.min(CHUNK)];
    match kernel.read(from, &mut bytes, true).map(|count| kernel.write(to, &bytes[..count])) {
        Err(Errno::EAGAIN) if waits => call.block(from, true),
        Ok(Err(Errno::EAGAIN)) if waits => call.block(to, false),
        copied => Ok(copied??),
    }
}

/// Copies the bytes. Linux lends the pages to the pipe instead.
pub(super) fn vmsplice(
    call: &mut Call<'_>,
    descriptor: i32,
    list: u64,
    count: usize,
    flags: u32,
) -> Done<usize> {
    let Object::Pipe(end) = *call.kernel.descriptors.object(descriptor)? else {
        return Err(Errno::EBADF.into());
    };
    let (buffers, waits) =
        (Buffers::list(call.memory, list, count)?, flags & libc::SPLICE_F_NONBLOCK == 0);
    match end.access {
        O_RDONLY if !waits && call.kernel.readiness(descriptor).is_none() => {
            Err(Errno::EAGAIN.into())
        }
        O_RDONLY => read_into(call, descriptor, buffers),
        _ => match write_from(call, descriptor, buffers, false) {
            Err(Stop::Error(Errno::EAGAIN)) if waits => call.block(descriptor, false),
            written => written,
        },
    }
}
