//! Checks the responses to clients.

use stormglass_machine::{NodeId, RequestId, Time};
use stormglass_raft::{
    ClientError, ConfigError, LogIndex, Payload, ReadError, Response, Role, TransferError,
};

use super::{changes, proposals, reads, transfers, waiting_reads};
use crate::description::{named, payload};
use crate::findings::Judge;
use crate::group::{Group, quorum};
use crate::history::Reply;
use crate::host::{Node, RaftResponse};
use crate::observations::{Asked, Pending};
use crate::store::Answer;

/// Called when a client gets a response.
pub fn answered(group: &mut Group, node: NodeId, id: RequestId, response: &RaftResponse) {
    let Some(pending) = group.of_mut(node).take_pending(id) else { return };
    match response {
        Response::Applied { index, response } => {
            applied(group, node, &pending, *index, response);
        }
        Response::Registered { index } => registered(group, node, &pending, *index),
        Response::CommandRefused(
            error @ (ClientError::SessionExpired
            | ClientError::SequenceStale
            | ClientError::SequenceTooFarAhead),
        ) => refused_by_session(group, node, &pending, *error),
        Response::Read { index, .. } => {
            group.tally.reads += 1;
            let stale = *index < pending.committed;
            group.tally.stale_reads += u64::from(stale);
            group.ensure(!stale, Judge::FreshRead, "", |_| {
                let Pending { committed, at, .. } = pending;
                format!(
                    "node {node} answers from {index}; {committed} was committed when it was \
                     asked at {at}"
                )
            });
        }
        _ => {}
    }
}

/// The log must have the command at this index, with this response, on the disks of a quorum.
fn applied(group: &mut Group, node: NodeId, pending: &Pending, index: LogIndex, answer: &Answer) {
    is_durable(group, node, index);
    let Asked::Command(command, session) = &pending.asked else {
        return group.ensure(false, Judge::ReplyTruth, "to somebody else", |_| {
            format!("node {node} tells {:?} of a command that it has not asked for", pending.id)
        });
    };
    if let Some(stamp) = session
        && let Some(first) = group.answers.add(stamp, index, answer)
        && (first.0, &first.1) != (index, answer)
    {
        let (key, now) = ((stamp.client, stamp.sequence), (index, answer));
        let detail = || format!("{key:?} was told {first:?}, and now {now:?}");
        group.findings.add(Judge::ExactlyOnce, "two answers", detail);
    }
    if index <= group.history.forgotten() {
        return;
    }
    let Some(fact) = group.history.entry(index) else {
        return group.ensure(false, Judge::ReplyTruth, "not committed", |_| {
            format!("node {node} says that {command:?} is applied at {index}")
        });
    };
    let same = match (&fact.payload, session) {
        (Payload::Command { session: Some(other), .. }, Some(one)) => {
            (one.client, one.sequence) == (other.client, other.sequence)
        }
        (Payload::Command { command: there, session: None }, None) => **there == *command,
        _ => false,
    };
    group.ensure(same, Judge::ReplyTruth, "another command", |group| {
        mismatch(group, node, &pending.asked, index)
    });
    let fact = group.history.entry(index).map(|fact| &fact.reply);
    let right = matches!(fact, Some(Reply::Applied(at, known)) if (*at, known) == (index, answer));
    group.ensure(right, Judge::ReplyTruth, "another answer", |group| {
        let reply = group.history.entry(index).map(|fact| &fact.reply);
        format!("node {node} answers {answer:?} for {index}, and it is {reply:?}")
    });
}

/// An entry that was committed after the request must have the command, with this refusal.
fn refused_by_session(group: &mut Group, node: NodeId, pending: &Pending, error: ClientError) {
    let Asked::Command(_, stamp) = &pending.asked else { return };
    let mut since = (pending.committed + 1..=group.history.last())
        .filter_map(|index| group.history.entry(index));
    let is_true = since.any(|entry| {
        entry.reply == Reply::Refused(error)
            && matches!(&entry.payload, Payload::Command { session, .. } if session == stamp)
    });
    group.ensure(is_true, Judge::ReplyTruth, "a session", |_| {
        format!(
            "node {node} refuses {stamp:?} as {error:?}, but no committed entry has that result"
        )
    });
}

fn registered(group: &mut Group, node: NodeId, pending: &Pending, index: LogIndex) {
    is_durable(group, node, index);
    if index <= group.history.forgotten() {
        return;
    }
    let there = group.history.entry(index).map(|fact| &fact.payload);
    let same = match (&pending.asked, there) {
        (Asked::Register(client), Some(Payload::Register(other))) => client == other,
        _ => false,
    };
    group.ensure(same, Judge::ReplyTruth, "another session", |group| {
        mismatch(group, node, &pending.asked, index)
    });
}

