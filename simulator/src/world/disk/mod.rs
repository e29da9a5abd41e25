use std::hash::{Hash, Hasher};
use std::slice;

use stormglass_machine::Gap;

mod page_cache;

/// A node's disk: records in the order in which they were written, durable up to the last honest
/// flush.
///
/// In effect, records carry a checksum and their place: one that is damaged or misplaced is known
/// to be unreadable, and no machine ever gets it.
#[derive(Clone, Debug)]
pub(crate) struct Disk<R> {
    records: Vec<Stored<R>>,
    durable: usize,
    /// Number of records that were acknowledged as durable. After a lost flush, more than are
    /// durable.
    acknowledged: usize,
    /// Number of records written in this run, by all processes of the node.
    written: u32,
    /// Number of durable records that cannot be read.
    unreadable: usize,
    /// Some unflushed records will be damaged on the disk.
    damaged: bool,
    /// Some records may be in the page cache only.
    cached: bool,
    /// Number of further starts that fail to flush the records that they have read.
    failing_starts: u32,
}

/// Ignores the number of written records: it only numbers records for faults, and disks are
/// compared after the fault phase.
impl<R: Hash> Hash for Disk<R> {
    fn hash<H: Hasher>(&self, into: &mut H) {
        let Disk {
            records,
            durable,
            acknowledged,
            written: _,
            unreadable,
            damaged,
            cached,
            failing_starts,
        } = self;
        (records, durable, acknowledged, unreadable, damaged, cached, failing_starts).hash(into);
    }
}

#[derive(Clone, Debug, Hash)]
struct Stored<R> {
    record: R,
    kind: Kind,
    fate: RecordOutcome,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Kind {
    Record,
    /// Replaces all records before it once it is durable.
    Checkpoint,
}

/// The outcome of writing a record.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) enum RecordOutcome {
    #[default]
    Sound,
    /// It cannot be read.
    Rotten,
    /// It lands in the place of an earlier record, and neither can be read. With a distance of
    /// zero, nothing happens.
    Misdirected { back: u32 },
    /// The next start cannot read it; later ones can.
    Misread,
    /// Only the page cache has it.
    Cached,
}

impl RecordOutcome {
    /// True if the next start can read the record.
    fn is_readable(self) -> bool {
        matches!(self, RecordOutcome::Sound | RecordOutcome::Cached)
    }
}

/// A part of a disk, as a restart finds it.
pub(crate) enum Found<'a, R> {
    Record(&'a R),
    Gap(Gap),
}

/// Differs after each change of a disk: the numbers of its records, of the durable, acknowledged
/// and written ones, of unreadable ones, and whether any will be damaged.
#[cfg(feature = "mirror")]
pub(crate) type Version = (usize, usize, usize, u32, usize, bool);

impl<R> Disk<R> {
    pub(crate) fn new() -> Self {
        Disk {
            records: Vec::new(),
            durable: 0,
            acknowledged: 0,
            written: 0,
            unreadable: 0,
            damaged: false,
            cached: false,
            failing_starts: 0,
        }
    }

    /// The version of its content.
    #[cfg(feature = "mirror")]
    pub(crate) fn version(&self) -> Version {
        let Disk { records, durable, acknowledged, written, unreadable, damaged, .. } = self;
        (records.len(), *durable, *acknowledged, *written, *unreadable, *damaged)
    }

    /// The same disk with only some of its records.
    #[cfg(feature = "mirror")]
    pub(crate) fn only<T: Clone>(&self, those: impl Fn(&R) -> Option<&T>) -> Disk<T> {
        let taken = |stored: &Stored<R>| {
            let Stored { kind, fate, .. } = *stored;
            Some(Stored { record: those(&stored.record)?.clone(), kind, fate })
        };
        let until = |end: usize| self.records[..end].iter().filter_map(taken).count();
        let mut disk = Disk {
            records: self.records.iter().filter_map(taken).collect(),
            durable: until(self.durable),
            acknowledged: until(self.acknowledged),
            written: self.written,
            unreadable: 0,
            damaged: self.damaged,
            cached: self.cached,
            failing_starts: self.failing_starts,
        };
        let durable = disk.records[..disk.durable].iter();
        disk.unreadable = durable.filter(|stored| !stored.fate.is_readable()).count();
        disk
    }

