//! Checks leadership transfers: the target is a voter with all entries, no command is accepted
//! meanwhile, the transfer ends in time, and a target that cannot win leaves the leader in place.

use std::time::Duration;

use stormglass_machine::{NodeId, Time};
use stormglass_raft::{Role, Term, Timer, TransferError};

use crate::findings::Judge;
use crate::group::{Group, Step, quorum};
use crate::host::Node;
use crate::limits::{longest_timeout, shortest_timeout};
use crate::properties::LAST_RECOVERY;

/// The election of a transfer's target.
#[derive(Clone, Copy, Debug)]
pub struct Takeover {
    node: NodeId,
    term: Term,
    since: Time,
    /// One bit for each node that has granted or refused its vote.
    answered: u32,
}

/// Called before a node asks for a pre-vote in `term`. A target must give its check an election
/// timeout, although the leader repeats its request: otherwise it fails over all but the fastest links.
#[cold]
pub fn checks(group: &mut Group, node: NodeId, raft: &Node, term: Term, clock: Time) {
    let committed = group.history.last();
    let witness = group.of_mut(node);
    if !witness.heard.timeout_now || witness.check.0 == term {
        return;
    }
    let (.., began) = std::mem::replace(&mut witness.check, (term, committed, clock));
    let is_cut_short = witness.checked_quorum.is_some_and(|(of, _)| of == raft.current_term())
        && clock < began + shortest_timeout(raft.options());
    group.ensure(!is_cut_short, Judge::TransferInTime, "a short check", |_| {
        format!("node {node} abandons its check after only {:?}", clock.since(began))
    });
}

/// Called before a leader asks another node to start an election.
#[cold]
pub fn hands_over(group: &mut Group, node: NodeId, to: NodeId, term: Term) {
    group.tally.transfers += 1;
    group.of_mut(node).handed_over = term;
    group.of_mut(node).heard.hands_over = Some(to);
    let (last_term, last) = group.of(node).log_end();
    let target = &group.of(to).disk;
    let has_all = group.has_stored(node, to, last, last_term) || target.term > term;
    group.ensure(has_all, Judge::Transfer, "to one that lacks entries", |group| {
        let has = group.of(to).disk.log.last();
        format!("node {node} hands its log of {last} entries over to {to}, which has {has}")
    });
    let votes = group.of(node).configuration().is_voter(to);
    group.ensure(votes, Judge::Transfer, "to one without a vote", |_| {
        format!("node {node} asks {to} to stand, which has no vote")
    });
}

/// Called before an operator gets the outcome of a transfer to `to`.
#[cold]
pub fn answered(
    group: &mut Group,
    node: NodeId,
    raft: &Node,
    to: Option<NodeId>,
    outcome: Result<(), TransferError>,
) {
    let witness = group.of(node);
    let (seen, configuration) = (witness.seen, witness.configuration());
    let is_target = |other: NodeId| {
        other != node && configuration.is_voter(other) && to.is_none_or(|to| to == other)
    };
    let is_true = match outcome {
        Ok(()) => raft.current_term() > seen.term,
        Err(TransferError::NotLeader { .. }) => {
            raft.role() != Role::Leader && raft.current_term() == seen.term
        }
        Err(TransferError::TransferInProgress) => seen.in_transfer,
        Err(TransferError::NoSuchVoter) => {
            seen.role == Role::Leader && !configuration.members().any(is_target)
        }
        Err(TransferError::TimedOut) => witness.heard.timer == Some(Timer::Transfer),
    };
    group.ensure(is_true, Judge::ReplyTruth, "a transfer", |_| {
        format!("node {node} answers a transfer to {to:?} with {outcome:?} without a reason")
    });
}

/// Called after a step. A request waits only while its transfer to another voter is under way.
pub fn waits(group: &mut Group, step: &Step<'_>, to: Option<NodeId>, is_new: bool) {
    let (node, target) = (step.node, step.raft.leadership().transfer_target());
    let is_requested = |target| target != node && to.is_none_or(|to| to == target);
    let is_voter =
        |target| group.of(node).configurations.at(step.before.configuration).1.is_voter(target);
    let may_wait = step.raft.role() == Role::Leader
        && target.is_some_and(is_requested)
        && (!is_new || !step.before.in_transfer && target.is_some_and(is_voter));
    group.ensure(may_wait, Judge::Transfer, "a request without a transfer", |_| {
        format!("node {node} neither answers nor carries out a transfer to {to:?}")
    });
}

