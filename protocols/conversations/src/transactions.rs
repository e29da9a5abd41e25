//! Numbers the transactions of a connection, and keeps the statements that a commit will make durable.

use std::mem::take;
use std::sync::Arc;

use crate::request::{Mode, Part, Request};
use crate::work::{UnknownWork, Work};

/// The commit of a larger transaction is an unknown change.
const MOST_STATEMENTS: usize = 16_384;
const MOST_BYTES: usize = 8 << 20;
const MOST_SAVEPOINTS: usize = 1024;

#[derive(Default)]
pub(crate) struct Transactions {
    /// Number of the explicit transactions so far.
    count: u32,
    current: Transaction,
}

/// An explicit transaction, or the statements since the last implicit commit.
#[derive(Default)]
struct Transaction {
    is_explicit: bool,
    has_failed: bool,
    work: Vec<Arc<dyn Work>>,
    size: usize,
    /// The last statement stands for all that were not kept.
    is_full: bool,
    /// The hash of each name, with the number of statements before it.
    savepoints: Vec<(u64, usize)>,
}

impl Transactions {
    /// The number of the open explicit transaction. The first has the number 1.
    pub(crate) fn number(&self) -> Option<u32> {
        self.current.is_explicit.then_some(self.count)
    }

    pub(crate) fn is_open(&self) -> bool {
        self.current.is_explicit
    }

    pub(crate) fn begin(&mut self) {
        if !self.current.is_explicit {
            self.current.is_explicit = true;
            self.count = self.count.saturating_add(1);
        }
    }

    /// Follows a server that reports an open transaction, which may have been taken for ended.
    pub(crate) fn confirm_open(&mut self, has_failed: bool) {
        if !self.current.is_explicit {
            self.current.is_explicit = true;
            self.count = self.count.max(1);
            self.keep(Arc::new(UnknownWork));
        }
        self.current.has_failed = has_failed;
    }

    /// The server will refuse all further statements, and roll back at the end.
    pub(crate) fn fail(&mut self) {
        self.current.has_failed = true;
    }

    /// Adds a statement to a request. `outside` is its mode without an explicit transaction.
    pub(crate) fn execute(&mut self, work: Arc<dyn Work>, outside: Mode, request: &mut Request) {
        let mode = match self.current {
            Transaction { has_failed: true, .. } => Mode::Ignored,
            Transaction { is_explicit: true, .. } => Mode::Explicit,
            _ => outside,
        };
        if matches!(mode, Mode::Implicit | Mode::Explicit) {
            self.keep(work.clone());
        }
        request.transaction = request.transaction.or(self.number());
        request.add(Part::Executed(work, mode));
    }

    /// Adds a statement to a request that uses no data, such as `BEGIN`.
    pub(crate) fn control(&self, work: Arc<dyn Work>, request: &mut Request) {
        request.transaction = request.transaction.or(self.number());
        request.add(Part::Executed(work, Mode::Ignored));
    }

    fn keep(&mut self, work: Arc<dyn Work>) {
        let current = &mut self.current;
        if current.is_full || current.work.last().is_some_and(|last| Arc::ptr_eq(last, &work)) {
            return;
        }
        current.size += work.size();
        current.is_full = current.work.len() == MOST_STATEMENTS || current.size > MOST_BYTES;
        current.work.push(if current.is_full { Arc::new(UnknownWork) } else { work });
    }

    /// Ends the transaction, and returns its commit unless that has no effect.
    pub(crate) fn commit(&mut self, request: &mut Request) -> Option<Part> {
        request.transaction = request.transaction.or(self.number());
        let Transaction { work, has_failed, .. } = take(&mut self.current);
        let commit = (!has_failed && !work.is_empty()).then(|| Part::Commit(work.into()))?;
        request.add(commit.clone());
        Some(commit)
    }

    pub(crate) fn roll_back(&mut self) {
        self.current = Transaction::default();
    }

    pub(crate) fn save(&mut self, name: u64) {
        let current = &mut self.current;
        if current.savepoints.len() == MOST_SAVEPOINTS {
            // A rollback to a forgotten savepoint keeps all statements.
            current.savepoints.clear();
        }
        if !current.has_failed {
            current.savepoints.push((name, current.work.len()));
        }
    }

    pub(crate) fn release(&mut self, name: u64) {
        if let Some(position) = self.savepoint(name).filter(|_| !self.current.has_failed) {
            self.current.savepoints.truncate(position);
        }
    }

    pub(crate) fn roll_back_to(&mut self, name: u64) {
        self.current.has_failed = false;
        let Some(position) = self.savepoint(name) else { return };
        let current = &mut self.current;
        let (_, count) = current.savepoints[position];
        current.savepoints.truncate(position + 1);
        current.is_full &= count == current.work.len();
        current.work.truncate(count);
    }

    fn savepoint(&self, name: u64) -> Option<usize> {
        self.current.savepoints.iter().rposition(|savepoint| savepoint.0 == name)
    }
}
