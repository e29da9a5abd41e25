use alloc::boxed::Box;
use alloc::sync::Arc;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use stormglass_machine::Kind;

use super::record::{Identity, NodeRecord, SignedRecord};

/// Summary of the members that a node knows.
pub type Digest = Vec<DigestEntry>;

/// The records that another node lacks.
pub type Delta = Vec<DeltaEntry>;

/// Summary of one life of a member.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct DigestEntry {
    /// The member and its life.
    pub identity: Identity,
    /// The last known heartbeat.
    pub heartbeat: u64,
    /// The version of its record.
    pub version: u64,
}

/// Record of one life of a member.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct DeltaEntry {
    /// The last known heartbeat.
    pub heartbeat: u64,
    /// Its record.
    pub record: Arc<SignedRecord>,
}

/// A gossip message.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum MembershipMessage {
    /// Starts an exchange.
    Syn {
        /// The name of the sender's cluster.
        cluster: Arc<str>,
        /// Summary of the members that the sender knows.
        digest: Digest,
    },
    /// Answers with the records that the first node lacks, and a summary in return.
    SynAck {
        /// Summary of the members that the sender knows.
        digest: Digest,
        /// The records that the receiver lacks.
        delta: Delta,
    },
    /// Ends the exchange with the records that the second node lacks.
    Ack {
        /// The records that the receiver lacks.
        delta: Delta,
    },
    /// Refuses an exchange between two clusters.
    BadCluster,
}

impl Kind for MembershipMessage {
    #[inline]
    fn kind(&self) -> &'static str {
        match self {
            MembershipMessage::Syn { .. } => "Syn",
            MembershipMessage::SynAck { .. } => "SynAck",
            MembershipMessage::Ack { .. } => "Ack",
            MembershipMessage::BadCluster => "BadCluster",
        }
    }

    fn plane(&self) -> &'static str {
        "gossip"
    }
}

/// A request to a node.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize, Kind)]
pub enum MembershipRequest {
    /// Lists the live members.
    View,
    /// Replaces the node's own record.
    Publish(Box<NodeRecord>),
}

/// The response to a request.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum MembershipResponse {
    /// The records of the live members, in order.
    View(Vec<Arc<SignedRecord>>),
    /// The record was replaced.
    Published {
        /// Its version in this life.
        version: u64,
    },
    /// The record is about another member.
    NotYours,
}

/// The timer of the membership plane.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize, Kind,
)]
pub enum MembershipTimer {
    /// Starts a round of gossip.
    Gossip,
}

/// The durable record: the start of a life.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct MembershipRecord {
    /// Number of the life.
    pub incarnation: u64,
}
