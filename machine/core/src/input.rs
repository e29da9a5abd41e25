use core::fmt;
use core::hash::{Hash, Hasher};

use crate::{Kind, Machine, NodeId, RequestId};

/// An event that a machine has to handle.
///
/// ```
/// # use std::time::Duration;
/// # use stormglass_machine::{Env, Input, Machine};
/// fn echo<M>(input: Input<M>, env: &mut Env<'_, M>)
/// where
///     M: Machine<Request = String, Response = String, Timer = ()>,
/// {
///     match input {
///         Input::Start | Input::Timer(()) => env.set_timer((), Duration::from_secs(1)),
///         Input::Message { from, message } => env.send(from, message),
///         Input::Request { id, request } => env.respond(id, request),
///     }
/// }
/// ```
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(bound(
        serialize = "M::Message: serde::Serialize, M::Timer: serde::Serialize, \
                     M::Request: serde::Serialize",
        deserialize = "M::Message: serde::Deserialize<'de>, M::Timer: serde::Deserialize<'de>, \
                       M::Request: serde::Deserialize<'de>"
    ))
)]
pub enum Input<M: Machine> {
    /// The process has started or restarted, and all durable records are restored.
    Start,
    /// A message has arrived.
    Message {
        /// The sender.
        from: NodeId,
        /// The message.
        message: M::Message,
    },
    /// A timer has fired. It is no longer set.
    Timer(M::Timer),
    /// A client or an operator has sent a request.
    Request {
        /// Identifies the request. The response must repeat it.
        id: RequestId,
        /// The request.
        request: M::Request,
    },
}

impl<M: Machine> Kind for Input<M> {
    /// `"Start"`, or the kind of the message, timer or request.
    fn kind(&self) -> &'static str {
        match self {
            Input::Start => "Start",
            Input::Message { message, .. } => message.kind(),
            Input::Timer(timer) => timer.kind(),
            Input::Request { request, .. } => request.kind(),
        }
    }
}

// Derived impls would require `M: Clone` and `M: Hash` instead of bounds on the associated types.

impl<M: Machine> Clone for Input<M> {
    fn clone(&self) -> Self {
        match self {
            Input::Start => Input::Start,
            Input::Message { from, message } => {
                Input::Message { from: *from, message: message.clone() }
            }
            Input::Timer(timer) => Input::Timer(*timer),
            Input::Request { id, request } => Input::Request { id: *id, request: request.clone() },
        }
    }
}

impl<M: Machine> Hash for Input<M> {
    #[inline]
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        // Hashes the variant and the node as one number.
        match self {
            Input::Start => hasher.write_u64(0),
            Input::Message { from, message } => {
                hasher.write_u64(1 | u64::from(from.0) << 32);
                message.hash(hasher);
            }
            Input::Timer(timer) => {
                hasher.write_u64(2);
                timer.hash(hasher);
            }
            Input::Request { id, request } => {
                hasher.write_u64(3);
                id.hash(hasher);
                request.hash(hasher);
            }
        }
    }
}

impl<M: Machine> fmt::Debug for Input<M> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Input::Start => formatter.write_str("Start"),
            Input::Message { from, message } => {
                write!(formatter, "Message from {from}: {message:?}")
            }
            Input::Timer(timer) => write!(formatter, "Timer {timer:?}"),
            Input::Request { id, request } => {
                write!(formatter, "Request {}: {request:?}", id.0)
            }
        }
    }
}
