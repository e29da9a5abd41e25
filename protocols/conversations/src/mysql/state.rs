//! The state of a session, which its requests and its replies change.

use std::sync::Arc;

use super::login::Capabilities;
use crate::exchanges::Exchanges;
use crate::sql::{Session, Statement};

/// A packet of this length continues in the next one.
pub(super) const LONGEST_PACKET: usize = 0xff_ffff;

/// The state above the framing.
pub(super) struct State {
    pub(super) phase: Phase,
    pub(super) capabilities: Capabilities,
    pub(super) exchanges: Exchanges<Expected>,
    /// The next packet of the reply that is being read.
    pub(super) next: Next,
    pub(super) session: Session,
    /// The server's latest status flags say so.
    pub(super) is_in_transaction: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Phase {
    Greeting,
    /// The client's first packet comes next.
    Handshake,
    Authentication,
    Commands,
    /// The client sends the file of a `LOAD DATA LOCAL`.
    File,
}

/// The reply to a command.
#[derive(Clone)]
pub(super) enum Expected {
    Login,
    /// `OK`, an error, or results with their rows.
    Results,
    /// Packets up to an `EOF`.
    Rows,
    /// One packet of text.
    Text,
    /// The id and the definitions of this statement.
    Prepared(Arc<Statement>),
}

/// The next packet of a reply.
#[derive(Clone, Copy)]
pub(super) enum Next {
    First,
    /// So many definitions of the columns of a result.
    Columns(u64),
    ColumnsEnd,
    FirstRow,
    Rows,
    /// So many packets that describe a prepared statement.
    Definitions(u64),
}
