//! Checks time limits and sizes: leaders without a quorum step down, logs stay short, timers are
//! set, clients get responses.

use std::time::Duration;

use stormglass_machine::{NodeId, Time};
use stormglass_raft::{Payload, Role, Timer};

use super::{changes, transfers};
use crate::findings::Judge;
use crate::group::{Group, Step, quorum};
use crate::host::Node;
use crate::limits::{longest_timeout, shortest_timeout};
use crate::observations::Asked;
use crate::properties::LAST_RECOVERY;

/// Called after a step.
pub fn stepped(group: &mut Group, step: &Step<'_>) {
    if step.heard.timer == Some(Timer::Heartbeat) {
        leader_hears_a_quorum(group, step);
    }
    log_is_short(group, step);
    timers_are_set(group, step);
    if waits_for_snapshot(group, step) {
        group.of_mut(step.node).held_up_at = step.now;
    }
    if group.of(step.node).pending.is_empty() {
        return;
    }
    if group.of(step.node).pending_of_operators > 0 {
        operators_wait_for_a_reason(group, step);
    }
    if let Some(since_faults) = step.since_faults() {
        clients_are_answered(group, step, since_faults);
        proposals_are_committed(group, step, since_faults);
    } else {
        group.of_mut(step.node).held_up_at = step.now;
    }
}

/// True if the leader has no quorum of healthy nodes without a follower that receives a snapshot.
fn waits_for_snapshot(group: &Group, step: &Step<'_>) -> bool {
    let behind = step.heard.need_snapshot;
    let is_ready =
        |node: NodeId| node == step.node || behind & 1 << node.0 == 0 && step.around.heals(node);
    behind != 0 && !quorum(group.of(step.node).configuration(), is_ready)
}

/// A leader that sends heartbeats must have heard a quorum within two election timeouts.
#[inline(never)]
fn leader_hears_a_quorum(group: &mut Group, step: &Step<'_>) {
    let raft = step.raft;
    if raft.role() != Role::Leader || step.before.role != Role::Leader {
        return;
    }
    if step.before.configuration != raft.configuration_index() {
        return;
    }
    let (clock, patience) = (step.clock, longest_timeout(raft.options()) * 2);
    let witness = group.of(step.node);
    let heard =
        |node: NodeId| node == step.node || clock < witness.heard_at[node.index()] + patience;
    let hears = quorum(witness.configuration(), heard);
    group.ensure(hears, Judge::LeaderStepsDown, "", |_| {
        format!("node {} still leads, although it has heard no quorum for {patience:?}", step.node)
    });
}

/// The log contains only entries since the last snapshot, the trailing entries, and uncommitted
/// ones.
fn log_is_short(group: &mut Group, step: &Step<'_>) {
    let (raft, options) = (step.raft, step.raft.options());
    let kept = options.snapshot_threshold + options.trailing_entries;
    let (node, applied) = (step.node, raft.last_applied());
    let held = applied.saturating_sub(raft.log().base());
    group.ensure(held <= kept, Judge::LogBounded, "applied", |_| {
        format!("node {node} keeps {held} entries that it has applied")
    });
    let snapshot = raft.snapshot().map_or(0, |snapshot| snapshot.metadata.last_included_index);
    let is_due = applied >= snapshot + options.snapshot_threshold;
    group.ensure(!is_due, Judge::LogBounded, "no snapshot", |_| {
        format!("node {node} has applied {applied}, and its snapshot is at {snapshot}")
    });
    let open = raft.log().last_index().saturating_sub(applied);
    let most = options.uncommitted_limit as u64 + options.entries_per_message as u64 + kept;
    // Each new leader must append a no-op, however many entries wait.
    let is_noop =
        |index| raft.log().entry(index).is_some_and(|one| matches!(one.payload, Payload::Noop));
    let noops = || (applied + 1..=applied + open).filter(|index| is_noop(*index)).count() as u64;
    group.ensure(open <= most || open - noops() <= most, Judge::LogBounded, "not applied", |_| {
        format!("node {node} has {open} entries that it has not applied")
    });
}

