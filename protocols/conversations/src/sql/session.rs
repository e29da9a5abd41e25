//! The state that statements change in their session: its transaction, and its prepared statements.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::mem::{replace, take};
use std::sync::Arc;

use super::{Dialect, Statement, Verb};
use crate::request::{Mode, Part, Request};
use crate::transactions::Transactions;
use crate::words::Words;
use crate::work::{Access, UnknownWork, Work};

/// Beyond this size, the prepared statements of a session are forgotten. Their executions are then unknown changes.
const MOST_PREPARED_BYTES: usize = 8 << 20;

/// Statements by their ids, or by the hashes of their names.
#[derive(Default)]
pub(crate) struct Prepared {
    statements: BTreeMap<u64, Arc<Statement>>,
    size: usize,
}

impl Prepared {
    pub(crate) fn get(&self, name: u64) -> Option<Arc<Statement>> {
        self.statements.get(&name).cloned()
    }

    pub(crate) fn insert(&mut self, name: u64, statement: Arc<Statement>) {
        if self.size > MOST_PREPARED_BYTES {
            *self = Prepared::default();
        }
        self.size += statement.size();
        self.size -= self.statements.insert(name, statement).map_or(0, |old| old.size());
    }

    pub(crate) fn remove(&mut self, name: u64) {
        self.size -= self.statements.remove(&name).map_or(0, |old| old.size());
    }
}

pub(crate) struct Session {
    dialect: Dialect,
    pub(crate) transactions: Transactions,
    pub(crate) prepared: Prepared,
    /// Otherwise MySQL begins a transaction at the next statement.
    pub(crate) autocommits: bool,
    /// False if a transaction may have begun before the first byte that was read.
    pub(crate) is_followed: bool,
    has_locked_tables: bool,
    /// The name and the commit of the latest transaction that has been prepared for a two-phase commit.
    prepared_transaction: Option<(u64, Option<Part>)>,
}

impl Session {
    pub(crate) fn new(dialect: Dialect) -> Session {
        Session {
            dialect,
            transactions: Transactions::default(),
            prepared: Prepared::default(),
            autocommits: true,
            is_followed: true,
            has_locked_tables: false,
            prepared_transaction: None,
        }
    }

    /// Returns to the state after the login.
    pub(crate) fn reset(&mut self) {
        self.transactions.roll_back();
        *self =
            Session { transactions: take(&mut self.transactions), ..Session::new(self.dialect) };
    }

    pub(crate) fn execute_unknown(&mut self, request: &mut Request) {
        self.use_data(Arc::new(UnknownWork), request);
    }

    /// Adds a statement to a request, and assumes that it succeeds.
    pub(crate) fn execute(&mut self, statement: Arc<Statement>, request: &mut Request) {
        match statement.verb {
            Verb::Data | Verb::CopyIn => self.use_data(statement, request),
            Verb::Execute(name) => match self.prepared.get(name) {
                Some(prepared) => self.use_data(Arc::new(Call { statement, prepared }), request),
                None => self.use_data(statement, request),
            },
            Verb::Definition | Verb::LockTables => {
                self.has_locked_tables |= statement.verb == Verb::LockTables;
                self.transactions.commit(request);
                self.transactions.execute(statement, Mode::Alone, request);
            }
            Verb::Begin => {
                if self.dialect == Dialect::MySql {
                    self.transactions.commit(request);
                }
                self.transactions.begin();
                self.transactions.control(statement, request);
            }
            verb => {
                if !self.autocommits && matches!(verb, Verb::Savepoint(_)) {
                    self.transactions.begin();
                }
                self.transactions.control(statement.clone(), request);
                self.control(&statement, request);
            }
        }
    }

    fn use_data(&mut self, work: Arc<dyn Work>, request: &mut Request) {
        if !self.autocommits {
            self.transactions.begin();
        }
        let outside = if self.dialect == Dialect::Postgres { Mode::Implicit } else { Mode::Alone };
        self.transactions.execute(work, outside, request);
    }

    /// Carries out a statement that uses no data itself.
    fn control(&mut self, statement: &Statement, request: &mut Request) {
        match statement.verb {
            Verb::Commit { .. } => _ = self.commit(request),
            Verb::Rollback { .. } => self.transactions.roll_back(),
            Verb::Savepoint(name) => self.transactions.save(name),
            Verb::Release(name) => self.transactions.release(name),
            Verb::RollbackTo(name) => self.transactions.roll_back_to(name),
            Verb::PrepareTransaction(name) => {
                self.prepared_transaction = Some((name, self.commit(request)));
            }
            Verb::CommitPrepared(name) => {
                match self.prepared_transaction.take_if(|it| it.0 == name) {
                    Some((_, commit)) => commit.into_iter().for_each(|commit| request.add(commit)),
                    None => request.add(unknown_commit()),
                }
            }
            Verb::Prepare(name, start) => self.prepared.insert(name, statement.inner(start)),
            Verb::Deallocate(Some(name)) => self.prepared.remove(name),
            Verb::Deallocate(None) => self.prepared = Prepared::default(),
            Verb::Autocommit(is_on) => {
                let was_on = replace(&mut self.autocommits, is_on);
                if is_on && !was_on {
                    self.commit(request);
                }
            }
            Verb::UnlockTables if take(&mut self.has_locked_tables) => _ = self.commit(request),
            _ => {}
        }
        if let Verb::Commit { is_chained: true } | Verb::Rollback { is_chained: true } =
            statement.verb
        {
            self.transactions.begin();
        }
    }

    fn commit(&mut self, request: &mut Request) -> Option<Part> {
        if !self.is_followed && !self.transactions.is_open() {
            request.add(unknown_commit());
        }
        self.transactions.commit(request)
    }
}

fn unknown_commit() -> Part {
    Part::Commit(Arc::new([Arc::new(UnknownWork) as Arc<dyn Work>]))
}

/// An `EXECUTE` of SQL. It has its own words, and is otherwise the prepared statement.
struct Call {
    statement: Arc<Statement>,
    prepared: Arc<Statement>,
}

impl Work for Call {
    fn access(&self) -> Cow<'_, Access> {
        self.prepared.access()
    }

    fn writes_or_locks(&self) -> bool {
        self.prepared.writes_or_locks()
    }

    fn key(&self) -> u64 {
        self.prepared.key()
    }

    fn add_words(&self, words: &mut Words) {
        self.statement.add_words(words);
    }

    fn size(&self) -> usize {
        self.statement.size() + self.prepared.size()
    }
}
