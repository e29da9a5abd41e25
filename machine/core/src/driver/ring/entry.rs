//! The entries of a segment.
//!
//! ```text
//! entry      length, u32 | checksum, u32 | kind, u8 | fields
//! ```
//!
//! All numbers are little-endian. The length is that of kind and fields. The checksum, a CRC-32,
//! covers length, kind and fields.

use alloc::vec::Vec;
use core::convert::Infallible;

use super::super::read_u32;
use crate::{FlushError, Time};

/// Length of the fields before the kind.
const FRAME_BYTES: usize = 8;

/// An entry of a segment.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Entry<'a> {
    /// The encoding of the [`State`](super::State) of the node. The first entry of each segment.
    State(&'a [u8]),
    /// The content of the data file at that time. Follows the state, if the file can be read.
    Disk(&'a [u8]),
    /// The machine is about to get an input.
    Input {
        /// Reading of the monotonic clock.
        now: Time,
        /// Reading of the wall clock.
        wall: Time,
        /// The encoding of the [`Input`](crate::Input).
        encoding: &'a [u8],
    },
    /// The machine has handled its input. Contains the [`digest`](super::digest) of its effects.
    Stepped(u32),
    /// A flush has ended. The effects after it follow.
    Flushed {
        /// Reading of the monotonic clock.
        now: Time,
        /// The error, if it has failed.
        error: Option<FlushError>,
    },
    /// The node was stopped.
    Stopped,
}

const STATE: u8 = 0;
const INPUT: u8 = 1;
const STEPPED: u8 = 2;
const FLUSHED: u8 = 3;
const STOPPED: u8 = 4;
const DISK: u8 = 5;

/// Appends an entry whose fields are written by `fields`.
pub(super) fn append<E>(
    bytes: &mut Vec<u8>,
    kind: u8,
    fields: impl FnOnce(&mut Vec<u8>) -> Result<(), E>,
) -> Result<(), E> {
    let start = bytes.len();
    bytes.extend([0; FRAME_BYTES]);
    bytes.push(kind);
    if let Err(error) = fields(bytes) {
        bytes.truncate(start);
        return Err(error);
    }
    let length = (bytes.len() - start - FRAME_BYTES) as u32;
    bytes[start..start + 4].copy_from_slice(&length.to_le_bytes());
    let checksum = checksum(length, &bytes[start + FRAME_BYTES..]);
    bytes[start + 4..start + FRAME_BYTES].copy_from_slice(&checksum.to_le_bytes());
    Ok(())
}

/// Appends the state of the node, as written by `encode`.
pub(super) fn state<E>(
    bytes: &mut Vec<u8>,
    encode: impl FnOnce(&mut Vec<u8>) -> Result<(), E>,
) -> Result<(), E> {
    append(bytes, STATE, encode)
}

/// Appends an input, as written by `encode`.
pub(super) fn input<E>(
    bytes: &mut Vec<u8>,
    now: Time,
    wall: Time,
    encode: impl FnOnce(&mut Vec<u8>) -> Result<(), E>,
) -> Result<(), E> {
    append(bytes, INPUT, |bytes| {
        bytes.extend(now.as_nanos().to_le_bytes());
        bytes.extend(wall.as_nanos().to_le_bytes());
        encode(bytes)
    })
}

/// Appends an entry that needs no encoding.
pub(super) fn plain(bytes: &mut Vec<u8>, entry: Entry<'_>) {
    let mut put = |kind, fields: &[&[u8]]| {
        let Ok(()) = append(bytes, kind, |bytes| {
            fields.iter().for_each(|field| bytes.extend(*field));
            Ok::<(), Infallible>(())
        });
    };
    match entry {
        Entry::Disk(content) => put(DISK, &[content]),
        Entry::Stepped(digest) => put(STEPPED, &[&digest.to_le_bytes()]),
        Entry::Flushed { now, error } => {
            let error = match error {
                None => 0,
                Some(FlushError::Io) => 1,
                Some(FlushError::Full) => 2,
            };
            put(FLUSHED, &[&now.as_nanos().to_le_bytes(), &[error]]);
        }
        Entry::Stopped => put(STOPPED, &[]),
        Entry::State(_) | Entry::Input { .. } => unreachable!("they have functions of their own"),
    }
}

/// The entries of a segment, from the bytes after its header. Ends before the first entry that is
/// not whole; the second element is the number of bytes from there on.
pub fn entries(mut bytes: &[u8]) -> (Vec<Entry<'_>>, usize) {
    let mut entries = Vec::new();
    while let Some((entry, rest)) = next(bytes) {
        entries.push(entry);
        bytes = rest;
    }
    (entries, bytes.len())
}

fn next(bytes: &[u8]) -> Option<(Entry<'_>, &[u8])> {
    let (frame, rest) = bytes.split_first_chunk::<FRAME_BYTES>()?;
    let length = read_u32(frame);
    let (body, rest) = rest.split_at_checked(length as usize)?;
    if checksum(length, body) != read_u32(&frame[4..]) {
        return None;
    }
    Some((parse(body)?, rest))
}

fn parse(body: &[u8]) -> Option<Entry<'_>> {
    let (kind, fields) = body.split_first()?;
    Some(match *kind {
        STATE => Entry::State(fields),
        DISK => Entry::Disk(fields),
        INPUT => {
            let (now, rest) = time(fields)?;
            let (wall, encoding) = time(rest)?;
            Entry::Input { now, wall, encoding }
        }
        STEPPED => Entry::Stepped(u32::from_le_bytes(fields.try_into().ok()?)),
        FLUSHED => {
            let (now, error) = time(fields)?;
            let error = match error {
                [0] => None,
                [1] => Some(FlushError::Io),
                [2] => Some(FlushError::Full),
                _ => return None,
            };
            Entry::Flushed { now, error }
        }
        STOPPED if fields.is_empty() => Entry::Stopped,
        _ => return None,
    })
}

