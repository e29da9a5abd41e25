//! Texts of liveness violations. Each begins with the node that is stuck.

use std::fmt::Write as _;

use stormglass_machine::NodeId;
use stormglass_raft::Role;
use stormglass_simulator::World;

use super::description::{listed, members, span, vote};
use super::group::quorum;
use super::host::Node;
use super::liveness::{Judged, part};

/// Describes the best candidate, or a leader without a quorum, and the voters that it lacks.
pub fn election<S: Judged>(world: &World<'_, S>, group: usize) -> String {
    let stood = |raft: &Node| raft.voted_for() == Some(raft.id());
    let best = world.core().filter_map(|node| part(world, node, group)).max_by_key(|raft| {
        let log = (raft.log().last_term(), raft.log().last_index());
        (raft.configuration().is_voter(raft.id()), log, stood(raft), raft.current_term())
    });
    let Some(raft) = best else { return "all nodes that heal are down".to_owned() };
    let (node, term, configuration) = (raft.id(), raft.current_term(), raft.configuration());
    let ghost = &world.ghost().groups[group];
    let (votes, pre_votes) = (ghost.of(node).granted, ghost.of(node).pre_granted);
    let voted = |voter| voter == node || votes.has_in(term, voter);
    let pre_voted = |voter| voter == node || pre_votes.has_in(term + 1, voter);
    let follows = |voter| {
        part(world, voter, group).is_some_and(|other| {
            (other.current_leader(), other.current_term()) == (Some(node), term)
        })
    };
    let (need, supports): (_, &dyn Fn(NodeId) -> bool) = match raft.role() {
        Role::Leader => (format!("followers in term {term}"), &follows),
        _ if stood(raft) && !quorum(configuration, voted) => {
            (format!("votes in term {term}"), &voted)
        }
        _ => (format!("pre-votes for term {}", term + 1), &pre_voted),
    };
    let mut lacking: Vec<(String, String)> = Vec::new();
    for voter in world.ids().filter(|voter| configuration.is_voter(*voter) && !supports(*voter)) {
        let state =
            part(world, voter, group).map_or("down".to_owned(), |other| differences(other, raft));
        match lacking.iter_mut().find(|(_, known)| *known == state) {
            Some((nodes, _)) => nodes.push_str(&format!(", node {voter}")),
            None => lacking.push((format!("node {voter}"), state)),
        }
    }
    let mut text = format!(
        "node {node} ({}, {}) needs a quorum of {need}; terms since the faults: {}",
        raft.role().name(),
        members(configuration),
        term.saturating_sub(ghost.term_at_heal)
    );
    for (nodes, state) in lacking {
        let _ = write!(text, "; it lacks {nodes} ({state})");
    }
    text
}

/// Describes the role and vote of a voter, and its differences from the candidate.
fn differences(voter: &Node, candidate: &Node) -> String {
    let mut text = format!("{}, {}", voter.role().name(), vote(voter));
    if voter.current_term() != candidate.current_term() {
        let _ = write!(text, ", term {}", voter.current_term());
    }
    let end = |raft: &Node| (raft.log().last_term(), raft.log().last_index());
    if end(voter) != end(candidate) {
        text.push_str(if end(voter) < end(candidate) { ", older log" } else { ", newer log" });
    }
    if voter.configuration() != candidate.configuration() {
        let _ = write!(text, ", its own configuration has {}", members(voter.configuration()));
    }
    text
}

/// Describes a leader that does not commit or does not accept proposals.
pub fn leader(raft: &Node) -> String {
    let problem = match raft.leadership().transfer_target() {
        Some(target) => format!("still transfers its leadership to node {target}"),
        None if !raft.configuration().is_voter(raft.id()) => "is not a voter".to_owned(),
        None if raft.log().last_term() != raft.current_term() => {
            "has no entry of that term".to_owned()
        }
        None => "does not commit its log".to_owned(),
    };
    let (node, term) = (raft.id(), raft.current_term());
    format!("node {node} leads term {term}, but {problem}: {}", progress(raft))
}

/// Describes a leader whose membership change does not finish.
pub fn change(raft: &Node) -> String {
    format!("node {} leads, but does not finish a membership change: {}", raft.id(), progress(raft))
}

/// The inputs of a leader's decision to commit.
fn progress(raft: &Node) -> String {
    let (configuration, last) = (raft.configuration(), raft.log().last_index());
    let matched = |node| match node == raft.id() {
        true => last,
        false => raft.leadership().match_index(node).unwrap_or(0),
    };
    let mut nodes: Vec<_> = configuration.members().collect();
    nodes.sort_unstable();
    let indexes: Vec<_> = nodes.iter().map(|node| matched(*node)).collect();
    format!(
        "commit index {}, last index {last}, which {} quorum has; members {} have match indexes \
         {indexes:?}; {} since entry {}",
        raft.commit_index(),
        if quorum(configuration, |node| matched(node) >= last) { "a" } else { "no" },
        listed(&nodes),
        members(configuration),
        raft.configuration_index()
    )
}

/// Describes a follower that lags behind the leader, and the leader's view of it.
pub fn follower<S: Judged>(
    world: &World<'_, S>,
    group: usize,
    raft: &Node,
    leader: &Node,
) -> String {
    let (node, base) = (raft.id(), leader.log().base());
    let (name, own, expected) = [
        ("term", raft.current_term(), leader.current_term()),
        ("last index", raft.log().last_index(), leader.log().last_index()),
    ]
    .into_iter()
    .find(|(_, own, expected)| own != expected)
    .unwrap_or(("applied index", raft.last_applied(), leader.last_applied()));
    let mut text = format!(
        "node {node} lags behind its leader, node {}: {name} {own}, not {expected}. The leader has \
         match index {} and next index {} for it",
        leader.id(),
        leader.leadership().match_index(node).unwrap_or(0),
        leader.leadership().next_index(node).unwrap_or(0)
    );
    if base > 0 {
        let _ = write!(text, ", and a log compacted up to {base}");
    }
    let witness = world.ghost().groups[group].of(node);
    let _ = match witness.led_by.filter(|(_, from)| *from != node) {
        Some((at, from)) => {
            write!(text, ". It heard node {from} {} ago", span(world.clock(node).since(at)))
        }
        None => write!(text, ". It has heard no leader since it started"),
    };
    if let Some((index, bytes)) = raft.incoming_snapshot() {
        let _ = write!(text, ", and has {bytes} bytes of a snapshot up to {index}");
    } else if raft.log().last_index() < base {
        text.push_str(", and has no part of the snapshot that it needs");
    } else if let Some(append) = witness.last_append {
        let (index, entries) = (append.prev_log_index, append.entries);
        let _ = write!(text, "; the last append had prev_log_index {index} and {entries} entries");
    }
    text
}
