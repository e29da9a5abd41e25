//! The shared memory of System V.

use crate::{Errno, Kernel, Result};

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
    created: i32,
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

impl Kernel {
    /// Creates a segment. Returns its id.
    pub(crate) fn create_segment(&mut self, key: i32, size: u64, mode: u32) -> Result<i32> {
        let (region, creator) = (self.take_region(None)?, self.pid());
        let segments = &mut self.maps.segments;
        segments.created += 1;
        let id = segments.created;
        segments.all.push(Segment { id, key, size, mode, is_removed: false, creator, region });
        Ok(id)
    }

    /// Lets a segment end with its last mapping.
    pub(crate) fn remove_segment(&mut self, id: i32) -> Result<()> {
        let segment = self.maps.segments.get(id)?;
        let region = segment.region;
        segment.key = 0;
        if !std::mem::replace(&mut segment.is_removed, true) {
            self.release_region(region);
        }
        Ok(())
    }

    /// Number of the mappings of a segment.
    pub(crate) fn attachments(&self, segment: Segment) -> u64 {
        u64::from(self.maps.regions[segment.region].references - u32::from(!segment.is_removed))
    }
}
