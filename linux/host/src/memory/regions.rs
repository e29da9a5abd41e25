//! The mapped ranges of an address space.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;
use std::rc::Rc;

/// The properties of a mapped range.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Region {
    pub(crate) protection: i32,
    /// Other processes or the kernel see its changes.
    pub(crate) is_shared: bool,
    /// The child of a program has zeros there. The host does not know that, since a snapshot needs the content.
    pub(crate) is_wiped_on_fork: bool,
    /// The real file that it shows, and the address that the start of the file would have.
    pub(crate) file: Option<(Rc<Path>, u64)>,
    pub(crate) purpose: Purpose,
}

/// The reason for which the simulator has mapped a region without a real file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) enum Purpose {
    #[default]
    Other,
    /// It has a copy of the executable at this path of the node, whose start would have this address.
    Copy(Rc<[u8]>, u64),
    /// It has the simulator's code for frequent calls.
    #[cfg_attr(target_arch = "aarch64", allow(dead_code))]
    Trampolines,
}

impl Region {
    /// Bytes of private memory that a program can fill at these addresses.
    fn writable(&self, range: &Range<u64>) -> u64 {
        let is_writable = self.protection & libc::PROT_WRITE != 0 && !self.is_shared;
        if is_writable { range.end - range.start } else { 0 }
    }
}

/// Regions that do not overlap.
#[derive(Clone, Default)]
pub(crate) struct Regions {
    /// With their ends, by their starts.
    all: BTreeMap<u64, (u64, Region)>,
    writable: u64,
}

impl Regions {
    /// Size of the private regions that are writable.
    pub(crate) fn writable(&self) -> u64 {
        self.writable
    }

    pub(crate) fn at(&self, address: u64) -> Option<&Region> {
        let (_, (end, region)) = self.all.range(..=address).next_back()?;
        (address < *end).then_some(region)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Region> {
        self.all.values().map(|(_, region)| region)
    }

    pub(crate) fn ranges(&self) -> impl Iterator<Item = (Range<u64>, &Region)> {
        self.all.iter().map(|(start, (end, region))| (*start..*end, region))
    }

    pub(crate) fn wiped_on_fork(&self) -> impl Iterator<Item = Range<u64>> {
        self.ranges().filter(|(_, region)| region.is_wiped_on_fork).map(|(range, _)| range)
    }

    pub(crate) fn is_free(&self, range: &Range<u64>) -> bool {
        self.all.range(..range.end).next_back().is_none_or(|(_, (end, _))| *end <= range.start)
    }

    /// True if the whole range is mapped, and all its regions pass a test.
    pub(crate) fn all(&self, range: &Range<u64>, mut test: impl FnMut(&Region) -> bool) -> bool {
        let mut known = range.end;
        let mut below = self.all.range(..range.end).rev();
        while known > range.start {
            match below.next() {
                Some((start, (end, region))) if *end >= known && test(region) => known = *start,
                _ => return false,
            }
        }
        true
    }

    /// The highest start of a free range of this length within limits.
    pub(crate) fn find_free(&self, length: u64, within: Range<u64>) -> Option<u64> {
        let mut top = within.end;
        for (start, (end, _)) in self.all.range(..within.end).rev() {
            if top.saturating_sub(*end) >= length {
                break;
            }
            top = *start;
        }
        top.checked_sub(length).filter(|start| *start >= within.start)
    }

    /// Replaces the content of a range.
    pub(crate) fn insert(&mut self, range: Range<u64>, region: Region) {
        self.remove(&range);
        self.writable += region.writable(&range);
        let Range { mut start, mut end } = range;
        if let Some((next_end, _)) = self.all.get(&end).filter(|(_, next)| *next == region) {
            let next_start = std::mem::replace(&mut end, *next_end);
            self.all.remove(&next_start);
        }
        if let Some((last_start, (last_end, last))) = self.all.range(..start).next_back()
            && (*last_end, last) == (start, &region)
        {
            start = *last_start;
        }
        self.all.insert(start, (end, region));
    }

    /// Removes a range, and returns its parts.
    pub(crate) fn remove(&mut self, range: &Range<u64>) -> Vec<(Range<u64>, Region)> {
        self.split(range.start);
        self.split(range.end);
        let removed = self.all.extract_if(range.clone(), |_, _| true);
        let parts = removed.map(|(start, (end, region))| (start..end, region));
        parts.inspect(|(part, region)| self.writable -= region.writable(part)).collect()
    }

    fn split(&mut self, address: u64) {
        if let Some((_, (end, region))) = self.all.range_mut(..address).next_back()
            && *end > address
        {
            let upper = (std::mem::replace(end, address), region.clone());
            self.all.insert(address, upper);
        }
    }
}
