//! Builds the names of packets.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

/// Most different names that are made of the contents of packets. Others are named by their port.
const MOST_NAMES: usize = 4096;
/// Longest name. The rest is cut off.
const LONGEST: usize = 64;

/// A name under construction, without allocation.
pub(super) struct Name {
    bytes: [u8; LONGEST],
    length: usize,
}

impl Name {
    pub(super) fn new(beginning: &[u8]) -> Name {
        Name { bytes: [0; LONGEST], length: 0 }.and(beginning)
    }

    pub(super) fn and(mut self, bytes: &[u8]) -> Name {
        let count = bytes.len().min(LONGEST - self.length);
        self.bytes[self.length..][..count].copy_from_slice(&bytes[..count]);
        self.length += count;
        self
    }

    pub(super) fn and_uppercase(self, bytes: &[u8]) -> Name {
        let (start, mut name) = (self.length, self.and(bytes));
        name.bytes[start..].make_ascii_uppercase();
        name
    }

    /// Names a response with its request, so that other requests do not change its number.
    pub(super) fn answering(self, request: Option<&str>) -> Name {
        request.into_iter().fold(self, |name, request| name.and(b" for ").and(request.as_bytes()))
    }

    pub(super) fn bytes(&self) -> &[u8] {
        &self.bytes[..self.length]
    }

    /// The name for as long as the process lives, unless there are too many.
    pub(super) fn kept(self) -> Option<&'static str> {
        static KEPT: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());
        let name = std::str::from_utf8(self.bytes()).ok()?;
        let mut kept = KEPT.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = kept.get(name) {
            return Some(known);
        }
        let new = (kept.len() < MOST_NAMES).then(|| &*name.to_owned().leak())?;
        kept.insert(new);
        Some(new)
    }
}

/// The letters at the start of some bytes.
pub(super) fn first_word(bytes: &[u8]) -> &[u8] {
    bytes.split(|byte| !byte.is_ascii_alphabetic()).next().unwrap_or_default()
}
