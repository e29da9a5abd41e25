//! Memory that processes share with each other, or with a file.
//!
//! All of it is in one sparse memory file. Each mapped file, each shared anonymous mapping and each segment of
//! System V has a region there. The kernel tracks the mappings of regions, and no private memory.

mod memory_file;
pub(crate) mod segments;
mod state;

use std::ops::Range;
use std::os::fd::{AsFd, BorrowedFd};
use std::sync::Arc;

use self::memory_file::MOST_REGIONS;
pub(crate) use self::memory_file::REGION;
use self::segments::Segment;
use self::state::Region;
pub(crate) use self::state::{Mapping, Maps};
use crate::disk::state::Target;
use crate::files::{Ino, Pages as _};
use crate::{Errno, Kernel, ProcessId, Result};

impl Kernel {
    /// The sparse file that holds the shared memory and the mapped files of this node.
    ///
    /// # Panics
    ///
    /// If the computer cannot create it.
    pub fn memory_file(&mut self) -> BorrowedFd<'_> {
        self.maps.file().as_fd()
    }

    /// An upper bound of the bytes in the [memory file](Kernel::memory_file). It needs no system call.
    #[doc(hidden)]
    pub fn most_shared_memory(&self) -> u64 {
        const HUGE_PAGE: u64 = 2 << 20;
        // With more regions, the call is faster.
        if self.maps.regions.len() > 16 {
            return u64::MAX;
        }
        let most = |region: &Region| {
            let length = region.inode.and_then(|inode| self.files.length_of(inode).ok());
            region.extent.max(length.unwrap_or(0)).next_multiple_of(HUGE_PAGE)
        };
        self.maps.regions.iter().filter(|it| it.references > 0).map(most).sum()
    }

    /// Saves the content of the memory file. Copies of this real process share that file, and use it one after the
    /// other.
    #[doc(hidden)]
    pub fn freeze(&mut self) {
        if let Some(file) = &self.maps.file {
            self.maps.saved.update(file);
        }
    }

    /// Gives the memory file the content that was [saved](Kernel::freeze).
    #[doc(hidden)]
    pub fn thaw(&mut self) {
        if let Some(file) = &self.maps.file {
            self.maps.saved.restore(file.clone());
        }
    }

    /// The place in the [memory file](Kernel::memory_file) that the running process has mapped at an
    /// address. `None` for private memory.
    pub fn shared_offset(&self, address: u64) -> Option<u64> {
        let (_, mapping) = self.mappings(address..address.checked_add(1)?).next()?;
        mapping.is_shared.then_some(mapping.offset)
    }

    /// True if another node maps the file that the running process has at an address.
    pub(crate) fn is_mapped_by_neighbour(&self, address: u64) -> bool {
        let mut files = self.mappings(address..address + 1).filter_map(|(_, mapping)| mapping.file);
        files.any(|file| self.files.neighbours().iter().any(|it| it.mapped.contains(&file.inode)))
    }

    /// The parts of the mappings of the running process at these addresses, each with its first address.
    pub(crate) fn mappings(&self, addresses: Range<u64>) -> impl Iterator<Item = (u64, Mapping)> {
        let whole = self.whole_mappings(addresses.clone());
        whole.filter_map(move |(start, mapping)| mapping.part(start, addresses.clone()))
    }

    /// Like [`mappings`](Kernel::mappings), for any process, and in ascending order.
    pub(crate) fn mappings_of(
        &self,
        process: ProcessId,
        addresses: Range<u64>,
    ) -> impl Iterator<Item = (u64, Mapping)> {
        let before = self.maps.mappings.range((process, 0)..(process, addresses.end));
        before.filter_map(move |((_, start), mapping)| mapping.part(*start, addresses.clone()))
    }

    /// The mappings of the running process that overlap these addresses, the last one first.
    fn whole_mappings(
        &self,
        Range { start, end }: Range<u64>,
    ) -> impl Iterator<Item = (u64, Mapping)> {
        let process = self.processes.running;
        let before = self.maps.mappings.range((process, 0)..(process, end)).rev();
        before
            .map(|((_, first), mapping)| (*first, *mapping))
            .take_while(move |(first, mapping)| first + mapping.length > start && start < end)
    }

    /// Adds a reference to the region of a file, or creates one. Without a file it has zeros.
    pub(crate) fn take_region(&mut self, inode: Option<Ino>) -> Result<usize> {
        if self.maps.size() > self.limits.memory {
            self.exceed_memory();
        }
        let regions = &mut self.maps.regions;
        if let Some(region) =
            regions.iter().position(|other| inode.is_some() && other.inode == inode)
        {
            regions[region].references += 1;
            return Ok(region);
        }
        let region =
            regions.iter().position(|other| other.references == 0).unwrap_or(regions.len());
        if region == MOST_REGIONS {
            return Err(Errno::ENOMEM);
        }
        regions.resize(regions.len().max(region + 1), Region::default());
        regions[region] = Region { references: 1, inode, extent: 0 };
        if let Some(inode) = inode {
            self.files.map(inode, Arc::new(self.maps.window(region)));
        }
        Ok(region)
    }

    pub(crate) fn retain_region(&mut self, region: usize) {
        self.maps.regions[region].references += 1;
    }

    /// Drops a reference to a region. With the last one, its changed pages become writes to its file.
    pub(crate) fn release_region(&mut self, region: usize) {
        self.maps.regions[region].references -= 1;
        if self.maps.regions[region].references == 0 {
            if let Some(inode) = self.maps.regions[region].inode.take() {
                self.files(|files| files.unmap(inode));
            }
            self.maps.window(region).clear(0..REGION);
            self.maps.segments.forget(region);
        }
    }

    /// Replaces the pages of a mapping by zeros.
    pub(crate) fn clear_mapping(&mut self, mapping: Mapping) {
        let at = mapping.offset % REGION;
        let range = at..at + mapping.length;
        match mapping.file {
            Some(Target { inode, .. }) => self.files(|files| files.punch_inode(inode, range)),
            None => self.maps.window(mapping.region()).clear(range),
        }
    }

    /// Notes a new mapping of the running process. It replaces the others at its addresses.
    pub(crate) fn add_mapping(&mut self, start: u64, mapping: Mapping) {
        self.retain_region(mapping.region());
        let extent = &mut self.maps.regions[mapping.region()].extent;
        *extent = (mapping.offset % REGION + mapping.length).max(*extent);
        self.remove_mappings(start..start + mapping.length);
        self.maps.mappings.insert((self.processes.running, start), mapping);
    }

    /// Notes that the running process has unmapped these addresses.
    pub(crate) fn remove_mappings(&mut self, addresses: Range<u64>) {
        let process = self.processes.running;
        let overlapping: Vec<_> = self.whole_mappings(addresses.clone()).collect();
        for (start, mapping) in overlapping {
            self.maps.mappings.remove(&(process, start));
            for outside in [0..addresses.start, addresses.end..u64::MAX] {
                if let Some((start, rest)) = mapping.part(start, outside) {
                    self.retain_region(rest.region());
                    self.maps.mappings.insert((process, start), rest);
                }
            }
            self.release_region(mapping.region());
        }
    }

    /// Copies the mappings of the running process for its child.
    pub(crate) fn inherit_mappings(&mut self, child: ProcessId) {
        let all: Vec<_> = self.whole_mappings(0..u64::MAX).collect();
        for (start, mapping) in all {
            self.retain_region(mapping.region());
            self.maps.mappings.insert((child, start), mapping);
        }
    }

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
