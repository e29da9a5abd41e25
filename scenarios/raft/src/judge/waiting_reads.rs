//! Checks that every read gets a response as soon as one is due, and no refusal without a reason.
//! A read waits for a heartbeat round at a leader, and for a read index at a follower.

use stormglass_machine::{NodeId, RequestId, Time};
use stormglass_raft::{LogIndex, ReadIndexResponse, Role, Timer};

use crate::findings::Judge;
use crate::group::{Group, Step, quorum};
use crate::host::Node;
use crate::limits::longest_timeout;
use crate::observations::{Forwarded, Reader};
use crate::witness::Witness;

/// Removes a read that waits for a round. Returns false if there is none.
fn take(witness: &mut Witness, reader: Reader) -> bool {
    let position = witness.unconfirmed.iter().position(|(one, _)| *one == reader);
    position.map(|position| witness.unconfirmed.remove(position)).is_some()
}

/// Called before a follower asks for a read index.
#[inline(never)]
pub fn forwards(group: &mut Group, node: NodeId, raft: &Node, ticket: u64, clock: Time) {
    let witness = group.of_mut(node);
    let is_new = !witness.used_tickets.contains(&ticket);
    witness.used_tickets.push(ticket);
    if let Some(id) = witness.heard.request
        && take(witness, Reader::Client(id))
    {
        let deadline = clock + longest_timeout(raft.options());
        witness.forwarded.push(Forwarded { id, ticket, deadline, indices: None, refused: false });
    }
    group.ensure(is_new, Judge::MessageTruth, "a ticket", |_| {
        format!("node {node} uses the ticket {ticket} for a second read")
    });
    group.ensure(raft.options().follower_reads, Judge::MessageTruth, "a follower read", |_| {
        format!("node {node} forwards a read, although follower reads are off")
    });
}

/// Called before a follower gets a read index or a refusal.
#[inline(never)]
pub fn answers_follower(
    group: &mut Group,
    node: NodeId,
    raft: &Node,
    to: NodeId,
    response: &ReadIndexResponse,
) {
    take(group.of_mut(node), Reader::Follower(to, response.ticket));
    let is_refused = response.read_index.is_none();
    let (leads, led) = (raft.role() == Role::Leader, group.of(node).seen.role == Role::Leader);
    // A node with an empty disk gets a recovery index only if it is a member.
    let is_outsider =
        group.of(node).heard.empty_disk == Some(to) && !group.of(node).configuration().contains(to);
    group.ensure(!(is_refused && leads) || is_outsider, Judge::ReadAnswered, "refused", |_| {
        format!("node {node} refuses node {to} a read index, although it leads")
    });
    group.ensure(is_refused || leads || led, Judge::FreshRead, "by a follower", |_| {
        format!("node {node} sends node {to} a read index, although it does not lead")
    });
}

/// Called before a client gets the result of a read at an index, or a refusal.
pub fn answers_client(
    group: &mut Group,
    node: NodeId,
    raft: &Node,
    id: RequestId,
    index: Option<LogIndex>,
    clock: Time,
) {
    let witness = group.of_mut(node);
    if let Some(position) = witness.forwarded.iter().position(|read| read.id == id) {
        let read = witness.forwarded.swap_remove(position);
        return answers_forwarded(group, node, read, index, clock);
    }
    take(witness, Reader::Client(id));
    let at_once = witness.heard.request == Some(id);
    let can_forward =
        at_once && raft.options().follower_reads && witness.known_leader(raft, clock).is_some();
    let can_answer = can_forward || raft.role() == Role::Leader;
    let by_lease = at_once && !quorum(witness.configuration(), |voter| voter == node);
    group.tally.lease_reads += u64::from(index.is_some() && by_lease);
    group.ensure(index.is_some() || !can_answer, Judge::ReadAnswered, "refused", |_| {
        format!("node {node} refuses a read, although it leads or can ask its leader")
    });
}

fn answers_forwarded(
    group: &mut Group,
    node: NodeId,
    read: Forwarded,
    index: Option<LogIndex>,
    clock: Time,
) {
    let Some(index) = index else {
        let has_reason = read.refused || clock >= read.deadline;
        return group.ensure(has_reason, Judge::ReadAnswered, "refused", |_| {
            format!("node {node} refuses {read:?} at {clock}, before its time limit")
        });
    };
    group.tally.follower_reads += 1;
    let is_confirmed = read.indices.is_some_and(|(lowest, _)| lowest <= index);
    group.ensure(is_confirmed, Judge::FreshRead, "before its read index", |_| {
        format!("node {node} answers {read:?} from index {index}")
    });
}

/// Called after a step.
#[inline]
pub fn stepped(group: &mut Group, step: &Step<'_>) {
    if !group.of(step.node).unconfirmed.is_empty() {
        wait_for_a_round(group, step);
    }
    if !group.of(step.node).forwarded.is_empty() {
        wait_for_an_index(group, step);
    }
}

/// Reads wait only at a leader, until it has confirmed a later round and committed in its term.
#[inline(never)]
fn wait_for_a_round(group: &mut Group, step: &Step<'_>) {
    let (node, raft, witness) = (step.node, step.raft, group.of(step.node));
    let ((reader, round), leads) = (witness.unconfirmed[0], raft.role() == Role::Leader);
    let is_ready = witness.memory.at(raft.commit_index()) == Some(raft.current_term())
        && raft.leadership().confirmed_round() > round;
    group.ensure(leads, Judge::ReadAnswered, "", |_| {
        let origin = match reader {
            Reader::Client(_) => "a client".to_owned(),
            Reader::Follower(follower, _) => format!("node {follower}"),
        };
        format!("node {node} does not lead, but neither refuses nor forwards the read of {origin}")
    });
    group.ensure(!is_ready, Judge::ReadAnswered, "confirmed", |_| {
        format!("node {node} has confirmed a round after {round}, but does not answer {reader:?}")
    });
}

/// Forwarded reads wait until their index is applied, they are refused, or their time is up.
#[inline(never)]
fn wait_for_an_index(group: &mut Group, step: &Step<'_>) {
    let (node, witness) = (step.node, group.of(step.node));
    let is_due = |read: &&Forwarded| {
        read.refused
            || read.indices.is_some_and(|(_, highest)| highest <= step.raft.last_applied())
            || step.heard.timer == Some(Timer::Read) && step.clock >= read.deadline
    };
    let (due, is_armed) =
        (witness.forwarded.iter().find(is_due).copied(), witness.is_armed(Timer::Read));
    if let Some(read) = due {
        let applied = step.raft.last_applied();
        let detail = || format!("node {node} has applied {applied}, but does not answer {read:?}");
        group.findings.add(Judge::ReadAnswered, "forwarded", detail);
    }
    group.ensure(is_armed, Judge::TimersArmed, "Read", |_| {
        format!("node {node} has forwarded a read, and Read is not set")
    });
}
