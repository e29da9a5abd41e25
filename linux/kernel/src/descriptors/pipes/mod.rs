//! Pipes with and without a name: pipe(7) and fifo(7).

mod shared;
mod state;

use self::state::{ATOMIC, FOREIGN};
pub(crate) use self::state::{LARGEST, Pipe, PipeEnd, Pipes, SharedPipe};
use super::{Object, ObjectId};
use crate::files::{Ino, O_ACCMODE, O_NONBLOCK, O_RDONLY, O_RDWR, O_WRONLY};
use crate::{Errno, Kernel, Readiness, Result};

/// The size of a new pipe, and the largest one that needs no privilege.
const SIZE: usize = 64 * 1024;

impl Kernel {
    /// Creates a pipe. Returns the ends for reading and for writing.
    pub(crate) fn pipe(&mut self) -> Result<(i32, i32)> {
        // It needs two numbers.
        self.descriptors.table.free(self.descriptors.table.free(0)? + 1)?;
        let pipe = self.add_pipe(None);
        let [reader, writer] = [O_RDONLY, O_WRONLY].map(|access| self.add_end(pipe, access));
        Ok((self.descriptors.refer(reader)?, self.descriptors.refer(writer)?))
    }

    pub(super) fn add_pipe(&mut self, inode: Option<Ino>) -> usize {
        let free = self.pipes.iter().position(|it| it.readers.is_empty() && it.writers.is_empty());
        let place = free.unwrap_or_else(|| {
            self.pipes.push(Pipe::default());
            self.pipes.len() - 1
        });
        (self.pipes[place].size, self.pipes[place].inode) = (SIZE, inode);
        place
    }

    pub(super) fn add_end(&mut self, pipe: usize, access: i32) -> ObjectId {
        let Pipe { readers, writers, opened, .. } = &mut self.pipes[pipe];
        let (ends, other) = ([readers, writers], usize::from(access == O_RDONLY));
        let former_partners = opened[other] - ends[other].len() as u64;
        let id = self.descriptors.add(Object::Pipe(PipeEnd { pipe, access, former_partners }));
        for (kind, only) in [O_RDONLY, O_WRONLY].into_iter().enumerate() {
            if access == only || access == O_RDWR {
                ends[kind].push(id);
                opened[kind] += 1;
            }
        }
        id
    }

    /// Opens a named pipe, and does not wait for [the other end](Kernel::has_had_partner).
    pub(crate) fn open_named_pipe(&mut self, inode: Ino, flags: i32) -> Result<i32> {
        let (access, open) =
            (flags & O_ACCMODE, self.pipes.iter().position(|it| it.inode == Some(inode)));
        if access == O_ACCMODE {
            return Err(Errno::EINVAL);
        }
        if access == O_WRONLY
            && flags & O_NONBLOCK != 0
            && open.is_none_or(|pipe| self.pipes[pipe].readers.is_empty())
        {
            return Err(Errno::ENXIO);
        }
        let pipe = open.unwrap_or_else(|| {
            self.files.hold(inode);
            self.add_pipe(Some(inode))
        });
        let id = self.add_end(pipe, access);
        for end in [&self.pipes[pipe].readers[..], &self.pipes[pipe].writers].concat() {
            if end != FOREIGN {
                self.changed_for(end, Readiness::default());
            }
        }
        self.descriptors.refer(id)
    }

    /// True if an end of the other kind has been open at the same time as this one.
    pub(crate) fn has_had_partner(&self, end: PipeEnd) -> bool {
        self.pipes[end.pipe].opened[usize::from(end.access == O_RDONLY)] > end.former_partners
    }

    /// Number of bytes that wait in the pipe of an end.
    pub(crate) fn unread_in(&self, end: PipeEnd) -> usize {
        self.pipes[end.pipe].buffer.len()
    }

