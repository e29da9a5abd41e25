//! The events that wait in the queue.

use stormglass_machine::{Machine, NodeId};

/// An event in the queue.
pub(crate) enum QueuedEvent<M: Machine> {
    Start {
        node: NodeId,
        boot: u32,
    },
    Message {
        from: NodeId,
        to: NodeId,
        message: M::Message,
    },
    /// A message from a node to itself arrives.
    ToItself {
        node: NodeId,
        boot: u32,
    },
    Timer {
        node: NodeId,
        token: u32,
    },
    /// A request is made or an episode begins.
    Planned(usize),
    /// The nth request of the steady load is made.
    Load {
        nth: u32,
    },
    ImpairmentEnds(usize),
    BadDiskEnds(usize),
    PauseEnds {
        node: NodeId,
        plan: usize,
    },
    Flushed {
        node: NodeId,
        boot: u32,
    },
    /// The request of a client arrives, for the operation at this position of the plan.
    Ask {
        position: u32,
        attempt: u32,
        node: NodeId,
    },
    /// An answer arrives at a client.
    Answer {
        slot: u32,
    },
    /// The pause or the timeout of a client ends.
    Wake {
        position: u32,
        attempt: u32,
    },
    /// The former place of a request that a seed has moved to an earlier time.
    Moved,
    /// A seed decides the length of its long outage.
    Lengthen,
    /// A [paced request](crate::internal::Pacing::paced_request) may be due.
    PacedRequest,
    Heal,
    End,
    /// A client repeats a request that must succeed. Without a client, a delayed last request may begin.
    FollowUp(Option<u32>),
    /// A machine may ask for faults without an input.
    Idle {
        node: NodeId,
        boot: u32,
    },
}

impl<M: Machine> QueuedEvent<M> {
    /// True for what machines have caused themselves, and for the end.
    pub(crate) fn is_of_machine(&self) -> bool {
        matches!(
            self,
            QueuedEvent::Message { .. }
                | QueuedEvent::ToItself { .. }
                | QueuedEvent::Timer { .. }
                | QueuedEvent::Flushed { .. }
                | QueuedEvent::End
        )
    }
}

impl<M: Machine> Clone for QueuedEvent<M> {
    fn clone(&self) -> Self {
        match *self {
            QueuedEvent::Message { from, to, ref message } => {
                QueuedEvent::Message { from, to, message: message.clone() }
            }
            QueuedEvent::ToItself { node, boot } => QueuedEvent::ToItself { node, boot },
            QueuedEvent::Start { node, boot } => QueuedEvent::Start { node, boot },
            QueuedEvent::Timer { node, token } => QueuedEvent::Timer { node, token },
            QueuedEvent::Planned(position) => QueuedEvent::Planned(position),
            QueuedEvent::ImpairmentEnds(position) => QueuedEvent::ImpairmentEnds(position),
            QueuedEvent::BadDiskEnds(position) => QueuedEvent::BadDiskEnds(position),
            QueuedEvent::PauseEnds { node, plan } => QueuedEvent::PauseEnds { node, plan },
            QueuedEvent::Flushed { node, boot } => QueuedEvent::Flushed { node, boot },
            QueuedEvent::Ask { position, attempt, node } => {
                QueuedEvent::Ask { position, attempt, node }
            }
            QueuedEvent::Answer { slot } => QueuedEvent::Answer { slot },
            QueuedEvent::Wake { position, attempt } => QueuedEvent::Wake { position, attempt },
            QueuedEvent::Load { nth } => QueuedEvent::Load { nth },
            QueuedEvent::FollowUp(client) => QueuedEvent::FollowUp(client),
            QueuedEvent::Idle { node, boot } => QueuedEvent::Idle { node, boot },
            QueuedEvent::Moved => QueuedEvent::Moved,
            QueuedEvent::Lengthen => QueuedEvent::Lengthen,
            QueuedEvent::PacedRequest => QueuedEvent::PacedRequest,
            QueuedEvent::Heal => QueuedEvent::Heal,
            QueuedEvent::End => QueuedEvent::End,
        }
    }
}
