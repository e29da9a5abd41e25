//! Reads fields from untrusted bytes.

use std::fmt::Write as _;

use crate::Error;

const SHORT: Error = Error::Broken("a message or record ends too early");

/// The bytes that are not read yet.
#[derive(Clone, Copy)]
pub struct Bytes<'a>(pub &'a [u8]);

impl<'a> Bytes<'a> {
    pub fn take(&mut self, count: usize) -> Result<&'a [u8], Error> {
        self.0.split_off(..count).ok_or(SHORT)
    }

    pub fn byte(&mut self) -> Result<u8, Error> {
        Ok(self.take(1)?[0])
    }

    /// Reads an unsigned big-endian number of `count` bytes.
    pub fn big(&mut self, count: usize) -> Result<usize, Error> {
        Ok(self.take(count)?.iter().fold(0, |number, byte| number << 8 | usize::from(*byte)))
    }

    /// Reads an unsigned little-endian number of `count` bytes.
    pub fn little(&mut self, count: usize) -> Result<usize, Error> {
        Ok(self.take(count)?.iter().rfold(0, |number, byte| number << 8 | usize::from(*byte)))
    }

    /// Reads a string and its final zero.
    pub fn terminated(&mut self) -> Result<&'a [u8], Error> {
        let string = self.take(self.0.iter().position(|byte| *byte == 0).ok_or(SHORT)?)?;
        self.take(1)?;
        Ok(string)
    }
}

pub fn lossy(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

pub fn hex(bytes: &[u8]) -> String {
    bytes.iter().fold(String::new(), |mut text, byte| {
        let _ = write!(text, "{byte:02x}");
        text
    })
}

pub fn xor(one: &[u8], other: &[u8]) -> Vec<u8> {
    one.iter().zip(other.iter().cycle()).map(|(one, other)| one ^ other).collect()
}
