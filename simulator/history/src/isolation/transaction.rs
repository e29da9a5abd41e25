//! Transactions and their histories.

use serde::{Deserialize, Serialize};

use crate::{CallId, History};

/// A step of a transaction. A key is either a list or a register, and begins empty.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Step<K = u64, V = u64> {
    /// Reads a whole list, or a register.
    Read(K),
    /// Appends a value to a list. No other step appends this value to this key.
    Append(K, V),
    /// Sets a register. No other step writes this value to this key.
    Write(K, V),
}

impl<K, V> Step<K, V> {
    /// The key of the step.
    pub fn key(&self) -> &K {
        let (Step::Read(key) | Step::Append(key, _) | Step::Write(key, _)) = self;
        key
    }

    /// The appended or written value. `None` for a read.
    pub fn value(&self) -> Option<&V> {
        match self {
            Step::Read(_) => None,
            Step::Append(_, value) | Step::Write(_, value) => Some(value),
        }
    }
}

/// The type of the values of keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Data {
    /// Transactions read and append. A list shows the order of its writes, so more anomalies show.
    Lists,
    /// Transactions read and overwrite.
    Registers,
}

/// A history whose calls are transactions.
///
/// A call completes if its transaction commits, and fails if it aborts. Its result has an entry for
/// each [`Step::Read`], in their order: the elements of a list, or the value of a register. The
/// entry of an empty key is empty.
pub type TransactionHistory<K = u64, V = u64> = History<Vec<Step<K, V>>, Vec<Vec<V>>>;

/// The reason why a history of transactions cannot be judged.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum TransactionError {
    /// A read of this value would not identify its writer.
    #[error(
        "transaction {second} writes {value} to key {key}, as {first} did before; \
         give each write to a key a value of its own, also in a retry"
    )]
    RepeatedValue {
        /// The transaction with the first write.
        first: CallId,
        /// The transaction with the second write.
        second: CallId,
        /// The key.
        key: String,
        /// The value.
        value: String,
    },
    /// A key is written and appended to, or a read of a register returns several values.
    #[error("transaction {call} uses key {key} as a {used_as}, unlike other steps; use two keys")]
    MixedKey {
        /// The transaction.
        call: CallId,
        /// The key.
        key: String,
        /// `list` or `register`.
        used_as: &'static str,
    },
    /// A result does not have one entry for each read.
    #[error("transaction {call} has {reads} reads and {results} results; return one for each read")]
    Results {
        /// The transaction.
        call: CallId,
        /// Number of its reads.
        reads: usize,
        /// Number of entries in its result.
        results: usize,
    },
    /// The history has more steps than the checker can number.
    #[error("the transactions have more than {most} steps; check a shorter history")]
    TooLong {
        /// The limit.
        most: usize,
    },
}
