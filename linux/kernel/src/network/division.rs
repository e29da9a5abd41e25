//! The way in which a fault divides a write within a node.

use std::time::Duration;

use crate::descriptors::ObjectId;
use crate::process::thread::Answer;

/// The time between two late parts of a segment. Each part needs a step of its own.
pub(super) const PART_INTERVAL: Duration = Duration::from_micros(10);

/// A write that may meet these faults.
#[derive(Clone, Copy)]
pub(crate) struct LoopbackWrite {
    pub(crate) id: ObjectId,
    pub(crate) length: usize,
    /// The call blocks until all is written.
    pub(crate) waits: bool,
}

/// The way in which a fault divides the bytes of a write.
#[derive(Clone, Copy)]
pub(super) enum Division {
    Halves,
    Parts { size: u32 },
    SlowEnd { percent: u8, milliseconds: u8 },
}

impl Division {
    pub(super) fn slow_end([percent, milliseconds, ..]: [u64; 4]) -> Division {
        Division::SlowEnd { percent: percent as u8, milliseconds: milliseconds as u8 }
    }

    /// Number of the bytes that arrive at once, if Linux could divide them anywhere.
    pub(super) fn first_part(self, length: usize) -> usize {
        match self {
            Division::Halves => length / 2,
            Division::Parts { size } => size as usize,
            Division::SlowEnd { percent, .. } => length * usize::from(100 - percent) / 100,
        }
    }

    /// Cuts the later parts off the bytes of a TCP write, and returns them, the last part first. At least `undivided` bytes stay.
    pub(super) fn cut(self, bytes: &mut Vec<u8>, undivided: usize) -> Option<Vec<Vec<u8>>> {
        let first = self.first_part(bytes.len()).max(undivided);
        let rest = (first < bytes.len()).then(|| bytes.split_off(first))?;
        Some(match self {
            Division::Parts { .. } => rest.chunks(first).rev().map(<[u8]>::to_vec).collect(),
            Division::Halves | Division::SlowEnd { .. } => vec![rest],
        })
    }

    /// The time until the second part arrives.
    pub(super) fn delay(self) -> Duration {
        match self {
            Division::SlowEnd { milliseconds, .. } => Duration::from_millis(milliseconds.into()),
            Division::Halves | Division::Parts { .. } => PART_INTERVAL,
        }
    }

    /// Lets the writer itself wait between the parts.
    pub(super) fn as_pause(self, after: usize) -> Answer {
        Answer::Pauses { after: after as u32, microseconds: self.delay().as_micros() as u32 }
    }
}
