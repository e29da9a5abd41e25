//! The statements of one segment, from which its key, its words and its meaning follow.

use std::sync::Arc;

use stormglass_machine::internal::{Numbers, hash_of, without_numbers};
use stormglass_simulator::internal::steps::{Change, Meaning, Protocol};

use crate::words::Words;
use crate::work::{Level, UnknownWork, Work, channel};

/// A segment with more parts is an unknown change.
const MOST_PARTS: usize = 16_384;

/// The content of one segment of a client.
#[derive(Clone, Default)]
pub(crate) struct Request {
    pub(crate) protocol: Protocol,
    pub(crate) transaction: Option<u32>,
    /// The name of its first message, such as `Sync`. It counts only if the request has no statement.
    pub(crate) name: Option<&'static str>,
    /// Each query of its MySQL session begins with attributes.
    pub(crate) has_attributes: bool,
    /// See [`Message::calls`](crate::Message::calls).
    pub(crate) calls: Vec<u32>,
    parts: Vec<Part>,
}

#[derive(Clone)]
pub(crate) enum Part {
    /// A statement that is prepared, or whose end is still missing.
    Mentioned(Arc<dyn Work>),
    /// A prepared statement that gets its parameters.
    Bound(Arc<dyn Work>),
    Executed(Arc<dyn Work>, Mode),
    /// The commit of these statements.
    Commit(Arc<[Arc<dyn Work>]>),
    /// The server has sent a notification on this channel.
    Notified(Box<[u8]>),
    /// The server has written without a request. This was the latest request, which gives the words.
    After(Arc<Request>),
}

/// The way in which a server carries out a statement.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mode {
    /// It refuses the statement, since the transaction has failed.
    Ignored,
    /// The statement commits by itself.
    Alone,
    /// In a transaction that PostgreSQL commits at the end of the query, or at the next `Sync`.
    Implicit,
    /// In a transaction that the client ends.
    Explicit,
}

impl Request {
    pub(crate) fn new(protocol: Protocol) -> Request {
        Request { protocol, ..Request::default() }
    }

    pub(crate) fn add(&mut self, part: Part) {
        match self.parts.len() {
            ..MOST_PARTS => self.parts.push(part),
            MOST_PARTS => self.parts.push(Part::Executed(Arc::new(UnknownWork), Mode::Alone)),
            _ => {}
        }
    }

    pub(crate) fn add_unknown(&mut self) {
        self.add(Part::Executed(Arc::new(UnknownWork), Mode::Alone));
    }

    pub(crate) fn add_name(&mut self, name: &'static str) {
        self.name.get_or_insert(name);
    }

    /// Adds a later request, since one segment answers both.
    pub(crate) fn append(&mut self, later: &Request) {
        self.transaction = self.transaction.or(later.transaction);
        self.name = self.name.or(later.name);
        later.parts.iter().for_each(|part| self.add(part.clone()));
    }

    /// True for a login, and for a segment that completes no message.
    pub(crate) fn is_empty(&self) -> bool {
        self.parts.is_empty() && self.name.is_none()
    }

    /// The key of the executed statements. A repetition, as in a batch of inserts, does not count.
    pub(crate) fn key(&self) -> u64 {
        let mut keys = Vec::from_iter(self.parts.iter().filter_map(|part| match part {
            Part::Executed(work, _) => Some(work.key()),
            _ => None,
        }));
        keys.dedup();
        let executed = keys.into_iter().reduce(|all, key| hash_of((all, key)));
        executed.unwrap_or_else(|| self.key_without_execution())
    }

    fn key_without_execution(&self) -> u64 {
        let mut keys = Vec::from_iter(self.parts.iter().map(|part| match part {
            Part::Mentioned(work) | Part::Bound(work) | Part::Executed(work, _) => work.key(),
            Part::Commit(all) => all.last().map_or(0, |work| work.key()),
            Part::Notified(name) => hash_of(without_numbers(name, Numbers::Words)),
            Part::After(_) => 0,
        }));
        keys.dedup();
        // A driver may close an old statement before it prepares a new one.
        let name = match self.parts.first() {
            Some(Part::Mentioned(_)) => None,
            _ => self.name,
        };
        hash_of((self.protocol, name, keys))
    }

