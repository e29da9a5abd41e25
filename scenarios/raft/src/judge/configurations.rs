//! Checks that configurations follow the log, and change one step at a time.

use stormglass_machine::NodeId;
use stormglass_raft::{Configuration, Entry, LogIndex, Payload, Role};

use super::{changes, commits};
use crate::description::members;
use crate::findings::Judge;
use crate::group::{Group, Step};
use crate::host::Node;
use crate::store::Command;

/// Called before entries are appended.
pub fn appended(
    group: &mut Group,
    node: NodeId,
    raft: &Node,
    first: LogIndex,
    entries: &[Entry<Command>],
) {
    group.of_mut(node).configurations.cut(first);
    for (index, entry) in (first..).zip(entries) {
        let Payload::Configuration(next) = &entry.payload else { continue };
        if raft.role() == Role::Leader && entry.term == raft.current_term() {
            proposed(group, node, raft, index, next);
        }
        group.of_mut(node).configurations.push(index, next.clone());
    }
}

/// Checks a configuration that a leader proposes.
#[cold]
fn proposed(group: &mut Group, node: NodeId, raft: &Node, index: LogIndex, next: &Configuration) {
    group.tally.configurations += 1;
    group.tally.joint += u64::from(next.is_joint());
    // Earlier entries are committed by the earlier configuration.
    commits::before_configuration(group, node, raft, index - 1);
    let (before, configuration) = group.of(node).configurations.newest().clone();
    let commit = raft.commit_index();
    group.ensure(before <= commit, Judge::ConfigurationChain, "two changes at once", |_| {
        format!(
            "node {node} changes the members at {index}, and what it did at {before} is not \
                 committed"
        )
    });
    let own = raft.log().term_at(commit.max(raft.log().base()));
    let cause = "before anything of the term is committed";
    group.ensure(own == Some(raft.current_term()), Judge::ConfigurationChain, cause, |_| {
        format!("node {node} changes the members at {index}, having committed {own:?}")
    });
    group.ensure(follows(&configuration, next), Judge::ConfigurationChain, "too far", |_| {
        format!("at {index} {next:?} follows {configuration:?}")
    });
    changes::proposed(group, node, raft, next);
    group.of_mut(node).forget_in_flight();
}

/// True if at most one voter is added or removed, or if a joint configuration starts or ends.
fn follows(before: &Configuration, next: &Configuration) -> bool {
    let lacks = |one: &Configuration, other: &Configuration| {
        one.voters().iter().filter(|node| !other.voters().contains(node)).count()
    };
    let unique = |nodes: &[NodeId]| nodes.is_sorted_by(|one, other| one < other);
    let sound = unique(next.voters()) && unique(next.outgoing()) && !next.voters().is_empty();
    sound
        && match (before.is_joint(), next.is_joint()) {
            (false, false) => lacks(before, next) + lacks(next, before) <= 1,
            (false, true) => next.outgoing() == before.voters(),
            (true, false) => next.voters() == before.voters(),
            (true, true) => false,
        }
}

/// The newest configuration in the log must be in force, even after a restart.
pub fn stepped(group: &mut Group, step: &Step<'_>) {
    let newest = group.of(step.node).configurations.newest().0;
    let in_force = step.raft.configuration_index();
    group.ensure(in_force == newest, Judge::ConfigurationChain, "not the newest", |group| {
        let name = |index| match index {
            0 => "the initial configuration".to_owned(),
            _ => format!("the configuration of entry {index}"),
        };
        format!(
            "node {}{} uses {} ({}), but its log requires {} ({}); its commit index is {}",
            step.node,
            if step.heard.start { " restarts and" } else { "" },
            name(in_force),
            members(step.raft.configuration()),
            name(newest),
            members(group.of(step.node).configuration()),
            step.raft.commit_index()
        )
    });
}
