//! The steps that may have made the wrong value or state of a violation.
//!
//! The faulty step is mostly the violating one. Otherwise it has sent the input of that step, has last changed a node
//! that the violation concerns, or is a reaction to a request or a fault that the run has not shown before.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::story::causal_chain::CausalChain;
use crate::story::programs::analysis::Analysis;
use crate::trace::actions::Verb;
use crate::trace::entries::{Actor, Entry, EntryKind, Relation, Trace, Weight};

/// Maximum number of nodes whose changes are followed.
const MOST_SUBJECTS: usize = 3;
/// Maximum number of inputs that are listed for a step that takes one from a queue.
const MOST_QUEUED: usize = 2;

/// The entries that show the violation itself: the violating one and its step; for a wrong answer also the step that
/// gave it, and the answers that it contradicts.
pub(super) fn violating(trace: &Trace) -> Vec<usize> {
    let Some(violation) = &trace.violation else { return Vec::new() };
    let Some(at) = violation.at else { return Vec::new() };
    let with_step = |number: usize| match trace.entry(number).kind {
        EntryKind::Continue => vec![trace.step_of(number)],
        EntryKind::Client => [number].into_iter().chain(source(trace, number)).collect(),
        _ => vec![number],
    };
    [at].iter().chain(violation.contradicts.iter().take(2)).flat_map(|at| with_step(*at)).collect()
}

/// The step that has sent the message or the answer of an entry.
pub(super) fn source(trace: &Trace, number: usize) -> Option<usize> {
    let relation = trace.entry(number).cause?.relation;
    let cause =
        trace.cause(number).filter(|_| matches!(relation, Relation::Sent | Relation::Answered));
    cause.map(|cause| trace.step_of(cause))
}

/// The latest inputs that a node may have queued for this step, if that is a timer without a delay.
pub(super) fn queued_inputs(trace: &Trace, number: usize) -> Vec<usize> {
    let step = trace.entry(number);
    let is_now = |number: &usize| trace.entry(*number).time == step.time;
    if step.kind != EntryKind::Timer || !trace.cause(number).is_some_and(|set| is_now(&set)) {
        return Vec::new();
    }
    let is_input = |number: &usize| {
        let Entry { actor, kind, .. } = *trace.entry(*number);
        actor == step.actor && matches!(kind, EntryKind::Message | EntryKind::Request)
    };
    let earlier = (trace.forgotten..number).rev().take_while(is_now);
    Vec::from_iter(earlier.filter(is_input).take(MOST_QUEUED))
}

/// The suspects besides the violating steps, the most likely first. A step may occur several times.
pub(super) fn suspects(trace: &Trace, violating: &[usize]) -> Vec<usize> {
    let last = violating.iter().copied().find(|number| trace.entry(*number).is_step());
    let end = violating.iter().max().copied().unwrap_or(trace.numbers().end);
    let earlier =
        trace.numbers().rev().filter(|number| *number < end && trace.entry(*number).is_step());
    let tells = |entry: &Entry| !is_first_start(entry) && !only_yields(entry);
    let earlier =
        earlier.filter(|number| !violating.contains(number) && tells(trace.entry(*number)));
    let earlier = Vec::from_iter(earlier);
    let latest = |is_chosen: &dyn Fn(&Entry) -> bool, most: usize| {
        let chosen = earlier.iter().copied().filter(|number| is_chosen(trace.entry(*number)));
        let mut names = BTreeSet::new();
        let is_new = |number: &usize| {
            let entry = trace.entry(*number);
            entry.kind == EntryKind::Request || names.insert(&entry.name)
        };
        Vec::from_iter(chosen.filter(is_new).take(most))
    };
    let subjects = subjects(trace, violating);
    let of_subjects = |is_chosen: fn(&Entry) -> bool| {
        let of = |node: &Actor| latest(&|entry| entry.actor == *node && is_chosen(entry), 1);
        Vec::from_iter(subjects.iter().flat_map(of))
    };
    let sender = last.and_then(|last| source(trace, last));
    let requests = latest(&|entry| entry.kind == EntryKind::Request && has_consequences(entry), 4);
    let (requests, older_requests) = requests.split_at(requests.len().min(2));
    let novel = novel(trace, &earlier);
    let (novel, older_novel) = novel.split_at(novel.len().min(2));
    let named = named_words(trace);
    let is_first = |entry: &Entry| Some(&entry.actor) == subjects.first();
    let groups: [&[usize]; 13] = [
        sender.as_slice(),
        &last.map(|last| queued_inputs(trace, last)).unwrap_or_default(),
        &of_subjects(is_restart),
        &of_subjects(acts),
        requests,
        &latest(&|entry| trace.is_stuck() && is_ignored_timer(entry), 2),
        novel,
        &of_subjects(|entry| entry.becomes().is_some()),
        &latest(&|entry| is_first(entry) && acts(entry), 3),
        &latest(&|entry| is_named(entry, &named), 1),
        &Vec::from_iter(sender.and_then(|sender| source(trace, sender))),
        &older_novel[..older_novel.len().min(3)],
        older_requests,
    ];
    groups.concat()
}

