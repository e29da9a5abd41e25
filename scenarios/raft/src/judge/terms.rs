//! Checks that terms never decrease, neither in memory nor across a restart.

use stormglass_machine::NodeId;
use stormglass_raft::{ABSTENTION, Term};

use super::empty_disks;
use crate::description::named;
use crate::findings::Judge;
use crate::group::{Group, Step};
use crate::host::Node;

/// Called after a restart. All terms in earlier messages were durable.
pub fn restarted(group: &mut Group, node: NodeId, raft: &Node) {
    let disk = group.of(node).disk.term;
    let term = raft.current_term();
    group.ensure(term >= disk, Judge::TermMonotone, "across a restart", |_| {
        format!("node {node} comes back in term {term}, and its disk is in term {disk}")
    });
}

/// Called after a step.
pub fn stepped(group: &mut Group, step: &Step<'_>) {
    let (before, after) = (step.before.term, step.raft.current_term());
    group.ensure(after >= before || step.heard.start, Judge::TermMonotone, "in a step", |_| {
        format!("node {} went from term {before} to {after}", step.node)
    });
    let told = step.heard.later_term;
    group.ensure(after >= told, Judge::LaterTermFollowed, "", |_| {
        format!("node {} was told of term {told}, and stays in {after}", step.node)
    });
}

/// Called when a term and vote become durable, before they are applied to the known disk.
#[cold]
pub fn durable(group: &mut Group, node: NodeId, term: Term, vote: Option<NodeId>) {
    let (before, given) = (group.of(node).disk.term, group.of(node).disk.vote);
    group.ensure(term >= before, Judge::TermMonotone, "on disk", |_| {
        format!("the disk of node {node} goes from term {before} to {term}")
    });
    let witness = group.of(node);
    if witness.checks_empty_disk && witness.has_no_vote() && vote != Some(ABSTENTION) {
        return empty_disks::votes_again(group, node, term == 0);
    }
    let taken_back = term == before && given.is_some() && vote != given;
    group.ensure(!taken_back, Judge::OneVote, "taken back", |group| {
        let seen = &group.of(node).seen;
        format!(
            "node {node} replaces its vote for {} on disk by a vote for {}, while the term on disk \
             stays {term}; in memory it is in term {} and votes for {}",
            named(given),
            named(vote),
            seen.term,
            named(seen.vote)
        )
    });
}
