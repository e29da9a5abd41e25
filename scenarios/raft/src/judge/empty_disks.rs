//! Checks that a node with an empty disk neither votes nor counts before it may.

use stormglass_machine::NodeId;
use stormglass_raft::{AppendOutcome, Message, ReadIndexResponse};

use crate::findings::Judge;
use crate::group::{Group, Step, quorum};
use crate::host::{Node, RaftMessage};
use crate::observations::Asked;

/// Called before a node asks for its recovery index, which is its response to a leader.
#[cold]
pub fn asks(group: &mut Group, node: NodeId, ticket: u64) {
    let witness = group.of_mut(node);
    witness.heard.answered = true;
    witness.recovery.0 = Some(ticket);
    group.ensure(group.of(node).has_no_vote(), Judge::MessageTruth, "an empty disk", |_| {
        format!("node {node} asks for a recovery index, although its disk has a vote")
    });
}

/// Called before a node gets a read index or a recovery index. The entry at a recovery index must have
/// been committed since the node's start.
pub fn answers(
    group: &mut Group,
    node: NodeId,
    raft: &Node,
    to: NodeId,
    response: &ReadIndexResponse,
) {
    let asker = group.of(to);
    let is_recovery = group.of(node).checks_empty_disk && asker.recovery.0 == Some(response.ticket);
    let Some(index) = response.read_index.filter(|_| is_recovery) else { return };
    let (before, commit) = (asker.committed_at_start, raft.commit_index());
    group.ensure(before < index && index <= commit, Judge::Electorate, "a recovery index", |_| {
        format!(
            "leader {node} gives node {to} the recovery index {index}; it must be above {before}, \
             which was committed at that node's start, and at most the commit index {commit}"
        )
    });
}

/// Called after a step. A leader accepts no change whose quorum needs a node that has no vote and has
/// acknowledged nothing: that node gets back in only by a commit without it.
#[inline]
pub fn stepped(group: &mut Group, step: &Step<'_>) {
    let (node, witness) = (step.node, group.of(step.node));
    if !witness.checks_empty_disk || step.raft.configuration_index() <= step.before.configuration {
        return;
    }
    let request = witness.pending.iter().find(|one| Some(one.id) == step.heard.request);
    if !request.is_some_and(|one| matches!(one.asked, Asked::Change(_))) {
        return;
    }
    let may_vote =
        |voter: NodeId| !group.of(voter).has_no_vote() || witness.matched[voter.index()] > 0;
    let works = quorum(witness.configuration(), may_vote);
    group.ensure(works, Judge::ConfigurationChain, "a quorum that abstains", |_| {
        format!("leader {node} accepts a change whose quorum needs a node with an empty disk")
    });
}

/// Called when a node sends a message, while its disk does not show that it may vote.
#[cold]
pub fn sent(group: &mut Group, node: NodeId, message: &RaftMessage) {
    let has_index = group.of(node).recovery.1.is_some();
    let is_allowed = match message {
        Message::PreVoteRequest(_) | Message::RequestVote(_) => false,
        Message::PreVoteResponse(response) => !response.vote_granted,
        Message::RequestVoteResponse(response) => !response.vote_granted,
        Message::AppendEntriesResponse(one) => has_index || one.outcome == AppendOutcome::Stale,
        Message::InstallSnapshotResponse(_) => has_index,
        _ => true,
    };
    group.ensure(is_allowed, Judge::Electorate, "an empty disk", |_| {
        format!("node {node} has started with an empty disk, and sends {message:?}")
    });
}

/// Called when a node's right to vote becomes durable. Either the group has been new since the
/// node's start, or the node has the entries up to its recovery index.
pub fn votes_again(group: &mut Group, node: NodeId, is_founder: bool) {
    let witness = group.of(node);
    let may_vote = match witness.recovery.1 {
        Some(index) => witness.disk.log.last() >= index.max(witness.committed_at_start),
        None => is_founder && witness.committed_at_start == 0,
    };
    group.tally.recoveries += u64::from(!is_founder && group.tally.disks > 0);
    group.ensure(may_vote, Judge::Electorate, "an empty disk", |group| {
        let witness = group.of(node);
        format!(
            "node {node} has started with an empty disk after the commit of entry {}, and gets a \
             vote with a log up to {}",
            witness.committed_at_start,
            witness.disk.log.last()
        )
    });
}
