//! The faults of a run, each with the messages or writes that it has hit.

use std::collections::BTreeMap;

use stormglass_machine::NodeId;

use crate::story::effects::{by_name, listed};
use crate::text::abridge::{abridged, unwrapped};
use crate::trace::actions::Action;
use crate::trace::entries::{
    Actor, Delivery, Entry, EntryKind, Lasting, Message, Note, Span, Trace, Weight,
};

/// Maximum number of characters for a message or a record.
const LONGEST_VALUE: usize = 240;
/// Maximum number of records, and of kinds of further messages, that are named for one fault.
const MOST_NAMED: usize = 3;

/// The crashes, the faults of single effects, and the episodes that have hit a message, from the end.
pub(super) fn faults(trace: &Trace) -> impl Iterator<Item = usize> {
    trace.numbers().rev().filter(|number| {
        let entry = trace.entry(*number);
        match entry.kind {
            EntryKind::Crash => true,
            EntryKind::Note => entry.weight > Weight::Quiet,
            EntryKind::Client => is_fault_of_a_client(entry),
            EntryKind::Begin => during(trace, *number).is_some(),
            _ => false,
        }
    })
}

/// True if a request or an answer is lost or late. Requests themselves have no cause.
fn is_fault_of_a_client(entry: &Entry) -> bool {
    entry.weight == Weight::Deviates && entry.cause.is_some()
}

/// The step in the middle of which the fault of this entry occurs, and that fault in words.
pub(super) fn within_step(trace: &Trace, number: usize) -> Option<(usize, &str)> {
    let note = Some(trace.entry(number))
        .filter(|it| matches!(it.note, Some(Note::Family | Note::BuggifyPoint)))?;
    let is_now =
        |step: &usize| trace.entry(*step).is_step() && trace.entry(*step).time == note.time;
    Some((trace.cause(number).filter(is_now)?, &note.detail))
}

/// A remark on the faults in the middle of a step. It follows the input, since they shape the effects.
pub(super) fn remark(trace: &Trace, step: usize) -> String {
    let later = step + 1..trace.after(trace.entry(step).time);
    let faults =
        later.filter(|it| !trace.is_noise(*it)).filter_map(|number| within_step(trace, number));
    let mut faults = Vec::from_iter(faults.filter(|(own, _)| *own == step).map(|(_, text)| text));
    faults.dedup();
    let more = faults.split_off(faults.len().min(MOST_NAMED)).len();
    match (faults.len(), more) {
        (0, _) => String::new(),
        (1, _) => format!(" (fault: {})", faults[0]),
        (_, 0) => format!(" (faults: {})", faults.join("; ")),
        _ => format!(" (faults: {}; and {more} more)", faults.join("; ")),
    }
}

/// A fault with its hits.
pub(super) fn describe(trace: &Trace, number: usize) -> String {
    let entry = trace.entry(number);
    let mut text = entry.text.clone();
    if entry.kind == EntryKind::Note {
        let noted = trace.messages.iter().find(|message| message.noted == Some(number));
        match noted {
            Some(message) => text = format!("{} {}", value(trace, message), entry.detail),
            None => text.extend(write_of_a_disk_fault(trace, number)),
        }
    }
    let hits = [interrupted(trace, entry), lost_records(trace, number), during(trace, number)];
    let hits = Vec::from_iter(hits.into_iter().flatten());
    [vec![text], hits].concat().join(". ")
}

fn short(value: &str) -> String {
    abridged(&unwrapped(value), LONGEST_VALUE)
}

/// A message in full, if its step has sent only one of its kind on that link. Otherwise its kind.
fn value(trace: &Trace, message: &Message) -> String {
    let sender = trace.get(trace.step_of(message.sent));
    let (Some(sender), Actor::Node(to)) = (sender, message.to) else { return message.kind.clone() };
    let sent = sender.actions.iter().filter(|action| action.receiver() == Some(NodeId(to)));
    let mut sent = Vec::from_iter(sent.map(|action| &action.value));
    if sent.len() > 1 {
        sent.retain(|value| value.starts_with(&message.kind));
    }
    match sent[..] {
        [only] if only.starts_with(&message.kind) => short(only),
        [only] => format!("{} {}", message.kind, short(only)),
        _ => message.kind.clone(),
    }
}