/// Called after a step.
pub fn stepped(group: &mut Group, step: &Step<'_>) {
    let raft = step.raft;
    if let Some(takeover) = group.takeover {
        target_is_answered(group, step, takeover);
    }
    if step.heard.takes_over {
        target_can_win(group, step);
    }
    let under_way = raft.role() == Role::Leader && raft.leadership().transfer_target().is_some();
    let goes_on = under_way && step.before.in_transfer && step.before.term == raft.current_term();
    if goes_on && step.heard.proposal {
        let (before, after) = (step.before.last, raft.log().last_index());
        group.ensure(before == after, Judge::Transfer, "proposals go on", |_| {
            format!("node {} takes a command while it hands over its leadership", step.node)
        });
    }
    if !under_way {
        group.of_mut(step.node).transfer_since = None;
        if step.before.in_transfer {
            healthy_target_takes_over(group, step);
        }
        return;
    }
    if let Some(target) = step.heard.hands_over {
        let first = &mut group.of_mut(step.node).first_handover;
        first.get_or_insert((target, step.now, raft.log().last_index()));
    }
    let since = &mut group.of_mut(step.node).transfer_since;
    if !goes_on {
        *since = Some(step.now);
    }
    let since = since.unwrap_or(step.now);
    let bound = longest_timeout(raft.options()) * 3 / 2;
    let late = |since_faults: Duration| since_faults > bound && step.now > since + bound;
    group.ensure(!step.since_faults().is_some_and(late), Judge::TransferInTime, "", |_| {
        let node = step.node;
        format!("node {node} began a transfer at {since}, and has not given it up within {bound:?}")
    });
}

/// Called at the end of a transfer. After the faults, it does not time out if a target in the core has
/// had all entries for an election timeout.
#[cold]
fn healthy_target_takes_over(group: &mut Group, step: &Step<'_>) {
    let Some((target, since, last)) = group.of_mut(step.node).first_handover.take() else { return };
    let votes = |node| step.around.heals(node) && !group.of(node).has_no_vote();
    let is_due = step.heard.timer == Some(Timer::Transfer)
        && step.since_faults() >= Some(LAST_RECOVERY)
        && step.now > since + shortest_timeout(step.raft.options())
        && last == step.raft.log().last_index()
        && votes(target)
        && quorum(group.of(step.node).configuration(), votes);
    group.ensure(!is_due, Judge::TransferInTime, "a healthy target", |_| {
        format!(
            "node {target} has not taken over from node {} at {}, although it was asked at {since}",
            step.node, step.now
        )
    });
}

/// A target must not depose the leader if it is cut off from a quorum, or if the request is so late
/// that it lacks committed entries. A removed leader steps down anyway.
#[cold]
fn target_can_win(group: &mut Group, step: &Step<'_>) {
    let (node, witness) = (step.node, group.of(step.node));
    let leader = group.leaders.get(step.before.term as usize).copied().flatten();
    if !leader.is_some_and(|leader| witness.configuration().is_voter(leader)) {
        return;
    }
    let since = longest_timeout(step.raft.options());
    let reaches = |other| other == node || !step.around.stays_cut(node, other, since);
    let has_quorum = quorum(witness.configuration(), reaches);
    let (last, (_, committed, began)) = (witness.memory.last(), witness.check);
    group.ensure(has_quorum, Judge::Transfer, "to one without a quorum", |_| {
        format!("node {node} deposes its leader on request, although it cannot reach a quorum")
    });
    group.ensure(last >= committed, Judge::TransferInTime, "an outdated request", |_| {
        format!(
            "node {node} deposes its leader on request, although its log ends at {last}, and \
             {committed} was committed before it asked the voters"
        )
    });
    let (took, most) = (step.clock.since(began), shortest_timeout(step.raft.options()));
    // Nodes of the first release make no check.
    let has_checked = group.of(node).checked_quorum.is_some_and(|(of, _)| of == step.before.term);
    group.ensure(!has_checked || took <= most, Judge::TransferInTime, "a slow check", |_| {
        format!("node {node} deposes its leader after a check of {took:?}; the limit is {most:?}")
    });
    if step.around.is_healed_for(since) {
        let term = step.raft.current_term();
        group.takeover = Some(Takeover { node, term, since: step.now, answered: 1 << node.0 });
    }
}

/// After the faults, a target must not depose the leader if its disk or its links are too slow for an
/// election. It cannot know the disks of other nodes outside the core.
#[cold]
fn target_is_answered(group: &mut Group, step: &Step<'_>, mut takeover: Takeover) {
    let Takeover { node, term, since, .. } = takeover;
    if let Some((voter, _)) = step.heard.voter.filter(|(_, of)| step.node == node && *of >= term) {
        takeover.answered |= 1 << voter.0;
    }
    let counts = |voter: NodeId| takeover.answered & 1 << voter.0 != 0 || !step.around.heals(voter);
    let is_over = quorum(group.of(node).configuration(), counts);
    group.takeover = (!is_over).then_some(takeover);
    let is_late = step.now > since + longest_timeout(step.raft.options()) * 2;
    group.ensure(is_over || !is_late, Judge::TransferInTime, "a slow target", |_| {
        format!(
            "node {node} has started an election on request at {since}, and no quorum has \
             answered by {}",
            step.now
        )
    });
}
