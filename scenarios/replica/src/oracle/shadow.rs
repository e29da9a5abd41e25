//! A model of a node's log, with a digest of each entry. Entries never change, have been appended
//! by some node, and are evicted from the front only.

use std::collections::VecDeque;

use stormglass_machine::Effect;
use stormglass_replica::{Record, Replica, Storage, SyncAction};

use super::history::{History, digest};
use super::step::Step;
use crate::plan::entries_in_words;
use stormglass_simulator::Findings;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// Every entry was appended with its sequence number.
    Provenance,
    /// Entries never change.
    Immutable,
    /// The log is one contiguous run that ends at the tail.
    Contiguous,
    /// Only a truncation lowers the tail.
    Forward,
    /// A restart recovers all entries on disk. A checkpoint has all entries.
    Recovered,
}

/// The model of one node's log.
#[derive(Clone, Debug, Default)]
pub struct Shadow {
    first: u64,
    digests: VecDeque<u64>,
    /// True if the process has started with an empty log that once had entries.
    pub forgot_tail: bool,
    /// True if a process has found a checkpoint on its disk.
    pub met_checkpoint: bool,
    pub findings: Findings<Rule>,
}

impl Shadow {
    fn tail(&self) -> u64 {
        self.first + self.digests.len() as u64
    }

    /// Rebuilds the model from the records on disk, when a process starts.
    pub fn started<'a>(&mut self, machine: &Replica, records: impl Iterator<Item = &'a Record>) {
        self.digests.clear();
        self.first = 0;
        records.for_each(|record| self.read(record));
        self.forgot_tail = false;
        if self.digests.is_empty() && !machine.config().hardening.persisted_next_seq {
            self.forgot_tail = self.first > 0;
            self.first = 0;
        }
    }

    fn read(&mut self, record: &Record) {
        match record {
            Record::Append(entry) => {
                if self.digests.is_empty() {
                    self.first = entry.seq;
                }
                self.keep_below(entry.seq);
                self.digests.push_back(digest(entry));
            }
            Record::Evict { before } => self.evict(*before),
            Record::Skip { to, .. } => {
                self.digests.clear();
                self.first = *to;
            }
            Record::Truncate { to } => self.keep_below(*to),
            Record::Epoch(_) | Record::Bootstrapped => {}
            Record::Image(image) => {
                self.met_checkpoint = true;
                image.iter().for_each(|record| self.read(record));
            }
        }
    }

    /// Compares the recovered log with the model.
    pub fn check_start(&mut self, machine: &Replica, history: &History) {
        let (first, tail) = (self.first, self.tail());
        let log = machine.log();
        let same = log.next_seq() == tail && log.first_seq() == first;
        self.findings.expect(Rule::Recovered, same, || {
            format!(
                "node {} starts with {}, but its disk holds {}",
                machine.config().node,
                entries_in_words(log.first_seq(), log.next_seq()),
                entries_in_words(first, tail)
            )
        });
        self.compare(machine, history);
    }

    /// Compares all entries held.
    pub fn compare(&mut self, machine: &Replica, history: &History) {
        let node = machine.config().node;
        for entry in machine.log().entries() {
            let digest = digest(entry);
            let place = entry.seq.checked_sub(self.first).map(|offset| offset as usize);
            let known = place.and_then(|place| self.digests.get(place)).copied();
            self.findings.expect(
                Rule::Immutable,
                known.is_none_or(|known| known == digest),
                || format!("entry {} of node {node} is not what it was", entry.seq),
            );
            self.findings.expect(Rule::Provenance, history.knows(entry), || {
                format!("node {node} holds {entry:?}, which was never appended")
            });
        }
    }

    /// Follows a step, and checks the new entries.
    pub fn step(&mut self, step: &Step<'_>, history: &History) {
        let log = step.machine.log();
        let (first, tail) = (log.first_seq(), log.next_seq());
        if (first, tail) == (self.first, self.tail()) && step.machine.trace().sync.is_empty() {
            return;
        }
        let mut cut = false;
        for action in &step.machine.trace().sync {
            match *action {
                SyncAction::Skipped { tail_before, tail_after, .. } if tail_after > tail_before => {
                    self.digests.clear();
                    self.first = tail_after;
                }
                SyncAction::Truncated { tail_after, .. } => {
                    cut = true;
                    self.keep_below(tail_after);
                }
                _ => {}
            }
        }
        let forward = tail >= step.before.tail || cut;
        self.findings.expect(Rule::Forward, forward, || {
            format!("node {} went from {} back to {tail}", step.node, step.before.tail)
        });
        for entry in log.entries_from(self.tail()) {
            self.findings.expect(Rule::Provenance, history.knows(entry), || {
                format!("node {} holds {entry:?}, which was never appended", step.node)
            });
            if self.digests.is_empty() {
                self.first = entry.seq;
            }
            self.digests.push_back(digest(entry));
        }
        self.evict(first);
        if log.is_empty() {
            self.first = tail;
        }
        self.ends(step);
    }

    /// Compares the log in each checkpoint with the model, since it replaces all earlier records.
    pub fn check_checkpoints(&mut self, step: &Step<'_>) {
        for effect in step.effects {
            let Effect::Checkpoint(record) = effect else { continue };
            let mut image = Shadow::default();
            image.read(record);
            let (first, tail) = (self.first, self.tail());
            let heap = step.machine.config().storage == Storage::Heap;
            let same = heap || image.first == first && image.digests == self.digests;
            self.findings.expect(Rule::Recovered, same, || {
                let fault = if image.tail() < tail {
                    format!("ends {} before the tail of its log", tail - image.tail())
                } else {
                    "differs from its log".to_owned()
                };
                format!(
                    "node {} writes a checkpoint that {fault}: the checkpoint has {}, the log has {}",
                    step.node,
                    entries_in_words(image.first, image.tail()),
                    entries_in_words(first, tail)
                )
            });
        }
    }

    fn ends(&mut self, step: &Step<'_>) {
        let log = step.machine.log();
        let (first, tail) = (log.first_seq(), log.next_seq());
        let wanted = (self.first, self.tail());
        let contiguous = tail - first == log.len() as u64 && (first, tail) == wanted;
        self.findings.expect(Rule::Contiguous, contiguous, || {
            format!(
                "node {} holds {} entries of {first}..{tail}, not {wanted:?}",
                step.node,
                log.len()
            )
        });
        let last = log.entries().next_back().map(digest);
        self.findings.expect(Rule::Immutable, last == self.digests.back().copied(), || {
            format!("the last entry of node {} is not what it was", step.node)
        });
    }

    fn keep_below(&mut self, seq: u64) {
        let keep = seq.saturating_sub(self.first) as usize;
        self.digests.truncate(keep);
        if seq < self.first {
            self.first = seq;
        }
    }

    fn evict(&mut self, before: u64) {
        while self.first < before && self.digests.pop_front().is_some() {
            self.first += 1;
        }
    }
}
