//! Reads and writes descriptors of any kind.

use super::{Call, Done, Memory, Sysno};
use crate::descriptors::{Object, ObjectId, Open};
use crate::files::DIRECT_ALIGNMENT;
use crate::internal::Family;
use crate::limits::Resource;
use crate::network::local::LocalKind;
use crate::{DiskCall, Errno, Kernel, Result};

/// Most bytes that one call transfers.
const MOST_BYTES: usize = 0x7fff_f000;
/// Most buffers of one call.
const MOST_BUFFERS: usize = 1024;
/// Most bytes that are copied at a time, except to a file. A datagram is shorter.
pub(super) const CHUNK: usize = 256 * 1024;

/// The buffers of a call in the memory of its program.
#[derive(Clone, Copy)]
pub(super) struct Buffers {
    /// The address of the only buffer, or of the list.
    address: u64,
    /// Number of `iovec`s in the list. `None` without a list.
    count: Option<usize>,
    /// Their total length.
    pub(super) length: usize,
}

impl Buffers {
    pub(super) fn one(address: u64, length: usize) -> Buffers {
        Buffers { address, count: None, length: length.min(MOST_BYTES) }
    }

    /// The buffers in a list of `iovec`s.
    #[inline(always)]
    pub(super) fn list(memory: &mut dyn Memory, address: u64, count: usize) -> Result<Buffers> {
        if count > MOST_BUFFERS {
            return Err(Errno::EINVAL);
        }
        let mut buffers = Buffers { address, count: Some(count), length: 0 };
        for nth in 0..count {
            let (_, length) = buffers.part(memory, nth)?;
            isize::try_from(length).map_err(|_| Errno::EINVAL)?;
            buffers.length = (buffers.length + length).min(MOST_BYTES);
        }
        Ok(buffers)
    }

    #[inline(always)]
    fn part(self, memory: &mut dyn Memory, nth: usize) -> Result<(u64, usize)> {
        if self.count.is_none() {
            return Ok((self.address, self.length));
        }
        let [address, length] = memory.get::<[u64; 2]>(self.address + 16 * nth as u64)?;
        Ok((address, length as usize))
    }

    /// Visits the pieces of `length` bytes after the first `skip`, with their addresses and positions.
    #[inline(always)]
    fn pieces(
        self,
        memory: &mut dyn Memory,
        (mut skip, length): (usize, usize),
        mut visit: impl FnMut(&mut dyn Memory, u64, std::ops::Range<usize>) -> Result<()>,
    ) -> Result<()> {
        let mut done = 0;
        for nth in 0..self.count.unwrap_or(1) {
            if done == length {
                break;
            }
            let (address, size) = self.part(memory, nth)?;
            let taken = size.saturating_sub(skip).min(length - done);
            if taken > 0 {
                visit(memory, address + skip as u64, done..done + taken)?;
            }
            (skip, done) = (skip.saturating_sub(size), done + taken);
        }
        Ok(())
    }
}

impl Call<'_> {
    /// Fails with `EINVAL` if a file is read or written directly, and a buffer is not aligned for that.
    pub(super) fn check_direct(&mut self, descriptor: i32, buffers: Buffers) -> Result<()> {
        if !self.kernel.file_of(descriptor).is_ok_and(|file| self.kernel.files.is_direct(file)) {
            return Ok(());
        }
        buffers.pieces(self.memory, (0, buffers.length), |_, address, _| {
            if address.is_multiple_of(DIRECT_ALIGNMENT) { Ok(()) } else { Err(Errno::EINVAL) }
        })
    }

    /// Lends the kernel's room for so many bytes.
    pub(super) fn with_scratch<T>(
        &mut self,
        length: usize,
        work: impl FnOnce(&mut Self, &mut [u8]) -> T,
    ) -> T {
        let mut scratch = std::mem::take(&mut self.kernel.scratch);
        if scratch.len() < length {
            scratch = vec![0; length];
        }
        let result = work(self, &mut scratch[..length]);
        if scratch.len() <= CHUNK {
            self.kernel.scratch = scratch;
        }
        result
    }

    /// Fills buffers after their first `skip` bytes, until `read` returns less than it was asked for. It also
    /// gets the number of bytes that it has returned before. Returns the number of new bytes.
    pub(super) fn scatter(
        &mut self,
        buffers: Buffers,
        skip: usize,
        mut read: impl FnMut(&mut Kernel, &mut [u8], usize) -> Result<usize>,
    ) -> Result<usize> {
        let mut done = 0;
        loop {
            let length = (buffers.length - skip - done).min(CHUNK);
            let count = self.with_scratch(length, |call, bytes| {
                let count = read(call.kernel, bytes, done)?;
                let copy = |memory: &mut dyn Memory, to, range| memory.write(to, &bytes[range]);
                buffers.pieces(call.memory, (skip + done, count), copy).map(|()| count)
            });
            match count {
                Ok(CHUNK) if skip + done + CHUNK < buffers.length => done += CHUNK,
                Ok(count) => return Ok(done + count),
                Err(_) if done > 0 => return Ok(done),
                Err(error) => return Err(error),
            }
        }
    }

    /// Passes at most `most` bytes of the buffers to `write`, after their first `skip` bytes.
    #[inline]
    pub(super) fn gather<T>(
        &mut self,
        buffers: Buffers,
        (skip, most): (usize, usize),
        write: impl FnOnce(&mut Kernel, &[u8]) -> Result<T>,
    ) -> Result<T> {
        let length = (buffers.length - skip).min(most);
        // Only a file takes more than a chunk. The copy alone could exhaust the computer.
        if length > CHUNK && Some(length as u64) > self.kernel.files.budget {
            self.kernel.exceed(Resource::Disk);
            return Err(Errno::ENOSPC);
        }
        self.with_scratch(length, |call, bytes| {
            let copy = |memory: &mut dyn Memory, from, range| memory.read(from, &mut bytes[range]);
            buffers.pieces(call.memory, (skip, length), copy)?;
            write(call.kernel, bytes)
        })
    }
}

