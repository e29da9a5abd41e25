//! Checks the limits of proposals: a leader refuses those beyond its limits, and appends the others
//! in time.

use std::time::Duration;

use stormglass_machine::{NodeId, Time};
use stormglass_raft::{ClientError, Entry, Payload, Role, Timer};

use crate::findings::Judge;
use crate::group::{Group, Step};
use crate::host::Node;
use crate::limits::longest_timeout;
use crate::observations::Strain;
use crate::store::Command;

/// Called before a leader appends entries.
pub fn appended(group: &mut Group, node: NodeId, entries: &[Entry<Command>]) {
    let is_proposal =
        |entry: &&Entry<_>| matches!(entry.payload, Payload::Command { .. } | Payload::Register(_));
    let batched = &mut group.of_mut(node).batched;
    *batched = batched.saturating_sub(entries.iter().filter(is_proposal).count());
    group.tally.batches += u64::from(entries.len() > 1);
}

/// Called before the proposal of this step is refused. The refusal must have the reason that it
/// names, and the log must not have grown.
pub fn refused(group: &mut Group, node: NodeId, raft: &Node, error: ClientError, clock: Time) {
    let witness = group.of_mut(node);
    let is_true = match error {
        ClientError::NotLeader { .. } => true,
        ClientError::Overloaded => {
            witness.heard.overload
                || witness.strain.may_refuse
                || witness.commit_delay(clock) >= longest_timeout(raft.options()) * 2
        }
        // A removed leader hands over its leadership, too.
        ClientError::TransferInProgress => {
            witness.seen.in_transfer || !raft.configuration().voters().contains(&node)
        }
        _ => return,
    };
    witness.heard.proposal = false;
    witness.batched = witness.batched.saturating_sub(1);
    let (before, last) = (witness.seen.last, witness.memory.last());
    group.ensure(last <= before, Judge::ReplyTruth, "refused and appended", |_| {
        format!("node {node} refuses a command ({error:?}), and its log grows to {last}")
    });
    group.ensure(is_true, Judge::ReplyTruth, "refused without a reason", |_| {
        format!("node {node} refuses a command ({error:?}) without a reason")
    });
}

/// Called after a step.
#[inline]
pub fn stepped(group: &mut Group, step: &Step<'_>) {
    let (node, witness) = (step.node, group.of_mut(step.node));
    if step.raft.role() != Role::Leader {
        witness.appends.clear();
        witness.strain = Strain::default();
        return witness.batched = 0;
    }
    if step.heard.timer == Some(Timer::Heartbeat) {
        note_heartbeat(&mut witness.strain, step);
    }
    if witness.memory.last() > step.before.last {
        witness.appends.push_back((witness.memory.last(), step.clock));
    }
    while witness.appends.pop_front_if(|(last, _)| *last <= step.raft.commit_index()).is_some() {}
    let (batched, options) = (witness.batched, step.raft.options());
    let may_wait = || {
        batched < options.batch_size
            && !options.batch_delay.is_zero()
            && witness.is_armed(Timer::Batch)
    };
    let is_in_time = batched == 0 || may_wait();
    if step.heard.proposal {
        keeps_up(group, step);
    }
    group.ensure(is_in_time, Judge::CommandAnswered, "a batch", |_| {
        format!("node {node} has {batched} waiting proposals, which are due or have no timer")
    });
    let exceeds = step.heard.proposal && step.heard.overload;
    group.ensure(!exceeds, Judge::LogBounded, "accepted", |_| {
        format!("node {node} accepts a proposal beyond its limits")
    });
}

/// Only a leader that misses heartbeats may count as saturated, and at most until its log has been
/// committed for an election timeout.
fn note_heartbeat(strain: &mut Strain, step: &Step<'_>) {
    let (clock, options) = (step.clock, step.raft.options());
    let last = strain.last_heartbeat.replace(clock);
    if step.before.commit < step.before.last {
        strain.idle_since = None;
        strain.may_refuse |= last.is_some_and(|at| clock > at + options.heartbeat_interval * 2);
    } else {
        strain.may_refuse &=
            clock < *strain.idle_since.get_or_insert(clock) + longest_timeout(options);
    }
}

/// After the faults, a leader that cannot keep up refuses proposals, so that its backlog does not
/// grow for ever.
fn keeps_up(group: &mut Group, step: &Step<'_>) {
    let delay = group.of(step.node).commit_delay(step.clock);
    let is_behind = delay > longest_timeout(step.raft.options()) * 2
        && step.around.is_healed_for(Duration::ZERO);
    group.ensure(!is_behind, Judge::LogBounded, "accepted while behind", |_| {
        format!("node {} accepts a proposal, although an entry has waited for {delay:?}", step.node)
    });
}
