//! Ranks the faults of a manifest's failing run by the evidence that this run alone has against them.
//!
//! Shrinking proves which faults a failure needs, but it takes minutes for a large application. Until then, the reader
//! gets the faults after which a node has ended, the system has stopped serving, or work was left half done.

use std::collections::BTreeSet;

use stormglass_machine::NodeId;
use stormglass_simulator::internal::Payload;

use super::interruption::{Interruption, grave_faults, step_of_input, struck_step};
use super::words::pattern;
use crate::text::wrap::shortened;
use crate::trace::actions::Action;
use crate::trace::entries::{Actor, Entry, EntryKind, Operation, Relation, Trace};
use crate::trace::owners::SOON;

/// Most faults that are named.
const MOST_NAMED: usize = 4;
/// A server polls if it sends so many requests for no client, each after a pause.
const OFTEN: usize = 3;
/// Most characters of a request or statement in a reason.
const LONGEST_DATA: usize = 70;

/// A fault that may have caused the violation.
pub(crate) struct LikelyCause {
    /// The entry of the fault.
    pub(crate) fault: usize,
    evidence: Evidence,
}

/// The numbers are those of entries.
enum Evidence {
    /// It is the last fault of the server whose step violates the property.
    PrecedesViolation(usize),
    /// That server has started from the files that this crash has left.
    LastCrash(usize),
    /// A server that has polled another one sends its last request in this step.
    EndsPolling(usize),
    /// This answer is the last success of the type of request that fails in the end.
    EndsSuccesses(usize),
    Interrupts(Interruption),
    /// A power failure loses unsynced changes, and this step has made the last change for a client.
    FollowsWrite(usize),
}

/// The likely causes of a violation, the most likely first. Empty if the run has too few faults to choose among.
pub(super) fn likely_causes(trace: &Trace) -> Vec<LikelyCause> {
    let Some(violation) = trace.violation.as_ref().filter(|_| trace.of_manifest) else {
        return Vec::new();
    };
    let faults = grave_faults(trace);
    if faults.len() < 2 && !trace.is_crowded() {
        return Vec::new();
    }
    let mut all = match violation.at.filter(|it| trace.is_server(trace.entry(*it).actor)) {
        Some(step) if violation.panic.is_some() || !trace.is_of_check(step) => {
            before_violation(trace, &faults, step)
        }
        _ => Vec::new(),
    };
    all.extend(ending_successes(trace, &faults).into_iter().flatten());
    all.extend((0..trace.nodes).filter_map(|node| ending_polls(trace, &faults, Actor::Node(node))));
    all.extend(harming_work(trace, &faults));
    let mut seen = BTreeSet::new();
    all.retain(|it| seen.insert(it.fault));
    all.truncate(MOST_NAMED);
    all
}

/// True if a fault hits a node, or a step that has a packet from it or for it.
fn touches(trace: &Trace, fault: usize, node: Actor) -> bool {
    let step = struck_step(trace, fault).map(|it| trace.entry(it));
    trace.entry(fault).actor == node
        || step.is_some_and(|step| {
            let sender = step.packet.iter().map(|(from, _)| *from);
            let mut peers = sender.chain(step.actions.iter().filter_map(Action::receiver));
            step.actor == node || peers.any(|it| Actor::Node(it.0) == node)
        })
}

fn before_violation(trace: &Trace, faults: &[usize], step: usize) -> Vec<LikelyCause> {
    let node = trace.entry(step).actor;
    let is_crash = |it: &usize| trace.entry(*it).kind == EntryKind::Crash;
    let latest = || faults.iter().rev().copied();
    // A peer's crash reaches the node also if both are idle.
    let peers =
        BTreeSet::from_iter(trace.messages.iter().filter(|it| it.to == node).map(|it| it.from));
    let is_of_peer = |it: &usize| is_crash(it) && peers.contains(&trace.entry(*it).actor);
    let last = latest().find(|it| touches(trace, *it, node) || is_of_peer(it));
    let crash = latest().find(|it| is_crash(it) && trace.entry(*it).actor == node);
    let both = [(last, Evidence::PrecedesViolation(step)), (crash, Evidence::LastCrash(step))];
    let cause =
        |(fault, evidence): (Option<usize>, _)| Some(LikelyCause { fault: fault?, evidence });
    both.into_iter().filter_map(cause).collect()
}

