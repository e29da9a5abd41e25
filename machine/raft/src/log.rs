//! The log. Its base stands for the compacted entries.

use alloc::sync::Arc;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};

use crate::{Entries, Entry, LogIndex, Term};

/// The entries after the index `base`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Log<C> {
    base: LogIndex,
    base_term: Term,
    entries: Vec<Entry<C>>,
    /// The entries of a heartbeat.
    empty: Entries<C>,
    /// The entries that were shared last, and the index of the first. Followers with the same
    /// progress share them.
    shared: (LogIndex, Entries<C>),
}

impl<C: Clone> Log<C> {
    /// An empty log after `base`.
    pub(crate) fn new(base: LogIndex, base_term: Term) -> Log<C> {
        let empty: Entries<C> = Arc::from([]);
        Log { base, base_term, entries: Vec::new(), shared: (0, empty.clone()), empty }
    }

    /// Index before the first entry.
    pub fn base(&self) -> LogIndex {
        self.base
    }

    /// Index of the first entry, or of the next one if the log is empty.
    pub fn first_index(&self) -> LogIndex {
        self.base + 1
    }

    /// Index of the last entry, or `base` if the log is empty.
    pub fn last_index(&self) -> LogIndex {
        self.base + self.entries.len() as u64
    }

    /// Term at the last index.
    pub fn last_term(&self) -> Term {
        self.entries.last().map_or(self.base_term, |entry| entry.term)
    }

    /// The last index and its term, by which candidates are compared.
    pub(crate) fn end(&self) -> (LogIndex, Term) {
        (self.last_index(), self.last_term())
    }

    /// The term at an index between `base` and the last index.
    pub fn term_at(&self, index: LogIndex) -> Option<Term> {
        let base = (index == self.base).then_some(self.base_term);
        base.or_else(|| self.entry(index).map(|entry| entry.term))
    }

    /// The entry at an index. `None` if it is compacted or not appended yet.
    pub fn entry(&self, index: LogIndex) -> Option<&Entry<C>> {
        self.entries.get(index.checked_sub(self.base + 1)? as usize)
    }

    /// All entries, from [`first_index`](Log::first_index) on.
    pub fn entries(&self) -> &[Entry<C>] {
        &self.entries
    }

    /// The last index up to `index` whose term is not later than `term`. The index before `base` if
    /// even the term of the base is later.
    pub(crate) fn last_up_to_term(&self, index: LogIndex, term: Term) -> LogIndex {
        let mut last = index.min(self.last_index());
        while self.term_at(last).is_some_and(|found| found > term) {
            last -= 1;
        }
        last
    }

    #[inline]
    pub(crate) fn append(&mut self, entries: &[Entry<C>]) {
        self.entries.extend(entries.iter().cloned());
    }

    /// Keeps the entries that were appended at `first`, so that sharing them needs no copy.
    pub(crate) fn prepare_sharing(&mut self, first: LogIndex, entries: Entries<C>) {
        self.shared = (first, entries);
    }

    /// Removes all entries after `index`.
    pub(crate) fn truncate_after(&mut self, index: LogIndex) {
        self.entries.truncate(index.saturating_sub(self.base) as usize);
        self.shared = (0, self.empty.clone());
    }

    /// Removes all entries up to `index`, which must be in the log.
    pub(crate) fn compact(&mut self, index: LogIndex) {
        let term = self.term_at(index).expect("the new base is in the log");
        self.entries.drain(..(index - self.base) as usize);
        (self.base, self.base_term) = (index, term);
    }

    /// An empty list of entries.
    pub(crate) fn none(&self) -> Entries<C> {
        self.empty.clone()
    }

    /// Shares at most `limit` entries from `first` on, up to the first that does not fit. Sharing
    /// the same entries again copies nothing.
    pub(crate) fn share(
        &mut self,
        first: LogIndex,
        limit: usize,
        fits: impl FnMut(&&Entry<C>) -> bool,
    ) -> Entries<C> {
        let from = (first - self.base - 1) as usize;
        let length = self.entries.iter().skip(from).take(limit).take_while(fits).count();
        if length == 0 {
            return self.none();
        }
        if self.shared.0 != first || self.shared.1.len() != length {
            self.shared = (first, Arc::from(&self.entries[from..from + length]));
        }
        self.shared.1.clone()
    }
}

#[cfg(test)]
mod tests {
    use std::vec;

    use super::*;
    use crate::entry::Payload;

    fn entries(terms: &[Term]) -> Entries<u8> {
        terms.iter().map(|term| Entry { term: *term, payload: Payload::Noop }).collect()
    }

    fn log(base: LogIndex, base_term: Term, terms: &[Term]) -> Log<u8> {
        let mut log = Log::new(base, base_term);
        log.append(&entries(terms));
        log
    }

    fn terms(log: &Log<u8>) -> Vec<Term> {
        log.entries().iter().map(|entry| entry.term).collect()
    }

    #[test]
    fn terms_are_known_from_the_base_on() {
        let log = log(10, 3, &[3, 4, 4]);
        assert_eq!(
            [9, 10, 11, 13, 14].map(|index| log.term_at(index)),
            [None, Some(3), Some(3), Some(4), None]
        );
        assert_eq!((log.first_index(), log.last_index(), log.last_term()), (11, 13, 4));
        assert_eq!((log.entry(10), log.entry(0)), (None, None), "the base is no entry");
        assert_eq!(Log::<u8>::new(10, 3).last_term(), 3);
    }

    #[test]
    fn compacting_removes_the_beginning_and_truncating_the_end() {
        let mut log = log(10, 3, &[3, 4, 4, 5]);
        log.compact(12);
        assert_eq!((log.base(), log.term_at(12), terms(&log)), (12, Some(4), vec![4, 5]));
        log.truncate_after(13);
        assert_eq!((log.last_index(), terms(&log)), (13, vec![4]));
        log.truncate_after(5);
        assert_eq!((log.base(), log.last_index()), (12, 12), "the base stays");
    }

    #[test]
    fn the_last_index_up_to_a_term_is_found() {
        let log = log(2, 1, &[1, 1, 2, 2, 5]);
        assert_eq!(log.last_up_to_term(9, 2), 6);
        assert_eq!(log.last_up_to_term(9, 4), 6);
        assert_eq!(log.last_up_to_term(5, 9), 5);
        assert_eq!(log.last_up_to_term(9, 0), 1, "before the base");
    }

    #[test]
    fn the_same_entries_are_shared_until_the_log_is_truncated() {
        let mut log = log(0, 0, &[1, 1, 1]);
        let run = log.share(2, 64, |_| true);
        assert!(Arc::ptr_eq(&run, &log.share(2, 64, |_| true)));
        assert_eq!(log.share(2, 1, |_| true).len(), 1);
        assert!(Arc::ptr_eq(&log.share(4, 64, |_| true), &log.none()), "nothing to share");
        let run = log.share(2, 64, |_| true);
        log.truncate_after(1);
        log.append(&entries(&[2, 2]));
        assert_ne!(log.share(2, 64, |_| true), run);
    }
}
