//! Recordings of running nodes, for exact replays in a simulator.
//!
//! A [`Ring`] is a folder with the latest part of a node's life: all inputs of its machine, the
//! readings of its clocks, and the results of its flushes. [`Driver::start_recorded`] writes it.
//! Effects follow from the rest. Of each step only a checksum of them is kept, so that a replay
//! notices if it takes another path.
//!
//! # Segments
//!
//! A ring consists of files, the *segments*. Each begins with the whole state of the machine and a
//! copy of its data file, so a replay can begin with any of them. When the ring exceeds its size, the oldest segments are
//! removed.
//!
//! Entries are collected in memory. They are written to the file when the node waits for its next
//! input, before each flush of its disk, when there are more than 64 KiB, and when the machine
//! panics. What is written survives the death of the process, but not of the computer: a ring is
//! never flushed itself.
//!
//! If a ring cannot be written, the node logs a warning and runs on without it.
//!
//! [`Driver::start_recorded`]: super::Driver::start_recorded

mod entry;
mod recorder;
mod segment;

use core::hash::{Hash, Hasher};
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use crate::{Rng, Time};

pub use self::entry::{Entry, entries};
pub(super) use self::recorder::Recorder;
pub use self::segment::{EXTENSION, Header, Invalid};

pub use super::codec::decode;
pub use super::store::records;

/// Configuration of a recording: its folder and its size.
#[derive(Clone, Debug)]
pub struct Ring {
    folder: PathBuf,
    bytes: u64,
}

/// Number of segments of a full ring.
const SEGMENTS: u64 = 8;

impl Ring {
    /// Records to this folder, which is created if it does not exist. Nodes may share it: the names
    /// of their files differ. The ring takes up to 64 MiB.
    pub fn new(folder: impl Into<PathBuf>) -> Ring {
        Ring { folder: folder.into(), bytes: 64 << 20 }
    }

    /// Sets the maximum size in bytes.
    ///
    /// It should be many times the size of the machine's state and its data file, since each of the
    /// eight segments contains them. If they take more than a quarter of a segment, segments become
    /// longer, and the ring exceeds this size.
    #[must_use]
    pub fn bytes(self, bytes: u64) -> Ring {
        Ring { bytes, ..self }
    }
}

/// The state of a node at the beginning of a segment.
#[derive(Debug, Serialize, Deserialize)]
pub struct State<M, T> {
    /// The machine.
    pub machine: M,
    /// The timers that are set, with their deadlines on the monotonic clock.
    pub timers: T,
    /// The random number generator of the node.
    pub rng: Rng,
    /// True if the process has just started. The first input is then
    /// [`Input::Start`](crate::Input::Start).
    pub starts: bool,
    /// Reading of the monotonic clock.
    pub now: Time,
    /// Reading of the wall clock.
    pub wall: Time,
}

/// A checksum of a value, by which a replay compares the effects of a step.
pub fn digest<T: Hash + ?Sized>(value: &T) -> u32 {
    let mut hasher = crc32fast::Hasher::new();
    value.hash(&mut hasher);
    hasher.finish() as u32
}
