//! The committed log and its results, with which every node must agree.

use std::collections::BTreeMap;
use std::sync::Arc;

use stormglass_raft::{
    ClientError, ClientId, Configuration, LogIndex, Payload, Stamp, StateMachine as _, Term,
};

use super::disk::Configurations;
use super::limits::UNACKNOWLEDGED_MAX;
use super::store::{Answer, Command, Store, Summary};

/// A committed entry and its results.
#[derive(Clone, Debug)]
pub struct Committed {
    /// Term of the entry.
    pub term: Term,
    /// The term in which it was committed.
    pub by: Term,
    /// Content of the entry.
    pub payload: Payload<Command>,
    /// The correct response to the client.
    pub reply: Reply,
    /// Summary of the store after the entry.
    pub summary: Summary,
}

/// The correct response to the client that proposed an entry.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Reply {
    /// No client has proposed it.
    Nobody,
    /// Index and response of the command.
    Applied(LogIndex, Answer),
    /// The session is open.
    Registered,
    /// Nothing was applied.
    Refused(ClientError),
}

/// The committed log, except for the beginning of very long runs.
#[derive(Clone, Debug)]
pub struct History {
    forgotten: LogIndex,
    entries: Vec<Committed>,
    store: Store,
    clients: Clients,
    configurations: Configurations,
}

impl History {
    /// The empty history of a new group.
    pub fn new(first: Arc<Configuration>, session_limit: usize) -> Self {
        History {
            forgotten: 0,
            entries: Vec::new(),
            store: Store::default(),
            clients: Clients { limit: session_limit, open: BTreeMap::new() },
            configurations: Configurations::new(first),
        }
    }

    /// Last committed index.
    pub fn last(&self) -> LogIndex {
        self.forgotten + self.entries.len() as u64
    }

    /// Last index that was dropped.
    pub fn forgotten(&self) -> LogIndex {
        self.forgotten
    }

    /// Drops the entries up to an index.
    pub fn forget(&mut self, upto: LogIndex) {
        self.entries.drain(..(upto - self.forgotten) as usize);
        self.forgotten = upto;
    }

    /// The committed entry at an index, unless it was dropped.
    pub fn entry(&self, index: LogIndex) -> Option<&Committed> {
        self.entries.get(index.checked_sub(self.forgotten + 1)? as usize)
    }

    /// The term of the committed entry at an index, zero before the first.
    pub fn term(&self, index: LogIndex) -> Option<Term> {
        if index == 0 { Some(0) } else { self.entry(index).map(|entry| entry.term) }
    }

    /// Summary of the store after an index.
    pub fn summary(&self, index: LogIndex) -> Option<Summary> {
        match index {
            0 => Some(Summary::default()),
            _ => self.entry(index).map(|entry| entry.summary),
        }
    }

    /// The committed configurations.
    pub fn configurations(&self) -> &Configurations {
        &self.configurations
    }

    /// The store after all committed entries.
    pub fn store(&self) -> &Store {
        &self.store
    }

    /// Adds the next entry, committed by the leader of the term `by`.
    pub fn commit(&mut self, by: Term, term: Term, payload: Payload<Command>) {
        let index = self.last() + 1;
        let reply = match &payload {
            Payload::Noop => Reply::Nobody,
            Payload::Command { command, session: None } => {
                Reply::Applied(index, self.store.apply(command))
            }
            Payload::Command { command, session: Some(stamp) } => {
                self.clients.command(*stamp, index, || self.store.apply(command))
            }
            Payload::Register(client) => {
                let is_new = *client == ClientId::NEW;
                let client = if is_new { ClientId::registered_at(index) } else { *client };
                self.clients.register(client, index);
                Reply::Registered
            }
            Payload::Configuration(configuration) => {
                self.configurations.push(index, configuration.clone());
                Reply::Nobody
            }
        };
        self.entries.push(Committed { term, by, payload, reply, summary: self.store.summary() });
    }
}

/// The sessions of the clients.
#[derive(Clone, Debug)]
struct Clients {
    limit: usize,
    open: BTreeMap<ClientId, Session>,
}

#[derive(Clone, Debug)]
struct Session {
    last_active: LogIndex,
    acknowledged: u64,
    /// Number, index and response of each unacknowledged command.
    answers: Vec<(u64, LogIndex, Answer)>,
}

impl Clients {
    /// Opens a session. If there are too many, closes the one that was inactive for longest.
    fn register(&mut self, client: ClientId, index: LogIndex) {
        if !self.open.contains_key(&client) && self.open.len() >= self.limit {
            let idle = self.open.iter().min_by_key(|(_, session)| session.last_active);
            if let Some(client) = idle.map(|(client, _)| *client) {
                self.open.remove(&client);
            }
        }
        let fresh = || Session { last_active: 0, acknowledged: 0, answers: Vec::new() };
        self.open.entry(client).or_insert_with(fresh).last_active = index;
    }

    fn command(&mut self, stamp: Stamp, index: LogIndex, apply: impl FnOnce() -> Answer) -> Reply {
        let Some(session) = self.open.get_mut(&stamp.client) else {
            return Reply::Refused(ClientError::SessionExpired);
        };
        session.last_active = index;
        session.acknowledged = session.acknowledged.max(stamp.acknowledged);
        let acknowledged = session.acknowledged;
        session.answers.retain(|(sequence, ..)| *sequence > acknowledged);
        if stamp.sequence <= acknowledged {
            return Reply::Refused(ClientError::SequenceStale);
        }
        let known = session.answers.iter().find(|(sequence, ..)| *sequence == stamp.sequence);
        if let Some((_, first, answer)) = known {
            return Reply::Applied(*first, answer.clone());
        }
        if session.answers.len() >= UNACKNOWLEDGED_MAX {
            return Reply::Refused(ClientError::SequenceTooFarAhead);
        }
        let answer = apply();
        session.answers.push((stamp.sequence, index, answer.clone()));
        Reply::Applied(index, answer)
    }
}
