//! Quorums of the current configuration.

use stormglass_machine::{NodeId, flawed_by};

use crate::{LogIndex, Peer, Raft, StateMachine};

impl<S: StateMachine> Raft<S> {
    /// True if a quorum of the current configuration satisfies `counts`.
    #[flawed_by(HalfIsMajority, OneMajorityInJoint, RemovedLeaderCounts)]
    pub(crate) fn has_quorum(&self, counts: impl Fn(NodeId) -> bool) -> bool {
        self.configuration().has_quorum(counts)
    }

    /// True if a quorum consists of this node and of followers that satisfy `agrees`.
    pub(crate) fn quorum_agrees(&self, agrees: impl Fn(&Peer<S::Response>) -> bool) -> bool {
        self.has_quorum(|node| node == self.id() || self.leadership.peer(node).is_some_and(&agrees))
    }

    /// The highest index that a quorum has on disk, or the commit index if that is higher.
    pub(crate) fn quorum_index(&self) -> LogIndex {
        let own = |node| (node == self.id()).then_some(self.durable_index);
        let durable = |node| self.leadership.match_index(node).or(own(node)).unwrap_or(0);
        let mut highest = self.commit_index;
        for index in self.configuration().members().map(durable) {
            if index > highest && self.has_quorum(|node| durable(node) >= index) {
                highest = index;
            }
        }
        highest
    }
}
