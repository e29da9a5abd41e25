//! The simulator's thread always stays in its own process. Few of these processors have the protection keys for visits.

mod mappings;
mod visited;

use std::os::fd::RawFd;

pub(crate) use self::visited::Visited;
use crate::real::{Fallback, count_visit};

/// False on this processor.
pub fn can_protect_visits() -> bool {
    false
}

/// Only counts the fallback on this processor.
pub fn allow_visits(_has_other_threads: fn() -> bool) {
    count_visit(Err(Fallback::Unsupported));
}

/// Does nothing on this processor.
pub fn end_visits() {}

pub(crate) fn note_channel(_address: u64, _: RawFd, _position: u64) {}

pub(crate) fn forget_channel(_address: u64) {}