    pub(crate) fn clear(&mut self) {
        self.records.clear();
        (self.durable, self.acknowledged, self.written) = (0, 0, 0);
        (self.unreadable, self.damaged) = (0, false);
        (self.cached, self.failing_starts) = (false, 0);
    }

    /// Replaces it by an empty disk. The numbers of records continue.
    pub(crate) fn replace(&mut self) -> usize {
        let (lost, written) = (self.durable, self.written);
        self.clear();
        self.written = written;
        lost
    }

    /// The number of the next record in this run, from 0.
    #[inline]
    pub(crate) fn next_number(&self) -> u32 {
        self.written
    }

    #[inline]
    pub(crate) fn write(&mut self, record: R, kind: Kind, fate: RecordOutcome) {
        self.records.push(Stored { record, kind, fate });
        self.written += 1;
        self.damaged |= fate != RecordOutcome::Sound;
    }

    /// Makes everything durable.
    #[inline]
    pub(crate) fn flush(&mut self) {
        if self.damaged {
            self.damage();
        }
        let news = &self.records[self.durable..];
        if let Some(last) = news.iter().rposition(|stored| stored.kind == Kind::Checkpoint) {
            self.remove_before(self.durable + last);
        }
        self.durable = self.records.len();
        self.acknowledged = self.durable;
    }

    /// Removes the records that the checkpoint at this position replaces.
    #[inline(never)]
    fn remove_before(&mut self, checkpoint: usize) {
        self.records.drain(..checkpoint);
        if self.unreadable > 0 {
            self.count_unreadable();
        }
    }

    /// Acknowledges all records without making them durable.
    pub(crate) fn pretend_to_flush(&mut self) {
        self.acknowledged = self.records.len();
    }

    /// Gives up the last `lose` of the unflushed records: the next flush acknowledges them, and
    /// they cannot be read. Returns the number of those that had not been given up before.
    pub(crate) fn forget(&mut self, lose: u32) -> u32 {
        let first = self.records.len() - self.unflushed().min(lose as usize);
        let mut forgotten = 0;
        for stored in &mut self.records[first..] {
            forgotten += u32::from(stored.fate != RecordOutcome::Rotten);
            stored.fate = RecordOutcome::Rotten;
        }
        self.damaged |= forgotten > 0;
        forgotten
    }

    /// Applies the damage of the records that are being flushed.
    #[cold]
    fn damage(&mut self) {
        for position in self.durable..self.records.len() {
            let RecordOutcome::Misdirected { back } = self.records[position].fate else { continue };
            if back == 0 {
                self.records[position].fate = RecordOutcome::Sound;
                continue;
            }
            self.records[position].fate = RecordOutcome::Rotten;
            if let Some(hit) = position.checked_sub(back as usize) {
                self.records[hit].fate = RecordOutcome::Rotten;
            }
        }
        self.damaged = false;
        self.count_unreadable();
    }

    fn count_unreadable(&mut self) {
        let unreadable = |stored: &&Stored<R>| !stored.fate.is_readable();
        self.unreadable = self.records.iter().filter(unreadable).count();
    }

    /// Makes records readable that only one start could not read. True if there were any.
    pub(crate) fn end_read_errors(&mut self) -> bool {
        let before = self.unreadable;
        for stored in &mut self.records {
            if stored.fate == RecordOutcome::Misread {
                stored.fate = RecordOutcome::Sound;
            }
        }
        self.count_unreadable();
        self.unreadable < before
    }

    /// Loses the last `lose` of the unflushed records. The others turn out to be durable. After a
    /// lost flush, all records since then are lost in any case. Returns the number of lost records.
    pub(crate) fn crash(&mut self, lose: u32) -> usize {
        let lost = match self.durable < self.acknowledged {
            true => self.unflushed(),
            false => self.unflushed().min(lose as usize),
        };
        self.records.truncate(self.records.len() - lost);
        self.flush();
        lost
    }

    /// Loses the last `lose` of the unflushed records, and leaves half of the first of them. There
    /// must be as many, and no lost flush.
    pub(crate) fn crash_and_tear(&mut self, lose: u32) -> usize {
        let first = self.records.len().checked_sub(lose as usize);
        let torn = first.and_then(|first| self.records.get_mut(first));
        match torn {
            // A checkpoint takes effect only when it is complete.
            Some(torn) if torn.kind == Kind::Record => torn.fate = RecordOutcome::Rotten,
            _ => return self.crash(lose),
        }
        self.damaged = true;
        self.crash(lose - 1)
    }

