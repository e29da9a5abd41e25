//! Chooses the steps of a summary: the faults, the requests that went wrong, and the steps that lead to unusual output.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::successors;

use stormglass_machine::Time;
use stormglass_simulator::internal::Payload;

use super::analysis::Analysis;
use super::words::pattern;
use crate::story::causal_chain::CausalChain;
use crate::story::hits;
use crate::trace::actions::Action;
use crate::trace::entries::{Actor, Delivery, Entry, EntryKind, Message, Trace, Weight};
use crate::trace::programs::Content;

/// Most steps that are listed of each sort: faults and restarts, actions of clients, and others.
const MOST_FAULTS: usize = 6;
const MOST_OF_CLIENTS: usize = 6;
const MOST_CAUSES: usize = 6;
/// Most steps that are listed because they come last before a crash, or print last.
const MOST_BEFORE_CRASH: usize = 3;
const MOST_PRINTING: usize = 3;
/// Most steps that are listed because a packet of theirs does not arrive.
const MOST_LOSSES: usize = 2;
/// Most steps that are listed because they serve a request: with readable data, and with long binary data.
const MOST_SERVING: usize = 16;
const MOST_OPAQUE: usize = 4;
/// A step is routine if servers make its like so often for no request.
const OFTEN: usize = 3;

/// The steps to list. `printing` are those with unusual output, the most telling first.
pub(crate) fn chosen(
    trace: &Trace,
    analysis: &Analysis,
    irrelevant: &[usize],
    printing: &[usize],
) -> BTreeSet<usize> {
    let violation = trace.violation.iter();
    let violating =
        violation.flat_map(|it| it.at.into_iter().chain(it.contradicts.iter().copied()));
    let violating = Vec::from_iter(violating.take(MOST_OF_CLIENTS / 2));
    let mut chosen = BTreeSet::from_iter(violating.iter().map(|number| trace.step_of(*number)));
    let telling = printing.iter().find(|it| !trace.is_of_check(**it));
    let wrong = violating.iter().chain(telling).filter_map(|it| trace.get(*it)?.owner);
    let wrong = BTreeSet::from_iter(wrong);
    chosen.extend(&wrong);
    // The last requests of a crowded run are mostly unrelated to its failure.
    let is_related =
        |entry: &Entry| !trace.is_crowded() || entry.owner.is_some_and(|it| wrong.contains(&it));
    let of_clients = latest(trace, MOST_OF_CLIENTS, |number, entry| {
        // The answer to a manifest's client tells the outcome.
        let follows_answer = trace.cause(number).is_some_and(|it| {
            let cause = trace.entry(it);
            (cause.kind, cause.time) == (EntryKind::Client, entry.time)
        });
        entry.kind == EntryKind::Client
            && is_related(entry)
            && !(trace.of_manifest && follows_answer)
    });
    chosen.extend(of_clients.iter().filter_map(|number| trace.entry(*number).owner));
    chosen.extend(of_clients);
    if trace.of_manifest {
        let ends = violating.first().into_iter().chain(telling);
        for end in ends {
            let causes = successors(Some(*end), |number| trace.cause(*number));
            chosen.extend(causes.filter(|it| serves(trace, *it)).take(MOST_CAUSES));
        }
    } else {
        let chain = CausalChain::without(trace, analysis, irrelevant);
        let causes = trace.numbers().filter(|it| chain.has(*it)).map(|it| trace.step_of(it));
        let causes = BTreeSet::from_iter(causes);
        chosen.extend(latest(trace, MOST_CAUSES, |it, entry| causes.contains(&it) && acts(entry)));
        chosen.extend(latest(trace, MOST_PRINTING, |_, entry| !entry.lines.is_empty()));
    }
    chosen.extend(serving(trace, &wrong).into_iter().filter(|it| is_related(trace.entry(*it))));
    chosen.extend(around_faults(trace));
    chosen.retain(|number| trace.get(*number).is_some());
    chosen
}

/// So many of the last entries of a sort, without those of checks. Equal steps count once.
fn latest(trace: &Trace, most: usize, is_chosen: impl Fn(usize, &Entry) -> bool) -> Vec<usize> {
    let mut seen = BTreeSet::new();
    let all = trace.numbers().rev().filter(|number| {
        let entry = trace.entry(*number);
        is_chosen(*number, entry)
            && (!trace.is_of_check(*number) || entry.kind == EntryKind::Note)
            && (!entry.is_step() || seen.insert(entry.content()))
    });
    all.take(most).collect()
}

