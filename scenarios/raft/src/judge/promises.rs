//! Checks that a node votes once per term, and that its disk has everything that its messages
//! depend on.

use stormglass_machine::NodeId;
use stormglass_raft::{AppendOutcome, LogIndex, Message, Term};

use super::empty_disks;
use crate::findings::Judge;
use crate::group::Group;
use crate::host::{Node, RaftMessage};
use crate::observations::Append;

/// Called when a message is sent.
pub fn sent(group: &mut Group, node: NodeId, to: NodeId, message: &RaftMessage) {
    let term = message.term();
    if group.of(node).checks_empty_disk && group.of(node).has_no_vote() {
        empty_disks::sent(group, node, message);
    }
    match message {
        Message::PreVoteRequest(_) => return,
        Message::RequestVote(_) => vote(group, node, term, node),
        Message::RequestVoteResponse(response) if response.vote_granted => {
            vote(group, node, term, to);
        }
        Message::AppendEntriesResponse(response) => {
            if let AppendOutcome::Success { match_index } = response.outcome {
                has(group, node, to, match_index, "entries");
            }
        }
        Message::InstallSnapshotResponse(response) if response.done => {
            has(group, node, to, response.last_included_index, "a snapshot");
        }
        Message::InstallSnapshotResponse(response) => {
            let (bytes, durable) = (response.next_offset, group.of(node).disk.incoming.bytes);
            group.ensure(bytes <= durable, Judge::PromiseOnDisk, "a chunk", |_| {
                format!(
                    "node {node} acknowledges {bytes} bytes of a snapshot; its disk has {durable}"
                )
            });
        }
        _ => {}
    }
    let durable = group.of(node).disk.term;
    group.ensure(term <= durable, Judge::PromiseOnDisk, "a term", |_| {
        format!("node {node} speaks of term {term}, and its disk is in term {durable}")
    });
}

/// Called after a restart. The node must know the commits and the chunks that its disk has.
pub fn restarted(group: &mut Group, node: NodeId, raft: &Node) {
    let disk = &group.of(node).disk;
    let durable = (disk.committed, disk.incoming.bytes);
    let restored = (raft.commit_index(), raft.incoming_snapshot().map_or(0, |(_, bytes)| bytes));
    group.ensure(restored == durable, Judge::PromiseOnDisk, "not restored", |_| {
        format!(
            "node {node} restores {restored:?} as its commit index and its bytes of an incomplete \
             snapshot, but its disk has {durable:?}"
        )
    });
}

/// The vote must be on disk, and be the only one in its term.
#[cold]
fn vote(group: &mut Group, node: NodeId, term: Term, candidate: NodeId) {
    let disk = &group.of(node).disk;
    let durable = (disk.term, disk.vote) == (term, Some(candidate));
    group.ensure(durable, Judge::PromiseOnDisk, "a vote", |group| {
        let disk = &group.of(node).disk;
        format!(
            "node {node} votes for {candidate} in term {term}, and its disk has {:?} in term {}",
            disk.vote, disk.term
        )
    });
    let votes = &mut group.of_mut(node).votes;
    if votes.len() <= term as usize {
        votes.resize(term as usize + 1, None);
    }
    let first = *votes[term as usize].get_or_insert(candidate);
    group.ensure(first == candidate, Judge::OneVote, "", |_| {
        format!("in term {term} node {node} votes for {first}, and then for {candidate}")
    });
}

#[inline]
fn has(group: &mut Group, node: NodeId, to: NodeId, index: LogIndex, what: &'static str) {
    let last = group.of(node).disk.log.last();
    group.ensure(last >= index, Judge::PromiseOnDisk, what, |group| {
        let witness = group.of(node);
        let append = match witness.last_append {
            Some(Append { prev_log_index, entries, log_end, .. }) if what == "entries" => format!(
                ". It has accepted an append with prev_log_index {prev_log_index} and {entries} \
                 entries when its log ended at {log_end}{}",
                match prev_log_index.saturating_sub(log_end) {
                    0 => String::new(),
                    gap => format!("; expected a conflict, since that index is {gap} past the end"),
                }
            ),
            _ => String::new(),
        };
        format!(
            "node {node} acknowledges {what} up to {index} to node {to}, but its log ends at \
             {last} on disk and at {} in memory{append}",
            witness.memory.last()
        )
    });
}