/// Reads, and waits for the first byte.
#[inline(always)]
pub(super) fn read_into(call: &mut Call<'_>, descriptor: i32, buffers: Buffers) -> Done<usize> {
    let id = call.kernel.descriptors.find(descriptor)?;
    if buffers.length == 0 && call.kernel.descriptors.get(id).object.is_socket() {
        return Ok(0);
    }
    match call.kernel.read_plain_stream(id, buffers, call.memory) {
        Some(read) => Ok(read?),
        None => read_any(call, descriptor, buffers),
    }
}

impl Kernel {
    /// Reads TCP without a copy on the way, as most reads can. `None` if the read waits or needs more work.
    #[inline(always)]
    fn read_plain_stream(
        &mut self,
        id: ObjectId,
        buffers: Buffers,
        memory: &mut dyn Memory,
    ) -> Option<Result<usize>> {
        let Open { object, is_nonblocking, .. } = self.descriptors.get(id);
        let (Object::Stream(stream), None) = (object, buffers.count) else { return None };
        let bytes = stream.readable(buffers.length).filter(|bytes| bytes.len() < CHUNK)?;
        let count @ 1.. = bytes.len() else { return is_nonblocking.then_some(Err(Errno::EAGAIN)) };
        Some(memory.write(buffers.address, bytes).map(|()| {
            self.skip_stream(id, count);
            count
        }))
    }

    /// The result of a `recvfrom(2)` that is such a read.
    #[inline(always)]
    pub(super) fn receive_at_once(
        &mut self,
        arguments: &[u64; 6],
        memory: &mut dyn Memory,
    ) -> Option<Result<usize>> {
        let [descriptor, into, length @ (1..), 0, 0, _] = *arguments else { return None };
        let id = self.descriptors.find(descriptor as i32).ok()?;
        self.read_plain_stream(id, Buffers::one(into, length as usize), memory)
    }

    /// The result of a `sendto(2)` or `writev(2)` whose bytes all go to another node over TCP, without a fault.
    #[inline(always)]
    pub(super) fn send_at_once(
        &mut self,
        name: Sysno,
        &[descriptor, from, count, flags, ..]: &[u64; 6],
        memory: &mut dyn Memory,
    ) -> Option<Result<usize>> {
        let id = self.descriptors.find(descriptor as i32).ok()?;
        let Object::Stream(stream) = &self.descriptors.get(id).object else { return None };
        let buffers = match name {
            Sysno::writev => Buffers::list(memory, from, count as usize).ok()?,
            _ if flags as i32 & !libc::MSG_NOSIGNAL == 0 => Buffers::one(from, count as usize),
            _ => return None,
        };
        let length = buffers.length;
        let may_be_output =
            descriptor as i32 == libc::STDERR_FILENO || self.process().inherited.is_sanitized;
        if may_be_output
            || !(1..=self.scratch.len()).contains(&length)
            || !stream.sends_whole(length)
            || self.allows(Family::SHORT_WRITE) && stream.shortest_write(length).is_some()
        {
            return None;
        }
        let copy =
            |memory: &mut dyn Memory, from, range| memory.read(from, &mut self.scratch[range]);
        buffers.pieces(memory, (0, length), copy).ok()?;
        let scratch = std::mem::take(&mut self.scratch);
        let written = self.write_stream(id, &scratch[..length]);
        self.scratch = scratch;
        Some(written)
    }
}

