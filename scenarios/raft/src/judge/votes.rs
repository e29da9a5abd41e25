//! Checks the reasons for which a node grants or refuses votes and pre-votes.

use stormglass_machine::{NodeId, Time};
use stormglass_raft::{RequestVoteResponse, Role};

use crate::description::{contact, span};
use crate::findings::Judge;
use crate::group::Group;
use crate::host::Node;
use crate::limits::{FIRST_CHECK, shortest_timeout};
use crate::observations::{Candidacy, Vote};

/// Called before a candidate gets the response to its request for a pre-vote.
#[cold]
pub fn pre_vote(
    group: &mut Group,
    node: NodeId,
    raft: &Node,
    to: NodeId,
    granted: bool,
    clock: Time,
) {
    group.of_mut(node).heard.answered = true;
    let Some(Candidacy { term, last, .. }) = group.of(node).last_candidacy else { return };
    let misleads =
        term >= FIRST_CHECK && (group.of(node).has_no_vote() || last < group.of(node).log_end());
    group.ensure(!misleads, Judge::TransferInTime, "a hopeless target", |_| {
        format!("node {node} answers the check of node {to}, but would not vote for it")
    });
    if granted {
        keeps_leader(group, node, raft, to, "pre-vote", clock);
        let possible = term > raft.current_term() && last >= group.of(node).log_end();
        return group.ensure(possible, Judge::StableLeader, "a hopeless candidate", |_| {
            format!(
                "node {node} grants node {to} a pre-vote for term {term}, but would not vote for it"
            )
        });
    }
    let is_due = is_free(group, node, raft, to, clock)
        && !group.of(node).has_no_vote()
        && term > raft.current_term()
        && last >= group.of(node).log_end();
    group.ensure(!is_due, Judge::VoteGiven, "", |group| {
        let who = match raft.current_leader() == Some(to) {
            true => ", its own leader,",
            false => "",
        };
        format!(
            "node {node} refuses node {to}{who} a pre-vote, although term {term} is above its term \
             {} and the candidate's log is up to date. It {}; the shortest election timeout is {}",
            raft.current_term(),
            contact(node, group.of(node).led_by, clock),
            span(shortest_timeout(raft.options()))
        )
    });
}

/// Called before a candidate gets the response to its request for a vote.
#[cold]
pub fn vote(
    group: &mut Group,
    node: NodeId,
    raft: &Node,
    to: NodeId,
    response: &RequestVoteResponse,
    clock: Time,
) {
    let witness = group.of_mut(node);
    witness.heard.answered = true;
    let Some(Candidacy { term, last, transfer }) = witness.last_candidacy else { return };
    let (seen, is_up_to_date) = (witness.seen, last >= witness.log_end());
    if response.vote_granted {
        let led_by = witness.led_by;
        witness.last_vote = Some(Vote { term: response.term, candidate: to, clock, led_by });
        group.ensure(is_up_to_date, Judge::LeaderCompleteness, "a vote for an older log", |_| {
            format!("node {node} votes for node {to}, whose log is older than its own")
        });
        // With pre-votes, the candidate has been checked before.
        if !transfer && !raft.options().pre_vote {
            keeps_leader(group, node, raft, to, "vote", clock);
        }
        return;
    }
    let has_vote = witness.configuration().is_voter(node)
        && !witness.has_no_vote()
        && (term > seen.term || term == seen.term && seen.vote.is_none_or(|vote| vote == to));
    let is_due = has_vote && is_up_to_date && (transfer || is_free(group, node, raft, to, clock));
    group.ensure(!is_due, Judge::VoteGiven, "a vote", |_| {
        format!("node {node} refuses node {to} its vote in term {term} without a reason")
    });
}

/// True if no leader keeps the node from supporting the candidate.
fn is_free(group: &Group, node: NodeId, raft: &Node, candidate: NodeId, clock: Time) -> bool {
    let is_silent = group.of(node).recent_leader(raft, clock).is_none();
    raft.role() != Role::Leader && (is_silent || raft.current_leader() == Some(candidate))
}

/// A leader, or a node that has recently heard one, must not support another candidate.
fn keeps_leader(group: &mut Group, node: NodeId, raft: &Node, to: NodeId, what: &str, clock: Time) {
    let witness = group.of(node);
    let hears = witness.recent_leader(raft, clock).is_some_and(|leader| leader != to);
    let leads = witness.seen.role == Role::Leader && !witness.heard.leader;
    group.ensure(!hears, Judge::StableLeader, "", |group| {
        format!(
            "node {node} grants node {to} a {what}, although it {}; the shortest election \
             timeout is {}",
            contact(node, group.of(node).led_by, clock),
            span(shortest_timeout(raft.options()))
        )
    });
    group.ensure(!leads, Judge::StableLeader, "", |_| {
        format!("node {node} grants node {to} a {what}, although it leads")
    });
}