/// If the violation names a request that has failed after the faults: the first and last faults since its type has succeeded.
fn ending_successes(trace: &Trace, faults: &[usize]) -> Option<Vec<LikelyCause>> {
    let has_succeeded = |it: &Operation| {
        let cause = it.ends.and_then(|end| trace.get(end)?.cause);
        cause.is_some_and(|it| it.relation == Relation::Answered)
    };
    let kind = |it: &Operation| Some(pattern(&trace.get(it.begins)?.detail));
    let begins = trace.entry(trace.violation.as_ref()?.at?).owner?;
    let failed = trace.operations.iter().find(|it| it.begins == begins && !has_succeeded(it));
    let failed = failed.filter(|_| begins > trace.recovery() && !trace.checks.contains(&begins))?;
    let failing = kind(failed);
    let last = trace.operations.iter().rfind(|it| has_succeeded(it) && kind(it) == failing)?;
    let (later, answer) = (&faults[faults.partition_point(|it| *it < last.begins)..], last.ends?);
    let ends = later.first().into_iter().chain(later.iter().rev().take(2));
    Some(
        ends.map(|&fault| LikelyCause { fault, evidence: Evidence::EndsSuccesses(answer) })
            .collect(),
    )
}

/// The fault that is closest to the last request of a server, if that has polled before and is silent after the faults.
fn ending_polls(trace: &Trace, faults: &[usize], node: Actor) -> Option<LikelyCause> {
    let asks = |it: &Entry| it.actor == node && it.actions.iter().any(Action::sends_request);
    let steps = Vec::from_iter(trace.numbers().filter(|it| asks(trace.entry(*it))));
    let unasked = steps.iter().map(|it| trace.entry(*it)).filter(|it| it.owner.is_none());
    let times = Vec::from_iter(unasked.map(|it| it.time));
    let pauses = times.windows(2).map(|pair| pair[1].since(pair[0])).filter(|it| *it > SOON);
    let overdue = 2 * pauses.clone().max()?;
    let last = steps.last().copied().filter(|it| *it < trace.recovery())?;
    let (time, healed) = (trace.entry(last).time, trace.get(trace.recovery())?.time);
    if !trace.is_server(node) || pauses.count() < OFTEN || trace.end.since(healed) < overdue {
        return None;
    }
    // The request has still left, so the next fault is more likely than the previous one.
    let (earlier, later) = faults.split_at(faults.partition_point(|it| *it < last));
    let next = later.first().filter(|it| trace.entry(**it).time <= time + overdue);
    Some(LikelyCause { fault: *next.or(earlier.last())?, evidence: Evidence::EndsPolling(last) })
}

/// The faults that interrupt work or lose its data. Those come first that follow a write, and that meet a named request.
fn harming_work(trace: &Trace, faults: &[usize]) -> Vec<LikelyCause> {
    let named = trace.violation.iter().flat_map(|it| it.at.iter().chain(&it.contradicts));
    let named = BTreeSet::from_iter(named.filter_map(|it| trace.get(*it)?.owner));
    let is_named = |step: usize| trace.entry(step).owner.is_some_and(|it| named.contains(&it));
    let mut all = Vec::new();
    for &fault in faults {
        if let Some(it) = Interruption::by(trace, fault) {
            // The work is complete once its answer has left for the client.
            let is_half_done = it.write.is_some() && !is_at_client(trace, it.step);
            let rank =
                (!is_half_done, !is_named(it.request.unwrap_or(it.step)), it.request.is_none());
            all.push((rank, LikelyCause { fault, evidence: Evidence::Interrupts(it) }));
        }
        let writes = Vec::from_iter(endangered_writes(trace, fault));
        if let Some(&write) = writes.iter().find(|it| is_named(**it)).or(writes.first()) {
            let rank = (false, !is_named(write), true);
            all.push((rank, LikelyCause { fault, evidence: Evidence::FollowsWrite(write) }));
        }
    }
    all.sort_by_key(|(rank, _)| *rank);
    all.into_iter().map(|(_, cause)| cause).collect()
}

