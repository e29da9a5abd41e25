//! The members, the same in all scenarios. They sign with stand-in keys, since real signatures
//! would dominate the cost of a run.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use stormglass_fabric::MemberId;
use stormglass_fabric::attestation::Signer;
use stormglass_fabric::membership::{Capacity, NodeRecord};
use stormglass_machine::NodeId;

/// Size of the largest cluster.
const MOST: u32 = 8;

static ALL: LazyLock<Vec<(Signer, MemberId)>> = LazyLock::new(|| {
    (0..MOST).map(Signer::stand_in).map(|signer| (signer.clone(), signer.id())).collect()
});

/// The key of the member on a node.
pub fn signer(node: NodeId) -> Signer {
    ALL[node.index()].0.clone()
}

/// The member on a node.
pub fn member(node: NodeId) -> MemberId {
    ALL[node.index()].1
}

/// The record of the member on a node, with this number of slots and without a location.
pub fn plain_record(node: NodeId, pods: u32) -> NodeRecord {
    NodeRecord {
        node_id: member(node),
        gossip_addr: node,
        raft_addr: None,
        roles: BTreeSet::new(),
        capacity: Capacity { pods, ..Capacity::default() },
        k8s_version: "1.34".to_owned(),
        zone: None,
        rack: None,
        p99_ms: None,
    }
}

/// The node of a member.
pub fn node_of(member: MemberId) -> Option<NodeId> {
    ALL.iter().position(|(_, id)| *id == member).map(|index| NodeId(index as u32))
}

/// Names a member by its node.
pub fn name(member: MemberId) -> String {
    node_of(member).map_or_else(|| format!("member {member:?}"), |node| format!("node {node}"))
}

/// The numbers of the members' nodes.
pub fn numbers<'a>(members: impl IntoIterator<Item = &'a MemberId>) -> Vec<u32> {
    members.into_iter().filter_map(|member| Some(node_of(*member)?.0)).collect()
}
