/// One end of a byte stream of numbers. Each number is repeated to fill `SIZE` bytes, a multiple of 8.
#[derive(Default)]
pub struct Stream<const SIZE: usize> {
    sent: Vec<u64>,
    /// The bytes that the connection has not taken yet.
    unwritten: Vec<u8>,
    received: Vec<u64>,
    /// The first bytes of the next number.
    partial: Vec<u8>,
}

impl<const SIZE: usize> Stream<SIZE> {
    fn bytes(number: u64) -> Vec<u8> {
        number.to_le_bytes().repeat(SIZE / 8)
    }

    /// Queues a number, unless it was sent before.
    pub fn send(&mut self, number: u64) {
        if !self.sent.contains(&number) {
            self.sent.push(number);
            self.unwritten.extend(Self::bytes(number));
        }
    }

    /// Offers the queued bytes to `write`, which returns how many it has taken.
    pub fn write_with(&mut self, write: impl FnOnce(&[u8]) -> usize) {
        if !self.unwritten.is_empty() {
            let written = write(&self.unwritten);
            self.unwritten.drain(..written);
        }
    }

    /// Takes bytes from the connection. A damaged number is received as 0, which no client sends.
    pub fn receive(&mut self, bytes: &[u8]) {
        self.partial.extend_from_slice(bytes);
        while let Some(whole) = self.partial.first_chunk::<SIZE>() {
            let number = u64::from_le_bytes(std::array::from_fn(|place| whole[place]));
            self.received.push(if Self::bytes(number) == whole { number } else { 0 });
            self.partial.drain(..SIZE);
        }
    }

    /// The numbers that have arrived completely.
    pub fn received(&self) -> &[u64] {
        &self.received
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_arrive_once_in_pieces_of_any_size() {
        let (mut sender, mut receiver) = (Stream::<16>::default(), Stream::<16>::default());
        [7, 7, 8, 9].into_iter().for_each(|number| sender.send(number));
        for size in [3, 0, 44] {
            sender.write_with(|bytes| {
                receiver.receive(&bytes[..size]);
                size
            });
        }
        assert_eq!(receiver.received(), [7, 8]);
        receiver.receive(&[1]);
        assert_eq!(receiver.received(), [7, 8, 0], "the last byte of 9 is wrong");
    }
}
