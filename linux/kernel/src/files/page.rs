//! A page of a file.
//!
//! The disk keeps the data of each write in a record. Pages refer to that data, so a file costs its size once.

use std::fmt::Debug;
use std::hash::{Hash, Hasher};
use std::ops::Range;
use std::panic::RefUnwindSafe;

use super::Bytes;
use crate::PAGE;

const SIZE: usize = PAGE as usize;
/// More pieces would save little memory, and slow reads down.
const MOST_PIECES: usize = 64;

#[derive(Clone)]
pub(super) enum Page {
    /// Parts of writes that follow each other from the start of the page, and then zeros.
    Pieces(Vec<(Bytes, Range<usize>)>),
    Copied(Box<[u8; SIZE]>),
}

/// A page of zeros.
impl Default for Page {
    fn default() -> Page {
        Page::Pieces(Vec::with_capacity(1))
    }
}

impl Page {
    pub(super) fn read(&self, mut at: usize, mut into: &mut [u8]) {
        let pieces = match self {
            Page::Pieces(pieces) => pieces,
            Page::Copied(bytes) => return into.copy_from_slice(&bytes[at..][..into.len()]),
        };
        for (data, part) in pieces {
            let piece = &data[part.clone()][at.min(part.len())..];
            let (filled, rest) = into.split_at_mut(piece.len().min(into.len()));
            filled.copy_from_slice(&piece[..filled.len()]);
            (at, into) = (at.saturating_sub(part.len()), rest);
        }
        into.fill(0);
    }

    /// Writes a part of some data.
    pub(super) fn write(&mut self, at: usize, data: &Bytes, part: Range<usize>) {
        match self {
            Page::Pieces(pieces)
                if pieces.len() < MOST_PIECES
                    && at == pieces.iter().map(|(_, part)| part.len()).sum::<usize>() =>
            {
                pieces.push((data.clone(), part));
            }
            _ if part.len() == SIZE => *self = Page::Pieces(vec![(data.clone(), part)]),
            _ => self.change(|bytes| bytes[at..][..part.len()].copy_from_slice(&data[part])),
        }
    }

    /// Changes the bytes in place, after it has copied any pieces.
    pub(super) fn change(&mut self, change: impl FnOnce(&mut [u8; SIZE])) {
        if let Page::Copied(bytes) = self {
            return change(bytes);
        }
        let mut bytes = Box::new(self.bytes());
        change(&mut bytes);
        *self = Page::Copied(bytes);
    }

    fn bytes(&self) -> [u8; SIZE] {
        let mut bytes = [0; SIZE];
        self.read(0, &mut bytes);
        bytes
    }
}

impl PartialEq for Page {
    fn eq(&self, other: &Page) -> bool {
        self.bytes() == other.bytes()
    }
}

impl Eq for Page {}

impl Hash for Page {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.bytes().hash(hasher);
    }
}

/// All positions in a file.
pub(crate) const WHOLE: Range<u64> = 0..1 << 44;

/// The memory that programs map for one file. It begins with zeros.
pub(crate) trait Pages: Debug + Send + Sync + RefUnwindSafe {
    fn read(&self, at: u64, into: &mut [u8]);
    fn write(&self, at: u64, data: &[u8]);
    /// Replaces a range by zeros.
    fn clear(&self, range: Range<u64>);
    /// The first position from `at` on that may have other bytes than zeros.
    fn next_used(&self, at: u64) -> Option<u64>;
}
