//! Checks that committed entries are justified, and the same everywhere.

use stormglass_machine::NodeId;
use stormglass_raft::{Configuration, LogIndex, Payload, Role, Term};

use super::elections;
use crate::findings::Judge;
use crate::group::{Group, Step, quorum};
use crate::host::Node;

/// Checks all new commits after a step.
pub fn stepped(group: &mut Group, step: &Step<'_>) {
    up_to(group, step.node, step.raft, step.raft.commit_index());
}

/// The term in which the node acts as a leader during this step.
fn led(group: &Group, node: NodeId, raft: &Node) -> Option<Term> {
    let witness = group.of(node);
    let was = witness.seen.role == Role::Leader && !witness.heard.leader;
    match raft.role() {
        Role::Leader => Some(raft.current_term()),
        _ if was => Some(witness.seen.term),
        _ => None,
    }
}

/// Checks the node's commits up to an index.
pub fn up_to(group: &mut Group, node: NodeId, raft: &Node, upto: LogIndex) {
    if upto <= group.of(node).compared {
        return;
    }
    let led = led(group, node, raft);
    compare(group, node, upto, led.is_some());
    if let Some(term) = led {
        justify(group, node, term, upto);
    }
}

/// Compares the node's commits with the history. New commits are claims of a leader.
fn compare(group: &mut Group, node: NodeId, upto: LogIndex, leads: bool) {
    for index in group.of(node).compared + 1..=upto {
        let witness = group.of_mut(node);
        witness.compared = index;
        let Some(term) = witness.memory.at(index) else { continue };
        match group.history.term(index) {
            Some(known) => same_entry(group, node, index, term, known),
            None if index <= group.history.forgotten() => {}
            None if leads => {
                let (first, terms) = &mut group.of_mut(node).claim;
                if terms.is_empty() {
                    *first = index;
                }
                terms.push(term);
            }
            None => {
                group.ensure(false, Judge::CommitJustified, "by a follower", |_| {
                    format!("node {node} takes {index} for committed, and no leader does")
                });
            }
        }
    }
}

/// The term of an entry that a node commits must be the `known` one of the history.
fn same_entry(group: &mut Group, node: NodeId, index: LogIndex, term: Term, known: Term) {
    group.ensure(known == term, Judge::StateMachineSafety, "another entry", |_| {
        format!("node {node} commits term {term} at {index}, others term {known}")
    });
}

/// Called before a leader proposes a configuration. Checks the earlier commits by the present
/// configuration, unless they need the next one.
pub fn before_configuration(group: &mut Group, node: NodeId, raft: &Node, last: LogIndex) {
    let upto = last.min(raft.commit_index());
    let Some(term) = led(group, node, raft) else { return };
    let configuration = group.of(node).configuration().clone();
    let witness = group.of(node);
    // The exact commit index at that time is unknown. It is at least the index of the present
    // configuration, and at most what that justifies.
    let least = witness.configurations.newest().0.min(upto);
    let enough = |index: &LogIndex| {
        witness.memory.at(*index) == Some(term)
            && has_quorum(group, node, &configuration, *index, true)
    };
    let upto = (least..=upto).rev().find(enough).unwrap_or(least);
    if upto > group.of(node).justified {
        compare(group, node, upto, true);
        justify(group, node, term, upto);
    }
}

/// True if a quorum has the leader's entry at this index on disk.
fn has_quorum(
    group: &Group,
    node: NodeId,
    configuration: &Configuration,
    index: LogIndex,
    with_memory: bool,
) -> bool {
    let Some(term) = group.of(node).memory.at(index) else { return false };
    quorum(configuration, |voter| {
        voter == node && with_memory || group.has_stored(node, voter, index, term)
    })
}

/// A leader commits entries of its own term that a quorum has on disk.
fn justify(group: &mut Group, node: NodeId, leader: Term, upto: LogIndex) {
    if upto <= group.of(node).justified {
        return;
    }
    group.of_mut(node).justified = upto;
    let term = group.of(node).memory.at(upto);
    group.ensure(term == Some(leader), Judge::CommitJustified, "of an earlier term", |_| {
        format!("node {node} leads term {leader} and commits {upto} of term {term:?} by counting")
    });
    let configuration = group.of(node).configuration();
    if has_quorum(group, node, configuration, upto, false) {
        register(group, node, leader, upto);
    } else if !has_quorum(group, node, configuration, upto, true) {
        unjustified(group, node, &configuration.clone(), upto);
    }
}

#[cold]
fn unjustified(group: &mut Group, node: NodeId, configuration: &Configuration, upto: LogIndex) {
    let mut with_leader: Vec<NodeId> = configuration.voters().to_vec();
    let detail = format!(
        "node {node} commits {upto}, which no quorum has: {}",
        crate::description::members(configuration)
    );
    if !configuration.is_voter(node) {
        let term = group.of(node).memory.at(upto);
        with_leader
            .retain(|voter| term.is_some_and(|term| group.of(*voter).disk.log.holds(upto, term)));
        if (with_leader.len() + 1) * 2 > configuration.voters().len() {
            return group.findings.add(Judge::Electorate, "a leader without a vote", || detail);
        }
    }
    group.findings.add(Judge::CommitJustified, "without a quorum", || detail);
}

/// Registers those commits of a crashed leader that are on its disk.
pub fn crashed(group: &mut Group, node: NodeId) {
    flushed(group, node);
    // A single voter that elects itself without flushing its term has never led.
    let durable = group.of(node).disk.term as usize;
    for leader in group.leaders.iter_mut().skip(durable + 1) {
        leader.take_if(|leader| *leader == node);
    }
}

/// Registers a leader's commits that were waiting for its own disk. A step with several flushes makes
/// its commits durable one after the other.
pub fn flushed(group: &mut Group, node: NodeId) {
    let witness = group.of(node);
    let (first, terms) = &witness.claim;
    let Some(last_term) = terms.last() else { return };
    let upto = witness.disk.log.last().min(first + terms.len() as u64 - 1);
    if upto >= *first && witness.disk.log.holds(upto, *last_term) {
        let term = witness.seen.term;
        register(group, node, term, upto);
    }
}

/// Adds the claims of a leader up to an index to the history. They are committed for ever.
#[inline(never)]
fn register(group: &mut Group, node: NodeId, leader: Term, upto: LogIndex) {
    let (first, mut terms) = std::mem::take(&mut group.of_mut(node).claim);
    let count = terms.len().min((upto + 1).saturating_sub(first) as usize);
    for (index, term) in (first..).zip(terms.drain(..count)) {
        if let Some(known) = group.history.term(index) {
            same_entry(group, node, index, term, known);
            continue;
        }
        group.tally.commits += 1;
        let known = group.entries.get(index, term);
        let payload = known.map_or(Payload::Noop, |known| known.payload.clone());
        group.history.commit(leader, term, payload);
    }
    group.of_mut(node).claim = (first + count as u64, terms);
    group.committed_in = group.committed_in.max(Some(leader));
    for other in 0..group.witnesses.len() {
        let seen = group.witnesses[other].seen;
        if seen.role == Role::Leader && seen.term > leader {
            elections::has_everything(group, NodeId(other as u32), seen.term);
        }
    }
}
