//! The shared memory of System V.

use crate::{Errno, Result};

/// A segment.
#[derive(Clone, Copy)]
pub(crate) struct Segment {
    pub(crate) id: i32,
    /// 0 if no key leads to it.
    pub(crate) key: i32,
    pub(crate) size: u64,
    pub(crate) mode: u32,
    /// It ends with its last mapping.
    pub(crate) is_removed: bool,
    /// The pid of the process that has created it.
    pub(crate) creator: i32,
    pub(crate) region: usize,
}

#[derive(Default)]
pub(crate) struct Segments {
    pub(crate) all: Vec<Segment>,
    /// Number of segments that were ever created.
    pub(super) created: i32,
}

impl Segments {
    pub(crate) fn get(&mut self, id: i32) -> Result<&mut Segment> {
        self.all.iter_mut().find(|segment| segment.id == id).ok_or(Errno::EINVAL)
    }

    /// Ends the segment in a region, if there is one.
    pub(super) fn forget(&mut self, region: usize) {
        self.all.retain(|segment| segment.region != region);
    }
}
