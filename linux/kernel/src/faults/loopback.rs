//! The variants of the families for connections within a node.
//!
//! Each shares the switch of its family, and has only the parameters that Linux can show on one computer. Tests
//! choose their ports at random, so these faults are not named after ports.

use stormglass_machine::FaultFamily;
use stormglass_machine::internal::Point;

use super::{SHORT_READ, SHORT_WRITE, SLOW_SEGMENT, SMALL_BUFFERS, SPLIT_SEGMENT};
use crate::internal::Family;

/// Number of the first bytes of a TCP write that no fault divides. Linux grants each socket buffers of this size even
/// under memory pressure; see `tcp_wmem` and `tcp_rmem` in tcp(7).
pub(crate) const UNDIVIDED: usize = 4096;
/// Number of the first bytes of a write to a Unix stream that no fault divides. Linux queues them in one piece.
pub(crate) const UNDIVIDED_OF_UNIX: usize = 32 * 1024;
/// The longest delay in milliseconds: about one time slice of another thread.
const LONGEST_DELAY: u64 = 5;

/// A family with other parameters and another description.
pub(crate) struct Variant {
    pub(crate) family: Family,
    pub(crate) point: Point,
}

impl Variant {
    const fn new<const N: usize>(
        family: Family,
        declared: FaultFamily<N>,
        description: &'static str,
    ) -> Variant {
        Variant { family, point: *declared.described_as(description).point() }
    }
}

const SLOW_END: FaultFamily<2> =
    FaultFamily::new(SLOW_SEGMENT.name(), [1..=99, 1..=LONGEST_DELAY]).at_most_one_in(4);

pub(crate) static SPLIT: Variant =
    Variant::new(Family::SPLIT_SEGMENT, SPLIT_SEGMENT, "data on loopback: arrives in two parts");

pub(crate) static PARTS: Variant = Variant::new(
    Family::SHORT_READ,
    FaultFamily::new(SHORT_READ.name(), [UNDIVIDED as u64..=4 * UNDIVIDED as u64]),
    "data on loopback: arrives in {}-byte parts",
);

pub(crate) static SLOW: Variant = Variant::new(
    Family::SLOW_SEGMENT,
    SLOW_END,
    "data on loopback: the last {} % arrive {} ms later",
);

pub(crate) static SHORT: Variant = Variant::new(
    Family::SHORT_WRITE,
    SHORT_WRITE,
    "data on loopback: a write is short by up to {} %",
);

/// Both buffers together keep 64 KiB, the first window of Linux. A thread may write so much before it reads it.
pub(crate) static SMALL: Variant = Variant::new(
    Family::SMALL_BUFFERS,
    FaultFamily::new(SMALL_BUFFERS.name(), [4..=4]).at_most_one_in(1),
    "data on loopback: the socket buffers have 1/{} of their size",
);

/// Delays a write that is too short to be divided. It is rare, since the delays of a long conversation add up.
pub(crate) static SLOW_WRITE: Variant = {
    let whole = FaultFamily::new(SLOW_SEGMENT.name(), [100..=100, 1..=LONGEST_DELAY]);
    Variant::new(
        Family::SLOW_SEGMENT,
        whole.at_most_one_in(16),
        "a small write on loopback: the last {} % arrive {} ms later",
    )
};

pub(crate) static SPLIT_OF_UNIX: Variant = Variant::new(
    Family::SPLIT_SEGMENT,
    SPLIT_SEGMENT,
    "data on a Unix socket: arrives in two parts",
);

pub(crate) static SLOW_OF_UNIX: Variant = Variant::new(
    Family::SLOW_SEGMENT,
    SLOW_END,
    "data on a Unix socket: the last {} % arrive {} ms later",
);
