//! The page cache of a disk, as far as it differs from the disk.
//!
//! On Linux a failed write-back marks pages as written and keeps their content. Later flushes skip
//! them, every process reads them, and a power failure loses them. So a correct driver does not
//! trust what it reads at a start: it writes all records again and flushes before the machine gets
//! its first input. Then the restored records are durable.
//!
//! That flush can fail as well, and the machine decides what follows, as for any other flush. If
//! the process ends, the next start tries again. If the machine has the flush tried again, the
//! operating system has nothing left to write and reports success: the next power failure loses the
//! restored records, even if later flushes succeed. A driver may write all records again before it
//! retries, but a machine should not depend on that.

use super::{Disk, Kind, RecordOutcome, Stored};

impl<R> Disk<R> {
    /// Makes all records but the `recent` newest ones durable, and further records that precede those.
    pub(crate) fn flush_older(&mut self, recent: usize, further: Vec<R>) {
        let (unacknowledged, damaged) = (self.unacknowledged(), self.damaged);
        let newest = self.records.split_off(self.records.len() - recent.min(self.unflushed()));
        let stored = |record| Stored { record, kind: Kind::Record, fate: RecordOutcome::Sound };
        self.records.extend(further.into_iter().map(stored));
        self.flush();
        self.acknowledged += newest.len().saturating_sub(unacknowledged);
        self.records.extend(newest);
        self.damaged = damaged;
    }

    /// Fails a flush: only the page cache has its records.
    pub(crate) fn fail_write_back(&mut self) {
        for stored in &mut self.records[self.durable..] {
            if stored.fate == RecordOutcome::Sound {
                stored.fate = RecordOutcome::Cached;
            }
        }
        self.cached = true;
    }

    /// Ends the process after a failed write-back. The next `starts` starts fail to flush the
    /// records that they have read. A checkpoint that was not flushed has not replaced anything.
    pub(crate) fn fail_starts(&mut self, starts: u32) {
        let mut news = self.records[self.durable..].iter();
        if let Some(first) = news.position(|stored| stored.kind == Kind::Checkpoint) {
            self.truncate(self.durable + first);
        }
        self.failing_starts = self.failing_starts.max(starts);
    }

    /// True if some records may be only in the page cache.
    #[inline]
    pub(crate) fn is_cached(&self) -> bool {
        self.cached
    }

    /// True if the flush of a start fails. Counts down.
    pub(crate) fn start_fails(&mut self) -> bool {
        let fails = self.failing_starts > 0;
        self.failing_starts -= u32::from(fails);
        fails
    }

    /// Makes all records durable: a start has written them again, and the flush has succeeded.
    pub(crate) fn write_back(&mut self) {
        for stored in &mut self.records {
            if stored.fate == RecordOutcome::Cached {
                stored.fate = RecordOutcome::Sound;
            }
        }
        (self.cached, self.failing_starts) = (false, 0);
    }

    /// Removes the records that only the page cache has. Returns the number of those that a flush
    /// had acknowledged.
    pub(crate) fn lose_cache(&mut self) -> u32 {
        let is_cached = |stored: &Stored<R>| stored.fate == RecordOutcome::Cached;
        if let Some(first) = self.records[self.durable..].iter().position(is_cached) {
            self.truncate(self.durable + first);
        }
        let mut gone = 0;
        for stored in self.records.iter_mut().filter(|stored| is_cached(stored)) {
            stored.fate = RecordOutcome::Rotten;
            gone += 1;
        }
        (self.cached, self.failing_starts) = (false, 0);
        self.unreadable += gone as usize;
        gone
    }

    fn truncate(&mut self, length: usize) {
        self.records.truncate(length);
        self.acknowledged = self.acknowledged.min(length);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Records 1 and 2 are durable, and the flush of the others has failed.
    fn disk(news: &[(u8, Kind)]) -> Disk<u8> {
        let mut disk = Disk::new();
        disk.write(1, Kind::Record, RecordOutcome::Sound);
        disk.write(2, Kind::Record, RecordOutcome::Sound);
        disk.flush();
        news.iter().for_each(|(record, kind)| disk.write(*record, *kind, RecordOutcome::Sound));
        disk.fail_write_back();
        disk
    }

    fn readable(disk: &Disk<u8>) -> Vec<u8> {
        disk.durable().copied().collect()
    }

    #[test]
    fn a_process_reads_the_cache_and_a_power_failure_loses_it() {
        let mut disk = disk(&[(3, Kind::Record), (4, Kind::Record)]);
        disk.crash(0);
        assert_eq!((readable(&disk), disk.is_sound()), (vec![1, 2, 3, 4], true));
        disk.write(5, Kind::Record, RecordOutcome::Sound);
        disk.flush();
        let mut written_again = disk.clone();
        written_again.write_back();
        assert_eq!(
            (written_again.lose_cache(), readable(&written_again)),
            (0, vec![1, 2, 3, 4, 5])
        );
        assert_eq!((disk.lose_cache(), readable(&disk)), (2, vec![1, 2, 5]));
        assert!(!disk.is_sound());
    }

    #[test]
    fn a_power_failure_leaves_no_gap_where_nothing_was_acknowledged() {
        let mut disk = disk(&[(3, Kind::Record)]);
        assert_eq!((disk.lose_cache(), disk.unflushed(), disk.is_sound()), (0, 0, true));
    }

    #[test]
    fn a_power_failure_loses_only_recent_records() {
        let mut disk = Disk::new();
        (1..=3).for_each(|record| disk.write(record, Kind::Record, RecordOutcome::Sound));
        disk.flush_older(2, vec![9]);
        assert_eq!((disk.clone().crash(u32::MAX), readable(&disk)), (2, vec![1, 9]));
        assert_eq!((disk.crash(1), readable(&disk)), (1, vec![1, 9, 2]));
    }

    #[test]
    fn starts_do_not_fail_after_a_power_failure() {
        let mut disk = disk(&[(3, Kind::Record)]);
        disk.fail_starts(3);
        disk.lose_cache();
        assert!(!disk.start_fails());
    }

    #[test]
    fn a_checkpoint_that_was_not_flushed_replaces_nothing() {
        let mut disk = disk(&[(3, Kind::Record), (9, Kind::Checkpoint), (10, Kind::Record)]);
        disk.fail_starts(1);
        disk.crash(0);
        assert_eq!(readable(&disk), [1, 2, 3]);
        assert!(disk.start_fails() && !disk.start_fails());
    }
}