/// The messages that are lost or held up while the outage lasts that begins in an entry: the first in full, the
/// others by their kinds.
fn during(trace: &Trace, number: usize) -> Option<String> {
    let span =
        trace.spans.iter().find(|span| span.from == number && span.state != Lasting::Flushing)?;
    let mut hit = trace.messages.iter().filter(|message| is_hit(trace, span, message));
    let first = hit.next()?;
    let verb = if span.state == Lasting::Clogged { "Held up" } else { "Lost" };
    let [from, to] = [first.from, first.to].map(|actor| match actor {
        Actor::Node(node) => trace.names.short(NodeId(node)),
        other => trace.name(other),
    });
    let (value, sent) = (value(trace, first), trace.step_of(first.sent) + 1);
    let mut text = format!("{verb} meanwhile: {value} from {from} to {to} (sent in {sent})");
    let mut counts = BTreeMap::<&str, usize>::new();
    hit.for_each(|message| *counts.entry(&message.kind).or_default() += 1);
    // The rare kinds are the telling ones.
    let mut counts = Vec::from_iter(counts);
    counts.sort_by_key(|(_, count)| *count);
    let others: usize = counts.iter().skip(MOST_NAMED).map(|(_, count)| count).sum();
    counts.truncate(MOST_NAMED);
    counts.extend((others > 0).then_some(("others", others)));
    let counts = Vec::from_iter(counts.iter().map(|(kind, count)| format!("{count} × {kind}")));
    if !counts.is_empty() {
        text += &format!(", then {}", counts.join(", "));
    }
    Some(text)
}

fn is_hit(trace: &Trace, span: &Span, message: &Message) -> bool {
    let is_covered = || message.noted.is_some_and(|note| span.hits.binary_search(&note).is_ok());
    match (span.state, message.delivery) {
        (Lasting::Cut, Delivery::CutOff) | (Lasting::Clogged, Delivery::Late) => is_covered(),
        (Lasting::Down, Delivery::Missed) if message.to == span.actor && message.nth.is_some() => {
            let time = |number| trace.get(number).map(|entry: &Entry| entry.time);
            time(span.from).is_some_and(|from| from <= message.due)
                && span.to.and_then(time).is_none_or(|to| message.due <= to)
        }
        _ => false,
    }
}

/// The effects of a step that a crash interrupts.
fn interrupted(trace: &Trace, crash: &Entry) -> Option<String> {
    let (step, happened) = crash.interrupts?;
    let (done, undone) = trace.get(trace.step_of(step))?.actions.split_at_checked(happened)?;
    let names = |actions: &[Action]| listed(actions, &trace.names, by_name);
    Some(match done {
        [] => format!("Not done: {}", names(undone)),
        _ => format!("Done: {}. Not done: {}", names(done), names(undone)),
    })
}

/// The unflushed records that a crash loses.
fn lost_records(trace: &Trace, number: usize) -> Option<String> {
    let crash = trace.entry(number);
    let interrupted = crash.interrupts.map(|(step, happened)| (trace.step_of(step), happened));
    let steps =
        (trace.forgotten..number).rev().filter(|step| trace.entry(*step).actor == crash.actor);
    let records = steps.flat_map(|step| {
        let happened = interrupted.filter(|(cut, _)| *cut == step).map_or(usize::MAX, |cut| cut.1);
        trace.entry(step).actions.iter().take(happened).rev().filter_map(Action::record)
    });
    let records = records.take(crash.lost_records.min(MOST_NAMED));
    let mut records = Vec::from_iter(records.map(short));
    records.reverse();
    let name = if crash.lost_records > MOST_NAMED { "Lost last" } else { "Lost" };
    (!records.is_empty()).then(|| format!("{name}: {}", records.join("; ")))
}

/// The latest writes of a node whose disk has a fault in this entry.
fn write_of_a_disk_fault(trace: &Trace, number: usize) -> Option<String> {
    let note = Some(trace.entry(number)).filter(|note| note.note == Some(Note::Disk))?;
    let writes = |step: &usize| {
        let entry = trace.entry(*step);
        entry.actor == note.actor && entry.writes().next().is_some()
    };
    let step = (trace.forgotten..number).rfind(writes)?;
    let records = trace.entry(step).writes().take(MOST_NAMED);
    let records = Vec::from_iter(records.map(short));
    Some(format!(". Step {} has written: {}", step + 1, records.join("; ")))
}