    pub(crate) fn words(&self) -> Option<String> {
        let (mut words, mut previous) = (Words::default(), None::<&Part>);
        for part in &self.parts {
            match (previous, part) {
                _ if words.is_full() => break,
                (Some(Part::Mentioned(parsed)), Part::Bound(work)) if Arc::ptr_eq(parsed, work) => {
                    words.add("EXECUTE");
                }
                (Some(Part::Bound(_)), Part::Executed(..)) => {}
                (_, Part::Mentioned(work) | Part::Bound(work) | Part::Executed(work, _)) => {
                    work.add_words(&mut words);
                }
                (_, Part::After(latest)) => return latest.words(),
                (_, Part::Commit(_) | Part::Notified(_)) => {}
            }
            previous = Some(part);
        }
        let has_statement = self.parts.iter().any(|part| !matches!(part, Part::Commit(_)));
        if has_statement { words.finish() } else { self.name.map(str::to_owned) }
    }

    /// The names of its calls.
    pub(crate) fn names(&self) -> Option<String> {
        let mut names = Vec::from_iter(self.parts.iter().filter_map(|part| match part {
            Part::Executed(work, _) => work.name(),
            _ => None,
        }));
        names.dedup();
        (!names.is_empty()).then(|| names.join("; "))
    }

    /// True if it executes one write or lock of SQL within an explicit transaction, and does not end that.
    pub(crate) fn is_one_write_of_transaction(&self) -> bool {
        let mut parts =
            self.parts.iter().filter(|it| !matches!(it, Part::Mentioned(_) | Part::Bound(_)));
        match (parts.next(), parts.next()) {
            (Some(Part::Executed(work, Mode::Explicit)), None) => work.writes_or_locks(),
            _ => false,
        }
    }

    /// True if its last statement uses no data, as a commit does.
    pub(crate) fn ends_with_control(&self) -> bool {
        let last = self.parts.iter().rfind(|it| matches!(it, Part::Executed(..)));
        matches!(last, Some(Part::Executed(_, Mode::Ignored)))
    }

    pub(crate) fn has_commit(&self) -> bool {
        self.parts.iter().any(|it| matches!(it, Part::Commit(_)))
    }

    pub(crate) fn meaning(&self) -> Meaning {
        let Request { protocol, transaction, .. } = *self;
        let mut meaning =
            Meaning { protocol, transaction, change: Change::Nothing, ..Meaning::default() };
        for part in &self.parts {
            match part {
                Part::Executed(work, mode) => add_execution(&mut meaning, &**work, *mode),
                Part::Commit(all) => all.iter().for_each(|work| add_commit(&mut meaning, &**work)),
                Part::Notified(name) => _ = meaning.reads.insert(channel(name)),
                Part::Mentioned(_) | Part::Bound(_) | Part::After(_) => {}
            }
        }
        meaning
    }
}

fn add_execution(meaning: &mut Meaning, work: &dyn Work, mode: Mode) {
    if mode == Mode::Ignored {
        return;
    }
    let access = work.access();
    meaning.reads.extend(access.reads.iter().cloned());
    meaning.writes.extend(access.writes.iter().cloned());
    // Redis never waits within a transaction.
    let is_queued = meaning.protocol == Protocol::Redis && mode == Mode::Explicit;
    meaning.is_blocking |= access.is_blocking && !is_queued;
    meaning.is_acknowledgement |= access.is_acknowledgement;
    raise(meaning, change_of(access.level, mode));
}

fn add_commit(meaning: &mut Meaning, work: &dyn Work) {
    let access = work.access();
    if meaning.protocol == Protocol::Redis {
        // The commands of a transaction run only now.
        meaning.reads.extend(access.reads.iter().cloned());
    }
    meaning.writes.extend(access.writes.iter().cloned());
    raise(meaning, change_of(access.level, Mode::Alone));
}

fn change_of(level: Level, mode: Mode) -> Change {
    match (level, mode) {
        (Level::Unknown, _) => Change::Unknown,
        (Level::Write, Mode::Alone) => Change::Durable,
        (Level::Write, _) | (Level::Lock, Mode::Explicit) => Change::Pending,
        (Level::Read | Level::Lock, _) => Change::Nothing,
    }
}

/// Keeps the stronger of two changes.
fn raise(meaning: &mut Meaning, change: Change) {
    let strength = |change: &Change| match change {
        Change::Nothing => 0,
        Change::Pending => 1,
        Change::Durable => 2,
        Change::Unknown => 3,
    };
    meaning.change = std::cmp::max_by_key(meaning.change, change, strength);
}
