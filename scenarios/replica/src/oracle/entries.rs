//! A model of a log, with a digest of each entry.

use std::collections::VecDeque;

use stormglass_replica::{Entry, Record, Stamp};

use super::history::digest;
use crate::plan::entries_in_words;

/// An entry, without its payload.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Held {
    pub digest: u64,
    pub stamp: Stamp,
    pub bytes: u64,
}

/// Consecutive entries.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Entries {
    /// The sequence number of the first entry, or the tail if there is none.
    pub first: u64,
    /// The stamp of the entry before the first one.
    pub base: Stamp,
    pub held: VecDeque<Held>,
}

impl Entries {
    #[inline]
    pub fn tail(&self) -> u64 {
        self.first + self.held.len() as u64
    }

    pub fn get(&self, seq: u64) -> Option<&Held> {
        self.held.get(seq.checked_sub(self.first)? as usize)
    }

    /// The stamp of the entry before this sequence number, if it is known.
    pub fn stamp_before(&self, seq: u64) -> Option<Stamp> {
        match seq == self.first {
            true => Some(self.base),
            false => self.get(seq.checked_sub(1)?).map(|held| held.stamp),
        }
    }

    pub fn last_stamp(&self) -> Stamp {
        self.held.back().map_or(self.base, |held| held.stamp)
    }

    /// The sequence numbers of the entries with this stamp.
    pub fn run(&self, stamp: Stamp) -> impl Iterator<Item = u64> {
        let all = (self.first..).zip(&self.held);
        all.filter(move |(_, held)| held.stamp == stamp).map(|(seq, _)| seq)
    }

    /// True if stamps never decrease. Otherwise a node may miss a run, and truncate more.
    pub fn is_sorted(&self) -> bool {
        self.held.iter().is_sorted_by_key(|held| held.stamp)
    }

    pub fn describe(&self) -> String {
        entries_in_words(self.first, self.tail())
    }

    /// Applies a record.
    pub fn read(&mut self, record: &Record) {
        match record {
            Record::Append(entry) => {
                self.keep_below(entry.seq);
                self.push(entry);
            }
            Record::Evict { before } => self.evict(*before),
            Record::Skip { to, base } => self.clear(*to, *base),
            Record::Truncate { to } => self.keep_below(*to),
            Record::Epoch(_) | Record::Bootstrapped => {}
            Record::Image(image) => image.iter().for_each(|record| self.read(record)),
        }
    }

    pub fn push(&mut self, entry: &Entry) {
        if self.held.is_empty() {
            self.first = entry.seq;
        }
        let bytes = entry.bytes.len() as u64;
        self.held.push_back(Held { digest: digest(entry), stamp: entry.stamp, bytes });
    }

    /// Drops all entries, and goes on at `first`.
    pub fn clear(&mut self, first: u64, base: Stamp) {
        self.held.clear();
        (self.first, self.base) = (first, base);
    }

    pub fn keep_below(&mut self, seq: u64) {
        self.held.truncate(seq.saturating_sub(self.first) as usize);
        self.first = self.first.min(seq);
        if seq == 0 {
            self.base = Stamp::default();
        }
    }

    pub fn evict(&mut self, before: u64) {
        while self.first < before
            && let Some(oldest) = self.held.pop_front()
        {
            (self.first, self.base) = (self.first + 1, oldest.stamp);
        }
    }
}
