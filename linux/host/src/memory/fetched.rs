//! Copies of the program's memory that came along with a trap.

use crate::protocol::{Message, Part};

#[derive(Default)]
pub(crate) struct Fetched {
    parts: Vec<Part>,
    /// The content of the parts, one after the other.
    bytes: Vec<u8>,
}

impl Fetched {
    pub(crate) fn clear(&mut self) {
        self.parts.clear();
        self.bytes.clear();
    }

    pub(crate) fn replace(&mut self, message: &Message) {
        self.clear();
        let mut length = 0;
        for part in &message.fetched {
            if part.length == 0 {
                break;
            }
            self.parts.push(*part);
            length += part.length;
        }
        self.bytes.extend_from_slice(&message.data[..length]);
    }

    pub(crate) fn get(&self, address: u64, length: usize) -> Option<&[u8]> {
        let mut start = 0;
        for part in &self.parts {
            let offset = address.wrapping_sub(part.address) as usize;
            if offset < part.length && length <= part.length - offset {
                return Some(&self.bytes[start + offset..][..length]);
            }
            start += part.length;
        }
        None
    }

    /// Forgets the first copy, if it begins at this address.
    pub(crate) fn forget(&mut self, address: u64) {
        if self.parts.first().is_some_and(|part| part.address == address) {
            self.bytes.drain(..self.parts.remove(0).length);
        }
    }

    /// Applies a write to the copies.
    pub(crate) fn update(&mut self, address: u64, bytes: &[u8]) {
        let mut start = 0;
        for part in &self.parts {
            let from = address.max(part.address);
            let to = (address + bytes.len() as u64).min(part.address + part.length as u64);
            if from < to {
                let source = &bytes[(from - address) as usize..(to - address) as usize];
                let offset = start + (from - part.address) as usize;
                self.bytes[offset..][..source.len()].copy_from_slice(source);
            }
            start += part.length;
        }
    }
}
