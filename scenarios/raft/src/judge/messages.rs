//! Checks that messages agree with the sender's log and with the limits of its options, and that
//! requests get a response.

use stormglass_machine::NodeId;
use stormglass_raft::{
    AppendEntries, AppendOutcome, InstallSnapshot, InstallSnapshotResponse, LogIndex, Payload,
    Role, StateMachine as _,
};

use crate::disk::Incoming;
use crate::findings::Judge;
use crate::group::{Group, Step};
use crate::host::Node;
use crate::store::{Answer, Command, Store};

/// Called after a step. Leaders, even those of earlier terms, and candidates must get a response.
#[inline]
pub fn stepped(group: &mut Group, step: &Step<'_>) {
    let (node, heard) = (step.node, &step.heard);
    if heard.answered {
        return;
    }
    group.ensure(!heard.leader && !heard.stale, Judge::AppendAnswered, "", |_| {
        match heard.append {
            Some((leader, term)) => {
                format!("node {node} does not answer an append of node {leader} in term {term}")
            }
            None if heard.stale => {
                format!("node {node} does not answer an append of an earlier term")
            }
            None => format!("node {node} does not answer a chunk of a snapshot"),
        }
    });
    if let Some(candidate) = heard.candidate {
        let detail = || format!("node {node} does not answer the candidate {candidate}");
        group.findings.add(Judge::VoteGiven, "no response", detail);
    }
}

/// Called before an append is sent. The log already contains all changes of the step.
pub fn append(
    group: &mut Group,
    node: NodeId,
    raft: &Node,
    to: NodeId,
    request: &AppendEntries<Command>,
) {
    let log = &group.of(node).memory;
    let before = request.prev_log_index;
    let meets = log.at(before) == Some(request.prev_log_term);
    let mut entries = (before + 1..).zip(request.entries.iter());
    let same = entries.all(|(index, entry)| log.at(index) == Some(entry.term));
    group.ensure(meets, Judge::MessageTruth, "what comes before", |group| {
        let log = &group.of(node).memory;
        let actual = match log.at(before) {
            Some(term) => format!("that entry has term {term}"),
            None if before < log.base() => format!("its log is compacted up to {}", log.base()),
            None => format!("its log ends at {}", log.last()),
        };
        format!(
            "node {node} sends node {to} an append with prev_log_index {before} and prev_log_term \
             {}, but {actual}",
            request.prev_log_term
        )
    });
    group.ensure(same, Judge::MessageTruth, "entries", |_| {
        format!("node {node} sends entries behind {before} that its log does not have")
    });
    let commit = raft.commit_index();
    let (leads, said) = (raft.role() == Role::Leader, request.leader_commit);
    group.ensure(said <= commit || !leads, Judge::MessageTruth, "commit index", |_| {
        format!("node {node} says that {said} is committed; it knows of {commit}")
    });
    if !request.entries.is_empty() {
        within_limits(group, node, raft, to, request);
    }
    if group.of(node).configurations.newest().0 > commit {
        spares_removed(group, node, to);
    }
}

/// The limits of one message, and those of all unconfirmed messages to a follower.
fn within_limits(
    group: &mut Group,
    node: NodeId,
    raft: &Node,
    to: NodeId,
    request: &AppendEntries<Command>,
) {
    let (options, entries) = (raft.options(), request.entries.len());
    let (mut commands, mut bytes) = (0, 0);
    for entry in request.entries.iter() {
        if let Payload::Command { command, .. } = &entry.payload {
            (commands, bytes) = (commands + 1, bytes + Store::command_bytes(command));
        }
    }
    let fits = entries <= options.entries_per_message
        && (commands <= 1 || bytes <= options.bytes_per_message.min(options.in_flight_bytes));
    group.ensure(fits, Judge::MessageTruth, "too large", |_| {
        format!("node {node} sends node {to} {entries} entries with {bytes} bytes in one message")
    });
    let in_flight = &mut group.of_mut(node).in_flight[to.index()];
    // A message that does not continue the last one replaces the earlier ones.
    if in_flight.end().is_some_and(|last| last != request.prev_log_index) {
        in_flight.clear();
    }
    let confirmed = raft.leadership().match_index(to).unwrap_or(LogIndex::MAX);
    in_flight.confirm(confirmed);
    let earlier = in_flight.bytes();
    in_flight.push(request.prev_log_index + entries as u64, bytes);
    let messages = in_flight.messages();
    let fits = messages <= options.in_flight_messages
        && (earlier == 0 || earlier + bytes <= options.in_flight_bytes);
    group.tally.pipelined += u64::from(messages > 1 && commands > 1);
    let is_removed = !group.of(node).configuration().contains(to) && !group.of(node).heard.conflict;
    group.tally.removals_sent += u64::from(is_removed);
    group.ensure(fits, Judge::ProgressSane, "too much in flight", |_| {
        let bytes = earlier + bytes;
        format!("node {node} has {messages} unconfirmed messages with {bytes} bytes to node {to}")
    });
}

