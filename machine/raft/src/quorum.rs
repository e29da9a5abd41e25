//! Quorums of the current configuration.

use stormglass_machine::{NodeId, flawed_by};

use crate::{LogIndex, Peer, Raft, StateMachine};

impl<S: StateMachine> Raft<S> {
    /// True if a quorum of the current configuration satisfies `counts`.
    pub(crate) fn has_quorum(&self, counts: impl Fn(NodeId) -> bool) -> bool {
        self.has_majorities(|voters| voters.iter().filter(|node| counts(**node)).count())
    }

    /// True if `count` gives a majority of each set of voters.
    #[flawed_by(HalfIsMajority, OneMajorityInJoint, RemovedLeaderCounts)]
    fn has_majorities(&self, count: impl Fn(&[NodeId]) -> usize) -> bool {
        self.configuration().has_majorities(count)
    }

    /// True if a quorum consists of this node and of followers that satisfy `agrees`.
    pub(crate) fn quorum_agrees(&self, agrees: impl Fn(&Peer<S::Response>) -> bool) -> bool {
        self.is_quorum(true, agrees)
    }

    /// True if the followers that satisfy `agrees` are a quorum, with or without this node.
    fn is_quorum(&self, with_self: bool, agrees: impl Fn(&Peer<S::Response>) -> bool) -> bool {
        self.has_majorities(|voters| {
            let counts = |peer: &&Peer<_>| agrees(peer) && voters.contains(&peer.node);
            let followers = self.leadership.peers.iter().filter(counts).count();
            followers + usize::from(with_self && voters.contains(&self.id()))
        })
    }

    /// The highest index that a quorum has on disk, or the commit index if that is higher.
    pub(crate) fn quorum_index(&self) -> LogIndex {
        let mut highest = self.commit_index;
        while self.is_quorum(self.durable_index > highest, |peer| peer.match_index > highest)
            && let Some(next) = self.next_durable_index(highest)
        {
            highest = next;
        }
        highest
    }

    /// The lowest index above `index` at which the durable log of a member ends.
    fn next_durable_index(&self, index: LogIndex) -> Option<LogIndex> {
        let configuration = self.configuration();
        let followers = self.leadership.peers.iter().map(|peer| (peer.node, peer.match_index));
        let all = followers.chain([(self.id(), self.durable_index)]);
        let ahead = all.filter(|(node, end)| *end > index && configuration.contains(*node));
        ahead.map(|(_, end)| end).min()
    }
}
