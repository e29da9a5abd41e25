//! The committed pages of a database, from its file, its rollback journal and its write-ahead log.

use std::collections::BTreeMap;

use crate::Error;
use crate::bytes::Bytes;

/// True if a file that begins with these bytes is an SQLite database. It needs 16 bytes.
pub fn is_sqlite(first_bytes: &[u8]) -> bool {
    first_bytes.starts_with(b"SQLite format 3\0")
}

const JOURNAL_MAGIC: &[u8] = &[0xd9, 0xd5, 0x05, 0xf9, 0x20, 0xa1, 0x63, 0xd7];
/// The lowest bit is set if the checksums read big-endian words.
const WAL_MAGIC: usize = 0x377f_0682;
const WAL_VERSION: usize = 3_007_000;

pub struct Pages<'a> {
    file: &'a [u8],
    /// Pages from the journal or the log. They replace those of the file.
    replaced: BTreeMap<usize, &'a [u8]>,
    size: usize,
    /// Size of a page without its reserved bytes.
    pub usable: usize,
    pub count: usize,
}

impl<'a> Pages<'a> {
    pub fn new(file: &'a [u8], wal: &'a [u8], journal: &'a [u8]) -> Result<Self, Error> {
        let size = page_size(file).unwrap_or(0);
        let mut pages =
            Self { file, replaced: BTreeMap::new(), size, usable: 0, count: usize::MAX };
        if file.is_empty() {
            // SQLite ignores the journal and the log of an empty file.
            return Ok(Self { count: 0, ..pages });
        }
        if journal.starts_with(JOURNAL_MAGIC)
            && journal.len() > 28
            && journal.ends_with(JOURNAL_MAGIC)
        {
            return Err(Error::Unsupported("an open transaction across SQLite databases".into()));
        }
        // Each ends at its first incomplete or invalid part, as the recovery of SQLite does.
        pages.roll_back(journal);
        pages.apply_log(wal);
        if pages.count == 0 {
            return Ok(pages);
        }
        pages.usable = pages.size;
        let header = pages.get(1).ok().filter(|header| page_size(header) == Some(pages.size));
        let header = header.ok_or(Error::Broken("the file has no valid header of SQLite"))?;
        pages.usable -= usize::from(header[20]);
        match (pages.usable, word(header, 56)) {
            (480.., Some(0 | 1)) => Ok(pages),
            (480.., Some(2 | 3)) => Err(Error::Unsupported("SQLite databases in UTF-16".into())),
            _ => Err(Error::Broken("the file has no valid header of SQLite")),
        }
    }

    /// The usable bytes of a page. Numbers start at 1.
    pub fn get(&self, number: usize) -> Result<&'a [u8], Error> {
        let stored = || self.file.get((number - 1).checked_mul(self.size)?..)?.get(..self.size);
        let page = (1..=self.count)
            .contains(&number)
            .then(|| self.replaced.get(&number).copied().or_else(stored));
        Ok(&page.flatten().ok_or(Error::Broken("a page is missing"))?[..self.usable])
    }

    /// Restores the pages that an open or interrupted transaction has overwritten.
    fn roll_back(&mut self, journal: &'a [u8]) -> Option<()> {
        let (sector, size) = (word(journal, 20)?, word(journal, 24)?);
        let is_sector = sector.is_power_of_two() && (32..=65536).contains(&sector);
        if !journal.starts_with(JOURNAL_MAGIC)
            || !is_sector
            || !is_page_size(size)
            || journal.len() < sector
        {
            return None;
        }
        (self.size, self.count) = (size, word(journal, 16)?);
        let mut at = 0;
        loop {
            let header = journal.get(at..).filter(|header| header.starts_with(JOURNAL_MAGIC))?;
            at += sector;
            // A journal that is never flushed has the largest count, and ends with its file.
            for _ in 0..word(header, 8)? {
                let record = journal.get(at..at + size + 8)?;
                let (number, page) = (word(record, 0)?, &record[4..4 + size]);
                let samples = page[size % 200..].iter().step_by(200).map(|byte| u32::from(*byte));
                let checksum = samples.fold(word(header, 12)? as u32, u32::wrapping_add);
                if number == 0 || checksum as usize != word(record, 4 + size)? {
                    return None;
                }
                self.replaced.insert(number, page);
                at += record.len();
            }
            at = at.next_multiple_of(sector);
        }
    }

    /// Applies the frames of the log up to its last valid commit.
    fn apply_log(&mut self, wal: &'a [u8]) -> Option<()> {
        let (header, frames) = wal.split_at_checked(32)?;
        let (magic, size) = (word(header, 0)?, word(header, 8)?);
        if magic & !1 != WAL_MAGIC || word(header, 4)? != WAL_VERSION || !is_page_size(size) {
            return None;
        }
        let read = if magic & 1 == 1 { u32::from_be_bytes } else { u32::from_le_bytes };
        let mut sums = [0_u32; 2];
        let mut has_checksum = |parts: [&[u8]; 2], stored: &[u8]| {
            for part in parts {
                for [one, next] in part.as_chunks::<4>().0.as_chunks::<2>().0 {
                    sums[0] = sums[0].wrapping_add(read(*one)).wrapping_add(sums[1]);
                    sums[1] = sums[1].wrapping_add(read(*next)).wrapping_add(sums[0]);
                }
            }
            sums.map(u32::to_be_bytes).as_flattened() == stored
        };
        if !has_checksum([&header[..24], &[]], &header[24..]) {
            return None;
        }
        let mut uncommitted = Vec::new();
        for frame in frames.chunks_exact(24 + size) {
            let (number, count, page) = (word(frame, 0)?, word(frame, 4)?, &frame[24..]);
            let has_salt = frame[8..16] == header[16..24];
            if number == 0 || !has_salt || !has_checksum([&frame[..8], page], &frame[16..24]) {
                break;
            }
            uncommitted.push((number, page));
            if count != 0 {
                if size != self.size {
                    self.replaced.clear();
                }
                self.replaced.extend(uncommitted.drain(..));
                (self.size, self.count) = (size, count);
            }
        }
        Some(())
    }
}

fn word(bytes: &[u8], at: usize) -> Option<usize> {
    Bytes(bytes.get(at..)?).big(4).ok()
}

fn is_page_size(size: usize) -> bool {
    size.is_power_of_two() && (512..=65536).contains(&size)
}

/// The page size in the header of a database.
fn page_size(header: &[u8]) -> Option<usize> {
    let size = word(header, 16)? >> 16;
    Some(if size == 1 { 65536 } else { size })
        .filter(|size| is_sqlite(header) && is_page_size(*size))
}
