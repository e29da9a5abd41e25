//! Members, keys and records for tests.

use stormglass_fabric::MemberId;
use stormglass_fabric::attestation::Signer;
use stormglass_fabric::membership::{Capacity, NodeRecord};
use stormglass_machine::NodeId;

/// The member with this number, for which no key is known.
pub fn member(n: u8) -> MemberId {
    MemberId([n; 32])
}

pub fn members(all: impl IntoIterator<Item = u8>) -> Vec<MemberId> {
    all.into_iter().map(member).collect()
}

/// The key with this number.
pub fn signer(n: u8) -> Signer {
    Signer::from_seed([n; 32])
}

/// The key of a node.
pub fn key(node: usize) -> Signer {
    signer(node as u8 + 1)
}

/// The address of a node.
pub fn address(node: usize) -> NodeId {
    NodeId(node as u32)
}

/// The member on a node.
pub fn id(node: usize) -> MemberId {
    key(node).id()
}

/// The record of a node without roles, zone or consensus.
pub fn record(node: usize) -> NodeRecord {
    NodeRecord {
        node_id: id(node),
        gossip_addr: address(node),
        raft_addr: None,
        roles: Default::default(),
        capacity: Capacity { pods: 8, ..Capacity::default() },
        k8s_version: "1.34".into(),
        zone: None,
        rack: None,
        p99_ms: None,
    }
}

/// Parses hex digits.
pub fn bytes<const N: usize>(digits: &str) -> [u8; N] {
    assert_eq!(digits.len(), 2 * N);
    let byte = |at| u8::from_str_radix(&digits[2 * at..2 * at + 2], 16).expect("these are digits");
    std::array::from_fn(byte)
}
