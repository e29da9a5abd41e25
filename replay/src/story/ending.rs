//! The end of a failing run: the timers and messages that stop, the steps that repeat without progress, and the
//! states of the nodes.

use std::collections::{BTreeMap, BTreeSet};

use crate::story::decisive::{describe, describe_in_full};
use crate::story::stored::numbered;
use crate::story::suspects::{is_named, named_words, shape, source};
use crate::text::abridge::{abridged, unwrapped};
use crate::text::escape::shown;
use crate::trace::entries::{Actor, Delivery, Entry, EntryKind, Message, Snapshot, Trace};
use crate::trace::timers::StoppedTimer;

/// Number of final steps in which repetitions are looked for.
const LAST_STEPS: usize = 400;
/// A kind of step repeats if it occurs so often among them.
const OFTEN: usize = 3;
/// Maximum number of repeating steps, and of different states, that are described.
const MOST_REPEATS: usize = 3;
const MOST_STATES: usize = 4;
/// Maximum number of nodes that are named for a state, and of characters for it.
const MOST_NAMED: usize = 5;
const LONGEST_STATE: usize = 600;

/// The latest timer and messages that are not retried, in a run that has missed a liveness property.
pub(crate) fn stops(trace: &Trace) -> Vec<String> {
    if !trace.is_stuck() || trace.violation.as_ref().is_some_and(|violation| violation.cuts_short) {
        return Vec::new();
    }
    let sent = unrepeated_message(trace, |message| may_be_stuck(trace, message.from));
    let awaited = unrepeated_message(trace, |message| may_be_stuck(trace, message.to));
    let stops = BTreeSet::from_iter([stopped_timer(trace), sent, awaited].into_iter().flatten());
    stops.into_iter().map(|(number, text)| numbered(trace, number, &shown(&text))).collect()
}

/// True unless another node is known to be stuck.
fn may_be_stuck(trace: &Trace, actor: Actor) -> bool {
    trace.stuck_node().is_none_or(|stuck| stuck == actor)
}

/// The timers that are not pending at the end, without those that are only set now and then: their last pause is not
/// much longer than an earlier one.
fn given_up(trace: &Trace) -> impl Iterator<Item = &StoppedTimer> {
    trace.stopped.iter().filter(|timer| {
        let Some(last) = trace.get(timer.entry) else { return false };
        let entries = trace.numbers().map(|number| trace.entry(number));
        let times = Vec::from_iter(entries.filter(|one| one.name == last.name).map(|one| one.time));
        let longest = times.windows(2).map(|pair| pair[1].since(pair[0])).max();
        times.len() < OFTEN || longest.is_none_or(|pause| trace.end.since(last.time) > 2 * pause)
    })
}

/// The latest timer that a node has not set again, although it has stayed in its state. Those of a stuck node come
/// first. Those of others count only if they had no effect.
fn stopped_timer(trace: &Trace) -> Option<(usize, String)> {
    let is_idle = |entry: &Entry| entry.effects.is_empty() && !entry.changes();
    let suspects = given_up(trace).filter_map(|timer| {
        let entry = trace.get(timer.entry)?;
        let Actor::Node(node) = entry.actor else { return None };
        let has_stayed = entry.before.as_ref()?.state == trace.last[node as usize].as_ref()?.state;
        let is_own = may_be_stuck(trace, entry.actor);
        (has_stayed && (is_own || is_idle(entry))).then_some((is_own, timer.entry))
    });
    let (_, number) = suspects.max()?;
    let entry = trace.entry(number);
    let text = match entry.kind {
        EntryKind::Crash => {
            let lost = trace.stopped.iter().filter(|timer| timer.entry == number);
            let kinds = Vec::from_iter(lost.map(|timer| format!("timer {}", timer.kind)));
            format!("{} and loses {}", entry.name, kinds.join(", ").trim_end())
        }
        _ if is_idle(entry) => format!("{}: no effect", entry.name),
        _ => describe(entry),
    };
    Some((number, format!("{text}; never set again")))
}

/// The latest of these messages that is lost in the fault phase, and after which its link carries no other of its
/// kind. Later losses are those of links that stay broken, on which the sender may retry to the end.
fn unrepeated_message(
    trace: &Trace,
    is_chosen: impl Fn(&Message) -> bool,
) -> Option<(usize, String)> {
    let mut later = BTreeSet::new();
    trace.messages.iter().rev().filter(|message| is_chosen(message)).find_map(|message| {
        let Message { from: Actor::Node(from), to: Actor::Node(to), ref kind, .. } = *message
        else {
            return None;
        };
        let is_last = later.insert((from, to, kind));
        let is_lost =
            matches!(message.delivery, Delivery::Lost | Delivery::CutOff | Delivery::Missed);
        (is_last && is_lost && message.nth.is_some()).then(|| {
            let kind = if kind.is_empty() { "a message" } else { kind };
            (message.sent, format!("{kind} from {from} to {to} is lost; never sent again"))
        })
    })
}

