//! Checks that a node starts an election if and only if it has a reason.

use stormglass_machine::{NodeId, Time};
use stormglass_raft::{LogIndex, RequestVote, Role, Timer};

use crate::findings::Judge;
use crate::group::{Group, Step, quorum};
use crate::host::Node;
use crate::limits::longest_timeout;
use crate::witness::Witness;

/// True if the node is a voter, or if the entry that takes its vote may still be overwritten.
fn is_eligible(witness: &Witness, node: NodeId, commit: LogIndex) -> bool {
    let (index, newest) = witness.configurations.newest();
    newest.is_voter(node)
        || *index > commit && witness.configurations.at(index - 1).1.is_voter(node)
}

/// Called before a node asks for a vote, or for a pre-vote if there is no such request.
#[cold]
pub fn asks(
    group: &mut Group,
    node: NodeId,
    raft: &Node,
    request: Option<&RequestVote>,
    clock: Time,
) {
    let witness = group.of(node);
    let is_late = witness.recent_leader(raft, clock).is_none();
    let has_pre_votes =
        witness.heard.pre_vote_response || quorum(witness.configuration(), |voter| voter == node);
    let is_founding = witness.checks_empty_disk && raft.current_term() == 0;
    let has_reason = match request {
        Some(request) if request.transfer => witness.asked_to_stand == request.term,
        // Nodes that still abstain in the first term need a quorum without them.
        Some(request) if request.term == 1 && witness.checks_empty_disk => is_late && has_pre_votes,
        Some(_) => is_late && (has_pre_votes || !raft.options().pre_vote),
        None if witness.heard.timeout_now => true,
        None => is_late && (raft.options().pre_vote || is_founding),
    };
    let is_eligible = is_eligible(witness, node, witness.seen.commit);
    if request.is_none() && witness.heard.timeout_now {
        group.of_mut(node).checked_quorum = Some((raft.current_term(), clock));
    }
    group.ensure(has_reason, Judge::StableLeader, "an election without a reason", |_| {
        let what = if request.is_some() { "votes" } else { "pre-votes" };
        format!("node {node} asks for {what} in term {} without a reason", raft.current_term())
    });
    group.ensure(is_eligible, Judge::StableLeader, "a candidate without a vote", |_| {
        format!("node {node} starts an election, although it knows that it is no voter")
    });
}

/// Called after a step.
#[inline]
pub fn stepped(group: &mut Group, step: &Step<'_>) {
    if step.heard.timer == Some(Timer::Election) || step.heard.timeout_now {
        stands_when_due(group, step);
    }
}

/// A voter starts an election after its timeout. On request of its leader it does so, or checks that
/// it reaches a quorum.
#[cold]
fn stands_when_due(group: &mut Group, step: &Step<'_>) {
    let (node, witness) = (step.node, group.of(step.node));
    let stays = step.raft.role() == Role::Follower
        && step.raft.voted_for() != Some(node)
        && !witness.has_no_vote();
    if step.heard.timeout_now {
        let has_checked = witness.checked_quorum.is_some_and(|(term, at)| {
            term == step.before.term && step.clock < at + longest_timeout(step.raft.options())
        });
        let is_due = step.before.role == Role::Follower
            && witness.configuration().is_voter(node)
            && !has_checked;
        return group.ensure(!(is_due && stays), Judge::Transfer, "ignored", |_| {
            format!("node {node} ignores the request of its leader to start an election")
        });
    }
    let (is_due, index) =
        (is_eligible(witness, node, step.before.commit), witness.configurations.newest().0);
    let is_removed = !witness.configuration().contains(node) && index <= step.before.commit;
    let may_forget = is_removed && witness.disk.committed < index;
    group.ensure(!(is_due && stays), Judge::TimersArmed, "a timeout without effect", |_| {
        format!("node {node} starts no election after its timeout")
    });
    group.ensure(!may_forget, Judge::PromiseOnDisk, "a removal", |_| {
        format!("node {node} knows that its removal at {index} is committed, but its disk does not")
    });
}
