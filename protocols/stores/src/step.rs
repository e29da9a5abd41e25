//! The results that the protocol of a server gives to its reader.

use crate::{Contents, Identity};

/// The result of one connection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Read {
    /// The data.
    Contents(Contents),
    /// The databases of a PostgreSQL server whose address names none. Each needs a connection of its own.
    Databases(Vec<String>),
    /// The answer to [`Reader::identifying`](crate::Reader::identifying).
    Identity(Identity),
}

/// The result of one attempt to handle a message.
pub(crate) enum Step {
    /// The message has not arrived in full.
    Incomplete,
    /// The message had this length.
    Handled(usize),
    Done(Read),
}
