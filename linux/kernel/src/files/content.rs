//! The content of a regular file.

use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use std::iter;
use std::ops::Range;

use super::Bytes;
use super::extents::Extents;
use super::page::Page;
use super::shared::Shared;
use crate::PAGE;

/// The content of a regular file: pages with holes between them, which read as zeros.
///
/// A clone shares its pages until they are written to.
#[derive(Clone, Default, PartialEq, Eq)]
pub(super) struct Content {
    length: u64,
    pages: BTreeMap<u64, Shared<Page>>,
    /// The holes that occupy space, like the unwritten extents of ext4. Databases reserve many megabytes.
    reserved: Extents,
}

/// Files without reserved space keep the hashes that stored logs have.
impl Hash for Content {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        (self.length, &self.pages).hash(hasher);
        if !self.reserved.is_empty() {
            self.reserved.hash(hasher);
        }
    }
}

impl Content {
    /// Creates a file without holes.
    pub(super) fn of(pages: Vec<Shared<Page>>, length: u64) -> Content {
        Content { length, pages: (0..).zip(pages).collect(), reserved: Extents::default() }
    }

    pub(super) fn length(&self) -> u64 {
        self.length
    }

    /// Number of pages that occupy space.
    pub(super) fn pages(&self) -> u64 {
        self.pages.len() as u64 + self.reserved.total
    }

    /// Number of those that have no data yet.
    pub(super) fn reserved_pages(&self) -> u64 {
        self.reserved.total
    }

    /// Reads up to the end of the file. Returns the number of bytes.
    pub(super) fn read(&self, at: u64, into: &mut [u8]) -> usize {
        let length = self.length.saturating_sub(at).min(into.len() as u64) as usize;
        for (page, inside, part) in parts(at, length) {
            match self.pages.get(&page) {
                Some(page) => page.read(inside.start, &mut into[part]),
                None => into[part].fill(0),
            }
        }
        length
    }

    pub(super) fn write(&mut self, at: u64, data: &Bytes) {
        for (page, inside, part) in parts(at, data.len()) {
            self.reserved.remove(&(page..page + 1));
            self.pages.entry(page).or_default().make_mut().write(inside.start, data, part);
        }
        self.length = self.length.max(at + data.len() as u64);
    }

    /// Number of bytes that can be written with this number of additional pages.
    pub(super) fn fitting(&self, at: u64, length: usize, mut free: u64) -> usize {
        if length as u64 / PAGE + 2 <= free {
            return length;
        }
        for (page, _, part) in parts(at, length) {
            if !self.pages.contains_key(&page) && self.reserved.count(&(page..page + 1)) == 0 {
                if free == 0 {
                    return part.start;
                }
                free -= 1;
            }
        }
        length
    }

    /// Cuts the file off, or extends it with a hole.
    pub(super) fn set_length(&mut self, length: u64) {
        if length <= self.length {
            self.punch(length..u64::MAX / PAGE * PAGE);
        }
        self.length = length;
    }

    /// Number of additional pages that [`allocate`](Content::allocate) needs.
    pub(super) fn missing(&self, range: &Range<u64>) -> u64 {
        let pages = range.start / PAGE..range.end.div_ceil(PAGE);
        pages.end
            - pages.start
            - self.reserved.count(&pages)
            - self.pages.range(pages).count() as u64
    }

    /// Reserves space for the holes in a range. Does not change the length.
    pub(super) fn allocate(&mut self, range: &Range<u64>) {
        let (mut start, end) = (range.start / PAGE, range.end.div_ceil(PAGE));
        for (page, _) in self.pages.range(start..end) {
            self.reserved.insert(start..*page);
            start = page + 1;
        }
        self.reserved.insert(start..end);
    }

    /// Extends the file to this length, if it is shorter.
    pub(super) fn extend(&mut self, length: u64) {
        self.length = self.length.max(length);
    }

    /// Replaces a range by a hole. Does not change the length.
    pub(super) fn punch(&mut self, Range { start, end }: Range<u64>) {
        let whole = start.div_ceil(PAGE)..end / PAGE;
        if whole.start > whole.end {
            return self.clear(start..end);
        }
        self.clear(start..whole.start * PAGE);
        self.clear(whole.end * PAGE..end);
        self.reserved.remove(&whole);
        self.pages.extract_if(whole, |_, _| true).for_each(drop);
    }

    /// Writes zeros to a part of one page, if it exists.
    fn clear(&mut self, Range { start, end }: Range<u64>) {
        if start < end
            && let Some(page) = self.pages.get_mut(&(start / PAGE))
        {
            let inside = (start % PAGE) as usize;
            page.make_mut().change(|bytes| bytes[inside..][..(end - start) as usize].fill(0));
        }
    }

    /// The first place with data, from `at` on.
    pub(super) fn next_data(&self, at: u64) -> Option<u64> {
        let (page, _) = self.pages.range(at / PAGE..).next()?;
        Some(at.max(page * PAGE)).filter(|place| *place < self.length)
    }

    /// The first place in a hole, from `at` on. The end of the file counts as one.
    pub(super) fn next_hole(&self, at: u64) -> Option<u64> {
        let pages = self.pages.range(at / PAGE..);
        let full = (at / PAGE..).zip(pages).take_while(|(number, (page, _))| number == *page);
        let hole = (at / PAGE + full.count() as u64) * PAGE;
        (at < self.length).then(|| hole.clamp(at, self.length))
    }
}

/// Splits a range of bytes at the borders of pages. Gives the number of each page, the range inside
/// this page, and the range of the whole.
fn parts(at: u64, length: usize) -> impl Iterator<Item = (u64, Range<usize>, Range<usize>)> {
    let mut done = 0;
    iter::from_fn(move || {
        let place = at + done as u64;
        let (start, inside) = (done, (place % PAGE) as usize);
        let count = (length - done).min(PAGE as usize - inside);
        done += count;
        (count > 0).then_some((place / PAGE, inside..inside + count, start..done))
    })
}
