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
    last: LogIndex,
    /// The runs up to the last index, oldest first. The first one begins at the base.
    older: Vec<Run>,
    newest: Run,
}

/// Consecutive entries of one term.
#[derive(Clone, Copy, Debug, Default)]
struct Run {
    first: LogIndex,
    term: Term,
}

impl Terms {
    /// Index before the first entry.
    pub fn base(&self) -> LogIndex {
        self.base
    }

    /// Index of the last entry, or the base of an empty log.
    #[inline]
    pub fn last(&self) -> LogIndex {
        self.last
    }

    /// The term at an index between the base and the last index.
    #[inline]
    pub fn at(&self, index: LogIndex) -> Option<Term> {
        match index >= self.newest.first {
            true => (index <= self.last).then_some(self.newest.term),
            false => self.older_at(index),
        }
    }

    #[inline(never)]
    fn older_at(&self, index: LogIndex) -> Option<Term> {
        let begun = self.older.partition_point(|run| run.first <= index);
        self.older[..begun].last().map(|run| run.term)
    }

    /// True if the log has this entry, or has compacted it.
    #[inline]
    pub fn holds(&self, index: LogIndex, term: Term) -> bool {
        index < self.base || self.at(index) == Some(term)
    }

    /// Applies an append.
    #[inline]
    pub fn append(&mut self, append: &UniformAppend) {
        self.cut(append.first);
        self.extend(append.count, append.term);
    }

    /// Adds at least one entry.
    #[inline]
    fn extend(&mut self, count: usize, term: Term) {
        if term != self.newest.term {
            let run = Run { first: self.last + 1, term };
            self.older.push(std::mem::replace(&mut self.newest, run));
        }
        self.last += count as u64;
    }

    /// Removes the entries from an index on.
    #[inline]
    fn cut(&mut self, first: LogIndex) {
        self.last = (first - 1).clamp(self.base, self.last);
        while self.newest.first > self.last {
            self.newest = self.older.pop().expect("the first run begins at the base");
        }
    }

    /// Applies a record.
    #[inline]
    pub fn follow(&mut self, record: &Written) {
        match record {
            Record::Append { first, entries } => {
                self.cut(*first);
                entries.iter().for_each(|entry| self.extend(1, entry.term));
            }
            Record::Image(image) => {
                (self.base, self.last) = (image.base, image.base);
                self.older.clear();
                self.newest = Run { first: image.base, term: image.base_term };
                image.entries.iter().for_each(|entry| self.extend(1, entry.term));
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

/// A record that appends entries of one term, without their payloads.
#[derive(Clone, Copy, Debug)]
#[doc(hidden)]
pub struct UniformAppend {
    pub first: LogIndex,
    pub count: usize,
    pub term: Term,
}

/// A record that is written, but not flushed. Most are appends that need no copy.
#[derive(Clone, Debug)]
pub enum Unflushed {
    Append(UniformAppend),
    Other(Written),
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
    unflushed: Vec<Unflushed>,
}

impl Disk {
    /// Empties the disk.
    pub fn clear(&mut self) {
        *self = Disk::default();
    }

    /// Adds an unflushed record.
    pub fn write(&mut self, record: &Written) {
        if let Record::Append { first, entries } = record
            && let [head, rest @ ..] = &**entries
            && rest.iter().all(|entry| entry.term == head.term)
        {
            let append = UniformAppend { first: *first, count: entries.len(), term: head.term };
            return self.unflushed.push(Unflushed::Append(append));
        }
        self.unflushed.push(Unflushed::Other(record.clone()));
    }

    /// Takes the unflushed records.
    pub fn take_unflushed(&mut self) -> Vec<Unflushed> {
        std::mem::take(&mut self.unflushed)
    }

    /// Returns the empty list to reuse its memory.
    pub fn reuse(&mut self, list: Vec<Unflushed>) {
        self.unflushed = list;
    }

    /// True if there are no unflushed records.
    pub fn is_settled(&self) -> bool {
        self.unflushed.is_empty()
    }

    /// Applies a record that has become durable.
    #[inline(never)]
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
pub struct Configurations {
    older: Vec<(LogIndex, Arc<Configuration>)>,
    newest: (LogIndex, Arc<Configuration>),
}

impl Configurations {
    /// The configurations of a new group.
    pub fn new(first: Arc<Configuration>) -> Self {
        Configurations { older: Vec::new(), newest: (0, first) }
    }

    /// The newest configuration, which is in force.
    #[inline]
    pub fn newest(&self) -> &(LogIndex, Arc<Configuration>) {
        &self.newest
    }

    /// The configuration in force at an index.
    pub fn at(&self, index: LogIndex) -> &(LogIndex, Arc<Configuration>) {
        let found = self.newest_first().find(|(position, _)| *position <= index);
        found.or(self.older.first()).unwrap_or(&self.newest)
    }

    /// The configurations after an index.
    pub fn after(&self, index: LogIndex) -> impl Iterator<Item = &Configuration> {
        let newer = self.newest_first().take_while(move |(position, _)| *position > index);
        newer.map(|(_, configuration)| &**configuration)
    }

    fn newest_first(&self) -> impl Iterator<Item = &(LogIndex, Arc<Configuration>)> {
        std::iter::once(&self.newest).chain(self.older.iter().rev())
    }

    /// Removes the configurations from an index on.
    pub fn cut(&mut self, first: LogIndex) {
        while self.newest.0 >= first
            && let Some(previous) = self.older.pop()
        {
            self.newest = previous;
        }
    }

    /// Adds the next configuration.
    pub fn push(&mut self, index: LogIndex, configuration: Arc<Configuration>) {
        self.older.push(std::mem::replace(&mut self.newest, (index, configuration)));
    }

    /// Replaces all configurations by one.
    pub fn replace(&mut self, index: LogIndex, configuration: Arc<Configuration>) {
        self.older.clear();
        self.newest = (index, configuration);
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
