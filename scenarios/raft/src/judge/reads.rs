//! Checks the conditions for linearizable reads: confirmed rounds and leases.

use stormglass_machine::{NodeId, RequestId, Time};
use stormglass_raft::{Message, Response, Role, Term};

use crate::description::members;
use crate::findings::Judge;
use crate::group::{Group, Step, quorum};
use crate::host::{Node, RaftMessage, RaftResponse};

/// Called after a step.
pub fn stepped(group: &mut Group, step: &Step<'_>) {
    let confirmed = step.raft.leadership().confirmed_round();
    if step.raft.role() == Role::Leader && confirmed != step.before.confirmed {
        a_quorum_has_answered(group, step, confirmed);
    }
    let term = step.raft.current_term();
    let lease = step.raft.lease_expires_at().map(|end| (term, end));
    group.of_mut(step.node).lease = lease;
    if lease.is_some_and(|(_, end)| step.clock() < end) {
        nobody_else_has_one(group, step);
    }
    if let Some(term) = group.committed_in.take() {
        no_earlier_lease(group, step, term);
    }
}

/// True if the leader can answer a read: it has a lease, or a quorum has confirmed a round that
/// started after the request.
fn may_answer(raft: &Node, round: u64, clock: Time) -> bool {
    raft.leadership().confirmed_round() > round || raft.lease_is_valid(clock)
}

/// Called before a client gets a response.
pub fn served(
    group: &mut Group,
    node: NodeId,
    raft: &Node,
    id: RequestId,
    response: &RaftResponse,
    clock: Time,
) {
    if !matches!(response, Response::Read { .. }) || raft.role() != Role::Leader {
        return;
    }
    let pending = group.of(node).pending.iter().find(|pending| pending.id == id);
    let Some(round) = pending.and_then(|pending| pending.round) else { return };
    group.ensure(may_answer(raft, round, clock), Judge::FreshRead, "unconfirmed", |_| {
        let confirmed = raft.leadership().confirmed_round();
        format!(
            "node {node} answers a read that arrived after heartbeat round {round} began; a \
                 quorum has confirmed only round {confirmed}"
        )
    });
}

/// Called before a follower gets a read index.
pub fn allowed(
    group: &mut Group,
    node: NodeId,
    raft: &Node,
    to: NodeId,
    message: &RaftMessage,
    clock: Time,
) {
    let Message::ReadIndexResponse(response) = message else { return };
    if response.read_index.is_none() || raft.role() != Role::Leader {
        return;
    }
    let tickets = &group.of(node).tickets;
    let asked = tickets.iter().find(|one| (one.0, one.1) == (to, response.ticket));
    let Some((_, _, round)) = asked.copied() else { return };
    group.ensure(may_answer(raft, round, clock), Judge::FreshRead, "unconfirmed", |_| {
        let confirmed = raft.leadership().confirmed_round();
        format!(
            "node {node} lets follower {to} answer a read that arrived after heartbeat \
                 round {round} began; a quorum has confirmed only round {confirmed}"
        )
    });
}

/// A quorum must have answered a confirmed round.
fn a_quorum_has_answered(group: &mut Group, step: &Step<'_>, confirmed: u64) {
    let witness = group.of(step.node);
    let answered = |node: NodeId| node == step.node || witness.answered[node.index()] >= confirmed;
    let in_force = |index| {
        let (_, configuration) = witness.configurations.at(index);
        quorum(configuration, answered)
    };
    let enough = in_force(u64::MAX) || in_force(step.before.configuration);
    group.ensure(enough, Judge::Electorate, "rounds", |group| {
        let witness = group.of(step.node);
        let others = (0..).zip(witness.answered).filter(|(_, round)| *round >= confirmed);
        let others: Vec<u32> = others.map(|(node, _)| node).collect();
        format!(
            "node {} takes heartbeat round {confirmed} for confirmed by the answers of \
                 {others:?}, with {}",
            step.node,
            members(witness.configuration())
        )
    });
}

/// At most one node has a lease, each judged by its own clock.
fn nobody_else_has_one(group: &mut Group, step: &Step<'_>) {
    let other = (0..).zip(&group.witnesses).find(|(node, witness)| {
        let node = NodeId(*node);
        node != step.node && witness.lease.is_some_and(|(_, end)| step.around.clock(node) < end)
    });
    let Some((other, _)) = other else { return };
    let detail =
        format!("node {} has a lease, but {}", step.node, lease(group, step, NodeId(other)));
    group.findings.add(Judge::LeaseExclusive, "two leases", || detail);
}

/// No later term commits an entry while an earlier lease is valid.
fn no_earlier_lease(group: &mut Group, step: &Step<'_>, term: Term) {
    let holder = (0..).zip(&group.witnesses).find(|(node, witness)| {
        witness.lease.is_some_and(|(of, end)| of < term && step.around.clock(NodeId(*node)) < end)
    });
    let Some((holder, _)) = holder else { return };
    let detail = format!("term {term} commits, but {}", lease(group, step, NodeId(holder)));
    group.findings.add(Judge::LeaseExclusive, "a commit meanwhile", || detail);
}

/// Describes the lease of a node.
fn lease(group: &Group, step: &Step<'_>, node: NodeId) -> String {
    let (term, end) = group.of(node).lease.unwrap_or_default();
    let (now, lasts) = (step.around.clock(node), step.raft.options().lease_duration);
    format!(
        "the lease of node {node} in term {term} ends at {end}, and its monotonic clock shows \
         {now}; leases last {:?}",
        lasts.unwrap_or_default()
    )
}
