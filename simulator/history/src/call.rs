//! One call of one client: operation, times, and outcome.

use std::fmt;

/// Identifies a client. A client has at most one open call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ClientId(pub u32);

impl fmt::Display for ClientId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "client {}", self.0)
    }
}

/// Index of a call in its history. Calls are numbered in the order of their invocations.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct CallId(pub u32);

impl CallId {
    /// The index as a `usize`.
    pub fn index(self) -> usize {
        self.0 as usize
    }
}

impl fmt::Display for CallId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "#{}", self.0)
    }
}

/// Position of an event in its history.
///
/// Only the order of events counts: the event with the smaller number happened first, even if both
/// have the same time. Times are for display.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Moment {
    /// Number of the event in its history, from zero, without gaps.
    pub event: u32,
    /// Nanoseconds since the history began.
    pub nanoseconds: u64,
}

/// The outcome of a call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome<R> {
    /// The call took effect exactly once, between its invocation and its completion.
    Completed {
        /// Time at which the client received the result.
        at: Moment,
        /// The result.
        result: R,
    },
    /// The call did not take effect, and never will.
    Failed {
        /// Time at which the client learned of the failure.
        at: Moment,
    },
    /// The client got no answer. The call took effect at some time after its invocation (perhaps
    /// long after the client gave up, perhaps after the end of the history), or never.
    Unknown {
        /// Time at which the client gave up, or `None` if it still waited when the history ended.
        at: Option<Moment>,
    },
}

/// An operation that a client invoked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call<O, R> {
    /// The calling client.
    pub client: ClientId,
    /// The invoked operation.
    pub operation: O,
    /// Time of the invocation.
    pub invoked: Moment,
    /// The outcome of the call.
    pub outcome: Outcome<R>,
}

impl<O, R> Call<O, R> {
    /// Time and result of the completion, if the call completed.
    pub fn completion(&self) -> Option<(Moment, &R)> {
        match &self.outcome {
            Outcome::Completed { at, result } => Some((*at, result)),
            Outcome::Failed { .. } | Outcome::Unknown { .. } => None,
        }
    }

    /// The result, if the call completed.
    pub fn result(&self) -> Option<&R> {
        self.completion().map(|(_, result)| result)
    }

    /// Returns true unless the call failed.
    pub fn may_have_happened(&self) -> bool {
        !matches!(self.outcome, Outcome::Failed { .. })
    }

    /// Returns true if this call completed before the other was invoked. A call of unknown outcome
    /// precedes none.
    pub fn precedes(&self, other: &Call<O, R>) -> bool {
        self.completion().is_some_and(|(at, _)| at.event < other.invoked.event)
    }
}
