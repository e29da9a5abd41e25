//! The places of faults in a trace, and faults of disks in words.

use stormglass_machine::{AfterFlush, AfterGap, FlushError, Gap};
use stormglass_simulator::{Deviation, DiskFault, Impact};

use super::entries::{Lasting, Place};

/// The place of an episode, and the state that it causes there, if it lasts.
pub(super) fn of(deviation: &Deviation<()>) -> (Place, Option<Lasting>) {
    match deviation.impact() {
        Some(Impact::LinksCut) => (Place::Network, Some(Lasting::Cut)),
        Some(Impact::LinksSlow) => (Place::Network, Some(Lasting::Clogged)),
        Some(Impact::Paused(node)) => (Place::Node(node.0), Some(Lasting::Paused)),
        Some(Impact::BadDisk(node)) => (Place::Node(node.0), Some(Lasting::BadDisk)),
        Some(Impact::WrongClock(node)) => (Place::Node(node.0), Some(Lasting::WrongClock)),
        Some(Impact::EmptyDisk(node) | Impact::OtherVersion(node)) => (Place::Node(node.0), None),
        None => (Place::Network, None),
    }
}

/// A fault of a disk in words, after "the disk of node 1".
pub(super) fn of_a_disk(fault: DiskFault) -> String {
    match fault {
        DiskFault::FlushFailed { error, after } => {
            let error = match error {
                FlushError::Io => "fails to flush",
                FlushError::Full => "has no room to flush",
            };
            let after = match after {
                AfterFlush::Retry => "the machine will try again",
                AfterFlush::Stop => "the machine stops",
            };
            format!("{error}; {after}")
        }
        DiskFault::Forgotten { records } => {
            let noun = if records == 1 { "record" } else { "records" };
            format!("forgets {records} {noun} that it has not written")
        }
        DiskFault::FlushLost => "says it has flushed, and has not".to_owned(),
        DiskFault::Rotten { nth } => format!("spoils record {nth}"),
        DiskFault::Misdirected { nth, back } => {
            format!("puts record {nth} in a place {back} before its own")
        }
        DiskFault::Torn { nth } => format!("has only half of record {nth}"),
    }
}

/// Unreadable records that a restart finds, in words after "node 1".
pub(super) fn gap_in_words(gap: Gap, after: AfterGap) -> String {
    let Gap { records, at_end } = gap;
    let noun = if records == 1 { "record" } else { "records" };
    let place = if at_end { "at the end" } else { "in between" };
    let after = match after {
        AfterGap::Continue => "goes on without",
        AfterGap::Refuse => "refuses to start",
    };
    format!("cannot read {records} {noun} {place}: {after}")
}
