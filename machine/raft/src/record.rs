//! Records on disk.

use alloc::sync::Arc;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use stormglass_machine::NodeId;

use crate::{Chunk, Entries, LogIndex, Snapshot, Term};

/// A record on disk.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Record<C, R> {
    /// The current term and the vote in it. They share one record, so that no crash can separate
    /// them.
    Ballot {
        /// The current term.
        term: Term,
        /// The candidate that has this node's vote in the term, or
        /// [`ABSTENTION`](crate::ABSTENTION).
        voted_for: Option<NodeId>,
    },
    /// Appends entries to the log, after removing all entries from `first` on.
    Append {
        /// Index of the first entry.
        first: LogIndex,
        /// The entries.
        entries: Entries<C>,
    },
    /// The log is committed up to this index. Written with each configuration, so that a removed
    /// node knows after a restart that its removal is committed, and starts no elections.
    Commit(LogIndex),
    /// A received chunk of a snapshot, so that a restart does not lose it. A chunk with offset zero
    /// replaces all earlier ones.
    Chunk(Chunk),
    /// The whole state, which replaces all earlier records.
    Image(Image<C, R>),
}

/// The whole durable state of a node.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Image<C, R> {
    /// The current term.
    pub term: Term,
    /// The candidate that has this node's vote in the term, or [`ABSTENTION`](crate::ABSTENTION).
    pub voted_for: Option<NodeId>,
    /// The latest snapshot, if there is one.
    pub snapshot: Option<Arc<Snapshot<R>>>,
    /// Index before the first entry.
    pub base: LogIndex,
    /// Term at `base`.
    pub base_term: Term,
    /// The log after `base`.
    pub entries: Entries<C>,
    /// The received chunks of an incomplete snapshot.
    pub incoming: Vec<Chunk>,
}
