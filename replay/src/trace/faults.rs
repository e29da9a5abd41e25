//! The actors of faults in a trace, and faults of disks in words.

use std::collections::BTreeSet;

use stormglass_machine::{AfterFlush, AfterGap, FlushError, Gap};
use stormglass_simulator::internal::Unsynced;
use stormglass_simulator::{Deviation, DiskFault, Impact};

use super::entries::{Actor, Lasting};
use super::words::as_it_is;
use crate::text::plural::counted;

/// Most files that are named for one power failure.
const MOST_FILES: usize = 4;

/// The actor that an episode affects, and the state that it causes, if it lasts.
pub(super) fn of(deviation: &Deviation<()>) -> (Actor, Option<Lasting>) {
    match deviation.impact() {
        Some(Impact::LinksCut) => (Actor::Network, Some(Lasting::Cut)),
        Some(Impact::LinksSlow) => (Actor::Network, Some(Lasting::Clogged)),
        Some(Impact::Paused(node)) => (Actor::Node(node.0), Some(Lasting::Paused)),
        Some(Impact::BadDisk(node)) => (Actor::Node(node.0), Some(Lasting::BadDisk)),
        Some(Impact::WrongClock(node)) => (Actor::Node(node.0), Some(Lasting::WrongClock)),
        Some(Impact::EmptyDisk(node) | Impact::OtherVersion(node)) => (Actor::Node(node.0), None),
        None => (Actor::Network, None),
    }
}

/// The changes that a power failure takes with so many records, by their files. `None` if no file has a name.
pub(super) fn lost_files(Unsynced { cached, records }: Unsynced, lost: usize) -> Option<String> {
    let changes = Vec::from_iter(records.into_iter().take(lost).chain(cached).flatten());
    let files = BTreeSet::from_iter(&changes);
    let mut names = Vec::from_iter(files.iter().take(MOST_FILES).map(|path| as_it_is(path)));
    names
        .extend((files.len() > MOST_FILES).then(|| counted(files.len() - MOST_FILES, "more file")));
    let count = counted(changes.len(), "unsynced change");
    (!names.is_empty()).then(|| format!("{count} of {}", names.join(", ")))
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
            format!("forgets {} that it has not written", counted(records as usize, "record"))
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
    let records = counted(records as usize, "record");
    let position = if at_end { "at the end" } else { "in between" };
    let after = match after {
        AfterGap::Continue => "goes on without",
        AfterGap::Refuse => "refuses to start",
    };
    format!("cannot read {records} {position}: {after}")
}
