//! Checks the conditions for linearizable reads: confirmed rounds and leases.

use std::time::Duration;

use stormglass_machine::{NodeId, RequestId, Time};
use stormglass_raft::{ReadIndexResponse, Role, Term};

use crate::description::{contact, members, span};
use crate::findings::Judge;
use crate::group::{Group, Step, quorum};
use crate::host::Node;
use crate::limits::shortest_timeout;
use crate::observations::Ticket;

/// Called after a step.
pub fn stepped(group: &mut Group, step: &Step<'_>) {
    let confirmed = step.raft.leadership().confirmed_round();
    if step.raft.role() == Role::Leader && confirmed != step.before.confirmed {
        a_quorum_has_answered(group, step, confirmed);
    }
    let term = step.raft.current_term();
    let lease = step.raft.lease_expires_at().map(|end| (term, end));
    // Two leases that overlap do so when the later one begins.
    let is_new = std::mem::replace(&mut group.of_mut(step.node).lease, lease) != lease;
    if is_new && lease.is_some_and(|(_, end)| step.clock < end) {
        nobody_else_has_one(group, step);
    }
    if let Some(term) = group.committed_in.take() {
        no_earlier_lease(group, step, term);
    }
}

/// True if the leader can answer a read: it has a lease, or a quorum has confirmed a round that
/// started after the request.
fn may_answer(raft: &Node, round: u64, clock: Time) -> bool {
    raft.leadership().confirmed_round() > round
        || raft.lease_expires_at().is_some_and(|end| clock < end)
}

/// After a request to take over, another node may be elected at any time, so no lease holds.
fn needs_no_forfeited_lease(group: &mut Group, node: NodeId, raft: &Node, round: u64) {
    let by_lease = raft.leadership().confirmed_round() <= round;
    let has_forfeited = group.of(node).handed_over == raft.current_term();
    group.ensure(!(by_lease && has_forfeited), Judge::LeaseExclusive, "after a transfer", |_| {
        format!(
            "node {node} answers a read by its lease, although it has asked another to take over"
        )
    });
}

/// Called before a client gets the result of a read.
#[inline(never)]
pub fn served(group: &mut Group, node: NodeId, raft: &Node, id: RequestId, clock: Time) {
    if raft.role() != Role::Leader {
        return;
    }
    let pending = group.of(node).pending.iter().find(|pending| pending.id == id);
    let Some((at, round)) = pending.and_then(|one| Some((one.at, one.round?))) else { return };
    needs_no_forfeited_lease(group, node, raft, round);
    group.ensure(may_answer(raft, round, clock), Judge::FreshRead, "unconfirmed", |_| {
        format!("node {node} answers a read {}", unconfirmed(raft, at, round))
    });
}

/// Called before a follower gets a read index.
#[inline(never)]
pub fn allowed(
    group: &mut Group,
    node: NodeId,
    raft: &Node,
    to: NodeId,
    response: &ReadIndexResponse,
    clock: Time,
) {
    if response.read_index.is_none() || raft.role() != Role::Leader {
        return;
    }
    let tickets = &group.of(node).tickets;
    let asked = tickets.iter().find(|one| (one.from, one.number) == (to, response.ticket));
    let Some(Ticket { at, round, again, .. }) = asked.copied() else { return };
    needs_no_forfeited_lease(group, node, raft, round);
    group.ensure(may_answer(raft, round, clock), Judge::FreshRead, "unconfirmed", |group| {
        let mut tickets = group.of(node).tickets.iter();
        let repeated = match (again, tickets.rfind(|one| one.again >= Some(round))) {
            (Some(again), _) => format!(". The same read arrived again in round {again}"),
            (None, Some(Ticket { from, round, again: Some(again), .. })) => format!(
                ". It arrived once; another read, of node {from}, arrived in round {round} and \
                 again in round {again}"
            ),
            _ => String::new(),
        };
        format!("node {node} allows node {to} a read {}{repeated}", unconfirmed(raft, at, round))
    });
}

/// Compares the round that a read needs with the confirmed round.
fn unconfirmed(raft: &Node, at: Time, round: u64) -> String {
    format!(
        "that arrived at {} in heartbeat round {round} and needs round {}; round {} is the last \
         begun, {} the last confirmed; no valid lease",
        span(at.since(Time::ZERO)),
        round + 1,
        raft.leadership().round(),
        raft.leadership().confirmed_round()
    )
}

/// A quorum must have answered a confirmed round.
#[inline(never)]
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
#[inline(never)]
fn nobody_else_has_one(group: &mut Group, step: &Step<'_>) {
    let other = (0..).zip(&group.witnesses).find(|(node, witness)| {
        let node = NodeId(*node);
        node != step.node && witness.lease.is_some_and(|(_, end)| step.around.clock(node) < end)
    });
    let Some((other, _)) = other else { return };
    let term = step.raft.current_term();
    let lease = lease(group, step, NodeId(other), term);
    let detail = format!("node {} has a lease in term {term}, but {lease}", step.node);
    group.findings.add(Judge::LeaseExclusive, "two leases", || detail);
}

/// No later term commits an entry while an earlier lease is valid.
fn no_earlier_lease(group: &mut Group, step: &Step<'_>, term: Term) {
    let holder = (0..).zip(&group.witnesses).find(|(node, witness)| {
        witness.lease.is_some_and(|(of, end)| of < term && step.around.clock(NodeId(*node)) < end)
    });
    let Some((holder, _)) = holder else { return };
    let detail = format!("term {term} commits, but {}", lease(group, step, NodeId(holder), term));
    group.findings.add(Judge::LeaseExclusive, "a commit meanwhile", || detail);
}

/// Describes the lease of a node, and the election of the term that conflicts with it.
fn lease(group: &Group, step: &Step<'_>, node: NodeId, rival: Term) -> String {
    let (term, end) = group.of(node).lease.unwrap_or_default();
    let (left, lasts) = (end.since(step.around.clock(node)), group.of(node).lease_duration);
    let cause = match left > lasts {
        true => String::new(),
        false => election(group, step, term.max(rival)).unwrap_or_default(),
    };
    format!(
        "the lease of node {node} (term {term}) has {} left by its monotonic clock; its leases \
         last {}{cause}",
        span(left),
        span(lasts)
    )
}

/// Describes the vote of a term that came soonest after a message from a leader.
fn election(group: &Group, step: &Step<'_>, term: Term) -> Option<String> {
    let leader = (*group.leaders.get(term as usize)?)?;
    let votes = (0..).zip(&group.witnesses).filter_map(|(node, one)| Some((node, one.last_vote?)));
    let (voter, vote) =
        votes.filter(|(_, vote)| (vote.term, vote.candidate) == (term, leader)).min_by_key(
            |(_, vote)| vote.led_by.map_or(Duration::MAX, |(at, _)| vote.clock.since(at)),
        )?;
    let reason = match group.of(leader).asked_to_stand == term {
        true => "for a leadership transfer".to_owned(),
        false => format!("(timeout ≥ {})", span(shortest_timeout(step.raft.options()))),
    };
    let contact = contact(NodeId(voter), vote.led_by, vote.clock);
    Some(format!("; node {leader} stood {reason}, and node {voter} {contact} when it voted"))
}
