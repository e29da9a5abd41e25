//! Messages between nodes, requests of clients, and records on disks.

use alloc::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use stormglass_machine::{Kind, NodeId};

/// A message between a worker and an external system.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Message<N, A, R, U> {
    /// Commands the system to execute a tracked action.
    Execute(Execute<N, A>),
    /// Answers with the result of a tracked action.
    Completed {
        /// The id of the action.
        id: N,
        /// Its result.
        result: R,
    },
    /// An untracked action.
    Untracked(U),
}

/// A command to an external system.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Execute<N, A> {
    /// The id of the action.
    pub id: N,
    /// The description of the action.
    pub action: A,
    /// Identifies this transmission. So the system can tell a message that the network has
    /// duplicated from a command that was sent twice, as it could with a stream.
    pub transmission: Transmission,
}

/// Identifies one transmission of a worker.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Transmission {
    /// A random number, drawn at each start of the worker.
    pub start: u64,
    /// Number of transmissions since that start.
    pub nth: u64,
}

impl<N, A: Kind, R: Kind, U> Kind for Message<N, A, R, U> {
    fn kind(&self) -> &'static str {
        match self {
            Message::Execute(execute) => execute.action.kind(),
            Message::Completed { result, .. } => result.kind(),
            Message::Untracked(_) => "Untracked",
        }
    }
}

/// A client's input.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Request<I> {
    /// Identifies the input, so that it is consumed once however often it arrives. Without a
    /// session, it is consumed each time.
    pub session: Option<Session>,
    /// The input.
    pub input: I,
}

/// Identifies an input of a client.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Session {
    /// The client.
    pub client: u64,
    /// The number of the input. Grows with each input of the client, and may skip numbers.
    pub sequence: u64,
}

impl<I> Request<I> {
    /// Creates an input without a session.
    pub fn new(input: I) -> Self {
        Request { session: None, input }
    }

    /// Puts the input into a session.
    #[must_use]
    pub fn in_session(self, client: u64, sequence: u64) -> Self {
        Request { session: Some(Session { client, sequence }), ..self }
    }
}

impl<I: Kind> Kind for Request<I> {
    fn kind(&self) -> &'static str {
        self.input.kind()
    }
}

/// The response to a client.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Response<E> {
    /// The input was consumed, and its outcome is durable.
    Consumed {
        /// The number of the commit.
        number: u64,
        /// The outcome.
        outcome: Outcome<E>,
    },
    /// The queue or the table of sessions is full. The input was not consumed, and will not be.
    Busy,
    /// The client has sent later inputs since.
    Stale,
    /// Another node runs the state machine.
    Elsewhere(NodeId),
}

/// The outcome of an input.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Outcome<E> {
    /// The input was applied.
    Done,
    /// The input was refused, and the state is unchanged.
    Refused(E),
}

/// A timer of a worker or of an external system.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Kind)]
pub enum Timer {
    /// An action is due, or its answer is overdue.
    Actions,
    /// The attempt with this ticket can continue.
    Attempt(u64),
    /// The attempt under way has taken too long.
    Patience,
    /// An external system sends a late answer.
    Answer(u64),
}

/// A durable record.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Record<C, N, L> {
    /// A commit of a worker. Replaces the one before.
    Commit(C),
    /// An id and its entry in the ledger of an external system.
    Entry(N, L),
}

/// Everything that a worker must remember, in one record. So a state is never durable without the
/// knowledge which inputs it has consumed.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Commit<C, E, S> {
    /// The number of the commit, from 1.
    pub number: u64,
    /// The epoch of the worker that made it. Never decreases.
    pub epoch: u64,
    /// The input that was consumed.
    pub cause: C,
    /// The outcome of the input.
    pub outcome: Outcome<E>,
    /// The last input of each client.
    pub sessions: BTreeMap<u64, Last<E>>,
    /// The state.
    pub state: S,
}

/// The input that a commit has consumed.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Cause<I, N, R> {
    /// The input of a client.
    Asked(Request<I>),
    /// The result of an action.
    Completed {
        /// The id of the action.
        id: N,
        /// Its result.
        result: R,
    },
}

/// The last input of a client.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Last<E> {
    /// The number that the client has given it.
    pub sequence: u64,
    /// The number of the commit that has consumed it.
    pub number: u64,
    /// Its outcome.
    pub outcome: Outcome<E>,
}