/// The steps that have changed files for clients since the previous power failure, from the end, if this one loses changes.
fn endangered_writes(trace: &Trace, fault: usize) -> impl Iterator<Item = usize> {
    let Entry { actor, loses_changes, .. } = *trace.entry(fault);
    let own = (trace.forgotten..fault).rev().filter(move |it| trace.entry(*it).actor == actor);
    own.take_while(move |it| loses_changes && !trace.entry(*it).loses_changes)
        .filter(|it| trace.entry(*it).owner.is_some() && trace.entry(*it).changes_files())
}

impl LikelyCause {
    /// The entries that show the evidence.
    pub(crate) fn steps(&self) -> Vec<usize> {
        match self.evidence {
            Evidence::PrecedesViolation(step)
            | Evidence::LastCrash(step)
            | Evidence::EndsPolling(step)
            | Evidence::EndsSuccesses(step)
            | Evidence::FollowsWrite(step) => vec![step],
            Evidence::Interrupts(Interruption { step, write, request }) => {
                [request, write, Some(step)].into_iter().flatten().collect()
            }
        }
    }

    /// The evidence as a sentence about the fault.
    pub(crate) fn reason(&self, trace: &Trace) -> String {
        let node = |step: usize| &trace.entry(step).subject;
        match self.evidence {
            Evidence::PrecedesViolation(step) => {
                format!("it is the last fault that reaches {} before {}", node(step), step + 1)
            }
            Evidence::LastCrash(step) => {
                format!("{} has started from the files that this crash has left", node(step))
            }
            Evidence::EndsPolling(step) => {
                format!(
                    "{} has polled until {}, and never sends a request again",
                    node(step),
                    step + 1
                )
            }
            Evidence::EndsSuccesses(answer) => {
                format!("the failing request has last succeeded in {}", answer + 1)
            }
            Evidence::FollowsWrite(write) => {
                format!("it may lose {}", described_write(trace, write))
            }
            Evidence::Interrupts(Interruption { step, write, request }) => {
                let work = match request {
                    Some(request) => format!("the request {}", described_input(trace, request)),
                    None => format!("work of {}", node(step)),
                };
                // A reply says less than its statement.
                let is_reply = matches!(
                    trace.entry(step).payload(),
                    Some(Payload::Data { is_reply: true, .. })
                );
                let place = match trace.cause(step).filter(|_| is_reply).map(|it| trace.step_of(it))
                {
                    _ if is_at_client(trace, step) => " at its client".to_owned(),
                    Some(asked) => format!(" at the reply to {}", described_input(trace, asked)),
                    None if Some(step_of_input(trace, step)) == request => String::new(),
                    None => format!(" at {}", described_input(trace, step)),
                };
                let progress = write.map(|it| format!(", after {}", described_write(trace, it)));
                format!("it interrupts {work}{place}{}", progress.unwrap_or_default())
            }
        }
    }
}

fn is_at_client(trace: &Trace, step: usize) -> bool {
    matches!(trace.entry(step).actor, Actor::Node(node) if trace.names.is_of_client(NodeId(node)))
}

/// The data on which a step works, with the number of the step that has received it.
fn described_input(trace: &Trace, step: usize) -> String {
    let step = step_of_input(trace, step);
    match trace.entry(step).payload() {
        Some(Payload::Data { text, .. }) => {
            format!("{} ({})", shortened(text, LONGEST_DATA), step + 1)
        }
        _ => format!("step {}", step + 1),
    }
}

fn described_write(trace: &Trace, step: usize) -> String {
    format!("the write of {} for {}", trace.entry(step).subject, described_input(trace, step))
}
