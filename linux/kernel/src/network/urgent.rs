//! The urgent data of TCP: `MSG_OOB` in tcp(7).
//!
//! [`Segment`](crate::Segment) has no urgent pointer. Instead, a segment without bytes says that the next byte is urgent.

use super::streams::{Input, Stream, Urgent};
use crate::descriptors::{Object, ObjectId};
use crate::{Errno, Kernel, Result};

impl Input {
    /// Takes a segment without bytes, or the bytes after one, before they join the buffer.
    #[cold]
    pub(super) fn note_urgent(&mut self, bytes: &[u8]) {
        self.expects_urgent = bytes.is_empty();
        let Some(&byte) = bytes.first() else { return };
        // An earlier urgent byte becomes ordinary data, unless the program has reached it.
        if self.is_at_mark() && !self.has_urgent_inline {
            self.buffer.skip(1);
            self.read += 1;
        }
        let mark = self.read + self.buffer.len() as u64;
        self.urgent = Some(Urgent { mark, byte: Some(byte), is_new: true });
    }

    /// Number of the unread bytes before the mark.
    fn before_mark(&self) -> Option<usize> {
        self.urgent.map(|urgent| (urgent.mark - self.read) as usize)
    }

    fn is_at_mark(&self) -> bool {
        self.before_mark() == Some(0)
    }

    /// Number of the bytes that a read skips first.
    fn skipped(&self) -> usize {
        usize::from(self.is_at_mark() && !self.has_urgent_inline)
    }

    /// True if a read finds a byte.
    pub(super) fn has_ordinary_data(&self) -> bool {
        self.buffer.len() > self.skipped()
    }

    pub(super) fn has_urgent_byte(&self) -> bool {
        self.urgent.is_some_and(|urgent| urgent.byte.is_some())
    }

    /// Reads up to the mark, or from it on. `None` if no byte follows the mark.
    #[cold]
    pub(super) fn read_around_mark(&mut self, into: &mut [u8], peek: bool) -> Option<usize> {
        let (skipped, has_data) = (self.skipped(), self.has_ordinary_data());
        let most = self.before_mark().filter(|count| *count > 0).unwrap_or(usize::MAX);
        let mut bytes = vec![0; skipped + into.len().min(most)];
        let taken = self.buffer.peek(&mut bytes);
        into[..taken - skipped].copy_from_slice(&bytes[skipped..taken]);
        if !peek {
            self.buffer.skip(taken);
            self.read += taken as u64;
            self.urgent = self.urgent.filter(|urgent| urgent.mark >= self.read);
        }
        has_data.then_some(taken - skipped)
    }
}

impl Stream {
    /// The result of `FIONREAD`.
    pub(super) fn unread_before_mark(&self) -> usize {
        self.input.before_mark().filter(|_| !self.input.has_urgent_inline).unwrap_or(self.unread())
    }
}

impl Kernel {
    /// Like [`write_stream`](Kernel::write_stream). The last byte that it takes is urgent.
    pub(crate) fn write_urgent(&mut self, id: ObjectId, bytes: &[u8]) -> Result<usize> {
        let count = self.stream(id).write(bytes.len())?;
        let Some((urgent, before)) = bytes[..count].split_last() else { return Ok(0) };
        if !before.is_empty() {
            self.send_data(id, before);
        }
        for segment in [&[][..], &[*urgent]] {
            self.stream(id).output.unsent = None;
            self.send_data(id, segment);
        }
        self.arm(id);
        Ok(count)
    }

    /// Receives the urgent byte of a TCP socket. It never waits.
    pub(crate) fn read_urgent(&mut self, id: ObjectId, peek: bool) -> Result<u8> {
        let Object::Stream(stream) = &mut self.descriptors.get_mut(id).object else {
            return Err(Errno::ENOTCONN);
        };
        let Input { urgent, has_urgent_inline, .. } = &mut stream.input;
        let urgent = urgent.as_mut().filter(|_| !*has_urgent_inline).ok_or(Errno::EINVAL)?;
        if peek { urgent.byte } else { urgent.byte.take() }.ok_or(Errno::EINVAL)
    }

    /// True if the next byte of a TCP socket is or was urgent.
    pub(crate) fn is_at_mark(&self, id: ObjectId) -> bool {
        matches!(&self.descriptors.get(id).object, Object::Stream(it) if it.input.is_at_mark())
    }

    /// True if a TCP socket has a mark that the program has not passed.
    pub(crate) fn has_mark(&self, id: ObjectId) -> bool {
        matches!(&self.descriptors.get(id).object, Object::Stream(it) if it.input.urgent.is_some())
    }

    /// True once for each urgent byte that arrives at an object.
    pub(crate) fn take_new_urgent(&mut self, id: ObjectId) -> bool {
        let Object::Stream(stream) = &mut self.descriptors.get_mut(id).object else { return false };
        stream.input.urgent.as_mut().is_some_and(|urgent| std::mem::take(&mut urgent.is_new))
    }
}
