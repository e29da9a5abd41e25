//! Explains evidence in plain words.

use std::fmt::Debug;

use super::anomaly::Evidence;
use super::cycle::{Cycle, Link};
use super::graph::{Dependency, LateMiss};
use super::index::{Index, Names, brief};
use super::{Anomaly, Step, TransactionHistory};
use crate::{CallId, Outcome};

/// Maximum number of elements, steps, transactions or dependencies that are printed in a row.
const SHOWN: usize = 12;

pub(super) struct Words<'a, K, V> {
    pub(super) history: &'a TransactionHistory<K, V>,
    pub(super) index: &'a Index,
    pub(super) names: &'a Names<'a, K, V>,
}

impl<K: Debug, V: Debug> Words<'_, K, V> {
    pub(super) fn anomaly(&self, evidence: &Evidence) -> Anomaly {
        let transactions = self.transactions(evidence);
        let mut lines = vec![self.summary(evidence)];
        let (mut real_time, mut is_shortest) = (false, true);
        if let Evidence::Cycle(cycle) = evidence {
            (real_time, is_shortest) = (cycle.needs_real_time(), cycle.is_shortest);
            lines.extend(abridged(&cycle.links, |link| self.link(link)));
        }
        lines.extend(abridged(&transactions, |&call| self.transaction(call)));
        let (phenomenon, text) = (evidence.phenomenon(), lines.join("\n  "));
        let is_cycle = matches!(evidence, Evidence::Cycle(_));
        Anomaly { phenomenon, real_time, transactions, is_shortest, is_cycle, text }
    }

    fn transactions(&self, evidence: &Evidence) -> Vec<CallId> {
        let mut calls = match *evidence {
            Evidence::Garbage { read, .. } => vec![self.reader(read)],
            Evidence::Duplicate { read, write }
            | Evidence::Future { read, write }
            | Evidence::Aborted { read, write }
            | Evidence::Intermediate { read, write }
            | Evidence::Internal { read, write }
            | Evidence::Reordered { read, write } => vec![self.reader(read), self.writer(write)],
            Evidence::Incompatible { reads, .. }
            | Evidence::NonRepeatable { reads }
            | Evidence::LostUpdate { reads } => reads.map(|read| self.reader(read)).to_vec(),
            Evidence::Cycle(ref cycle) => cycle.links.iter().map(|it| CallId(it.from)).collect(),
        };
        calls.dedup();
        calls
    }

    fn summary(&self, evidence: &Evidence) -> String {
        let saw = |read, write| {
            format!("{} read {} in {}", self.reader(read), self.value(write), self.key(read))
        };
        let element =
            |read: u32, position: usize| brief(&self.names.reads[read as usize][position]);
        match *evidence {
            Evidence::Garbage { read, position } => {
                let (reader, value, key) =
                    (self.reader(read), element(read, position), self.key(read));
                format!("{reader} read {value} in {key}, but no transaction wrote it there")
            }
            Evidence::Duplicate { read, write } => format!("{} twice", saw(read, write)),
            Evidence::Future { read, write } => format!("{} before it wrote it", saw(read, write)),
            Evidence::Aborted { read, write } => {
                format!("{}, but its writer {} aborted", saw(read, write), self.writer(write))
            }
            Evidence::Intermediate { read, write } => {
                let (saw, writer) = (saw(read, write), self.writer(write));
                format!(
                    "{saw} as the latest value, but {writer} wrote the key again before it committed"
                )
            }
            Evidence::Internal { read, write } => {
                format!(
                    "{}, which does not end with its own {}",
                    self.read(read),
                    self.value(write)
                )
            }
            Evidence::Reordered { read, write } => {
                let previous = self.value(self.index.write(write).previous);
                let (saw, writer) = (saw(read, write), self.writer(write));
                format!("{saw} without {previous} before it, which {writer} appended first")
            }
            Evidence::Incompatible { reads, position } => {
                let [a, b] =
                    reads.map(|it| format!("{} for {}", element(it, position), self.reader(it)));
                format!("element {} of {} is {a}, but {b}", position + 1, self.key(reads[0]))
            }
            Evidence::NonRepeatable { reads: [first, second] } => {
                format!("{}, and then as {}", self.read(first), self.result(second))
            }
            Evidence::LostUpdate { reads: [first, second] } => {
                format!("{}, so did {}, and both wrote it", self.read(first), self.reader(second))
            }
            Evidence::Cycle(Cycle { ref links, is_shortest }) => {
                let note = if is_shortest { "" } else { " (a shorter cycle may exist)" };
                format!("no order of these {} transactions is possible{note}", links.len())
            }
        }
    }

    fn link(&self, link: &Link) -> String {
        let (from, to) = (CallId(link.from), CallId(link.to));
        let miss = |read: u32, write| match self.index.is_register(self.index.read(read).key) {
            true => format!("{}, which {to} replaced with {}", self.read(read), self.value(write)),
            false => format!("{}, without the {} of {to}", self.read(read), self.value(write)),
        };
        let reason = match (link.dependency, link.late_miss) {
            (_, Some(LateMiss { read, write, proof })) => {
                let ([old, new], miss) = (proof.map(CallId), miss(read, write));
                format!(
                    "{miss} ({old} had the old value, and committed before {new} began, which had the new one)"
                )
            }
            (Dependency::Overwrite { earlier, later }, _) => {
                let key = brief(self.names.keys[self.index.write(later).key as usize]);
                let (earlier, later) = (self.value(earlier), self.value(later));
                format!("{to} appended {later} to key {key} after the {earlier} of {from}")
            }
            (Dependency::Read { read, write }, _) => {
                format!("{to} read the {} of {from} in {}", self.value(write), self.key(read))
            }
            (Dependency::Miss { read, write }, _) => miss(read, write),
            _ => format!("{from} committed before {to} began"),
        };
        format!("{from} before {to}: {reason}")
    }

    fn transaction(&self, id: CallId) -> String {
        let call = self.history.call(id);
        let mut read = self.index.reads.partition_point(|read| read.transaction < id.0) as u32;
        let steps = abridged(&call.operation, |step| match step {
            Step::Read(key) if call.result().is_none() => format!("read {}", brief(key)),
            Step::Read(key) => {
                read += 1;
                format!("read {} -> {}", brief(key), self.result(read - 1))
            }
            Step::Append(key, value) => format!("append {} to {}", brief(value), brief(key)),
            Step::Write(key, value) => format!("write {} to {}", brief(value), brief(key)),
        });
        let outcome = match call.outcome {
            Outcome::Completed { .. } => "committed",
            Outcome::Failed { .. } => "aborted",
            Outcome::Unknown { .. } => "outcome unknown",
        };
        format!("{id} ({}, {outcome}): {}", call.client, steps.join(", "))
    }

    fn read(&self, read: u32) -> String {
        format!("{} read {} as {}", self.reader(read), self.key(read), self.result(read))
    }

    /// The value of a register, or the end of a list.
    fn result(&self, read: u32) -> String {
        let values = self.names.reads[read as usize];
        if self.index.is_register(self.index.read(read).key) {
            return values.first().map_or_else(|| "nil".to_owned(), |value| brief(value));
        }
        let hidden = values.len().saturating_sub(SHOWN);
        let shown: Vec<String> = values[hidden..].iter().map(|value| brief(value)).collect();
        format!("[{}{}]", if hidden > 0 { "... " } else { "" }, shown.join(" "))
    }

    fn key(&self, read: u32) -> String {
        format!("key {}", brief(self.names.keys[self.index.read(read).key as usize]))
    }

    fn value(&self, write: u32) -> String {
        brief(self.names.writes[write as usize])
    }

    fn reader(&self, read: u32) -> CallId {
        CallId(self.index.read(read).transaction)
    }

    fn writer(&self, write: u32) -> CallId {
        CallId(self.index.writer(write))
    }
}

/// Describes the first items, and counts the rest.
fn abridged<T>(items: &[T], describe: impl FnMut(&T) -> String) -> Vec<String> {
    let rest = (items.len() > SHOWN).then(|| format!("and {} more", items.len() - SHOWN));
    items.iter().take(SHOWN).map(describe).chain(rest).collect()
}