#[inline(never)]
fn read_any(call: &mut Call<'_>, descriptor: i32, buffers: Buffers) -> Done<usize> {
    let object = call.kernel.descriptors.object(descriptor)?;
    if let Object::File(_) = object {
        call.check_direct(descriptor, buffers)?;
        call.ask_about_file(&[Family::FAILING_READ], descriptor, libc::O_RDONLY)?;
    }
    match call.scatter(buffers, 0, |kernel, into, _| kernel.read(descriptor, into, false)) {
        Err(Errno::EAGAIN) if call.is_read_shut(descriptor, 0) => Ok(0),
        Err(Errno::EAGAIN) => match call.kernel.terminal_timeout(descriptor) {
            Some(timeout) if timeout.is_zero() || call.has_timed_out() => Ok(0),
            Some(timeout) if !call.kernel.is_nonblocking(descriptor)? => {
                let change = call.hold(descriptor)?;
                call.wait(change, Some(timeout))
            }
            _ => call.block(descriptor, true),
        },
        read => Ok(read?),
    }
}

/// Writes. If the descriptor blocks and `waits` is true, waits until all is written.
pub(super) fn write_from(
    call: &mut Call<'_>,
    descriptor: i32,
    mut buffers: Buffers,
    waits: bool,
) -> Done<usize> {
    let write = |kernel: &mut Kernel, bytes: &[u8]| kernel.write(descriptor, bytes);
    let open = call.kernel.descriptors.get(call.kernel.descriptors.find(descriptor)?);
    if let Object::File(file) = open.object {
        if let Some(path) = call.kernel.files.writable_setting(file) {
            return Ok(call.gather(buffers, (0, CHUNK), |kernel, bytes| {
                kernel.write_setting(&path, bytes)
            })?);
        }
        call.check_direct(descriptor, buffers)?;
        call.await_disk(descriptor, DiskCall::Write)?;
        return Ok(call.gather(buffers, (0, MOST_BYTES), write)?);
    }
    if buffers.length >= CHUNK
        && matches!(&open.object, Object::Local(socket) if socket.kind != LocalKind::Stream)
    {
        return Err(Errno::EMSGSIZE.into());
    }
    let waits = waits && !call.has_timed_out() && !open.is_nonblocking;
    // A counter takes one value of a longer buffer.
    let is_counter = matches!(open.object, Object::Counter(_));
    if call.kernel.network.has_loopback_faults && call.is_first() {
        buffers.length = call.meet_loopback_faults(descriptor, buffers, waits)?;
    }
    if !waits && call.is_first() {
        buffers.length = call.meet_short_write(descriptor, buffers.length)?;
    }
    loop {
        let written = call.gather(buffers, (call.progress.done, CHUNK), write);
        if !waits && written != Ok(buffers.length) {
            call.kernel.await_room(descriptor);
        }
        match written {
            Ok(count) if count < CHUNK && !waits => return Ok(call.progress.done + count),
            Ok(count) => call.progress.done += count,
            Err(Errno::EAGAIN) if waits => return call.block(descriptor, false),
            Err(_) if call.progress.done > 0 => return Ok(call.progress.done),
            Err(error) => return Err(error.into()),
        }
        if call.progress.done == buffers.length || is_counter {
            return Ok(call.progress.done);
        }
    }
}

pub(super) fn read(call: &mut Call<'_>, descriptor: i32, to: u64, length: usize) -> Done<usize> {
    read_into(call, descriptor, Buffers::one(to, length))
}

pub(super) fn readv(call: &mut Call<'_>, descriptor: i32, list: u64, count: usize) -> Done<usize> {
    let buffers = Buffers::list(call.memory, list, count)?;
    read_into(call, descriptor, buffers)
}

pub(super) fn write(call: &mut Call<'_>, descriptor: i32, from: u64, length: usize) -> Done<usize> {
    // A program may pass on the -1 of a failed read.
    isize::try_from(length).map_err(|_| Errno::EFAULT)?;
    write_from(call, descriptor, Buffers::one(from, length), true)
}

pub(super) fn writev(call: &mut Call<'_>, descriptor: i32, list: u64, count: usize) -> Done<usize> {
    let buffers = Buffers::list(call.memory, list, count)?;
    if buffers.length == 0 && call.kernel.descriptors.object(descriptor)?.is_socket() {
        return Ok(0);
    }
    write_from(call, descriptor, buffers, true)
}

pub(super) fn getrandom(call: &mut Call<'_>, to: u64, length: usize, flags: u32) -> Done<usize> {
    if flags & !(libc::GRND_NONBLOCK | libc::GRND_RANDOM | libc::GRND_INSECURE) != 0 {
        return Err(Errno::EINVAL.into());
    }
    Ok(call.scatter(Buffers::one(to, length), 0, |kernel, into, _| {
        kernel.fill_random(into);
        Ok(into.len())
    })?)
}
