//! The descriptors of one process.

use std::sync::atomic::{AtomicI32, Ordering};

use super::ObjectId;
use crate::{Errno, Result};

/// Most descriptors of a process.
pub(crate) const MOST: i32 = 1 << 16;

/// True if the number is in the range of simulated functions, which no real file has.
pub fn is_simulated(descriptor: i32) -> bool {
    descriptor >= MOST
}

/// Number of tables with [distinct](Table::distinct) numbers.
static PROCESSES: AtomicI32 = AtomicI32::new(0);

/// Lets the numbers of functions begin anew, so that those of a run do not depend on earlier ones.
#[doc(hidden)]
pub fn reset_descriptor_numbers() {
    PROCESSES.store(0, Ordering::Relaxed);
}

/// An open descriptor.
#[derive(Clone, Copy)]
pub(crate) struct Entry {
    pub(crate) object: ObjectId,
    pub(crate) closes_on_exec: bool,
}

/// The open descriptors of a process, by number.
#[derive(Clone, Default)]
pub(crate) struct Table {
    /// The first number that new descriptors get.
    first: i32,
    /// The soft limit of `RLIMIT_NOFILE`, if it is not [`MOST`].
    pub(crate) limit: Option<i32>,
    /// The numbers from 0, and those from `first` if that is above them.
    ranges: [Vec<Option<Entry>>; 2],
    /// At least so many numbers from `first` on are open. The search for a free one skips them.
    dense: i32,
}

impl Table {
    /// Creates a table whose new numbers differ from those of all other tables. Functions keep descriptors in
    /// statics, which nodes may share and which may outlive a crash.
    pub(super) fn distinct() -> Table {
        let earlier = PROCESSES.fetch_add(1, Ordering::Relaxed);
        let first = MOST * (1 + earlier.rem_euclid(i32::MAX / MOST - 1));
        Table { first, ..Table::default() }
    }

    /// Gives new descriptors the lowest free number, as Linux does.
    pub(super) fn count_from_zero(&mut self) {
        (self.first, self.dense) = (0, 0);
    }

    /// True for the tables of executables.
    pub(crate) fn counts_from_zero(&self) -> bool {
        self.first == 0
    }

    /// The range and the position of a number.
    #[inline]
    fn place(&self, descriptor: i32) -> Result<(usize, usize)> {
        match descriptor {
            0..MOST => Ok((0, descriptor as usize)),
            _ if (self.first..self.first + MOST).contains(&descriptor) => {
                Ok((1, (descriptor - self.first) as usize))
            }
            _ => Err(Errno::EBADF),
        }
    }

    /// True if the number is one of another node.
    pub(crate) fn is_foreign(&self, descriptor: i32) -> bool {
        self.first != 0 && is_simulated(descriptor) && self.place(descriptor).is_err()
    }

    #[inline]
    pub(crate) fn get(&self, descriptor: i32) -> Result<Entry> {
        // No range has more than `MOST` entries, so the place of an invalid number lies beyond them.
        let (entries, place) = match descriptor < MOST {
            true => (&self.ranges[0], descriptor),
            false => (&self.ranges[1], descriptor.wrapping_sub(self.first)),
        };
        entries.get(place as usize).copied().flatten().ok_or(Errno::EBADF)
    }

    /// The entry of a valid number, open or not.
    pub(crate) fn slot(&mut self, descriptor: i32) -> Result<&mut Option<Entry>> {
        let (range, place) = self.place(descriptor)?;
        while self.first + self.dense < descriptor && self.get(self.first + self.dense).is_ok() {
            self.dense += 1;
        }
        if descriptor >= self.first {
            self.dense = self.dense.min(descriptor - self.first);
        }
        let entries = &mut self.ranges[range];
        if entries.len() <= place {
            entries.resize(place + 1, None);
        }
        Ok(&mut entries[place])
    }

    /// Replaces the entry of a number that has been open, and counts no reference. Returns the former entry.
    pub(crate) fn exchange(&mut self, descriptor: i32, entry: Option<Entry>) -> Option<Entry> {
        std::mem::replace(self.slot(descriptor).expect("the number has been open"), entry)
    }

    /// The lowest free number for a new descriptor, from `least` on.
    pub(crate) fn free(&self, least: i32) -> Result<i32> {
        let mut numbers =
            least.max(self.first + self.dense)..self.first + self.limit.unwrap_or(MOST);
        numbers.find(|number| self.get(*number).is_err()).ok_or(Errno::EMFILE)
    }

    /// The open descriptors, in the order of their numbers.
    pub(crate) fn entries(&self) -> impl Iterator<Item = (i32, Entry)> {
        let numbered = [0, self.first].into_iter().zip(&self.ranges);
        numbered.flat_map(|(first, entries)| {
            (first..).zip(entries).filter_map(|(number, entry)| Some((number, (*entry)?)))
        })
    }
}
