//! Repetitions in a run. A story lists the first occurrence and counts the others.

use std::collections::BTreeSet;

use crate::log::name::Sort;
use crate::story::causal_chain::CausalChain;
use crate::story::hits::{remark, within_step};
use crate::story::programs::analysis::Analysis;
use crate::story::programs::choice::chosen;
use crate::trace::entries::{Actor, Entry, EntryKind, Trace, Weight};

/// Stories of up to this many entries also list quiet entries that are new.
const WHOLE: usize = 48;
/// Number of last entries for which longer stories do so.
const ENDING: usize = 12;
/// Maximum number of listed entries. Beyond it, those in the middle are left out, except the faults of a manifest.
const MOST_LISTED: usize = 2_000;

/// The numbers of the entries that a story lists, in order.
///
/// These are all deviations, the outcomes of operations, the entries of the causal chain, and the
/// first of each kind of relevant entry. Quiet entries are listed if they are new and the run is
/// short or about to end.
pub(crate) fn listed(trace: &Trace, chain: &CausalChain) -> BTreeSet<usize> {
    let numbers = trace.numbers();
    let ending = match numbers.len() <= WHOLE {
        true => numbers.start,
        false => numbers.end - ENDING,
    };
    let outcomes: BTreeSet<_> = trace.outcomes().collect();
    let struck = BTreeSet::from_iter(numbers.clone().filter_map(|it| struck_step(trace, it)));
    let mut seen = BTreeSet::new();
    let mut listed: Vec<_> = numbers
        .filter(|number| {
            let entry = trace.entry(*number);
            let is_new =
                outcomes.contains(number) || gist(entry).is_none_or(|gist| seen.insert(gist));
            let matters = entry.weight > Weight::Quiet || *number >= ending && !is_idle(entry);
            let serves = entry.owner.is_some() && entry.receives_data();
            let is_folded =
                trace.is_plumbing(*number) || trace.is_poll(*number) && entry.lines.is_empty();
            (matters && is_new || serves) && !is_folded
                || chain.lists(*number)
                || struck.contains(number)
        })
        .collect();
    if listed.len() > MOST_LISTED {
        let half = MOST_LISTED / 2;
        let middle = half..listed.len() - half;
        let is_fault = |number: &usize| {
            trace.of_manifest && trace.entry(*number).weight == Weight::Deviates
                || struck.contains(number)
        };
        let kept = listed
            .drain(middle)
            .filter(|number| chain.lists(*number) || is_fault(number))
            .collect::<Vec<_>>();
        listed.extend(kept);
    }
    listed.into_iter().collect()
}

/// The step of a manifest's node that the fault of this entry hits. Only the step names the file or the peer.
fn struck_step(trace: &Trace, number: usize) -> Option<usize> {
    let (step, _) = within_step(trace, number).filter(|_| trace.of_manifest)?;
    let entry = trace.entry(step);
    (entry.receives_data() || !is_idle(entry)).then_some(step)
}

/// Orders entries for a story with too many: faults, the violation and the evidence for its likely causes first, then the
/// causal chain from its end, requests, changes of state, and the rest. Noise is left out.
pub(crate) fn by_importance(
    trace: &Trace,
    (analysis, chain, evidence): (&Analysis, &CausalChain, &BTreeSet<usize>),
    numbers: BTreeSet<usize>,
) -> Vec<usize> {
    let violation = trace.violation.as_ref();
    let ends = violation.and_then(|violation| violation.at);
    let begins = ends.and_then(|answer| Some(trace.operation(answer)?.begins));
    let contradicts = violation.map_or(&[][..], |violation| &violation.contradicts);
    // The other steps and requests of a crowded run are mostly unrelated.
    let related = trace.is_crowded().then(|| chosen(trace, analysis, &[], &[]));
    let numbers = &numbers | related.as_ref().unwrap_or(&BTreeSet::new());
    let rank = |number: &usize| {
        let entry = trace.entry(*number);
        let is_request = entry.kind == EntryKind::Request || entry.owner == Some(*number);
        let is_fault = entry.weight == Weight::Deviates && !is_request;
        let rank = match entry.kind {
            _ if [ends, begins].contains(&Some(*number)) || contradicts.contains(number) => 0,
            _ if is_fault && !trace.is_crowded() || evidence.contains(number) => 0,
            _ if !is_fault && trace.is_crowded() && !evidence.is_empty() => 4,
            _ if is_fault || chain.lists(*number) => 1,
            // The note of a fault stands for its step.
            _ if related.as_ref().is_some_and(|it| it.contains(number))
                && remark(trace, *number).is_empty() =>
            {
                1
            }
            _ if is_request => 2,
            _ if entry.becomes().is_some() => 3,
            _ => 4,
        };
        (rank, std::cmp::Reverse(*number))
    };
    let mut order: Vec<_> = numbers.into_iter().filter(|it| !trace.is_noise(*it)).collect();
    order.retain(|number| related.is_none() || rank(number).0 <= 1);
    order.sort_by_key(rank);
    order
}

/// The features that an entry shares with its repetitions.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Gist<'t> {
    /// An input of this kind changes the node's state in this way.
    Change(Actor, &'t str, [Option<&'t str>; 2]),
    /// An input of this kind has effects of these kinds on a node in this state.
    Step(Actor, &'t str, Option<&'t str>, &'t [(Sort, String)]),
    /// Any node answers a request of this kind like this, without other effects.
    Answer(&'t str, &'t [String]),
    /// Any client does or receives this.
    Client(&'t str),
    /// This fault affects a message of a node.
    Note(&'t str),
}

/// The gist of an entry; `None` if it is listed every time.
fn gist(entry: &Entry) -> Option<Gist<'_>> {
    if entry.weight == Weight::Deviates || entry.printed().is_some() {
        return None;
    }
    let [before, after] =
        [&entry.before, &entry.after].map(|node| node.as_ref().map(|node| &*node.state));
    match entry.kind {
        EntryKind::Request if entry.effects.len() == 1 && !entry.changes() => {
            Some(Gist::Answer(&entry.label, &entry.effects))
        }
        EntryKind::Start if entry.cause.is_some() => None,
        EntryKind::Start | EntryKind::Message | EntryKind::Timer | EntryKind::Continue => {
            Some(match before == after {
                true => Gist::Step(entry.actor, &entry.name, before, &entry.effect_kinds),
                false => Gist::Change(entry.actor, &entry.name, [before, after]),
            })
        }
        EntryKind::Client => Some(Gist::Client(&entry.detail)),
        EntryKind::Note if entry.weight == Weight::Quiet => Some(Gist::Note(&entry.text)),
        EntryKind::Request
        | EntryKind::Note
        | EntryKind::Begin
        | EntryKind::End
        | EntryKind::Crash
        | EntryKind::Heal => None,
    }
}

/// True if an input had no effect.
fn is_idle(entry: &Entry) -> bool {
    matches!(entry.kind, EntryKind::Message | EntryKind::Timer | EntryKind::Continue)
        && entry.effects.is_empty()
        && !entry.changes()
}
