//! A step of a program in one sentence.

use std::collections::BTreeSet;

use stormglass_machine::internal::{Numbers, without_numbers};
use stormglass_simulator::internal::Payload;
use stormglass_simulator::internal::quotes::quoted;

use crate::story::hits;
use crate::text::escape::shown;
use crate::text::plural::counted;
use crate::text::wrap::{shortened, without_middle};
use crate::trace::actions::{Action, Verb, in_program_order};
use crate::trace::entries::{Actor, Delivery, Entry, EntryKind, Lasting, Note, Trace};

/// Most effects that are listed at each end of a step.
const MOST_EFFECTS: usize = 5;
/// Most printed lines that are listed of a step, and characters of each.
const MOST_LINES: usize = 4;
const LONGEST_LINE: usize = 400;

/// An entry with its effects and the lines that it prints.
pub(crate) fn describe(trace: &Trace, number: usize) -> String {
    without_output(trace, number) + &output(trace.entry(number), MOST_LINES)
}

/// An entry with its effects. A manifest's node that sends data shows its files only if a fault concerns them.
pub(super) fn without_output(trace: &Trace, number: usize) -> String {
    let entry = trace.entry(number);
    let has_files = !trace.of_manifest || !entry.sends_data() || files_matter(trace, number);
    sentence(trace, number, has_files)
}

/// An entry beside a picture. Its calls on files are only listed if it does nothing else.
pub(crate) fn caption(trace: &Trace, number: usize) -> String {
    let entry = trace.entry(number);
    sentence(trace, number, !entry.sends_data() && entry.lines.is_empty()) + &output(entry, 1)
}

/// True if a step has a fault, or if its node crashes later or has a fault of its disk.
fn files_matter(trace: &Trace, number: usize) -> bool {
    let actor = trace.entry(number).actor;
    let mut spans = trace
        .spans
        .iter()
        .filter(|span| span.actor == actor && span.to.is_none_or(|end| end >= number));
    let mut entries = trace.numbers().map(|it| trace.entry(it)).filter(|it| it.actor == actor);
    spans.any(|span| matches!(span.state, Lasting::Down | Lasting::BadDisk))
        || !hits::remark(trace, number).is_empty()
        || entries.any(|entry| entry.note == Some(Note::Disk))
}

fn sentence(trace: &Trace, number: usize, has_files: bool) -> String {
    let (entry, names) = (trace.entry(number), &trace.names);
    let is_served = entry.receives_data() && trace.is_crowded();
    let effect = |action: &Action| match &action.verb {
        Verb::Send { payload: Some(Payload::Data { text, .. }), .. } => {
            Some(action.with_value(text, names))
        }
        Verb::Send { payload: Some(Payload::Handshake | Payload::Probe), .. }
            if entry.sends_data() || is_served =>
        {
            None
        }
        Verb::FileCall { brief, .. } => has_files.then(|| brief.clone()),
        // The client has an entry for it.
        Verb::Answer if trace.of_manifest => None,
        _ => Some(action.text(names)),
    };
    let parts = match &in_program_order(&entry.actions)[..] {
        [] => entry.summary.clone(),
        actions => actions.iter().copied().filter_map(effect).collect(),
    };
    let parts = without_middle(&parts, [MOST_EFFECTS; 2], "more effect");
    let is_brief = entry.receives_data() || entry.kind == EntryKind::Client;
    let mut text =
        if is_brief { &entry.brief } else { &entry.text }.clone() + &hits::remark(trace, number);
    text.extend((!parts.is_empty()).then(|| format!(" → {}", parts.join("; "))));
    shown(&text)
}

/// So many of the last lines that a step prints.
fn output(entry: &Entry, most: usize) -> String {
    let (earlier, last) = entry.lines.split_at(entry.lines.len().saturating_sub(most));
    let count = (!earlier.is_empty()).then(|| format!(" [{}]", counted(earlier.len(), "line")));
    let last = last.iter().map(|line| format!(" {}", quoted(&shortened(line, LONGEST_LINE))));
    count.into_iter().chain(last).collect()
}

/// The words of a text without its numbers, so that times and identifiers do not distinguish equal messages.
pub(super) fn pattern(text: &str) -> String {
    let plain = without_numbers(text.as_bytes(), Numbers::Words);
    let words = plain.split(|letter: char| !letter.is_alphanumeric() && letter != '#');
    let mut words = Vec::from_iter(words.filter(|word| !word.is_empty()));
    words.dedup();
    words.join(" ")
}

/// A remark on the packets of a step that do not arrive.
pub(super) fn losses(trace: &Trace, number: usize) -> String {
    let own = trace.messages.iter().filter(|message| message.sent == number);
    let remarks = own.filter_map(|message| {
        let Actor::Node(to) = message.to else { return None };
        let to = trace.name(Actor::Node(to));
        match message.delivery {
            Delivery::Lost => Some(format!(" (a packet to {to} is lost)")),
            Delivery::CutOff => Some(format!(" (cut off from {to})")),
            Delivery::Missed => Some(format!(" ({to} is down and misses it)")),
            _ => None,
        }
    });
    BTreeSet::from_iter(remarks).into_iter().collect()
}
