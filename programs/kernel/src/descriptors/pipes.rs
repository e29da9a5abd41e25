//! Pipes: pipe(7).

use super::buffer::Buffer;
use super::{Object, ObjectId};
use crate::files::{O_RDONLY, O_WRONLY};
use crate::{Errno, Kernel, Readiness, Result};

/// An end of a pipe.
pub(crate) struct Pipe {
    /// The unread bytes. The end for writing has them only after the other one is closed.
    pub(crate) buffer: Buffer,
    /// The other end, unless it is closed.
    pub(crate) other: Option<ObjectId>,
    /// The access mode of this end.
    pub(crate) access: i32,
}

impl Pipe {
    /// Most bytes that wait in a pipe.
    pub(crate) const SIZE: usize = 64 * 1024;
    /// Most bytes that are written whole or not at all.
    const ATOMIC: usize = 4096;
}

impl Kernel {
    /// Creates a pipe. Returns the ends for reading and for writing.
    pub(crate) fn pipe(&mut self) -> Result<(i32, i32)> {
        let end = |other, access| Object::Pipe(Pipe { buffer: Buffer::default(), other, access });
        // It needs two numbers.
        self.descriptors.table.free(self.descriptors.table.free(0)? + 1)?;
        let reader = self.descriptors.add(end(None, O_RDONLY));
        let writer = self.descriptors.add(end(Some(reader), O_WRONLY));
        self.pipe_of(reader).other = Some(writer);
        Ok((self.descriptors.refer(reader)?, self.descriptors.refer(writer)?))
    }

    pub(super) fn pipe_of(&mut self, id: ObjectId) -> &mut Pipe {
        match &mut self.descriptors.get_mut(id).object {
            Object::Pipe(pipe) => pipe,
            _ => unreachable!("the object is an end of a pipe"),
        }
    }

    /// Number of bytes that wait in the pipe of an end.
    pub(crate) fn unread_in(&self, pipe: &Pipe) -> usize {
        match pipe.other.map(|other| &self.descriptors.get(other).object) {
            Some(Object::Pipe(other)) => pipe.buffer.len() + other.buffer.len(),
            _ => pipe.buffer.len(),
        }
    }

    pub(super) fn pipe_readiness(&self, pipe: &Pipe) -> Readiness {
        let input = Readiness::IN.when(!pipe.buffer.is_empty());
        let output = Readiness::OUT.when(self.unread_in(pipe) <= Pipe::SIZE - Pipe::ATOMIC);
        match pipe.access {
            O_RDONLY => input | Readiness::HUP.when(pipe.other.is_none()),
            _ => output | Readiness::ERR.when(pipe.other.is_none()),
        }
    }

    pub(super) fn read_pipe(&mut self, id: ObjectId, into: &mut [u8], peek: bool) -> Result<usize> {
        let pipe = self.pipe_of(id);
        if pipe.access == O_WRONLY {
            return Err(Errno::EBADF);
        }
        if pipe.buffer.is_empty() && pipe.other.is_some() && !into.is_empty() {
            return Err(Errno::EAGAIN);
        }
        let was_full = pipe.buffer.len() > Pipe::SIZE - Pipe::ATOMIC;
        let count = if peek { pipe.buffer.peek(into) } else { pipe.buffer.read(into) };
        if let Some(other) = pipe.other.filter(|_| was_full) {
            self.changed(other);
        }
        Ok(count)
    }

    pub(super) fn write_pipe(&mut self, id: ObjectId, bytes: &[u8]) -> Result<usize> {
        let pipe = self.pipe_of(id);
        if pipe.access == O_RDONLY {
            return Err(Errno::EBADF);
        }
        if bytes.is_empty() {
            return Ok(0);
        }
        let other = pipe.other.ok_or(Errno::EPIPE)?;
        let buffer = &mut self.pipe_of(other).buffer;
        let count = bytes.len().min(Pipe::SIZE - buffer.len());
        if count == 0 || count < bytes.len() && bytes.len() <= Pipe::ATOMIC {
            return Err(Errno::EAGAIN);
        }
        buffer.extend(&bytes[..count]);
        self.changed(other);
        Ok(count)
    }

    pub(super) fn close_pipe(&mut self, pipe: Pipe) {
        if let Some(other) = pipe.other {
            let end = self.pipe_of(other);
            end.other = None;
            if end.access == O_WRONLY {
                end.buffer = pipe.buffer;
            }
            self.changed(other);
        }
    }
}
