use core::fmt;
use core::hash::{Hash, Hasher};
use core::time::Duration;

use crate::{Machine, NodeId, RequestId};

/// An action that a machine requests. See [Order of effects](crate#order-of-effects).
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(bound(
        serialize = "M::Message: serde::Serialize, M::Timer: serde::Serialize, \
                     M::Record: serde::Serialize, M::Response: serde::Serialize",
        deserialize = "M::Message: serde::Deserialize<'de>, M::Timer: serde::Deserialize<'de>, \
                       M::Record: serde::Deserialize<'de>, M::Response: serde::Deserialize<'de>"
    ))
)]
pub enum Effect<M: Machine> {
    /// Sends a message. It may be lost, delayed, duplicated and reordered.
    Send {
        /// The receiver.
        to: NodeId,
        /// The message.
        message: M::Message,
    },
    /// Sets a timer. Moves it if it is already set.
    SetTimer {
        /// The timer.
        timer: M::Timer,
        /// Time until it fires, on the node's monotonic clock.
        after: Duration,
    },
    /// Cancels a timer. Has no effect if it is not set.
    CancelTimer {
        /// The timer.
        timer: M::Timer,
    },
    /// Writes a record without waiting for the disk.
    Write(M::Record),
    /// Writes a record that atomically replaces all earlier ones as soon as it is durable. Does not
    /// wait for the disk.
    Checkpoint(M::Record),
    /// Waits until all records are durable.
    Flush,
    /// Responds to a request.
    Respond {
        /// The id of the request.
        id: RequestId,
        /// The response.
        response: M::Response,
    },
}

impl<M: Machine> Clone for Effect<M> {
    fn clone(&self) -> Self {
        match self {
            Effect::Send { to, message } => Effect::Send { to: *to, message: message.clone() },
            Effect::SetTimer { timer, after } => Effect::SetTimer { timer: *timer, after: *after },
            Effect::CancelTimer { timer } => Effect::CancelTimer { timer: *timer },
            Effect::Write(record) => Effect::Write(record.clone()),
            Effect::Checkpoint(record) => Effect::Checkpoint(record.clone()),
            Effect::Flush => Effect::Flush,
            Effect::Respond { id, response } => {
                Effect::Respond { id: *id, response: response.clone() }
            }
        }
    }
}

impl<M: Machine> Hash for Effect<M> {
    #[inline(always)]
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        // Hashes the variant and the node as one number.
        match self {
            Effect::Send { to, message } => {
                hasher.write_u64(u64::from(to.0) << 32);
                message.hash(hasher);
            }
            Effect::SetTimer { timer, after } => {
                hasher.write_u64(1);
                timer.hash(hasher);
                after.hash(hasher);
            }
            Effect::CancelTimer { timer } => {
                hasher.write_u64(2);
                timer.hash(hasher);
            }
            Effect::Write(record) => {
                hasher.write_u64(3);
                record.hash(hasher);
            }
            Effect::Checkpoint(record) => {
                hasher.write_u64(4);
                record.hash(hasher);
            }
            Effect::Flush => hasher.write_u64(5),
            Effect::Respond { id, response } => {
                hasher.write_u64(6);
                id.hash(hasher);
                response.hash(hasher);
            }
        }
    }
}

impl<M: Machine> fmt::Debug for Effect<M> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Effect::Send { to, message } => write!(formatter, "Send to {to}: {message:?}"),
            Effect::SetTimer { timer, after } => {
                write!(formatter, "SetTimer {timer:?} after {after:?}")
            }
            Effect::CancelTimer { timer } => write!(formatter, "CancelTimer {timer:?}"),
            Effect::Write(record) => write!(formatter, "Write {record:?}"),
            Effect::Checkpoint(record) => write!(formatter, "Checkpoint {record:?}"),
            Effect::Flush => formatter.write_str("Flush"),
            Effect::Respond { id, response } => {
                write!(formatter, "Respond {}: {response:?}", id.0)
            }
        }
    }
}
