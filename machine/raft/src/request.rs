//! Requests of clients and operators, and the responses.

use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use stormglass_machine::{Kind, NodeId};

use crate::{ClientId, LogIndex, Stamp};

/// A request to a node.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize, Kind)]
pub enum Request<C, Q> {
    /// Applies a command.
    ClientCommand {
        /// The command.
        command: C,
        /// Identifies the command within the client's session. With it, a repeated command is
        /// applied only once.
        session: Option<Stamp>,
    },
    /// Opens a session. The request may be repeated.
    Register {
        /// [`ClientId::NEW`], or a unique id that the client has chosen. Such an id must not arrive again after its
        /// session has expired, not even in a delayed copy: a repeated command would be applied twice.
        client: ClientId,
    },
    /// Queries the state machine. The result includes the effects of all commands and reads that
    /// were answered before this request.
    Read(Q),
    /// Changes the membership.
    ConfigChange(ConfigurationChange),
    /// Transfers the leadership.
    TransferLeadership {
        /// The new leader; `None` selects the voter with the longest log.
        to: Option<NodeId>,
    },
}

/// A membership change.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum ConfigurationChange {
    /// Adds a node: first as a learner, then as a voter once it has caught up.
    AddServer(NodeId),
    /// Adds a node without a vote, or takes the vote from a voter.
    AddLearner(NodeId),
    /// Removes a voter or learner.
    RemoveServer(NodeId),
    /// Replaces all voters at once by joint consensus. New voters should be learners first:
    /// otherwise the group commits nothing until they have caught up.
    ReplaceVoters(Vec<NodeId>),
}

/// A response of a node.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum Response<R> {
    /// The command was applied.
    Applied {
        /// Index of the command. For a repeated command, the index at which it was applied.
        index: LogIndex,
        /// Response of the state machine when it applied the command.
        response: R,
    },
    /// The result of a query.
    Read {
        /// Last index that the result includes.
        index: LogIndex,
        /// Response of the state machine.
        response: R,
    },
    /// The session is open.
    Registered {
        /// Index of the registration, for [`ClientId::registered_at`].
        index: LogIndex,
    },
    /// The membership change is complete.
    ConfigChanged {
        /// Index of the new configuration.
        index: LogIndex,
    },
    /// The node has stepped down because of a later term.
    LeadershipTransferred,
    /// The command or registration was refused.
    CommandRefused(ClientError),
    /// The read was refused.
    ReadRefused(ReadError),
    /// The membership change was refused.
    ConfigRefused(ConfigError),
    /// The leadership transfer has failed.
    TransferRefused(TransferError),
}

/// The reason why a command was not applied.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum ClientError {
    /// This node is not the leader. It has appended nothing.
    NotLeader {
        /// The leader, if known.
        leader_hint: Option<NodeId>,
    },
    /// The node has lost its leadership after appending the command, which may still be applied. In
    /// a session it is safe to repeat the command.
    OutcomeUnknown {
        /// The new leader, if known.
        leader_hint: Option<NodeId>,
    },
    /// There are too many uncommitted entries, the oldest of them has waited for two election
    /// timeouts, the leader is too busy for its heartbeats, or the command is too large. Nothing was
    /// appended.
    Overloaded,
    /// The leadership is being transferred, or the leader is being removed. Nothing was appended.
    TransferInProgress,
    /// The session does not exist, or has expired. This attempt applied nothing, but an earlier
    /// attempt of the same command may have.
    SessionExpired,
    /// The client has already acknowledged the response to this command. Nothing was applied.
    SequenceStale,
    /// The client has too many unacknowledged commands. Nothing was applied.
    SequenceTooFarAhead,
}

/// The reason why a read was refused.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum ReadError {
    /// This node is not the leader, or could not confirm that it still is.
    NotLeader {
        /// The leader, if known.
        leader_hint: Option<NodeId>,
    },
}

/// The reason why a membership change was refused.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum ConfigError {
    /// This node is not the leader. It has appended nothing.
    NotLeader {
        /// The leader, if known.
        leader_hint: Option<NodeId>,
    },
    /// The node has lost its leadership before the change was complete. The change may still
    /// happen.
    OutcomeUnknown {
        /// The new leader, if known.
        leader_hint: Option<NodeId>,
    },
    /// Another change is not committed yet, or the leadership is being transferred.
    ConfigChangeInProgress,
    /// The leader has not committed an entry of its term yet. Or it
    /// [checks empty disks](crate::Raft::with_empty_disk_check), and does not know yet that a quorum
    /// of the new configuration can vote.
    LeaderNotReady,
    /// The node already has the requested role, or the voters are already the requested ones.
    NodeAlreadyExists,
    /// The node is not a member.
    NodeNotFound,
    /// No voter would remain.
    CannotRemoveLastNode,
    /// A later change has replaced this one.
    Superseded,
}

/// The reason why a leadership transfer has failed.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum TransferError {
    /// This node is not the leader.
    NotLeader {
        /// The leader, if known.
        leader_hint: Option<NodeId>,
    },
    /// Another transfer is in progress.
    TransferInProgress,
    /// The target is not a voter, or is this node itself.
    NoSuchVoter,
    /// The target did not take over in time. This node continues to lead, unless the target gets
    /// the request late and still has all entries.
    TimedOut,
}
