//! Checks the results of elections and pre-votes.

use stormglass_machine::NodeId;
use stormglass_raft::{LogIndex, Role, Term};

use crate::description::{listed, members};
use crate::findings::Judge;
use crate::group::{Group, Step, quorum};
use crate::host::Node;
use crate::observations::Grants;
use crate::properties::LAST_ELECTION;

/// Called after a step.
pub fn stepped(group: &mut Group, step: &Step<'_>) {
    let (before, after) = (step.before.role, step.raft.role());
    let by_pre_votes = step.heard.pre_vote && !step.heard.other;
    if by_pre_votes {
        pre_vote_is_pure(group, step);
    }
    if before == Role::PreCandidate
        && by_pre_votes
        && matches!(after, Role::Candidate | Role::Leader)
    {
        pre_votes_were_granted(group, step);
    }
    if step.heard.vote && before == Role::Candidate && after != Role::PreCandidate {
        votes_were_granted(group, step);
    }
    if group.newcomers != 0 {
        note_newcomers(group, step);
    }
    if step.was_elected() {
        group.tally.elections += 1;
        elected_by_a_quorum(group, step);
        one_leader(group, step);
        long_after_the_faults(group, step);
        has_everything(group, step.node, step.raft.current_term());
        let clock = step.clock;
        let witness = &mut group.witnesses[step.node.index()];
        witness.answered.fill(0);
        witness.matched.fill(0);
        witness.received.fill((0, 0));
        witness.most_received.fill((0, 0));
        witness.heard_at.fill(clock);
        witness.justified = 0;
        witness.tickets.clear();
        witness.lost_logs.clear();
        group.tally.takeovers += u64::from(witness.asked_to_stand == step.raft.current_term());
    }
}

/// A pre-vote must not change the term or the vote, unless the node learns of a later term or
/// starts an election after winning the pre-vote.
#[cold]
fn pre_vote_is_pure(group: &mut Group, step: &Step<'_>) {
    let (before, raft) = (&step.before, step.raft);
    let same = (before.term, before.vote) == (raft.current_term(), raft.voted_for());
    let learns = step.heard.pre_vote_response
        && raft.current_term() == step.heard.pre_vote_term
        && raft.voted_for().is_none();
    let stands = step.heard.pre_vote_response
        && raft.current_term() == before.term + 1
        && raft.voted_for() == Some(step.node);
    group.ensure(same || learns || stands, Judge::PreVotePure, "", |_| {
        format!("node {} went from term {} to {}", step.node, before.term, raft.current_term())
    });
}

/// Called before a term and vote are written.
#[cold]
pub fn ballot(group: &mut Group, node: NodeId, raft: &Node) {
    let heard = &group.of(node).heard;
    let asked = heard.pre_vote && !heard.pre_vote_response && !heard.other;
    group.ensure(!asked, Judge::PreVotePure, "on disk", |_| {
        format!("node {node} writes its vote in term {}, only being asked", raft.current_term())
    });
}

/// True if the node and the grants for its term are a quorum of its configuration before the step.
fn has_quorum(group: &Group, step: &Step<'_>, grants: Grants) -> bool {
    let (_, configuration) = group.of(step.node).configurations.at(step.before.configuration);
    quorum(configuration, |node| node == step.node || grants.has_in(step.raft.current_term(), node))
}

/// A node that starts an election must have the pre-votes of a quorum, each counted once.
#[cold]
fn pre_votes_were_granted(group: &mut Group, step: &Step<'_>) {
    let grants = group.of(step.node).pre_granted;
    let enough = has_quorum(group, step, grants);
    let (judge, cause) = match grants.term == step.raft.current_term() && grants.repeated {
        true => (Judge::Electorate, "pre-votes"),
        false => (Judge::ElectionSafety, "without the pre-votes of a quorum"),
    };
    group.ensure(enough, judge, cause, |group| {
        let members = members(group.of(step.node).configuration());
        format!("node {} stands with its own pre-vote and {grants}; {members}", step.node)
    });
}