/// Until its removal is committed, a node gets no entries.
#[cold]
fn spares_removed(group: &mut Group, node: NodeId, to: NodeId) {
    let configurations = &group.of(node).configurations;
    let (index, newest) = configurations.newest();
    let is_leaving = !newest.contains(to) && configurations.at(index - 1).1.contains(to);
    group.ensure(!is_leaving, Judge::ProgressSane, "to a removed node", |_| {
        format!("node {node} sends node {to} an append before its removal is committed")
    });
}

/// Called before an append is answered. A success confirms all entries of the message, and a refusal
/// names the last entry that can match.
#[inline]
pub fn outcome(group: &mut Group, node: NodeId, outcome: &AppendOutcome) {
    // A node of many groups may get several appends in one step.
    let Some(append) = group.of(node).last_append.filter(|_| !group.has_neighbours) else { return };
    if let AppendOutcome::Success { match_index } = *outcome {
        let covered = append.prev_log_index + append.entries as u64;
        group.ensure(match_index >= covered, Judge::AppendAnswered, "in part", |_| {
            format!("node {node} confirms entries up to {covered} with the index {match_index}")
        });
    }
    let AppendOutcome::Conflict { prev_log_index, hint_index, hint_term } = *outcome else {
        return;
    };
    let witness = group.of(node);
    if prev_log_index < witness.memory.base() {
        return;
    }
    let can_match = |index| {
        index <= prev_log_index
            && witness.memory.at(index).is_some_and(|term| term <= append.prev_log_term)
    };
    let is_exact = witness.memory.at(hint_index) == Some(hint_term)
        && can_match(hint_index)
        && !can_match(hint_index + 1);
    group.ensure(is_exact, Judge::MessageTruth, "a hint", |_| {
        format!("node {node} refuses {append:?} with the hint {hint_index} of term {hint_term}")
    });
}

/// Called before a chunk of a snapshot is sent.
#[cold]
pub fn chunk(
    group: &mut Group,
    node: NodeId,
    raft: &Node,
    to: NodeId,
    request: &InstallSnapshot<Answer>,
) {
    group.of_mut(node).in_flight[to.index()].clear();
    let index = request.metadata.last_included_index;
    let (from, length) = (request.offset as usize, request.data.len());
    let whole = group.snapshots.get(&index);
    let part = whole.map(|bytes| bytes.get(from..from + length));
    let same = part.is_none_or(|part| part == Some(&request.data));
    group.ensure(same, Judge::MessageTruth, "a piece", |_| {
        format!("node {node} sends {length} bytes at {from} that the snapshot at {index} has not")
    });
    let fits = length <= raft.options().snapshot_chunk_bytes;
    group.ensure(fits, Judge::MessageTruth, "too large", |_| {
        format!("node {node} sends node {to} a chunk of {length} bytes")
    });
}

/// Called before a chunk is answered. A transfer never starts again, not even after a restart.
#[cold]
pub fn received(group: &mut Group, node: NodeId, response: &InstallSnapshotResponse) {
    let transfer = (response.term, response.last_included_index);
    let bytes = if response.done { 0 } else { response.next_offset };
    let before = std::mem::replace(&mut group.of_mut(node).incoming, Incoming { transfer, bytes });
    let has_lost = !response.done && before.transfer == transfer && bytes < before.bytes;
    group.ensure(!has_lost, Judge::ChunkAssembly, "lost chunks", |_| {
        format!(
            "node {node} had {} bytes of the snapshot at {}, and now has {bytes}",
            before.bytes, transfer.1
        )
    });
}