/// The faults and restarts, the steps that they hit, and the last steps before a crash.
fn around_faults(trace: &Trace) -> Vec<usize> {
    let mut faults = latest(trace, MOST_FAULTS, |number, entry| match entry.kind {
        EntryKind::Start => entry.cause.is_some() && !trace.is_crowded(),
        EntryKind::Client | EntryKind::Request => false,
        // The settings of a crowded run stand among its deviations.
        EntryKind::Begin if trace.is_crowded() && entry.time == Time::ZERO => false,
        _ => entry.weight == Weight::Deviates && !trace.is_noise(number) && !entry.is_outage,
    });
    let is_outage = |entry: &Entry| entry.is_outage && entry.weight == Weight::Deviates;
    faults.extend(latest(trace, MOST_FAULTS, |_, entry| is_outage(entry)));
    let is_lost =
        |it: &&Message| matches!(it.delivery, Delivery::Lost | Delivery::CutOff | Delivery::Missed);
    let lost =
        BTreeSet::from_iter(trace.messages.iter().filter(is_lost).map(|it| trace.step_of(it.sent)));
    let mut chosen =
        latest(trace, MOST_LOSSES, |number, entry| lost.contains(&number) && acts(entry));
    chosen.extend(trace.numbers().filter(|it| trace.entry(*it).kind == EntryKind::Crash));
    for fault in faults {
        let Entry { kind, actor, .. } = *trace.entry(fault);
        match kind {
            EntryKind::Crash => chosen.extend(latest(trace, MOST_BEFORE_CRASH, |number, entry| {
                number < fault && entry.actor == actor && acts(entry)
            })),
            EntryKind::Note => chosen.extend(trace.cause(fault).map(|it| trace.step_of(it))),
            _ => {}
        }
        // A step lists the faults in its middle.
        chosen.extend(hits::within_step(trace, fault).is_none().then_some(fault));
    }
    chosen
}

/// The last steps in which servers act on requests, first on those that began in `wrong`. Their order shows a race.
fn serving(trace: &Trace, wrong: &BTreeSet<usize>) -> Vec<usize> {
    let all = trace.numbers().rev().filter(|number| serves(trace, *number));
    let (owned, others): (Vec<_>, Vec<_>) = all.partition(|it| trace.entry(*it).owner.is_some());
    let (opaque, mut readable): (Vec<_>, Vec<_>) = owned.into_iter().partition(|number| {
        matches!(trace.entry(*number).payload(), Some(Payload::Data { is_opaque: true, .. }))
    });
    let like = |number: &usize| {
        let Content { actor, sender, input, .. } = trace.entry(*number).content();
        (actor, sender, pattern(input))
    };
    let mut counts = BTreeMap::<_, usize>::new();
    others.iter().for_each(|number| *counts.entry(like(number)).or_default() += 1);
    readable.retain(|it| {
        !trace.of_manifest || counts.get(&like(it)).is_none_or(|count| *count < OFTEN)
    });
    // A large transfer is many packets.
    if trace.is_crowded() {
        let mut seen = BTreeSet::new();
        readable.retain(|it| seen.insert((like(it), trace.entry(*it).owner)));
    }
    // The last requests of a stuck system are repeated many times.
    let (recovery, mut seen) = (trace.recovery(), BTreeSet::new());
    readable.retain(|it| {
        let (actor, _, input) = like(it);
        *it < recovery
            || !trace.of_manifest
            || seen.insert((actor, input))
            || trace.entry(*it).owner.is_some_and(|it| wrong.contains(&it))
    });
    // If no server fails, the harm is near the fault, and a flow may go on for long after that.
    let mut violating = trace.violation.iter().filter_map(|it| trace.get(it.at?));
    let is_checked = trace.of_manifest && violating.any(|it| !trace.is_server(it.actor));
    let is_fault = |_, entry: &Entry| {
        entry.weight == Weight::Deviates && matches!(entry.kind, EntryKind::Crash | EntryKind::Note)
    };
    if let [fault] = latest(trace, 2, is_fault)[..]
        && is_checked
    {
        readable.sort_by_key(|it| it.abs_diff(fault));
    }
    readable.sort_by_key(|it| trace.entry(*it).owner.is_none_or(|owner| !wrong.contains(&owner)));
    opaque.into_iter().take(MOST_OPAQUE).chain(readable.into_iter().take(MOST_SERVING)).collect()
}

/// True for a step in which a server acts on data, or answers a client. No check has asked for it.
fn serves(trace: &Trace, number: usize) -> bool {
    let entry = trace.entry(number);
    let mut receivers =
        entry.actions.iter().filter(|it| it.sends_data()).filter_map(Action::receiver);
    let answers = receivers.any(|node| !trace.is_server(Actor::Node(node.0)));
    let tells = match entry.payload() {
        // The steps of the service show both the reply and the next request.
        Some(Payload::Data { is_reply: true, .. }) if trace.of_manifest => answers,
        Some(Payload::Data { .. }) => trace.of_manifest || acts(entry),
        _ => answers,
    };
    tells && trace.is_server(entry.actor) && !trace.is_of_check(number)
}

/// True for a step in which a program prints, uses a file, or sends data. Handshakes tell less.
pub(super) fn acts(entry: &Entry) -> bool {
    let acts = entry.sends_data() || entry.actions.iter().any(Action::uses_disk);
    entry.is_step() && (acts && entry.kind != EntryKind::Request || !entry.lines.is_empty())
}
