use alloc::collections::BTreeSet;
use alloc::string::String;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use stormglass_machine::NodeId;

use crate::attestation::{Signature, Signer};
use crate::json;
use crate::member::MemberId;
use crate::roles::NodeRole;

/// One life of a member.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Identity {
    /// The member.
    pub member: MemberId,
    /// Number of the life; it grows with each start of the process.
    pub incarnation: u64,
}

/// A member's description of itself.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct NodeRecord {
    /// The member.
    pub node_id: MemberId,
    /// Its node on the gossip plane.
    pub gossip_addr: NodeId,
    /// Its node on the consensus plane, if it takes part.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub raft_addr: Option<NodeId>,
    /// Its roles.
    pub roles: BTreeSet<NodeRole>,
    /// Its resources.
    pub capacity: Capacity,
    /// The version of Kubernetes that it runs.
    pub k8s_version: String,
    /// Its zone, if known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub zone: Option<String>,
    /// Its rack, if known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rack: Option<String>,
    /// The 99th percentile of its latency in milliseconds, if measured.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub p99_ms: Option<u32>,
}

/// The resources of a member.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Capacity {
    /// Processors, with a unit.
    pub cpu: String,
    /// Memory, with a unit.
    pub memory: String,
    /// Storage, with a unit.
    pub storage: String,
    /// Number of pods.
    pub pods: u32,
}

/// A record signed by the member that it describes.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct SignedRecord {
    /// The life in which the member signed it.
    pub incarnation: u64,
    /// Number of the record in this life, from 1.
    pub version: u64,
    /// The record.
    pub record: NodeRecord,
    /// Its signature.
    pub signature: Signature,
}

/// The signed bytes. They include the cluster and the version, so that a record cannot be replayed
/// in another cluster or as a later one.
#[derive(Serialize)]
struct Payload<'a> {
    cluster: &'a str,
    incarnation: u64,
    version: u64,
    record: &'a NodeRecord,
}

impl SignedRecord {
    /// Signs a record.
    pub fn sign(
        cluster: &str,
        incarnation: u64,
        version: u64,
        record: NodeRecord,
        signer: &Signer,
    ) -> SignedRecord {
        let signature = signer.sign(&payload(cluster, incarnation, version, &record));
        SignedRecord { incarnation, version, record, signature }
    }

    /// The member and the life that the record names.
    pub fn identity(&self) -> Identity {
        Identity { member: self.record.node_id, incarnation: self.incarnation }
    }

    /// True if the member that it describes has signed it for this cluster.
    pub fn is_genuine(&self, cluster: &str) -> bool {
        let payload = payload(cluster, self.incarnation, self.version, &self.record);
        self.signature.is_by(self.record.node_id, &payload)
    }
}

fn payload(cluster: &str, incarnation: u64, version: u64, record: &NodeRecord) -> Vec<u8> {
    json::to_vec(&Payload { cluster, incarnation, version, record })
}
