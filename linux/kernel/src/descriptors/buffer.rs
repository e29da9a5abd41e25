use std::collections::VecDeque;

/// Bytes that wait to be read.
#[derive(Default)]
pub(crate) struct Buffer(VecDeque<u8>);

impl Buffer {
    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn push(&mut self, bytes: Vec<u8>) {
        if self.is_empty() { self.0 = bytes.into() } else { self.0.extend(bytes) }
    }

    /// Copies other bytes to a list. That takes the memory of an empty buffer, if it fits.
    pub(crate) fn recycle_for(&mut self, bytes: &[u8]) -> Vec<u8> {
        let fits = (bytes.len()..=2 * bytes.len()).contains(&self.0.capacity());
        if !self.is_empty() || !fits {
            return bytes.to_vec();
        }
        let mut list = Vec::from(std::mem::take(&mut self.0));
        list.extend_from_slice(bytes);
        list
    }

    /// The first bytes, as far as they lie together.
    #[inline]
    pub(crate) fn front(&self) -> &[u8] {
        self.0.as_slices().0
    }

    /// Drops so many of the first bytes.
    pub(crate) fn skip(&mut self, count: usize) {
        if count == self.len() { self.0.clear() } else { drop(self.0.drain(..count)) }
    }

    pub(crate) fn extend(&mut self, bytes: &[u8]) {
        self.0.extend(bytes);
    }

    /// Copies bytes to `into`, and returns their number.
    pub(crate) fn peek(&self, into: &mut [u8]) -> usize {
        let (front, back) = self.0.as_slices();
        let count = self.len().min(into.len());
        let (first, second) = into[..count].split_at_mut(front.len().min(count));
        first.copy_from_slice(&front[..first.len()]);
        second.copy_from_slice(&back[..second.len()]);
        count
    }

    /// Moves bytes to `into`, and returns their number.
    pub(crate) fn read(&mut self, into: &mut [u8]) -> usize {
        let count = self.peek(into);
        self.skip(count);
        count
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
        // A buffer that never becomes empty wraps around.
        buffer.push(vec![0]);
        for n in (1..100).step_by(3) {
            buffer.push(vec![n, n + 1, n + 2]);
            assert_eq!((buffer.read(&mut read[..3]), &read[..3]), (3, &[n - 1, n, n + 1][..]));
        }
    }

    #[test]
    fn only_an_empty_buffer_gives_its_memory_away() {
        let mut buffer = Buffer::default();
        buffer.push(b"abcd".to_vec());
        let memory = buffer.front().as_ptr();
        buffer.skip(1);
        assert_eq!((&buffer.recycle_for(b"xyz")[..], buffer.front()), (&b"xyz"[..], &b"bcd"[..]));
        buffer.skip(3);
        let list = buffer.recycle_for(b"xyz");
        assert_eq!((&list[..], list.as_ptr()), (&b"xyz"[..], memory));
    }
}
