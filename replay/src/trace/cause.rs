//! The link from an entry of a trace to its cause.

use serde::{Deserialize, Serialize};

/// The earlier entry that caused an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Cause {
    pub(crate) number: usize,
    pub(crate) relation: Relation,
}

/// Relation of an entry to its cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Relation {
    Sent,
    Set,
    Asked,
    Answered,
    /// It follows the cause on the same node or client.
    Follows,
}

impl Relation {
    /// Precedes the number of the cause.
    pub(crate) fn text(self) -> &'static str {
        match self {
            Relation::Sent => "sent in",
            Relation::Set => "set in",
            Relation::Asked => "asked in",
            Relation::Answered => "answered in",
            Relation::Follows => "after",
        }
    }
}