    /// Number of records that a crash could lose.
    pub(crate) fn unflushed(&self) -> usize {
        self.records.len() - self.durable
    }

    /// Number of records since the last flush, honest or lost.
    #[inline]
    pub(crate) fn unacknowledged(&self) -> usize {
        self.records.len() - self.acknowledged
    }

    /// True after a lost flush, until an honest one.
    pub(crate) fn has_lost_flush(&self) -> bool {
        self.durable < self.acknowledged
    }

    pub(crate) fn is_sound(&self) -> bool {
        self.unreadable == 0
    }

    /// The durable records that can be read.
    pub(crate) fn durable(&self) -> Durable<'_, R> {
        let records = self.records[..self.durable].iter();
        let left = self.durable - self.unreadable;
        Durable { records, left }
    }

    /// The next record or gap for a restart, and the place after it.
    pub(crate) fn found(&self, from: usize) -> Option<(Found<'_, R>, usize)> {
        let rest = self.records.get(from..self.durable)?;
        let first = rest.first()?;
        if first.fate.is_readable() {
            return Some((Found::Record(&first.record), from + 1));
        }
        let next = rest.iter().position(|stored| stored.fate.is_readable());
        let gap = &rest[..next.unwrap_or(rest.len())];
        // A checkpoint has taken effect only once it was durable: no crash tears it.
        let promised = gap.iter().any(|stored| stored.kind == Kind::Checkpoint);
        let at_end = next.is_none() && !promised;
        let records = gap.len() as u32;
        Some((Found::Gap(Gap { records, at_end }), from + gap.len()))
    }

    /// Removes all records from this place on. All records must be durable.
    pub(crate) fn cut_off(&mut self, from: usize) {
        self.records.truncate(from);
        (self.durable, self.acknowledged) = (from, from);
        self.count_unreadable();
    }
}

/// The durable records of a disk that can be read, oldest first.
pub(crate) struct Durable<'a, R> {
    records: slice::Iter<'a, Stored<R>>,
    left: usize,
}

impl<'a, R> Iterator for Durable<'a, R> {
    type Item = &'a R;

    fn next(&mut self) -> Option<&'a R> {
        let readable = self.records.find(|stored| stored.fate.is_readable())?;
        self.left -= 1;
        Some(&readable.record)
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        (self.left, Some(self.left))
    }
}

impl<R> ExactSizeIterator for Durable<'_, R> {}

#[cfg(test)]
mod tests {
    use super::*;
    use RecordOutcome::{Misdirected, Rotten, Sound};

    fn disk(durable: &[u8], unflushed: &[(u8, Kind)]) -> Disk<u8> {
        let mut disk = Disk::new();
        durable.iter().for_each(|record| disk.write(*record, Kind::Record, Sound));
        disk.flush();
        unflushed.iter().for_each(|(record, kind)| disk.write(*record, *kind, Sound));
        disk
    }

    fn readable(disk: &Disk<u8>) -> Vec<u8> {
        let readable: Vec<_> = disk.durable().copied().collect();
        assert_eq!(disk.durable().len(), readable.len());
        readable
    }

    fn after_crash(mut disk: Disk<u8>, lose: u32) -> Vec<u8> {
        disk.crash(lose);
        readable(&disk)
    }

    /// The parts that a restart finds: a record as itself, a gap as the number of its records times
    /// 100, plus one if records follow.
    fn found(disk: &Disk<u8>) -> Vec<u32> {
        let (mut all, mut place) = (Vec::new(), 0);
        while let Some((found, next)) = disk.found(place) {
            all.push(match found {
                Found::Record(record) => u32::from(*record),
                Found::Gap(Gap { records, at_end }) => records * 100 + u32::from(!at_end),
            });
            place = next;
        }
        all
    }

