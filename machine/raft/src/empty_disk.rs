//! Nodes that start with an empty disk.
//!
//! Such a node cannot know whether it is new, or has lost votes and entries that others rely on. So
//! it abstains: it does not vote, start elections or acknowledge entries. For the others it is like
//! a node that is down. It asks them for its *recovery index*, with a random ticket that only fresh
//! responses have, and stops abstaining in one of two ways:
//!
//! * All other initial voters answer in term zero. Then there has been no election, and the group
//!   is new.
//! * A leader appends an entry, commits it without the node, and answers with its index. The node
//!   follows from then on, and votes again once its log has that entry. The entry follows all that
//!   the former disk has helped to commit. And a quorum without the node has it, so that no
//!   candidate can still win with a vote of the former disk.
//!
//! The request is a [`ReadIndexRequest`] of term zero, which no follower sends for a read. The
//! state on disk is a vote for [`ABSTENTION`].

use alloc::sync::Arc;
use alloc::vec::Vec;

use serde::{Deserialize, Serialize};
use stormglass_machine::{NodeId, flawed_by};

use crate::{
    Configuration, Entry, LogIndex, Message, Payload, Peer, Raft, ReadIndexRequest,
    ReadIndexResponse, Role, StateMachine, Step,
};

/// The vote in the records of a node that [abstains](Raft::abstains). No node may have this id.
pub const ABSTENTION: NodeId = NodeId(u32::MAX);

/// The progress of a node that abstains.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Abstention {
    /// The node asks for its recovery index. `new_nodes` have answered in term zero.
    Asking { ticket: u64, new_nodes: Vec<NodeId> },
    /// The node follows a leader, but does not have the entry at `index` yet.
    CatchingUp { index: LogIndex },
}

impl<S: StateMachine> Raft<S> {
    /// Makes it safe to start this node with an empty disk in place of its former one. Call it
    /// before the records are restored.
    ///
    /// Without records, the node [abstains](Raft::abstains) until a leader has brought it up to
    /// date, or until all other initial voters have said that the group is new. So a new group
    /// starts only once all of its initial voters are up. Without this check, a node takes an empty
    /// disk for its first start, and votes at once.
    ///
    /// The check is safe only if all nodes of the group run release 0.1.2 or later.
    #[must_use]
    pub fn with_empty_disk_check(self) -> Raft<S> {
        // Any restored vote replaces this one.
        let voted_for = if self.term == 0 { Some(ABSTENTION) } else { self.voted_for };
        Raft { checks_empty_disk: true, voted_for, ..self }
    }

    /// True if the node was created [`with_empty_disk_check`](Raft::with_empty_disk_check).
    pub fn checks_empty_disk(&self) -> bool {
        self.checks_empty_disk
    }

    /// True if the node has started with an empty disk, and may not vote yet. A restart does not
    /// end this.
    pub fn abstains(&self) -> bool {
        self.abstention.is_some()
    }

    /// False if the group could be stuck in this configuration, since its quorum needs a node that
    /// may abstain. Such a node gets back in only by a commit without it.
    pub(crate) fn can_work_in(&self, configuration: &Configuration) -> bool {
        let votes = |node| node == self.id() || self.leadership.peer(node).is_some_and(Peer::votes);
        !self.checks_empty_disk || configuration.has_quorum(votes)
    }
}

impl<S: StateMachine> Step<'_, '_, S> {
    /// Called at the start of the node.
    pub(crate) fn abstain_if_disk_was_empty(&mut self) {
        if self.voted_for == Some(ABSTENTION) && !self.imitates_first_release() {
            let ticket = self.new_ticket();
            self.abstention = Some(Abstention::Asking { ticket, new_nodes: Vec::new() });
            self.ask_initial_voters();
        }
    }

    /// Asks the initial voters that have not answered yet, while the group may be new.
    pub(crate) fn ask_initial_voters(&mut self) {
        for position in 0..self.options.initial_voters.len() {
            let node = self.options.initial_voters[position];
            if self.may_be_founder() && !self.is_known_to_be_new(node) {
                self.ask_for_recovery_index(node);
            }
        }
        self.vote_if_group_is_new();
    }

    fn may_be_founder(&self) -> bool {
        self.abstains() && self.term == 0 && self.options.initial_voters.contains(&self.id())
    }

    fn is_known_to_be_new(&self, node: NodeId) -> bool {
        node == self.id()
            || matches!(&self.abstention, Some(Abstention::Asking { new_nodes, .. })
                if new_nodes.contains(&node))
    }

    fn vote_if_group_is_new(&mut self) {
        let mut voters = self.options.initial_voters.iter();
        if self.may_be_founder() && voters.all(|node| self.is_known_to_be_new(*node)) {
            self.end_abstention(None);
            self.flush();
        }
    }

    /// Asks a node for the recovery index. Returns false if this node does not need one.
    pub(crate) fn ask_for_recovery_index(&mut self, node: NodeId) -> bool {
        let Some(Abstention::Asking { ticket, .. }) = self.abstention else { return false };
        self.flush_and_send(node, Message::ReadIndexRequest(ReadIndexRequest { term: 0, ticket }));
        true
    }

    /// Handles the response if it is about the recovery index.
    pub(crate) fn recovery_index_response(&mut self, from: NodeId, response: &ReadIndexResponse) {
        let Some(Abstention::Asking { ticket, new_nodes }) = &mut self.abstention else { return };
        if response.ticket != *ticket {
            return;
        }
        if let Some(index) = response.read_index {
            self.abstention = Some(Abstention::CatchingUp { index });
        } else if response.term == 0 && !new_nodes.contains(&from) {
            new_nodes.push(from);
            self.vote_if_group_is_new();
        }
    }

    /// Called when the log is known to be equal to the leader's up to `matched`.
    pub(crate) fn vote_if_caught_up(&mut self, leader: NodeId, matched: LogIndex) {
        if matches!(self.abstention, Some(Abstention::CatchingUp { index }) if matched >= index) {
            self.flush();
            // The former disk may have had a vote in this term.
            self.end_abstention(Some(leader));
        }
    }

    fn end_abstention(&mut self, voted_for: Option<NodeId>) {
        self.abstention = None;
        self.set_ballot(self.term, voted_for);
    }

    /// Answers a node that abstains. A leader answers a follower once its entry is committed: the
    /// follower asks again in response to each heartbeat.
    pub(crate) fn recovery_index_request(&mut self, from: NodeId, ticket: u64) {
        let is_member = self.role == Role::Leader && self.configuration().contains(from);
        let Some(position) = self.leadership.position(from).filter(|_| is_member) else {
            return self.answer_follower(from, ticket, None);
        };
        match self.leadership.peers[position].recovery {
            Some((known, index)) if known == ticket => {
                if index <= self.commit_index {
                    self.answer_follower(from, ticket, Some(index));
                }
            }
            _ => {
                self.forget_former_disk(position);
                let index = self.log.last_index() + 1;
                self.leadership.peers[position].recovery = Some((ticket, index));
                self.append(&Arc::from([Entry { term: self.term, payload: Payload::Noop }]));
            }
        }
    }

    /// Forgets the progress of a follower, and ignores its responses to earlier rounds.
    #[flawed_by(OldDiskCounts)]
    fn forget_former_disk(&mut self, position: usize) {
        self.start_round();
        let (next, round) = (self.log.last_index() + 1, self.leadership.round);
        let peer = &mut self.leadership.peers[position];
        *peer = Peer::new(peer.node, next, peer.heard_at, round);
    }
}
