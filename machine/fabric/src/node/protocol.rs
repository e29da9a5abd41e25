//! Messages, timers, requests, responses and durable records of a node.

use alloc::boxed::Box;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use stormglass_machine::Kind;
use stormglass_raft as raft;

use crate::attestation::{LedgerRecord, Seal, Signature};
use crate::content::{
    ContentMessage, ContentRecord, ContentRequest, ContentResponse, ContentTimer,
};
use crate::member::MemberId;
use crate::membership::{
    MembershipMessage, MembershipRecord, MembershipRequest, MembershipResponse, MembershipTimer,
};
use crate::placement::Unplaceable;
use crate::roles::{Command, Proposal, RoleQuery, RoleResponse, WorkloadId};

/// A message between nodes.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum FabricMessage {
    /// Of the membership plane.
    Membership(MembershipMessage),
    /// Of the content plane.
    Content(ContentMessage),
    /// The last seal of the sender's chain.
    Sealed(Box<Seal>),
    /// Of the consensus.
    Consensus(raft::Message<Proposal, RoleResponse>),
}

impl Kind for FabricMessage {
    #[inline]
    fn kind(&self) -> &'static str {
        match self {
            FabricMessage::Membership(message) => message.kind(),
            FabricMessage::Content(message) => message.kind(),
            FabricMessage::Sealed(_) => "Sealed",
            FabricMessage::Consensus(message) => message.kind(),
        }
    }

    fn plane(&self) -> &'static str {
        match self {
            FabricMessage::Consensus(_) => "consensus",
            _ => "gossip",
        }
    }
}

/// A timer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum FabricTimer {
    /// Of the membership plane.
    Membership(MembershipTimer),
    /// Of the content plane.
    Content(ContentTimer),
    /// Of the consensus.
    Consensus(raft::Timer),
    /// Starts the next reconciliation.
    Reconcile,
    /// Starts the next seal.
    Seal,
}

impl Kind for FabricTimer {
    #[inline]
    fn kind(&self) -> &'static str {
        match self {
            FabricTimer::Membership(timer) => timer.kind(),
            FabricTimer::Content(timer) => timer.kind(),
            FabricTimer::Consensus(timer) => timer.kind(),
            FabricTimer::Reconcile => "Reconcile",
            FabricTimer::Seal => "Seal",
        }
    }
}

/// A request to a node.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum FabricRequest {
    /// Changes the shape.
    Propose(Command),
    /// Reads from the shape as it is at the time of the request.
    Read(RoleQuery),
    /// To the membership plane.
    Membership(MembershipRequest),
    /// To the content plane.
    Content(ContentRequest),
    /// Lists the workloads that cannot be placed, for an operator to act on. Only the leader knows.
    Unplaceable,
    /// Adds the signature of an operator to a seal.
    Countersign {
        /// Number of the seal, from 0.
        seal: usize,
        /// The operator.
        operator: MemberId,
        /// The signature.
        signature: Signature,
    },
}

impl Kind for FabricRequest {
    fn kind(&self) -> &'static str {
        match self {
            FabricRequest::Propose(_) => "Propose",
            FabricRequest::Read(_) => "Read",
            FabricRequest::Membership(request) => request.kind(),
            FabricRequest::Content(request) => request.kind(),
            FabricRequest::Unplaceable => "Unplaceable",
            FabricRequest::Countersign { .. } => "Countersign",
        }
    }
}

/// The response to a request.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum FabricResponse {
    /// Of the consensus.
    Consensus(raft::Response<RoleResponse>),
    /// Of the membership plane.
    Membership(MembershipResponse),
    /// Of the content plane.
    Content(ContentResponse),
    /// The workloads that the last attempt could not place, with the reasons.
    Unplaceable(Vec<(WorkloadId, Unplaceable)>),
    /// The seal has the signature.
    Countersigned,
    /// There is no such seal, or the signature is not an operator's.
    NotCountersigned,
}

/// A durable record.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum FabricRecord {
    /// Of the membership plane.
    Membership(MembershipRecord),
    /// Of the content plane.
    Content(ContentRecord),
    /// Of the chain.
    Ledger(LedgerRecord),
    /// Of the consensus.
    Consensus(raft::Record<Proposal, RoleResponse>),
    /// The whole state; replaces all earlier records.
    Image(FabricImage),
}

/// The whole durable state of a node.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct FabricImage {
    /// The incarnation of the member.
    pub membership: MembershipRecord,
    /// The blobs.
    pub content: Vec<ContentRecord>,
    /// The chain and its seals.
    pub ledger: Vec<LedgerRecord>,
    /// The state of the consensus.
    pub consensus: raft::Image<Proposal, RoleResponse>,
}
