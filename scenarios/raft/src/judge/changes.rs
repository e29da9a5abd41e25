//! Checks that a leader makes exactly the requested membership changes, and reports their outcome.

use stormglass_machine::NodeId;
use stormglass_raft::{ConfigError, Configuration, ConfigurationChange, LogIndex, Role};

use crate::findings::Judge;
use crate::group::{Group, Step};
use crate::host::Node;
use crate::observations::Asked;
use crate::witness::MOST_NODES;

/// The part of a node in a configuration. Of a joint one, only the new voters count.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Part {
    Voter,
    Joining,
    Learner,
    Outside,
}

type Parts = [Part; MOST_NODES];

fn parts(configuration: &Configuration) -> Parts {
    let mut parts = [Part::Outside; MOST_NODES];
    for (nodes, part) in [
        (configuration.learners(), Part::Learner),
        (configuration.joining(), Part::Joining),
        (configuration.voters(), Part::Voter),
    ] {
        nodes.iter().for_each(|node| parts[node.index()] = part);
    }
    parts
}

/// The parts after the first step of a change.
fn changed(before: Parts, change: &ConfigurationChange) -> Parts {
    use ConfigurationChange::{AddLearner, AddServer, RemoveServer, ReplaceVoters};
    std::array::from_fn(|index| {
        let node = NodeId(index as u32);
        match (change, before[index]) {
            (AddServer(new), Part::Learner | Part::Outside) if *new == node => Part::Joining,
            (AddLearner(new), Part::Voter | Part::Outside) if *new == node => Part::Learner,
            (RemoveServer(old), _) if *old == node => Part::Outside,
            (ReplaceVoters(voters), _) if voters.contains(&node) => Part::Voter,
            (ReplaceVoters(_), Part::Voter) => Part::Outside,
            (_, part) => part,
        }
    })
}

/// True if nothing of the change is left to do.
fn is_complete(configuration: &Configuration, change: &ConfigurationChange) -> bool {
    let now = parts(configuration);
    changed(now, change) == now && !is_under_way(configuration, change)
}

/// True if the change needs another configuration after this one.
fn is_under_way(configuration: &Configuration, change: &ConfigurationChange) -> bool {
    configuration.is_joint()
        || matches!(change, ConfigurationChange::AddServer(node) if configuration.joining().contains(node))
}

/// Checks the configuration that a leader proposes. It begins the change of this step's request,
/// ends a joint configuration, or promotes a joining node that has caught up.
pub fn proposed(group: &mut Group, node: NodeId, raft: &Node, next: &Configuration) {
    let witness = group.of(node);
    let (index, before) = witness.configurations.newest().clone();
    let (old, new) = (parts(&before), parts(next));
    let request = witness.pending.last().filter(|last| witness.heard.request == Some(last.id));
    let is_requested = request.is_some_and(|request| {
        matches!(&request.asked, Asked::Change(change) if new == changed(old, change) && new != old)
    });
    let is_promotion = |joining: &NodeId| {
        let (mut promoted, disk) = (old, &group.of(*joining).disk);
        promoted[joining.index()] = Part::Voter;
        let mut lost = witness.lost_logs.iter();
        let had_it = lost.any(|(other, log)| other == joining && log.last() >= index);
        new == promoted && (disk.log.last() >= index || had_it || disk.term > raft.current_term())
    };
    let in_transfer = witness.seen.in_transfer && raft.leadership().transfer_target().is_some();
    let has_reason = match before.is_joint() {
        true => new == old,
        false => !in_transfer && (is_requested || before.joining().iter().any(is_promotion)),
    };
    let is_tidy = next.learners().iter().all(|learner| !next.is_voter(*learner))
        && next.joining().iter().all(|joining| next.learners().contains(joining));
    group.ensure(has_reason && is_tidy, Judge::ConfigurationChain, "not requested", |_| {
        format!("node {node} proposes {next:?} after {before:?}, which no request justifies")
    });
}

/// Called before an operator gets the index of a complete change, or a refusal.
pub fn answered(
    group: &mut Group,
    node: NodeId,
    raft: &Node,
    change: &ConfigurationChange,
    outcome: Result<LogIndex, ConfigError>,
) {
    let (witness, commit) = (group.of(node), raft.commit_index());
    let (index, newest) = witness.configurations.newest();
    let (old, is_removal) = (parts(newest), matches!(change, ConfigurationChange::RemoveServer(_)));
    let is_true = match outcome {
        Ok(at) => at == *index && at <= commit && is_complete(newest, change),
        Err(ConfigError::Superseded) => changed(old, change) != old && !newest.is_joint(),
        Err(ConfigError::NodeAlreadyExists) => changed(old, change) == old && !is_removal,
        Err(ConfigError::NodeNotFound) => changed(old, change) == old && is_removal,
        Err(ConfigError::CannotRemoveLastNode) => !changed(old, change).contains(&Part::Voter),
        Err(ConfigError::ConfigChangeInProgress) => witness.seen.in_transfer || *index > commit,
        Err(ConfigError::LeaderNotReady) => {
            let lags = |(other, part): (usize, &Part)| {
                other != node.index()
                    && (*part == Part::Voter || old[other] == Part::Voter)
                    && witness.matched[other] < witness.memory.last()
            };
            witness.memory.at(commit) != Some(raft.current_term())
                || witness.checks_empty_disk && changed(old, change).iter().enumerate().any(lags)
        }
        Err(ConfigError::NotLeader { .. } | ConfigError::OutcomeUnknown { .. }) => true,
    };
    group.ensure(is_true, Judge::ReplyTruth, "a membership change", |group| {
        let newest = group.of(node).configuration();
        format!("node {node} answers {change:?} with {outcome:?}, but has {newest:?}")
    });
}

/// Called after a step. A change waits only at a leader, and only while it is incomplete.
pub fn waits(group: &mut Group, step: &Step<'_>, change: &ConfigurationChange) {
    let (index, newest) = group.of(step.node).configurations.newest();
    let may_wait = step.raft.role() == Role::Leader
        && (*index > step.raft.commit_index() || is_under_way(newest, change));
    group.ensure(may_wait, Judge::CommandAnswered, "a membership change", |_| {
        format!("node {} neither continues nor answers {change:?}", step.node)
    });
}
