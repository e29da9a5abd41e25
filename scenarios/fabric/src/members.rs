//! The members, the same in all scenarios. They sign with stand-in keys, since real signatures
//! would dominate the cost of a run.

use std::sync::OnceLock;

use stormglass_fabric::MemberId;
use stormglass_fabric::attestation::Signer;
use stormglass_machine::NodeId;

/// Size of the largest cluster.
const MOST: u32 = 8;

fn all() -> &'static [(Signer, MemberId)] {
    static ALL: OnceLock<Vec<(Signer, MemberId)>> = OnceLock::new();
    ALL.get_or_init(|| {
        let made = (0..MOST).map(|node| {
            let signer = Signer::stand_in(node);
            let id = signer.id();
            (signer, id)
        });
        made.collect()
    })
}

/// The key of the member on a node.
pub fn signer(node: NodeId) -> Signer {
    all()[node.index()].0.clone()
}

/// The member on a node.
pub fn member(node: NodeId) -> MemberId {
    all()[node.index()].1
}

/// The node of a member.
pub fn node_of(member: MemberId) -> Option<NodeId> {
    all().iter().position(|(_, id)| *id == member).map(|index| NodeId(index as u32))
}

/// Names a member by its node.
pub fn name(member: MemberId) -> String {
    node_of(member).map_or_else(|| format!("member {member:?}"), |node| format!("node {node}"))
}

/// The numbers of the members' nodes.
pub fn numbers<'a>(members: impl IntoIterator<Item = &'a MemberId>) -> Vec<u32> {
    members.into_iter().filter_map(|member| Some(node_of(*member)?.0)).collect()
}