/// A leader has its heartbeat timer set, and all other nodes their election timer.
fn timers_are_set(group: &mut Group, step: &Step<'_>) {
    let witness = group.of(step.node);
    let (armed, timer) = match step.raft.role() {
        Role::Leader => (witness.is_armed(Timer::Heartbeat), "Heartbeat"),
        _ => (witness.is_armed(Timer::Election), "Election"),
    };
    group.ensure(armed, Judge::TimersArmed, timer, |_| {
        format!("node {} is {:?}, and {timer} is not set", step.node, step.raft.role())
    });
}

/// Membership changes and transfers get a response in the step that ends them.
#[cold]
fn operators_wait_for_a_reason(group: &mut Group, step: &Step<'_>) {
    for position in 0..group.of(step.node).pending.len() {
        let pending = &group.of(step.node).pending[position];
        let is_new = step.heard.request == Some(pending.id);
        match &pending.asked {
            Asked::Change(change) if !pending.answered => {
                changes::waits(group, step, &change.clone())
            }
            &Asked::Transfer(to) if !pending.answered => transfers::waits(group, step, to, is_new),
            _ => {}
        }
    }
}

/// After the faults end, requests get a response in time.
#[inline(never)]
fn clients_are_answered(group: &mut Group, step: &Step<'_>, since_faults: Duration) {
    let bound = longest_timeout(step.raft.options()) * 5;
    if since_faults < bound {
        return;
    }
    let witness = group.of(step.node);
    let late = witness.pending.iter().find(|one| step.now > one.at.max(witness.held_up_at) + bound);
    let Some(late) = late else { return };
    let judge = match late.asked {
        Asked::Read => Judge::ReadAnswered,
        Asked::Command(..) | Asked::Register(_) => Judge::CommandAnswered,
        // A new member may have to wait for a disk, and transfers have a time limit of their own.
        Asked::Change(_) | Asked::Transfer(_) => return,
    };
    let detail = format!("node {} has not answered {late:?} at {}", step.node, step.now);
    group.findings.add(judge, "", || detail);
}

/// Long after the faults, a leader without a pending membership change commits within two round
/// trips and a heartbeat. The shortest election timeout is more than enough for the round trips. If
/// its quorum needs a follower that receives a snapshot, the time counts from its last progress.
#[inline(never)]
fn proposals_are_committed(group: &mut Group, step: &Step<'_>, since_faults: Duration) {
    let (raft, options) = (step.raft, step.raft.options());
    let bound = shortest_timeout(options) + options.heartbeat_interval + options.batch_delay;
    let settled = raft.configuration_index() <= raft.commit_index();
    if raft.role() != Role::Leader || since_faults < LAST_RECOVERY + bound || !settled {
        return;
    }
    let healed = step.now - (since_faults - LAST_RECOVERY);
    let healed = healed.max(group.of(step.node).held_up_at);
    let late = group.of(step.node).pending.iter().find(|pending| {
        let command = matches!(pending.asked, Asked::Command(..));
        command && pending.round.is_some() && step.now > pending.at.max(healed) + bound
    });
    let Some(late) = late else { return };
    let detail = format!("node {} leads, and has not answered {late:?} at {}", step.node, step.now);
    group.findings.add(Judge::CommandAnswered, "by a leader", || detail);
}

/// Called before a timer is set. Its duration must follow from the options.
#[inline(always)]
pub fn set(
    group: &mut Group,
    node: NodeId,
    raft: &Node,
    timer: Timer,
    after: Duration,
    clock: Time,
) {
    let (witness, options) = (group.of(node), raft.options());
    let misled = timer == Timer::Election && witness.heard.stale && !group.has_neighbours;
    let fits = match timer {
        Timer::Election => options.election_timeout.contains(&after),
        Timer::Heartbeat => after == options.heartbeat_interval,
        // Later proposals must not postpone the first.
        Timer::Batch => after == options.batch_delay && witness.batched <= 1,
        Timer::Transfer => after == longest_timeout(options),
        Timer::Read => witness.forwarded.iter().all(|read| clock + after <= read.deadline),
    };
    group.ensure(!misled, Judge::TimersArmed, "by an earlier term", |_| {
        format!("node {node} waits for the leader of an earlier term")
    });
    group.ensure(fits, Judge::TimersArmed, "a wrong duration", |_| {
        format!("node {node} sets {timer:?} to {after:?}, which does not fit its options")
    });
}
