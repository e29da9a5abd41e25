//! Checks the limits of what the groups of a node share: its messages and its records.

use stormglass_machine::{Effect, Input, NodeId};
use stormglass_raft::{Message, MultiRaft, MultiRecord, Payload, Record, StateMachine as _};
use stormglass_simulator::{Cluster, Event};

use crate::findings::{Findings, Judge};
use crate::ghost::Ghost;
use crate::host::RaftMessage;
use crate::limits::{SHARED_MESSAGE_BYTES, SHARED_RECORDS};
use crate::store::Store;

type Machine = MultiRaft<Store>;

/// Called for each event.
#[inline(always)]
pub fn observe(ghost: &mut Ghost, cluster: &Cluster<Machine>, event: Event<'_, Machine>) {
    match event {
        Event::Input { input: Input::Request { id, request }, .. } => {
            ghost.unknown_group = (request.group.0 >= ghost.groups.len() as u64).then_some(*id);
        }
        Event::Stepped { node, effects } => {
            unknown_group_is_refused(ghost, node, effects);
            messages_fit(&mut ghost.findings, node, effects);
            records_are_replaced(&mut ghost.findings, cluster, node, effects);
        }
        _ => {}
    }
}

fn unknown_group_is_refused(ghost: &mut Ghost, node: NodeId, effects: &[Effect<Machine>]) {
    let refused = effects.iter().find_map(|effect| match effect {
        Effect::Respond { id, response: Err(_) } => Some(*id),
        _ => None,
    });
    if refused != ghost.unknown_group.take() {
        let detail = || format!("node {node} must refuse exactly the requests for unknown groups");
        ghost.findings.add(Judge::ReplyTruth, "an unknown group", detail);
    }
}

/// Bytes of commands or snapshot data in a message of one group.
fn bytes(message: &RaftMessage) -> usize {
    match message {
        Message::AppendEntries(request) => {
            let commands = request.entries.iter().filter_map(|entry| match &entry.payload {
                Payload::Command { command, .. } => Some(Store::command_bytes(command)),
                _ => None,
            });
            commands.sum()
        }
        Message::InstallSnapshot(request) => request.data.len(),
        _ => 0,
    }
}

/// A message of several groups is within the limit, and ends only where the next part would exceed
/// it.
fn messages_fit(findings: &mut Findings, node: NodeId, effects: &[Effect<Machine>]) {
    let mut previous = None;
    for effect in effects {
        let Effect::Send { to, message } = effect else {
            previous = None;
            continue;
        };
        let (parts, size) =
            (message.0.len(), message.0.iter().map(|(_, one)| bytes(one)).sum::<usize>());
        if parts == 0 || parts > 1 && size > SHARED_MESSAGE_BYTES {
            let detail = || format!("node {node} sends node {to} {parts} parts of {size} bytes");
            return findings.add(Judge::MessageTruth, "a shared message", detail);
        }
        let had_room = |(receiver, before): (NodeId, usize)| {
            receiver == *to && before + bytes(&message.0[0].1) <= SHARED_MESSAGE_BYTES
        };
        if previous.replace((*to, size)).is_some_and(had_room) {
            let detail = || format!("node {node} splits a message to node {to} without need");
            findings.add(Judge::MessageTruth, "a split message", detail);
        }
    }
}

/// Images of all groups replace the records if, and only if, a group has compacted its log and there
/// are too many.
fn records_are_replaced(
    findings: &mut Findings,
    cluster: &Cluster<Machine>,
    node: NodeId,
    effects: &[Effect<Machine>],
) {
    let is_image = |one: &Effect<Machine>| {
        matches!(one, Effect::Write(MultiRecord::Group(_, Record::Image(_))))
    };
    let compacts = effects.iter().any(is_image);
    let replaces = effects.iter().any(|effect| matches!(effect, Effect::Checkpoint(_)));
    if !compacts && !replaces {
        return;
    }
    let durable = cluster.records(node).filter(|one| matches!(one, MultiRecord::Group(..))).count();
    let written = effects.iter().filter(|effect| matches!(effect, Effect::Write(_))).count();
    let records = durable + cluster.unflushed(node) + written;
    if replaces != (compacts && records > SHARED_RECORDS) {
        let verb = if replaces { "replaces" } else { "keeps" };
        findings.add(Judge::LogBounded, "records", || {
            format!("node {node} {verb} {records} records; the limit is {SHARED_RECORDS}")
        });
    }
}