    #[test]
    fn a_crash_loses_a_suffix_of_the_unflushed_and_nothing_else() {
        let news = [(3, Kind::Record), (4, Kind::Record)];
        assert_eq!(after_crash(disk(&[1, 2], &news), 0), [1, 2, 3, 4]);
        assert_eq!(after_crash(disk(&[1, 2], &news), 1), [1, 2, 3]);
        assert_eq!(after_crash(disk(&[1, 2], &news), u32::MAX), [1, 2]);
    }

    const NEWS: [(u8, Kind); 3] = [(3, Kind::Record), (9, Kind::Checkpoint), (10, Kind::Record)];

    #[test]
    fn a_checkpoint_replaces_what_was_before_it_only_once_durable() {
        assert_eq!(after_crash(disk(&[1, 2], &NEWS), 0), [9, 10]);
        assert_eq!(after_crash(disk(&[1, 2], &NEWS), 1), [9]);
        assert_eq!(after_crash(disk(&[1, 2], &NEWS), 2), [1, 2, 3]);
        let mut flushed = disk(&[1, 2], &NEWS);
        assert_eq!(flushed.durable().count(), 2);
        flushed.flush();
        assert_eq!(readable(&flushed), [9, 10]);
    }

    #[test]
    fn records_of_a_lost_flush_are_lost_unless_a_later_flush_is_honest() {
        let mut lied = disk(&[1, 2], &NEWS);
        lied.pretend_to_flush();
        assert_eq!((lied.unacknowledged(), lied.unflushed()), (0, 3));
        assert_eq!(readable(&lied), [1, 2]);
        assert_eq!(after_crash(lied.clone(), 0), [1, 2]);
        lied.write(11, Kind::Record, Sound);
        assert_eq!(after_crash(lied.clone(), 0), [1, 2]);
        lied.flush();
        assert_eq!(after_crash(lied, u32::MAX), [9, 10, 11]);
    }

    #[test]
    fn a_torn_record_is_the_first_of_the_lost_and_never_a_checkpoint() {
        let torn = |lose| {
            let mut disk = disk(&[1, 2], &NEWS);
            let lost = disk.crash_and_tear(lose);
            (lost, found(&disk))
        };
        assert_eq!(torn(0), (0, vec![9, 10]));
        assert_eq!(torn(1), (0, vec![9, 100]));
        assert_eq!(torn(2), (2, vec![1, 2, 3]));
        assert_eq!(torn(3), (2, vec![1, 2, 100]));
    }

    #[test]
    fn gaps_are_found_where_they_are_and_cut_off_at_the_end_only() {
        let mut disk = disk(&[1, 2], &[]);
        disk.write(3, Kind::Record, Rotten);
        assert_eq!(found(&disk), [1, 2], "it is not on the disk yet");
        disk.write(4, Kind::Record, Rotten);
        disk.write(5, Kind::Record, Sound);
        disk.write(6, Kind::Record, Rotten);
        disk.flush();
        assert_eq!(found(&disk), [1, 2, 201, 5, 100]);
        assert_eq!(readable(&disk), [1, 2, 5]);
        disk.cut_off(5);
        assert_eq!(found(&disk), [1, 2, 201, 5]);
        disk.write(7, Kind::Checkpoint, Rotten);
        disk.flush();
        assert_eq!(found(&disk), [101], "it replaces what was there and cannot be read");
    }

    #[test]
    fn a_misdirected_write_takes_the_place_of_another_once_it_is_written() {
        let misdirected = |back| {
            let mut disk = disk(&[1, 2, 3], &[]);
            disk.write(4, Kind::Record, Misdirected { back });
            assert_eq!(found(&disk), [1, 2, 3]);
            assert_eq!(after_crash(disk.clone(), 1), [1, 2, 3]);
            disk.flush();
            disk.write(5, Kind::Record, Sound);
            disk.flush();
            found(&disk)
        };
        assert_eq!(misdirected(1), [1, 2, 201, 5]);
        assert_eq!(misdirected(3), [101, 2, 3, 101, 5]);
        assert_eq!(misdirected(4), [1, 2, 3, 101, 5]);
    }

    #[test]
    fn a_replaced_disk_continues_the_numbers_of_records() {
        let mut disk = disk(&[1, 2], &[(3, Kind::Record)]);
        assert_eq!(disk.replace(), 2);
        assert_eq!((readable(&disk), disk.next_number()), (vec![], 3));
        disk.clear();
        assert_eq!(disk.next_number(), 0);
    }
}