/// Describes a response whose index belongs to another request.
fn mismatch(group: &Group, node: NodeId, asked: &Asked, index: LogIndex) -> String {
    let own = match asked {
        Asked::Command(command, session) => {
            Payload::Command { command: command.clone().into(), session: *session }
        }
        Asked::Register(client) => Payload::Register(*client),
        Asked::Read | Asked::Change(_) | Asked::Transfer(_) => {
            return format!("node {node} answers with entry {index}, but the request has no entry");
        }
    };
    let history = &group.history;
    let content = |index| history.entry(index).map(|entry| &entry.payload);
    let mut indices = history.forgotten() + 1..=history.last();
    let position = indices.rfind(|index| content(*index) == Some(&own));
    format!(
        "node {node} answers {} with the result of entry {index}, which is {}; {}",
        payload(&own),
        content(index).map_or("not committed".to_owned(), payload),
        position.map_or("no committed entry equals the request".to_owned(), |index| {
            format!("the request is entry {index}")
        })
    )
}

/// A quorum must have the entry on disk.
fn is_durable(group: &mut Group, node: NodeId, index: LogIndex) {
    let Some(term) = group.of(node).memory.at(index) else { return };
    let configurations = &group.of(node).configurations;
    let has = |voter: NodeId| group.has_stored(node, voter, index, term);
    // Its own configuration or a later one has committed it. A repeated command gets the answer of
    // an old entry, so that need not be the newest.
    let mut since = index..=configurations.newest().0.max(index);
    let durable = since.any(|index| quorum(&configurations.at(index).1, has));
    group.ensure(durable, Judge::PromiseOnDisk, "an answer", |_| {
        format!("node {node} says that {index} is applied, and no quorum has it on disk")
    });
}

/// Called before a client gets a response, while the node is still in the state that has caused it.
pub fn planned(
    group: &mut Group,
    node: NodeId,
    raft: &Node,
    id: RequestId,
    response: &RaftResponse,
    clock: Time,
) {
    let witness = group.of_mut(node);
    let Some(pending) = witness.pending.iter_mut().find(|one| one.id == id && !one.answered) else {
        return;
    };
    pending.answered = true;
    let at_once = witness.heard.request == Some(id);
    match (response, &pending.asked) {
        (Response::Applied { .. } | Response::Registered { .. }, _) => return,
        (Response::Read { index, .. }, _) => {
            reads::served(group, node, raft, id, clock);
            waiting_reads::answers_client(group, node, raft, id, Some(*index), clock);
        }
        (Response::ReadRefused(_), _) => {
            waiting_reads::answers_client(group, node, raft, id, None, clock)
        }
        (Response::CommandRefused(error), _) if at_once => {
            proposals::refused(group, node, raft, *error, clock)
        }
        (Response::ConfigChanged { index }, Asked::Change(change)) => {
            let change = change.clone();
            changes::answered(group, node, raft, &change, Ok(*index));
        }
        (Response::ConfigRefused(error), Asked::Change(change)) => {
            let change = change.clone();
            changes::answered(group, node, raft, &change, Err(*error));
        }
        (Response::LeadershipTransferred, &Asked::Transfer(to)) => {
            transfers::answered(group, node, raft, to, Ok(()))
        }
        (Response::TransferRefused(error), &Asked::Transfer(to)) => {
            transfers::answered(group, node, raft, to, Err(*error))
        }
        _ => {}
    }
    if at_once && let Some(hint) = redirect(response) {
        redirected(group, node, raft, hint, clock);
    }
}

/// The leader hint of a response that says that the node does not lead.
fn redirect(response: &RaftResponse) -> Option<Option<NodeId>> {
    match *response {
        Response::CommandRefused(ClientError::NotLeader { leader_hint })
        | Response::ReadRefused(ReadError::NotLeader { leader_hint })
        | Response::ConfigRefused(ConfigError::NotLeader { leader_hint })
        | Response::TransferRefused(TransferError::NotLeader { leader_hint }) => Some(leader_hint),
        _ => None,
    }
}

/// The node must not lead. It names the leader of its term if it has heard it recently, and no other.
fn redirected(group: &mut Group, node: NodeId, raft: &Node, hint: Option<NodeId>, clock: Time) {
    let (term, witness) = (raft.current_term(), group.of(node));
    let is_right = match hint {
        Some(_) => witness.led_in == term && witness.led_by.map(|(_, leader)| leader) == hint,
        None => witness.known_leader(raft, clock).is_none(),
    };
    group.ensure(is_right && raft.role() != Role::Leader, Judge::ReplyTruth, "a redirect", |_| {
        let (role, hint) = (raft.role().name(), named(hint));
        format!("node {node} is {role} in term {term}, and names {hint} as leader")
    });
}
