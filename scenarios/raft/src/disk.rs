//! Reconstructs the log of a node from its records: once as it is in memory, and once as it is on
//! disk.

use std::sync::Arc;

use stormglass_machine::NodeId;
use stormglass_raft::{Chunk, Configuration, LogIndex, Payload, Record, Term};

use super::store::{Answer, Command};

/// A record of a node.
pub type Written = Record<Command, Answer>;

/// The terms of the entries in a log, after a base that stands for the compacted entries.
#[derive(Clone, Debug, Default)]
pub struct Terms {
    base: LogIndex,
    base_term: Term,
    terms: Vec<Term>,
}

impl Terms {
    /// Index before the first entry.
    pub fn base(&self) -> LogIndex {
        self.base
    }

    /// Index of the last entry, or the base of an empty log.
    #[inline]
    pub fn last(&self) -> LogIndex {
        self.base + self.terms.len() as u64
    }

    /// The term at an index between the base and the last index.
    pub fn at(&self, index: LogIndex) -> Option<Term> {
        match index.checked_sub(self.base)? {
            0 => Some(self.base_term),
            behind => self.terms.get(behind as usize - 1).copied(),
        }
    }

    /// True if the log has this entry, or has compacted it.
    #[inline]
    pub fn holds(&self, index: LogIndex, term: Term) -> bool {
        index < self.base || self.at(index) == Some(term)
    }

    /// Applies a record.
    pub fn follow(&mut self, record: &Written) {
        match record {
            Record::Append { first, entries } => {
                self.terms.truncate((first - 1).saturating_sub(self.base) as usize);
                self.terms.extend(entries.iter().map(|entry| entry.term));
            }
            Record::Image(image) => {
                (self.base, self.base_term) = (image.base, image.base_term);
                self.terms.clear();
                self.terms.extend(image.entries.iter().map(|entry| entry.term));
            }
            Record::Ballot { .. } | Record::Commit(_) | Record::Chunk(_) => {}
        }
    }
}

/// The received part of an incomplete snapshot.
#[derive(Clone, Copy, Debug, Default)]
pub struct Incoming {
    /// The term of the sender, and the last index of the snapshot.
    pub transfer: (Term, LogIndex),
    pub bytes: u64,
}

impl Incoming {
    fn up_to(chunk: &Chunk) -> Self {
        Incoming { transfer: (chunk.leader_term, chunk.last_included_index), bytes: chunk.end() }
    }
}

/// The content of a disk, and the unflushed records.
#[derive(Clone, Debug, Default)]
pub struct Disk {
    pub term: Term,
    pub vote: Option<NodeId>,
    /// True if a record has a term and a vote.
    pub has_ballot: bool,
    pub log: Terms,
    /// Index of the latest snapshot.
    pub snapshot: LogIndex,
    /// Last index that the records show to be committed.
    pub committed: LogIndex,
    pub incoming: Incoming,
    unflushed: Vec<Written>,
}

impl Disk {
    /// Empties the disk.
    pub fn clear(&mut self) {
        *self = Disk::default();
    }

    /// Adds an unflushed record.
    pub fn write(&mut self, record: &Written) {
        self.unflushed.push(record.clone());
    }

    /// Takes the unflushed records.
    pub fn take_unflushed(&mut self) -> Vec<Written> {
        std::mem::take(&mut self.unflushed)
    }

    /// Returns the empty list to reuse its memory.
    pub fn reuse(&mut self, list: Vec<Written>) {
        self.unflushed = list;
    }

    /// True if there are no unflushed records.
    pub fn is_settled(&self) -> bool {
        self.unflushed.is_empty()
    }

    /// Applies a record that has become durable.
    pub fn keep(&mut self, record: &Written) {
        self.log.follow(record);
        self.has_ballot |= matches!(record, Record::Ballot { .. } | Record::Image(_));
        match record {
            Record::Ballot { term, voted_for } => (self.term, self.vote) = (*term, *voted_for),
            Record::Image(image) => {
                (self.term, self.vote) = (image.term, image.voted_for);
                let metadata = image.snapshot.as_ref().map(|snapshot| &snapshot.metadata);
                self.snapshot = metadata.map_or(0, |metadata| metadata.last_included_index);
                self.committed = self.snapshot;
                self.incoming = image.incoming.last().map(Incoming::up_to).unwrap_or_default();
            }
            Record::Commit(index) => self.committed = self.committed.max(*index),
            Record::Chunk(chunk) => self.incoming = Incoming::up_to(chunk),
            Record::Append { .. } => {}
        }
    }
}

/// The configurations of a log with their indices, oldest first. The first is that of the snapshot,
/// or the initial one of the group.
#[derive(Clone, Debug)]
pub struct Configurations(Vec<(LogIndex, Arc<Configuration>)>);

impl Configurations {
    /// The configurations of a new group.
    pub fn new(first: Arc<Configuration>) -> Self {
        Configurations(vec![(0, first)])
    }

    /// The newest configuration, which is in force.
    #[inline]
    pub fn newest(&self) -> &(LogIndex, Arc<Configuration>) {
        self.0.last().expect("there is always one")
    }

    /// The configuration in force at an index.
    pub fn at(&self, index: LogIndex) -> &(LogIndex, Arc<Configuration>) {
        self.0.iter().rev().find(|(position, _)| *position <= index).unwrap_or(&self.0[0])
    }

    /// The configurations after an index.
    pub fn after(&self, index: LogIndex) -> impl Iterator<Item = &Configuration> {
        let newer = self.0.iter().rev().take_while(move |(position, _)| *position > index);
        newer.map(|(_, configuration)| &**configuration)
    }

    /// Removes the configurations from an index on.
    pub fn cut(&mut self, first: LogIndex) {
        while self.0.len() > 1 && self.newest().0 >= first {
            self.0.pop();
        }
    }

    /// Adds the next configuration.
    pub fn push(&mut self, index: LogIndex, configuration: Arc<Configuration>) {
        self.0.push((index, configuration));
    }

    /// Replaces all configurations by one.
    pub fn replace(&mut self, index: LogIndex, configuration: Arc<Configuration>) {
        self.0.clear();
        self.0.push((index, configuration));
    }

    /// Applies a restored record.
    pub fn follow(&mut self, record: &Written) {
        match record {
            Record::Append { first, entries } => {
                self.cut(*first);
                self.take(*first, entries);
            }
            Record::Image(image) => {
                if let Some(snapshot) = &image.snapshot {
                    let metadata = &snapshot.metadata;
                    self.replace(metadata.configuration_index, metadata.configuration.clone());
                }
                self.cut(image.base + 1);
                self.take(image.base + 1, &image.entries);
            }
            Record::Ballot { .. } | Record::Commit(_) | Record::Chunk(_) => {}
        }
    }

    fn take(&mut self, first: LogIndex, entries: &[stormglass_raft::Entry<Command>]) {
        for (index, entry) in (first..).zip(entries) {
            if let Payload::Configuration(configuration) = &entry.payload
                && index > self.newest().0
            {
                self.push(index, configuration.clone());
            }
        }
    }
}