/// The requests and changes of nodes in the causal chain, from its end. Of a timer that changes a node again and
/// again, only the last time counts.
pub(super) fn causes(trace: &Trace, analysis: &Analysis) -> impl Iterator<Item = usize> {
    let (chain, mut timers) = (CausalChain::of(trace, analysis), BTreeSet::new());
    trace.numbers().rev().filter(move |number| {
        let entry = trace.entry(*number);
        chain.has(*number)
            && match entry.kind {
                EntryKind::Request => true,
                EntryKind::Start => is_restart(entry),
                EntryKind::Timer if entry.becomes().is_none() => {
                    entry.changes() && timers.insert(&entry.name)
                }
                _ => entry.changes() && entry.is_step(),
            }
    })
}

/// The nodes that the violation concerns: those of its steps, and those that it names. If there are none, the nodes that
/// have changed last.
fn subjects(trace: &Trace, violating: &[usize]) -> Vec<Actor> {
    let named = trace.violation.iter().flat_map(|violation| violation.nodes.iter().copied());
    let mut nodes = Vec::from_iter(violating.iter().map(|at| trace.entry(*at).actor).chain(named));
    if nodes.is_empty() {
        let entries = trace.numbers().rev().map(|number| trace.entry(number));
        nodes.extend(entries.filter(|entry| acts(entry)).map(|entry| entry.actor));
    }
    let mut seen = BTreeSet::new();
    nodes.retain(|node| matches!(node, Actor::Node(_)) && seen.insert(*node));
    nodes.truncate(MOST_SUBJECTS);
    nodes
}

/// Those of these steps that follow a fault or a request, and whose like no node has made before. The latest come first.
fn novel(trace: &Trace, steps: &[usize]) -> Vec<usize> {
    let first = trace.numbers().find(|number| trace.entry(*number).weight == Weight::Deviates);
    let (mut seen, mut novel) = (BTreeSet::new(), Vec::new());
    for &number in steps.iter().rev() {
        let entry = trace.entry(number);
        let is_new = seen.insert((shape(entry), entry.changes()));
        novel.extend(first.filter(|first| is_new && number >= *first).map(|_| number));
    }
    novel.reverse();
    novel
}

/// The state and the input of a step without their numbers, and the kinds of its effects.
pub(super) fn shape(entry: &Entry) -> String {
    let texts = entry.before.iter().map(|node| &*node.state).chain([&*entry.detail]);
    let words = texts.flat_map(|text| text.split(|letter: char| !letter.is_alphanumeric()));
    let words = words.filter(|word| word.chars().all(char::is_alphabetic));
    let mut seen = BTreeSet::new();
    let kinds = entry.effect_kinds.iter().map(|(_, kind)| kind.as_str());
    words.filter(|word| seen.insert(*word)).chain(kinds).collect()
}

/// The violation in lower case.
pub(super) fn named_words(trace: &Trace) -> String {
    let texts = trace.violation.iter().map(|one| format!("{} {}", one.signature, one.detail[0]));
    texts.collect::<String>().to_lowercase()
}

/// True if the words of a violation name the kind of a step's input, such as `collected` for `timer Collect`.
pub(super) fn is_named(entry: &Entry, words: &str) -> bool {
    let kinds = entry.label.split(|letter: char| !letter.is_alphabetic());
    let kind = kinds.rev().find(|word| word.starts_with(char::is_uppercase));
    kind.is_some_and(|kind| kind.len() > 3 && words.contains(&kind.to_lowercase()))
}

fn is_restart(entry: &Entry) -> bool {
    entry.kind == EntryKind::Start && entry.cause.is_some()
}

fn is_ignored_timer(entry: &Entry) -> bool {
    entry.kind == EntryKind::Timer && entry.effects.is_empty() && !entry.changes()
}

/// True for a timer that does nothing but set one without a delay.
fn only_yields(entry: &Entry) -> bool {
    entry.kind == EntryKind::Timer
        && !entry.changes()
        && matches!(&entry.actions[..], [only] if only.verb == Verb::SetTimer { after: Duration::ZERO })
}

fn is_first_start(entry: &Entry) -> bool {
    entry.kind == EntryKind::Start && entry.cause.is_none()
}

/// True if a step changes its node or its disk.
fn acts(entry: &Entry) -> bool {
    entry.is_step() && (entry.changes() || entry.writes().next().is_some())
}

/// True unless a request is only answered, as by a node that is not the leader.
fn has_consequences(entry: &Entry) -> bool {
    entry.changes() || !matches!(&entry.actions[..], [only] if only.verb == Verb::Answer)
}