/// The steps that repeat at the end of a run that has missed a liveness property.
///
/// If the stuck node is known, these are a step of it and a reaction to it. Those that the violation names come
/// first, then those that began to repeat last: heartbeats have been there from the start.
pub(crate) fn repeats(trace: &Trace) -> Vec<String> {
    if !trace.is_stuck() {
        return Vec::new();
    }
    let is_own = |number: usize| may_be_stuck(trace, trace.entry(number).actor);
    let matters = |number: &usize| is_own(*number) || trace.cause(*number).is_some_and(is_own);
    let mut kinds = BTreeMap::<_, Vec<usize>>::new();
    for number in trace.numbers().filter(|number| trace.entry(*number).is_step()).filter(matters) {
        kinds.entry((is_own(number), shape(trace.entry(number)))).or_default().push(number);
    }
    let end = trace.numbers().end;
    let recent = end - LAST_STEPS.min(end / 2);
    let mut kinds = Vec::from_iter(kinds.into_values());
    kinds.retain(|steps| steps.iter().filter(|number| **number >= recent).count() >= OFTEN);
    kinds.retain(|steps| !has_stopped(trace, trace.entry(steps[0])));
    let words = named_words(trace);
    kinds.sort_by_key(|steps| (is_named(trace.entry(steps[0]), &words), steps[0]));
    let latest = kinds.iter().rev().map(|steps| steps[steps.len() - 1]);
    let (own, reactions): (Vec<_>, Vec<_>) = latest.partition(|number| is_own(*number));
    let chosen = own.iter().take(1).chain(reactions.first()).chain(own.iter().skip(1));
    chosen.take(MOST_REPEATS).map(|number| describe_in_full(trace, *number)).collect()
}

/// True if a step is that of a timer which its node has given up since.
fn has_stopped(trace: &Trace, step: &Entry) -> bool {
    let mut ends = given_up(trace).filter_map(|timer| Some((timer, trace.get(timer.entry)?)));
    step.kind == EntryKind::Timer
        && ends.any(|(timer, end)| {
            let is_lost = end.kind == EntryKind::Crash && step.label.ends_with(&timer.kind);
            end.name == step.name || end.actor == step.actor && is_lost
        })
}

/// The different final states with their nodes: that of the violating node first, then those that the violation
/// names, that of the sender of the last message, and then the rarest.
pub(crate) fn states(trace: &Trace) -> Vec<String> {
    let mut states = BTreeMap::<_, Vec<u32>>::new();
    for (node, last) in (0..).zip(&trace.last) {
        states.entry(Snapshot::texts_or_down(last)).or_default().push(node);
    }
    let mut states = Vec::from_iter(states);
    if let [([_, ""], _)] = states[..] {
        return Vec::new();
    }
    let mut subjects = Vec::from_iter(trace.violation.iter().flat_map(|violation| {
        let violating = violation.at.and_then(|number| trace.get(number));
        violating.map(|entry| entry.actor).into_iter().chain(violation.nodes.iter().copied())
    }));
    let concerned = BTreeSet::from_iter(&subjects).len();
    let sender = trace.violation.as_ref().and_then(|violation| source(trace, violation.at?));
    subjects.extend(sender.map(|sender| trace.entry(sender).actor));
    states.sort_by_key(|(_, nodes)| {
        let is_among = |subject: &Actor| nodes.iter().any(|node| Actor::Node(*node) == *subject);
        (subjects.iter().position(is_among).unwrap_or(usize::MAX), nodes.len(), nodes[0])
    });
    let describe = |([state, description], nodes): ([&str; 2], Vec<u32>)| {
        let nodes = match nodes.len() {
            1 => format!("node {}", nodes[0]),
            count if count > MOST_NAMED => format!("{count} nodes"),
            _ => format!("nodes {}", Vec::from_iter(nodes.iter().map(u32::to_string)).join(", ")),
        };
        let description = unwrapped(description);
        abridged(shown(&format!("{nodes} [{state}] {description}")).trim_end(), LONGEST_STATE)
    };
    let most = if trace.is_stuck() { MOST_STATES } else { concerned.clamp(2, MOST_STATES) };
    states.into_iter().take(most).map(describe).collect()
}
