//! The simulator's thread always stays in its own process. Few of these processors have the protection keys for visits.

use std::ops::Range;
use std::os::fd::RawFd;

use crate::protocol::Trap;
use crate::real::{Channel, Fallback, count_visit};
use crate::stub::Stub;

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

#[derive(Default)]
pub(crate) struct Visited {}

impl Visited {
    pub(crate) fn inherited(&self) -> Visited {
        Visited {}
    }

    pub(crate) fn is_busy(&self) -> bool {
        false
    }

    pub(crate) fn may_have(&self, _address: u64) -> bool {
        false
    }

    pub(crate) fn hide_from(&self, trap: Trap) -> Trap {
        trap
    }

    pub(crate) fn exchange(&self, _: &mut Channel, _process: u32) -> Option<bool> {
        None
    }
}

impl Stub {
    pub(crate) fn prepare_visit(&mut self) {}

    pub(crate) fn make_room(&mut self, _: &Range<u64>) {}

    pub(crate) fn bar_visits(&mut self, _: Fallback) {}

    pub(crate) fn unmap_simulator(&mut self) {}
}
