//! The anomalies that one or two reads show without a graph.

use super::Phenomenon;
use super::anomaly::{Evidence, Findings};
use super::index::{Index, NONE, Read};

/// The facts from which dependencies are inferred.
pub(super) struct Observed {
    /// The reads that are not wrong by themselves.
    pub(super) reads: Vec<u32>,
    /// For each transaction, true if it is known to have committed.
    pub(super) committed: Vec<bool>,
}

pub(super) fn check(index: &Index, findings: &mut Findings) -> Observed {
    let mut last_seen_by = vec![NONE; index.writes.len()];
    let mut reads: Vec<u32> = (0..index.reads.len() as u32).collect();
    reads.retain(|&read| {
        check_values(index, read, &mut last_seen_by, findings) && check_end(index, read, findings)
    });
    let mut committed: Vec<bool> =
        index.transactions.iter().map(|transaction| transaction.completed != NONE).collect();
    // Where dirty reads are allowed, a read proves nothing about the outcome of a writer.
    if findings.level.forbids(Phenomenon::G1a) {
        for &write in reads.iter().flat_map(|&read| index.result(read)) {
            committed[index.writer(write) as usize] = true;
        }
    }
    if findings.level.forbids(Phenomenon::LostUpdate) {
        check_pairs(index, &reads, findings);
    }
    Observed { reads, committed }
}

/// Checks each value of a read. Returns false if the level forbids one.
fn check_values(
    index: &Index,
    read: u32,
    last_seen_by: &mut [u32],
    findings: &mut Findings,
) -> bool {
    let &Read { transaction, key, own, .. } = index.read(read);
    let is_list = !index.is_register(key);
    for (position, &write) in index.result(read).iter().enumerate() {
        if write == NONE {
            return !findings.add(Evidence::Garbage { read, position });
        }
        let (writer, previous) = (index.writer(write), index.write(write).previous);
        let evidence = if std::mem::replace(&mut last_seen_by[write as usize], read) == read {
            Evidence::Duplicate { read, write }
        } else if writer == transaction && (own == NONE || write > own) {
            Evidence::Future { read, write }
        } else if index.transaction(writer).failed {
            Evidence::Aborted { read, write }
        } else if is_list && previous != NONE && last_seen_by[previous as usize] != read {
            Evidence::Reordered { read, write }
        } else {
            continue;
        };
        if findings.add(evidence) {
            return false;
        }
    }
    true
}

/// Checks that a read ends with the writes of its own transaction, or else with the last write of
/// another one. Returns false if the level forbids its end.
fn check_end(index: &Index, read: u32, findings: &mut Findings) -> bool {
    let &Read { key, own, .. } = index.read(read);
    let mut values = index.result(read).iter().rev().copied();
    if own == NONE {
        let intermediate = values.next().filter(|&write| !index.write(write).is_last);
        return !intermediate
            .is_some_and(|write| findings.add(Evidence::Intermediate { read, write }));
    }
    let mut write = own;
    while write != NONE {
        if values.next() != Some(write) {
            return !findings.add(Evidence::Internal { read, write });
        }
        write = if index.is_register(key) { NONE } else { index.write(write).previous };
    }
    true
}

/// Finds non-repeatable reads and lost updates. They are anomalies in any order of the writes, so
/// they show even if that order is unknown.
fn check_pairs(index: &Index, reads: &[u32], findings: &mut Findings) {
    let mut last_reads = vec![NONE; index.keys.len()];
    // For each state, a read that an update follows. The empty states come after those of writes.
    let mut updates = vec![NONE; index.writes.len() + index.keys.len()];
    for &read in reads.iter().filter(|&&read| index.read(read).own == NONE) {
        let Read { transaction, key, .. } = *index.read(read);
        let last = std::mem::replace(&mut last_reads[key as usize], read);
        if last != NONE && index.read(last).transaction == transaction {
            if index.result(last) != index.result(read) {
                findings.add(Evidence::NonRepeatable { reads: [last, read] });
            }
        } else if index.read(read).updates {
            let empty = index.writes.len() + key as usize;
            let state = index.result(read).last().map_or(empty, |&write| write as usize);
            let other = std::mem::replace(&mut updates[state], read);
            if other != NONE {
                findings.add(Evidence::LostUpdate { reads: [other, read] });
            }
        }
    }
}
