//! Descriptions of nodes for stories and violations.

use std::fmt::Write as _;
use std::time::Duration;

use stormglass_machine::{NodeId, Time};
use stormglass_raft::{ClientId, Configuration, Log, Payload, Role, Term};

use super::host::Node;
use super::store::Command;

/// Maximum runs of equal terms in the description of a log. Only the last ones are printed.
const MOST_RUNS: usize = 4;

/// Describes the term, the vote, the leader, the log by its terms, and the commit index.
pub fn describe(raft: &Node) -> String {
    let mut told = format!("term {}, {}", raft.current_term(), vote(raft));
    match (raft.role(), raft.current_leader()) {
        (Role::Leader, _) => told.push_str(&leads(raft)),
        (Role::Candidate | Role::PreCandidate, _) => {
            let _ = write!(told, ", has the votes of {}", listed(raft.votes()));
        }
        (Role::Follower, Some(leader)) => {
            let _ = write!(told, ", follows node {leader}");
        }
        (Role::Follower, None) => {}
    }
    let _ = write!(told, ", {}, committed up to {}", log(raft.log()), raft.commit_index());
    if raft.last_applied() != raft.commit_index() {
        let _ = write!(told, ", applied up to {}", raft.last_applied());
    }
    if raft.abstains() {
        told.push_str(", abstains");
    }
    if let Some((index, bytes)) = raft.incoming_snapshot() {
        let _ = write!(told, ", has {bytes} bytes of a snapshot up to {index}");
    }
    format!("{told}, {}", members(raft.configuration()))
}

/// Describes a configuration: `voters [0, 1], learners [2]`.
pub(crate) fn members(configuration: &Configuration) -> String {
    let mut told = format!("voters {}", listed(configuration.voters()));
    for (name, nodes) in [
        ("outgoing", configuration.outgoing()),
        ("learners", configuration.learners()),
        ("joining", configuration.joining()),
    ] {
        if !nodes.is_empty() {
            let _ = write!(told, ", {name} {}", listed(nodes));
        }
    }
    told
}

/// Describes a node with many groups: the number that it leads, and those groups that have had
/// requests. The others contain only the first entry of each leader.
pub fn describe_groups<'a>(groups: impl Iterator<Item = (u64, &'a Node)>) -> String {
    let (mut all, mut led, mut busy) = (0, 0, String::new());
    for (group, raft) in groups {
        all += 1;
        led += u32::from(raft.role() == Role::Leader);
        if raft.log().last_index() > 1 {
            let _ = write!(busy, ", group {group} ({}, {})", raft.role().name(), describe(raft));
        }
    }
    format!("leads {led} of {all} groups{busy}")
}

pub(crate) fn listed(nodes: &[NodeId]) -> String {
    let numbers: Vec<_> = nodes.iter().map(|node| node.0).collect();
    format!("{numbers:?}")
}

/// Describes a duration, rounded to a unit that suits its length.
pub(crate) fn span(duration: Duration) -> String {
    const YEAR: u64 = 365 * 24 * 3_600;
    match duration.as_secs() {
        0 => format!("{}ms", duration.as_micros() as f64 / 1e3),
        1..YEAR => format!("{:.3}s", duration.as_secs_f64()),
        seconds => format!("{} years", seconds / YEAR),
    }
}

/// Describes a node's last contact with a leader, relative to `clock`.
pub(crate) fn contact(node: NodeId, led_by: Option<(Time, NodeId)>, clock: Time) -> String {
    let Some((at, leader)) = led_by else { return "had heard no leader".to_owned() };
    let since = span(clock.since(at));
    match leader == node {
        true => format!("had restarted {since} earlier"),
        false => format!("had heard node {leader} as leader {since} earlier"),
    }
}

/// Describes a node that may be absent: `node 2` or `no node`.
pub(crate) fn named(node: Option<NodeId>) -> String {
    node.map_or("no node".to_owned(), |node| format!("node {node}"))
}

/// Describes the term of an entry that may be absent.
pub(crate) fn entry_term(term: Option<Term>) -> String {
    term.map_or("no known term".to_owned(), |term| format!("term {term}"))
}

/// Describes the content of an entry by the request that it came from.
pub(crate) fn payload(payload: &Payload<Command>) -> String {
    match payload {
        Payload::Noop => "a no-op".to_owned(),
        Payload::Command { command, session: None } => format!("{command:?}"),
        Payload::Command { command, session: Some(stamp) } => {
            format!("{command:?} ({}, sequence {})", client(stamp.client), stamp.sequence)
        }
        Payload::Register(id) => format!("the registration of {}", client(*id)),
        Payload::Configuration(configuration) => members(configuration),
    }
}

fn client(id: ClientId) -> String {
    match id.registration() {
        Some(index) => format!("the client of entry {index}"),
        None if id == ClientId::NEW => "a new client".to_owned(),
        None => format!("client {}", id.0),
    }
}

pub(crate) fn vote(raft: &Node) -> String {
    match raft.voted_for() {
        Some(node) if node == raft.id() => "votes for itself".to_owned(),
        Some(node) => format!("votes for node {node}"),
        None => "has no vote".to_owned(),
    }
}

/// The match index of each follower.
fn leads(raft: &Node) -> String {
    let leadership = raft.leadership();
    let matched = leadership.followers().map(|node| {
        let index = leadership.match_index(node).unwrap_or_default();
        format!("{node} to {index}")
    });
    format!(", knows the logs of [{}]", matched.collect::<Vec<_>>().join(", "))
}

/// Describes a log by the terms of its entries: `log [1-3 of term 1, 4 of term 3]`.
fn log(log: &Log<Command>) -> String {
    let mut runs: Vec<(u64, u64, u64)> = Vec::new();
    for (index, entry) in (log.first_index()..).zip(log.entries()) {
        match runs.last_mut().filter(|(_, _, term)| *term == entry.term) {
            Some((_, last, _)) => *last = index,
            None => runs.push((index, index, entry.term)),
        }
    }
    let more = runs.len().saturating_sub(MOST_RUNS);
    let told = runs[more..].iter().map(|(first, last, term)| match first == last {
        true => format!("{first} of term {term}"),
        false => format!("{first}-{last} of term {term}"),
    });
    let told = told.collect::<Vec<_>>().join(", ");
    match (log.base(), more) {
        (0, 0) => format!("log [{told}]"),
        (base, 0) => format!("log after {base} [{told}]"),
        _ => format!("log [… {told}]"),
    }
}
