//! The files of records.
//!
//! Each record follows a mark, its length and its CRC-32, so a reader finds the next one after half a record. In
//! the first format, whose files have no extension, a record only follows its length.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom};
use std::path::Path;

use crate::LARGEST_MESSAGE;

/// The extension of the files, which is the version of their format.
pub(super) const FORMAT: &str = "2";

const MARK: [u8; 4] = *b"\xffSGR";
/// Size of the largest record with its mark, length and checksum.
const LARGEST_FRAME: usize = 12 + LARGEST_MESSAGE;
/// Number of bytes that are read at once. A record that begins in the first half ends within them.
const WINDOW: usize = 2 * LARGEST_FRAME;

/// A record as it is appended to a file.
pub(super) fn frame(record: &[u8]) -> Vec<u8> {
    let (length, checksum) = (record.len() as u32, crc32fast::hash(record));
    [&MARK, &length.to_le_bytes(), &checksum.to_le_bytes(), record].concat()
}

/// Reads the whole records of a file from a position on, and advances that.
///
/// Damaged bytes before a whole record are passed on as one record, which the caller cannot decode and reports.
/// Those at the end are read again next time: a network file system may show zeros until the data has arrived.
pub(super) fn read(path: &Path, position: &mut u64, each: &mut dyn FnMut(&[u8])) -> io::Result<()> {
    let next = if path.extension().is_some() { next_record } else { next_of_first_format };
    let mut file = File::open(path)?;
    loop {
        let mut window = Vec::new();
        file.seek(SeekFrom::Start(*position))?;
        (&file).take(WINDOW as u64).read_to_end(&mut window)?;
        let mut rest = &window[..];
        while let Some(found) = next(rest) {
            if !found.damaged.is_empty() {
                each(found.damaged);
            }
            each(found.record);
            rest = found.rest;
        }
        if window.len() == WINDOW && rest.len() == WINDOW {
            each(&rest[..LARGEST_FRAME]);
            rest = &rest[LARGEST_FRAME..];
        }
        *position += (window.len() - rest.len()) as u64;
        if window.len() < WINDOW {
            return Ok(());
        }
    }
}

/// A whole record, with the bytes before and after it.
struct Found<'b> {
    damaged: &'b [u8],
    record: &'b [u8],
    rest: &'b [u8],
}

fn next_record(bytes: &[u8]) -> Option<Found<'_>> {
    (0..bytes.len()).find_map(|start| {
        let (length, rest) = number(bytes[start..].strip_prefix(&MARK)?)?;
        let (checksum, rest) = number(rest)?;
        let (record, rest) = rest.split_at_checked(length as usize)?;
        let found = Found { damaged: &bytes[..start], record, rest };
        (crc32fast::hash(record) == checksum).then_some(found)
    })
}

fn next_of_first_format(bytes: &[u8]) -> Option<Found<'_>> {
    let (length, rest) = number(bytes).filter(|(length, _)| *length > 0)?;
    let (record, rest) = rest.split_at_checked(length as usize)?;
    Some(Found { damaged: &[], record, rest })
}

fn number(bytes: &[u8]) -> Option<(u32, &[u8])> {
    bytes.split_first_chunk().map(|(number, rest)| (u32::from_le_bytes(*number), rest))
}
