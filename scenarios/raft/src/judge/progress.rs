//! Checks the match index and next index of followers.

use stormglass_machine::NodeId;
use stormglass_raft::{InstallSnapshot, Role, Timer};

use crate::description::entry_term;
use crate::findings::Judge;
use crate::group::{Group, Step};
use crate::host::Node;
use crate::limits::longest_timeout;
use crate::store::Answer;

/// Called after a step. Only the follower that has responded can have made progress.
pub fn stepped(group: &mut Group, step: &Step<'_>) {
    if step.raft.role() != Role::Leader {
        return;
    }
    if step.before.configuration != step.raft.configuration_index() {
        newcomers_begin_anew(group, step);
    }
    if let Some(follower) = step.heard.empty_disk {
        let matched = step.raft.leadership().match_index(follower).unwrap_or(0);
        let known = &mut group.of_mut(step.node).matched[follower.index()];
        *known = matched.min(*known);
    }
    if let Some(follower) = step.heard.answer {
        follower_is_as_thought(group, step, follower);
    }
    if step.heard.timer == Some(Timer::Heartbeat) && step.before.configuration > 0 {
        silent_outsiders_are_dropped(group, step);
    }
}

/// Called before a chunk is sent. Chunks ahead of the follower's responses are within the limit.
#[cold]
pub fn chunk(
    group: &mut Group,
    node: NodeId,
    raft: &Node,
    to: NodeId,
    chunk: &InstallSnapshot<Answer>,
) {
    let (index, offset) = group.of(node).most_received[to.index()];
    let confirmed = if index == chunk.metadata.last_included_index { offset } else { 0 };
    let bytes = (chunk.offset + chunk.data.len() as u64).saturating_sub(confirmed);
    let most = raft.options().in_flight_bytes as u64;
    let fits = chunk.offset <= confirmed || bytes <= most;
    group.ensure(fits, Judge::ProgressSane, "chunks in flight", |_| {
        format!("leader {node} sends node {to} {bytes} unconfirmed bytes; the limit is {most}")
    });
}

/// A leader drops a removed node that has not answered for an election timeout.
#[cold]
fn silent_outsiders_are_dropped(group: &mut Group, step: &Step<'_>) {
    let (witness, patience) = (group.of(step.node), longest_timeout(step.raft.options()));
    let (_, configuration) = witness.configurations.at(step.before.configuration);
    let is_silent = |node: &NodeId| step.clock > witness.heard_at[node.index()] + patience;
    let mut followers = step.raft.leadership().followers();
    let kept = followers.find(|node| !configuration.contains(*node) && is_silent(node));
    if let Some(node) = kept {
        let detail =
            || format!("leader {} keeps node {node}, which is removed and silent", step.node);
        group.findings.add(Judge::ProgressSane, "not dropped", detail);
    }
}

/// A node that joins in this step, perhaps again, has an empty log and counts as heard.
#[cold]
fn newcomers_begin_anew(group: &mut Group, step: &Step<'_>) {
    let clock = step.clock;
    let witness = &mut group.witnesses[step.node.index()];
    let before = witness.configurations.at(step.before.configuration).1.clone();
    for node in step.raft.configuration().members().filter(|node| !before.contains(*node)) {
        group.newcomers |= 1 << node.0;
        witness.matched[node.index()] = 0;
        witness.heard_at[node.index()] = clock;
        witness.lost_logs.retain(|(follower, _)| *follower != node);
    }
}

fn follower_is_as_thought(group: &mut Group, step: &Step<'_>, follower: NodeId) {
    let (node, leadership) = (step.node, step.raft.leadership());
    let Some(matched) = leadership.match_index(follower) else {
        group.of_mut(step.node).matched[follower.index()] = 0;
        return;
    };
    let next = leadership.next_index(follower).unwrap_or(0);
    let known = &mut group.of_mut(step.node).matched[follower.index()];
    let before = std::mem::replace(known, matched);
    group.ensure(matched >= before, Judge::ProgressSane, "falls", |_| {
        format!(
            "leader {node} lowers the match index of node {follower} from {before} to {matched}"
        )
    });
    group.ensure(next > matched, Judge::ProgressSane, "sends what is there", |_| {
        format!(
            "leader {node} sets the next index of node {follower} to {next}, although its match \
             index is {matched}"
        )
    });
    if matched > before {
        match_is_sound(group, step, follower, matched);
        let (index, configuration) = group.of(step.node).configurations.newest();
        let has_left =
            *index <= matched.min(step.before.commit) && !configuration.contains(follower);
        group.ensure(!has_left, Judge::ProgressSane, "not dropped", |_| {
            format!("leader {node} keeps node {follower}, which has its committed removal")
        });
    }
}

/// The follower must have the leader's log up to the match index on disk, unless it already follows
/// a later term.
fn match_is_sound(group: &mut Group, step: &Step<'_>, follower: NodeId, matched: u64) {
    let disk = &group.of(follower).disk;
    if disk.term > step.raft.current_term() {
        return;
    }
    let own = group.of(step.node).memory.at(matched).or_else(|| group.history.term(matched));
    // Entries that the leader has compacted in this step are not known any more.
    let ends_before = matched <= group.of(step.node).memory.last();
    let sound =
        ends_before && own.is_none_or(|term| group.has_stored(step.node, follower, matched, term));
    group.ensure(sound, Judge::MatchSound, "", |group| {
        let theirs = group.of(follower).disk.log.at(matched);
        format!(
            "node {} has the match index {matched} for node {follower}. Its own entry there has \
             {}, but that on the disk of node {follower} has {}",
            step.node,
            entry_term(own),
            entry_term(theirs)
        )
    });
}