fn time(bytes: &[u8]) -> Option<(Time, &[u8])> {
    let (nanos, rest) = bytes.split_first_chunk()?;
    Some((Time::from_nanos(u64::from_le_bytes(*nanos)), rest))
}

fn checksum(length: u32, body: &[u8]) -> u32 {
    let mut hasher = crc32fast::Hasher::new();
    hasher.update(&length.to_le_bytes());
    hasher.update(body);
    hasher.finalize()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn written() -> (Vec<u8>, [Entry<'static>; 7]) {
        let mut bytes = Vec::new();
        let time = Time::from_nanos;
        let text = |text: &'static [u8]| {
            move |bytes: &mut Vec<u8>| {
                bytes.extend(text);
                Ok::<(), Infallible>(())
            }
        };
        let Ok(()) = state(&mut bytes, text(b"state"));
        plain(&mut bytes, Entry::Disk(b"disk"));
        let Ok(()) = input(&mut bytes, time(7), time(u64::MAX), text(b"input"));
        let entries = [
            Entry::State(b"state"),
            Entry::Disk(b"disk"),
            Entry::Input { now: time(7), wall: time(u64::MAX), encoding: b"input" },
            Entry::Stepped(8),
            Entry::Flushed { now: time(9), error: None },
            Entry::Flushed { now: time(9), error: Some(FlushError::Full) },
            Entry::Stopped,
        ];
        entries[3..].iter().for_each(|entry| plain(&mut bytes, *entry));
        (bytes, entries)
    }

    #[test]
    fn every_truncated_segment_is_read_to_its_last_whole_entry() {
        let (bytes, written) = written();
        assert_eq!(entries(&bytes), (written.to_vec(), 0));
        let mut whole = 0;
        for length in 0..bytes.len() {
            let (read, rest) = entries(&bytes[..length]);
            assert_eq!(read, written[..read.len()]);
            assert!(read.len() >= whole && (rest == 0 || rest < 40));
            whole = read.len();
        }
        assert_eq!(whole, written.len() - 1);
    }

    #[test]
    fn no_flipped_bit_changes_an_entry() {
        let (bytes, written) = written();
        for bit in 0..8 * bytes.len() {
            let mut damaged = bytes.clone();
            damaged[bit / 8] ^= 1 << (bit % 8);
            let (read, rest) = entries(&damaged);
            assert!(read.len() < written.len() && rest > 0, "bit {bit}");
            assert_eq!(read, written[..read.len()], "bit {bit}");
        }
    }

    #[test]
    fn a_failed_encoding_leaves_no_half_entry() {
        let mut bytes = Vec::new();
        plain(&mut bytes, Entry::Stopped);
        let before = bytes.clone();
        let failed = state(&mut bytes, |bytes| {
            bytes.extend(b"half");
            Err("it has no encoding")
        });
        assert_eq!((failed, bytes), (Err("it has no encoding"), before));
    }
}
