//! Finds the work that a fault of a program interrupts.

use std::iter::successors;
use std::time::Duration;

use stormglass_simulator::internal::{FileAccess, Payload};

use crate::trace::actions::Verb;
use crate::trace::entries::{Actor, Entry, EntryKind, Lasting, Span, Trace, Weight};
use crate::trace::owners::SOON;

/// The longest time for which a small fault holds a thread, except at a stalled disk.
const LONGEST_HOLD: Duration = Duration::from_secs(1);

/// Most steps of one piece of work. A loop that never pauses would lead back to the start.
const MOST_STEPS: usize = 200;

/// The steps of the work that a fault interrupts, by the numbers of their entries.
#[derive(Clone, Copy)]
pub(super) struct Interruption {
    /// The step that the fault hits.
    pub(super) step: usize,
    /// The last step of the work that has changed a file.
    pub(super) write: Option<usize>,
    /// The step in which a server has received the work from a client. Background work has none.
    pub(super) request: Option<usize>,
}

impl Interruption {
    /// `None` if the fault hits an idle node or link.
    pub(super) fn by(trace: &Trace, fault: usize) -> Option<Interruption> {
        let step = struck_step(trace, fault)?;
        let is_request = |it: usize| {
            let Entry { actor, packet, .. } = trace.entry(it);
            trace.is_server(*actor)
                && trace.entry(it).receives_data()
                && packet.as_ref().is_some_and(|(from, _)| trace.names.is_of_client(*from))
        };
        let earlier = |&it: &usize| previous_step(trace, it).filter(|_| !is_request(it));
        let work = Vec::from_iter(successors(Some(step), earlier).take(MOST_STEPS));
        let request = work.last().copied().filter(|it| is_request(*it));
        let write = work.iter().copied().find(|it| stores_data(trace, *it));
        Some(Interruption { step, write, request })
    }
}

/// True if a step changes files. A database, which replies to another server, also writes uncommitted data, so it must sync.
fn stores_data(trace: &Trace, step: usize) -> bool {
    let entry = trace.entry(step);
    let mut replies = entry.actions.iter().filter(|it| it.sends_data() && !it.sends_request());
    let is_database =
        replies.any(|it| it.receiver().is_some_and(|to| trace.is_server(Actor::Node(to.0))));
    let syncs = entry.actions.iter().any(|it| it.verb == Verb::Flush);
    entry.changes_files() && (syncs || !is_database)
}

/// The step in which a node has received the data on which it works in this step.
pub(super) fn step_of_input(trace: &Trace, step: usize) -> usize {
    let mut own = successors(Some(step), |it| previous_step(trace, *it))
        .take(MOST_STEPS)
        .take_while(|it| trace.entry(*it).actor == trace.entry(step).actor);
    own.find(|it| trace.entry(*it).receives_data()).unwrap_or(step)
}

/// The step whose work continues in this one.
fn previous_step(trace: &Trace, step: usize) -> Option<usize> {
    let entry = trace.entry(step);
    match entry.kind {
        EntryKind::Message => trace.cause(step).map(|it| trace.step_of(it)),
        // The last step of the node may be that of another thread, and a connection belongs to one thread.
        EntryKind::Timer => {
            let used = entry.actions.iter().find_map(|it| match &it.verb {
                Verb::Send { payload, .. } => connection_of(payload.as_ref()),
                _ => None,
            });
            let is_own = |it: &Entry| connection_of(it.payload()) == used;
            used.and_then(|_| {
                recent_steps(trace, entry.actor, step).find(|it| is_own(trace.entry(*it)))
            })
            .or_else(|| unfinished_step(trace, entry.actor, step))
        }
        _ => None,
    }
}

fn connection_of(payload: Option<&Payload>) -> Option<u32> {
    if let Payload::Data { connection, .. } = payload? { *connection } else { None }
}

/// The steps of a node shortly before an entry, from the end. After a small fault, a thread may have been held for longer.
fn recent_steps(trace: &Trace, node: Actor, before: usize) -> impl Iterator<Item = usize> {
    let age = move |it: &usize| trace.entry(before).time.since(trace.entry(*it).time);
    let earlier =
        (trace.forgotten..before).rev().take_while(move |it| age(it) <= LONGEST_HOLD + SOON);
    let mut may_be_held = false;
    earlier.filter(move |it| trace.entry(*it).actor == node).filter(move |it| {
        may_be_held |= trace.entry(*it).is_small_fault;
        trace.entry(*it).is_step() && (may_be_held || age(it) <= SOON)
    })
}

/// The last step of a node before an entry, unless the node has answered its client or has become idle since.
fn unfinished_step(trace: &Trace, node: Actor, before: usize) -> Option<usize> {
    // The write-back of the page cache, and the end of an earlier connection, belong to no work.
    let works = |it: &Entry| it.receives_data() || it.sends_data() || it.changes_files();
    let last = recent_steps(trace, node, before).find(|it| works(trace.entry(*it)))?;
    let mut sent = trace.entry(last).actions.iter().filter(|it| it.sends_data());
    (!sent.any(|it| it.receiver().is_some_and(|to| trace.names.is_of_client(to)))).then_some(last)
}

fn span_of(trace: &Trace, fault: usize) -> Option<&Span> {
    trace.spans.iter().find(|it| it.from == fault && it.state != Lasting::Flushing)
}

/// The entries in which faults begin, other than small ones.
pub(super) fn grave_faults(trace: &Trace) -> Vec<usize> {
    let is_grave = |number: &usize| {
        let entry = trace.entry(*number);
        let is_fault = match entry.kind {
            EntryKind::Crash | EntryKind::Note => true,
            // The others are settings.
            EntryKind::Begin => entry.is_outage || span_of(trace, *number).is_some(),
            _ => false,
        };
        is_fault && entry.weight == Weight::Deviates && !entry.is_small_fault
    };
    trace.numbers().filter(is_grave).collect()
}

/// The first step that a fault hits.
pub(super) fn struck_step(trace: &Trace, fault: usize) -> Option<usize> {
    let Entry { kind, actor, interrupts, .. } = *trace.entry(fault);
    let step_of_note = |note: usize| trace.cause(note).map(|it| trace.step_of(it));
    if kind == EntryKind::Note {
        return step_of_note(fault);
    } else if let Some((step, _)) = interrupts {
        return trace.get(step).map(|_| trace.step_of(step));
    }
    let span = span_of(trace, fault)?;
    match span.state {
        Lasting::Cut | Lasting::Clogged => {
            let mut steps = span.hits.iter().filter_map(|it| step_of_note(*it));
            steps.find(|it| trace.entry(*it).sends_data())
        }
        Lasting::BadDisk => (fault..span.to.unwrap_or(trace.numbers().end)).find(|it| {
            trace.entry(*it).actor == actor && trace.entry(*it).accesses_files(FileAccess::Failure)
        }),
        _ => unfinished_step(trace, actor, fault),
    }
}
