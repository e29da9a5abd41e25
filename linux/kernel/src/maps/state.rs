//! The mappings of a node, and the regions of memory that they show.

use std::collections::BTreeMap;
use std::fs::File;
use std::ops::Range;
use std::os::unix::fs::MetadataExt as _;
use std::sync::Arc;

use crate::ProcessId;
use crate::disk::state::Target;
use crate::files::Ino;
use crate::maps::memory_file::{self, Content, REGION, Window};
use crate::maps::segments::Segments;

/// A range of addresses that shows a part of a region.
#[derive(Clone, Copy)]
pub(crate) struct Mapping {
    pub(crate) length: u64,
    /// Its position in the memory file.
    pub(crate) offset: u64,
    /// Other processes and the file see its stores.
    pub(crate) is_shared: bool,
    /// False if it is shared, and its file or segment is open for reading only.
    pub(crate) may_write: bool,
    pub(crate) file: Option<Target>,
}

impl Mapping {
    pub(crate) fn region(&self) -> usize {
        (self.offset / REGION) as usize
    }

    /// The part of a file that it shows.
    pub(crate) fn target(&self) -> Option<Target> {
        let start = self.offset % REGION;
        Some(Target { start, end: start + self.length, ..self.file? })
    }

    /// The part at these addresses, if the mapping begins at `start`.
    pub(super) fn part(self, start: u64, addresses: Range<u64>) -> Option<(u64, Mapping)> {
        let (first, end) = (addresses.start.max(start), addresses.end.min(start + self.length));
        let part =
            || Mapping { length: end - first, offset: self.offset + (first - start), ..self };
        (first < end).then(|| (first, part()))
    }
}

#[derive(Clone, Copy, Default)]
pub(super) struct Region {
    /// Number of its mappings and other users. It is free without any.
    pub(super) references: u32,
    pub(super) inode: Option<Ino>,
    /// The highest end of its mappings so far.
    pub(super) extent: u64,
}

/// The mappings of a node.
#[derive(Default)]
pub(crate) struct Maps {
    pub(super) file: Option<Arc<File>>,
    /// The content of the file at the latest snapshot.
    pub(super) saved: Content,
    pub(super) regions: Vec<Region>,
    /// By process and first address.
    pub(super) mappings: BTreeMap<(ProcessId, u64), Mapping>,
    pub(crate) segments: Segments,
}

impl Maps {
    /// Bytes of real memory that the regions occupy.
    #[inline]
    pub(crate) fn size(&self) -> u64 {
        let file = self.file.as_ref().filter(|_| !self.regions.is_empty());
        file.and_then(|file| file.metadata().ok()).map_or(0, |metadata| 512 * metadata.blocks())
    }

    pub(super) fn file(&mut self) -> &Arc<File> {
        self.file.get_or_insert_with(memory_file::create)
    }

    pub(super) fn window(&mut self, region: usize) -> Window {
        Window { file: self.file().clone(), start: region as u64 * REGION }
    }
}