    /// Returns the size of a pipe, after it has changed to at least the wanted one.
    pub(crate) fn resize_pipe(&mut self, descriptor: i32, wanted: Option<u32>) -> Result<usize> {
        let Object::Pipe(end) = *self.descriptors.object(descriptor)? else {
            return Err(Errno::EBADF);
        };
        let pipe = &mut self.pipes[end.pipe];
        match wanted.map(|size| (size as usize).max(ATOMIC).next_power_of_two()) {
            None => Ok(pipe.size),
            Some(size) if size > LARGEST => Err(Errno::EPERM),
            Some(size) if size < pipe.buffer.len() => Err(Errno::EBUSY),
            Some(size) => {
                pipe.size = size;
                self.wake_ends(end.pipe, |pipe| &pipe.writers);
                Ok(size)
            }
        }
    }

    fn wake_ends(&mut self, pipe: usize, ends: fn(&Pipe) -> &[ObjectId]) {
        for nth in 0..ends(&self.pipes[pipe]).len() {
            let end = ends(&self.pipes[pipe])[nth];
            if end != FOREIGN {
                self.changed(end);
            }
        }
    }

    pub(super) fn pipe_readiness(&self, end: PipeEnd) -> Readiness {
        let pipe = &self.pipes[end.pipe];
        let input = Readiness::IN.when(!pipe.buffer.is_empty())
            | Readiness::HUP.when(pipe.writers.is_empty() && self.has_had_partner(end));
        let output =
            Readiness::OUT.when(pipe.has_room()) | Readiness::ERR.when(pipe.readers.is_empty());
        input.when(end.access != O_WRONLY) | output.when(end.access != O_RDONLY)
    }

    pub(super) fn read_pipe(&mut self, end: PipeEnd, into: &mut [u8], peek: bool) -> Result<usize> {
        let pipe = &mut self.pipes[end.pipe];
        if end.access == O_WRONLY {
            return Err(Errno::EBADF);
        }
        if pipe.buffer.is_empty() && !pipe.writers.is_empty() && !into.is_empty() {
            return Err(Errno::EAGAIN);
        }
        let was_full = !pipe.has_room();
        let count = if peek { pipe.buffer.peek(into) } else { pipe.buffer.read(into) };
        if was_full {
            self.wake_ends(end.pipe, |pipe| &pipe.writers);
        }
        Ok(count)
    }

    pub(super) fn write_pipe(&mut self, end: PipeEnd, bytes: &[u8]) -> Result<usize> {
        let pipe = &self.pipes[end.pipe];
        if end.access == O_RDONLY {
            return Err(Errno::EBADF);
        }
        if bytes.is_empty() {
            return Ok(0);
        }
        if pipe.readers.is_empty() {
            return Err(Errno::EPIPE);
        }
        let count = bytes.len().min(pipe.size - pipe.buffer.len());
        if count == 0 || count < bytes.len() && bytes.len() <= ATOMIC {
            return Err(Errno::EAGAIN);
        }
        self.fill_pipe(end.pipe, &[&bytes[..count]]);
        Ok(count)
    }

    /// Adds bytes to a pipe, even beyond its size. They are lost if it has no reader.
    pub(super) fn fill_pipe(&mut self, pipe: usize, parts: &[&[u8]]) {
        if !self.pipes[pipe].readers.is_empty() {
            parts.iter().for_each(|part| self.pipes[pipe].buffer.extend(part));
            self.wake_ends(pipe, |pipe| &pipe.readers);
        }
    }

    pub(super) fn close_pipe(&mut self, id: ObjectId, end: PipeEnd) {
        let pipe = &mut self.pipes[end.pipe];
        pipe.readers.retain(|other| *other != id);
        pipe.writers.retain(|other| *other != id);
        match (pipe.readers.is_empty(), pipe.writers.is_empty()) {
            (true, true) => {
                if let Some(inode) = std::mem::take(pipe).inode {
                    self.files(|files| files.let_go(inode));
                }
            }
            (true, false) => self.wake_ends(end.pipe, |pipe| &pipe.writers),
            (false, true) => self.wake_ends(end.pipe, |pipe| &pipe.readers),
            (false, false) => {}
        }
    }
}
