//! No stub maps the simulator's memory.

use std::ops::Range;

use crate::real::Fallback;
use crate::stub::Stub;

impl Stub {
    pub(crate) fn prepare_visit(&mut self) {}

    pub(crate) fn make_room(&mut self, _: &Range<u64>) {}

    pub(crate) fn bar_visits(&mut self, _: Fallback) {}

    pub(crate) fn unmap_simulator(&mut self) {}
}
