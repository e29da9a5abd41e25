//! The requests of all checkers and of manifests, and their answers.
//!
//! The position of a variant is a part of run hashes, so a new one goes to the end.
#![allow(missing_docs, reason = "the manual of manifests describes the fields")]

use std::fmt;

use serde::{Deserialize, Serialize};
use stormglass_history::isolation::Step;
use stormglass_machine::Kind;
use stormglass_simulator::Reply;

use crate::transactions::shorter;

/// A request to a node. The logs of manifests contain it.
#[derive(Clone, PartialEq, Eq, Hash, Kind, Serialize, Deserialize)]
pub enum Request {
    Read {
        key: u64,
    },
    Write {
        key: u64,
        value: u64,
    },
    Add {
        delta: u32,
    },
    ReadCounter,
    Insert {
        element: u64,
    },
    ReadSet,
    Generate,
    Transaction {
        steps: Vec<Step>,
    },
    Transfer {
        from: usize,
        to: usize,
        amount: i64,
    },
    ReadAccounts,
    Publish {
        value: u64,
    },
    Watch {
        from: u64,
    },
    /// A JSON object that the manifest lists.
    Listed(Text),
    /// Runs the command of a check.
    Check,
    Delete {
        key: u64,
    },
    CompareAndSet {
        key: u64,
        from: u64,
        to: u64,
    },
    /// Runs the operator of this name.
    Operator(Text),
    /// Runs the command whose output must become equal on all members.
    Compare,
    /// Runs the health check of a server.
    Health,
    /// Runs the command `TEMPLATE/FILE` of a set-up for Antithesis.
    Command(Text),
    /// Begins a rolling deploy. Meanwhile clients send this type of request, or else all types in turn.
    Deploy(Option<Text>),
    /// Begins a failover of the group of this name.
    Failover(Text),
    /// A step of a deploy or a failover, in words. No log has it.
    Step(Text),
    /// Compares the data of flows before the usual time. Wrong data still get all their time to heal.
    EarlyCheck,
}

/// The result of a [`Request`].
#[derive(Clone, PartialEq, Eq, Hash)]
pub enum Answer {
    /// A change has taken effect, or a check has passed.
    Done,
    /// The value of a key, if it has one.
    Value(Option<i64>),
    Count(i64),
    Elements(Vec<u64>),
    /// An identifier, in JSON.
    Identifier(Text),
    /// The results of the reads of a transaction.
    Committed(Vec<Vec<u64>>),
    Balances(Vec<i64>),
    /// The next events of a watch: the position and the value of each.
    Events(Vec<(u64, u64)>),
    /// The answer to a listed request, in JSON.
    Answered(Text),
    /// The request has not taken effect, and never will.
    Failed(Text),
    /// The request may have taken effect, or may yet.
    Unknown(Text),
    /// The command of a check has failed.
    Objection(Text),
    /// The system works, but its data do not allow this listed request.
    Declined(Text),
    /// A compare-and-set has found another value, or none.
    Mismatch,
    /// A watch has ended, since the stream has discarded its events before this position.
    Compacted(u64),
    Finding(Finding),
}

/// A violation, as the node of a check reports it.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Finding {
    pub property: &'static str,
    pub detail: String,
    /// The request that went wrong.
    pub call: Option<stormglass_history::CallId>,
}

impl fmt::Debug for Finding {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.detail)
    }
}

/// Text that stories show without escapes.
#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Text(pub String);

impl fmt::Debug for Text {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

impl Request {
    /// True if a client can repeat it until it succeeds.
    pub fn is_repeatable(&self) -> bool {
        match self {
            Request::Read { .. }
            | Request::ReadCounter
            | Request::ReadSet
            | Request::Generate
            | Request::ReadAccounts
            | Request::Watch { .. } => true,
            Request::Transaction { steps } => steps.iter().all(|step| step.value().is_none()),
            _ => false,
        }
    }

    /// The requests that the shrinker tries in its place.
    pub fn simpler(&self) -> Vec<Request> {
        match self {
            Request::Add { delta: 2.. } => vec![Request::Add { delta: 1 }],
            Request::Transaction { steps } => {
                shorter(steps).map(|steps| Request::Transaction { steps }).collect()
            }
            Request::CompareAndSet { key, to, .. } => {
                vec![Request::Write { key: *key, value: *to }]
            }
            _ => Vec::new(),
        }
    }
}

impl Answer {
    /// Its meaning for the history.
    pub fn reply(&self) -> Reply {
        match self {
            Answer::Failed(_) | Answer::Declined(_) => Reply::Failed,
            Answer::Unknown(_) => Reply::Unclear(None),
            _ => Reply::Done,
        }
    }
}
