use alloc::collections::BTreeSet;
use alloc::vec::Vec;

use super::{ConfigError, PeerId, QuorumPolicy};

/// The id of this node, the members, and the quorum.
///
/// As in the original, the list may have duplicates, the node itself need not be in it, and the
/// threshold may be out of reach. [`validate`](Config::validate) finds these mistakes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Config {
    peer_id: PeerId,
    peers: Vec<PeerId>,
    quorum_policy: QuorumPolicy,
}

impl Config {
    /// The configuration of node `peer_id` in a cluster with the members `peers`.
    pub fn new(peer_id: PeerId, peers: Vec<PeerId>, quorum_policy: QuorumPolicy) -> Config {
        Config { peer_id, peers, quorum_policy }
    }

    /// Checks that the members differ and include this node, and that they can reach the quorum.
    ///
    /// # Errors
    ///
    /// The first mistake.
    pub fn validate(&self) -> Result<(), ConfigError> {
        let mut seen = BTreeSet::new();
        if let Some(twice) = self.peers.iter().find(|peer| !seen.insert(**peer)) {
            return Err(ConfigError::DuplicateMember(*twice));
        }
        if !self.is_member(self.peer_id) {
            return Err(ConfigError::NotAMember(self.peer_id));
        }
        match (self.required_count(), self.peer_count()) {
            (0, _) => Err(ConfigError::ZeroQuorum),
            (quorum, members) if quorum > members => {
                Err(ConfigError::UnreachableQuorum { quorum, members })
            }
            _ => Ok(()),
        }
    }

    /// The id of this node.
    pub fn peer_id(&self) -> PeerId {
        self.peer_id
    }

    /// The members, as given.
    pub fn peers(&self) -> &[PeerId] {
        &self.peers
    }

    /// Length of the list of members. Duplicates count.
    pub fn peer_count(&self) -> usize {
        self.peers.len()
    }

    /// Number of ready peers needed.
    pub fn required_count(&self) -> usize {
        self.quorum_policy.threshold()
    }

    /// The rule for a quorum.
    pub fn quorum_policy(&self) -> QuorumPolicy {
        self.quorum_policy
    }

    /// True if `peer_id` is a member.
    pub fn is_member(&self, peer_id: PeerId) -> bool {
        self.peers.contains(&peer_id)
    }
}