/// Each counted vote was granted in this term, and counts once.
#[cold]
fn votes_were_granted(group: &mut Group, step: &Step<'_>) {
    let grants = group.of(step.node).granted;
    let votes = step.raft.votes();
    let mut counted = 0;
    let honest = votes.iter().all(|node| {
        let again = counted & 1 << node.0 != 0;
        counted |= 1_u32 << node.0;
        !again && (grants.has_in(step.raft.current_term(), *node) || *node == step.node)
    });
    group.ensure(honest, Judge::Electorate, "votes", |_| {
        let (term, votes) = (step.raft.current_term(), listed(votes));
        format!("node {} counts the votes {votes} in term {term}, but has got {grants}", step.node)
    });
}

#[cold]
fn elected_by_a_quorum(group: &mut Group, step: &Step<'_>) {
    let elected = has_quorum(group, step, group.of(step.node).granted);
    group.ensure(elected, Judge::ElectionSafety, "without a quorum", |group| {
        let (node, votes) = (step.node, listed(step.raft.votes()));
        let members = members(group.of(node).configuration());
        format!("node {node} leads by the votes {votes} of {members}")
    });
}

/// A node that was no member may be in a later term than the leader that adds it. Terms never
/// decrease, so it can follow only after another election.
#[cold]
fn note_newcomers(group: &mut Group, step: &Step<'_>) {
    let is_deposed =
        step.before.role == Role::Leader && step.raft.current_term() > step.before.term;
    let by_newcomer = step.heard.sender.is_some_and(|node| group.newcomers & 1 << node.0 != 0);
    if is_deposed && by_newcomer {
        group.ended_by_newcomer = group.ended_by_newcomer.max(Some(step.before.term));
    }
    if step.heard.leader || step.was_elected() {
        group.newcomers &= !(1 << step.node.0);
    }
}

/// True if the leader of the term `last` is outside the core or needs such a node for its quorum, or if
/// such a node has started an election since. Its term deposes the leader whenever it arrives.
fn follows_an_outsider(group: &Group, step: &Step<'_>, last: usize) -> bool {
    let heals = |node| step.around.heals(node);
    let is_sound = |leader| heals(leader) && quorum(group.of(leader).configuration(), heals);
    let has_stood =
        |node| group.of(node).votes.iter().skip(last + 1).any(|vote| *vote == Some(node));
    let mut nodes = (0..group.witnesses.len() as u32).map(NodeId);
    !group.leaders[last].is_some_and(is_sound) || nodes.any(|node| !heals(node) && has_stood(node))
}

/// No leader is elected long after the end of the faults, except in place of a partly broken one, or
/// for a new member with a later term.
#[cold]
fn long_after_the_faults(group: &mut Group, step: &Step<'_>) {
    let term = step.raft.current_term();
    let asked = group.of(step.node).asked_to_stand == term;
    let late = step.since_faults().is_some_and(|since_faults| since_faults > LAST_ELECTION);
    let has_reason = || {
        let last = group.leaders[..term as usize].iter().rposition(Option::is_some).unwrap_or(0);
        group.ended_by_newcomer == Some(last as Term)
            || step.around.is_disturbed() && follows_an_outsider(group, step, last)
    };
    let late = late && !asked && !has_reason();
    group.ensure(!late, Judge::StableLeader, "an election long after the faults", |_| {
        format!("node {} is elected at {}, long after the faults", step.node, step.now)
    });
}

#[cold]
fn one_leader(group: &mut Group, step: &Step<'_>) {
    let (node, term) = (step.node, step.raft.current_term());
    if group.leaders.len() <= term as usize {
        group.leaders.resize(term as usize + 1, None);
    }
    let first = *group.leaders[term as usize].get_or_insert(node);
    group.ensure(first == node, Judge::ElectionSafety, "two leaders", |_| {
        format!("nodes {first} and {node} lead term {term}")
    });
}

/// The log of a leader has all committed entries, except for compacted ones.
#[cold]
pub fn has_everything(group: &mut Group, node: NodeId, term: u64) {
    let log = &group.of(node).memory;
    let lacks = |index: &LogIndex| {
        let fact = group.history.entry(*index);
        fact.is_some_and(|fact| fact.by < term && log.at(*index) != Some(fact.term))
    };
    let forgotten = group.history.forgotten();
    let missing = match log.last() < forgotten {
        true => Some(forgotten),
        false => (log.base().max(forgotten + 1)..=group.history.last()).find(lacks),
    };
    group.ensure(missing.is_none(), Judge::LeaderCompleteness, "", |_| {
        format!("node {node} leads term {term} without what is committed at {missing:?}")
    });
}
