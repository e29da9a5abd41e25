//! Checks that messages agree with the sender's log: the predecessor of an append, its entries, the
//! commit index, and chunks of snapshots.

use stormglass_machine::NodeId;
use stormglass_raft::{AppendEntries, InstallSnapshot, Message, Role};

use crate::findings::Judge;
use crate::group::Group;
use crate::host::{Node, RaftMessage};
use crate::store::{Answer, Command};

/// Called before a message is sent. The log already contains all changes of the step.
pub fn truth(group: &mut Group, node: NodeId, raft: &Node, to: NodeId, message: &RaftMessage) {
    group.ensure(to != node, Judge::MessageTruth, "to itself", |_| {
        format!("node {node} sends itself {message:?}")
    });
    match message {
        Message::AppendEntries(request) => append(group, node, raft, to, request),
        Message::InstallSnapshot(request) => piece(group, node, request),
        _ => {}
    }
}

fn append(
    group: &mut Group,
    node: NodeId,
    raft: &Node,
    to: NodeId,
    request: &AppendEntries<Command>,
) {
    let log = &group.of(node).memory;
    let before = request.prev_log_index;
    let meets = log.at(before) == Some(request.prev_log_term);
    let same = request
        .entries
        .iter()
        .zip(before + 1..)
        .all(|(entry, index)| log.at(index) == Some(entry.term));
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
    let leads = raft.role() == Role::Leader;
    let committed = request.leader_commit <= commit || !leads;
    group.ensure(committed, Judge::MessageTruth, "commit index", |_| {
        format!(
            "node {node} says that {} is committed; it knows of {commit}",
            request.leader_commit
        )
    });
}

fn piece(group: &mut Group, node: NodeId, request: &InstallSnapshot<Answer>) {
    let index = request.metadata.last_included_index;
    let (from, length) = (request.offset as usize, request.data.len());
    let whole = group.snapshots.get(&index);
    let part = whole.map(|bytes| bytes.get(from..from + length));
    let same = part.is_none_or(|part| part == Some(&request.data));
    group.ensure(same, Judge::MessageTruth, "a piece", |_| {
        format!("node {node} sends {length} bytes at {from} that the snapshot at {index} has not")
    });
}
