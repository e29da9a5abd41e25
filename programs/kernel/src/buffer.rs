use std::collections::VecDeque;

use crate::descriptors::ObjectId;

/// Bytes that wait to be read.
#[derive(Default)]
pub(crate) struct Buffer {
    chunks: VecDeque<Vec<u8>>,
    /// Number of bytes of the first chunk that have been read.
    read: usize,
    length: usize,
}

impl Buffer {
    pub(crate) fn len(&self) -> usize {
        self.length
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.length == 0
    }

    pub(crate) fn push(&mut self, bytes: Vec<u8>) {
        self.length += bytes.len();
        if !bytes.is_empty() {
            self.chunks.push_back(bytes);
        }
    }

    /// Copies bytes to `into`, and returns their number.
    pub(crate) fn peek(&self, into: &mut [u8]) -> usize {
        let mut copied = 0;
        let mut skip = self.read;
        for chunk in &self.chunks {
            let rest = &chunk[skip..];
            let count = rest.len().min(into.len() - copied);
            into[copied..copied + count].copy_from_slice(&rest[..count]);
            copied += count;
            skip = 0;
            if copied == into.len() {
                break;
            }
        }
        copied
    }

    /// Moves bytes to `into`, and returns their number.
    pub(crate) fn read(&mut self, into: &mut [u8]) -> usize {
        let copied = self.peek(into);
        self.skip(copied);
        copied
    }

    fn skip(&mut self, mut count: usize) {
        self.length -= count;
        while let Some(first) = self.chunks.front() {
            let rest = first.len() - self.read;
            if count < rest {
                self.read += count;
                return;
            }
            count -= rest;
            self.read = 0;
            self.chunks.pop_front();
        }
    }
}

/// An end of a pipe, or of a pair of local sockets.
pub(crate) struct Pipe {
    /// What the other end has written.
    pub(crate) buffer: Buffer,
    /// The other end, unless it is closed.
    pub(crate) other: Option<ObjectId>,
    /// The other end writes no more.
    pub(crate) is_ended: bool,
}

impl Pipe {
    /// Most bytes that wait in a pipe.
    pub(crate) const SIZE: usize = 64 * 1024;

    pub(crate) fn has_ended(&self) -> bool {
        self.is_ended || self.other.is_none()
    }
}

#[cfg(test)]
mod tests {
    use super::Buffer;

    #[test]
    fn bytes_are_read_in_order_across_chunks() {
        let mut buffer = Buffer::default();
        for chunk in ["ab", "", "cde", "f"] {
            buffer.push(chunk.into());
        }
        let mut read = [0; 4];
        assert_eq!((buffer.peek(&mut read), &read), (4, b"abcd"));
        assert_eq!((buffer.read(&mut read[..1]), buffer.len()), (1, 5));
        assert_eq!((buffer.read(&mut read), &read), (4, b"bcde"));
        assert_eq!((buffer.read(&mut read), read[0]), (1, b'f'));
        assert!(buffer.is_empty() && buffer.read(&mut read) == 0);
    }
}
