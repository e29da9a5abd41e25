//! The parts of the summary of a run of programs.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_machine::NodeId;
use stormglass_simulator::internal::quotes::strip_quote;
use stormglass_simulator::internal::{DEADLOCK, Payload, Stacks};

use super::analysis::Analysis;
use super::choice::{acts, chosen};
use super::interleaving::Interleaving;
use super::output::{Passage, unusual};
use super::words::{describe, losses, pattern, without_output};
use crate::story::stored::numbered;
use crate::text::escape::shown;
use crate::text::plural::counted;
use crate::trace::actions::Action;
use crate::trace::entries::{Actor, EntryKind, Trace};
use crate::trace::programs::Content;

/// Most passages of unusual output, and the number of their lines after which no further one is shown.
const MOST_PASSAGES: usize = 6;
const ENOUGH_LINES: usize = 50;
/// Most kinds of requests that are listed because they stop.
const MOST_STOPS: usize = 2;
/// Most threads that are described of one node, and of all.
const MOST_THREADS: [usize; 2] = [5, 10];

/// The violation for the user of a manifest. It names the node that fails, and does not repeat its last words.
/// The race or the stall by which a program ends takes the place of that node.
pub(crate) fn violated(trace: &Trace, threads: Option<&Interleaving>) -> Option<String> {
    let violation = trace.violation.as_ref().filter(|_| trace.of_manifest)?;
    let step = trace.get(violation.at?)?;
    let mut detail = &*violation.detail[0];
    if step.lines.len() > 1 {
        let own = trace.numbers().map(|it| trace.entry(it)).filter(|it| it.actor == step.actor);
        for line in own.flat_map(|entry| &entry.lines).rev() {
            let Some(rest) = strip_quote(detail, line) else { break };
            detail = rest;
        }
    }
    let headline = match threads.zip(violation.panic.as_ref()) {
        Some((threads, place)) => format!("{} [{place}]", threads.title),
        None => trace.headline()?,
    };
    Some(format!("{headline}: {detail}"))
}

/// The steps in order of time. Unusual output is an item of several lines, and so are the threads, which replace the small faults.
pub(crate) fn steps(
    trace: &Trace,
    analysis: &Analysis,
    baseline: Option<&Trace>,
    (irrelevant, threads): (&[usize], Option<&Interleaving>),
) -> Vec<String> {
    let passages = shown_passages(trace, baseline);
    let printing = Vec::from_iter(passages.iter().map(|passage| passage.step));
    let mut chosen = chosen(trace, analysis, irrelevant, &printing);
    chosen.retain(|it| trace.is_server(trace.entry(*it).actor) || !trace.is_of_check(*it));
    chosen.retain(|it| threads.is_none() || !trace.entry(*it).is_small_fault);
    let mut items = Vec::from_iter(chosen.into_iter().map(|number| {
        let text = match trace.of_manifest || printing.contains(&number) {
            true => without_output(trace, number),
            false => describe(trace, number),
        };
        (number, text + &losses(trace, number) + &panic(trace, number))
    }));
    // The summary of a shorter list has the outcome without each fault.
    items.extend(analysis.causes.iter().filter(|_| trace.is_crowded()).map(|it| {
        let fault = &trace.entry(it.fault).name;
        (it.fault, shown(&format!("LIKELY CAUSE: {fault}; {}", it.reason(trace))))
    }));
    items.extend(trace.checks.iter().map(|begins| (*begins, polls(trace, *begins))));
    items.extend(passages.into_iter().map(|Passage { step, lines, times, .. }| {
        let times =
            if times > 1 { format!(", for the first of {times} times") } else { String::new() };
        (step, format!("{} prints{times}\n{}", trace.entry(step).subject, lines.join("\n")))
    }));
    items.sort_by_key(|(number, _)| *number);
    let items = items.iter().map(|(number, text)| numbered(trace, *number, text));
    items.chain(threads.map(|it| it.item(trace))).collect()
}

/// The most telling passages, without a single line that the violation quotes.
fn shown_passages(trace: &Trace, baseline: Option<&Trace>) -> Vec<Passage> {
    let detail = trace.violation.as_ref().map_or("", |violation| &violation.detail[0]);
    let (mut passages, mut lines) = (unusual(trace, baseline), 0);
    passages.retain(|it| !matches!(&it.lines[..], [only] if detail.contains(only.trim_start())));
    passages.truncate(MOST_PASSAGES);
    passages.retain(|passage| {
        let has_room = lines < ENOUGH_LINES;
        lines += passage.lines.len();
        has_room
    });
    passages
}

/// A longer request of a check, such as one for all tables of a database, explains nothing.
const LONGEST_POLL: usize = 250;

/// The whole traffic of a check in one sentence: the number of its requests, and the last one.
fn polls(trace: &Trace, begins: usize) -> String {
    let check = trace.entry(begins);
    let own = trace.numbers().map(|it| trace.entry(it)).filter(|it| it.owner == Some(begins));
    let (mut count, mut last, mut answer) = (0, None, Vec::new());
    for entry in own {
        let Some((from, Payload::Data { text, .. })) = &entry.packet else { continue };
        if Actor::Node(from.0) == trace.host(check.actor) {
            (count, last, answer) = (count + 1, Some((text, &entry.subject)), Vec::new());
        } else if entry.actor == trace.host(check.actor) && answer.len() < 2 {
            // The head and the body of an answer may be two packets.
            answer.push(text.as_str());
        }
    }
    let Some((request, server)) = last else { return check.text.clone() };
    let answer = if answer.is_empty() { "no answer".to_owned() } else { answer.join(", ") };
    let count = counted(count, "request");
    if request.len() > LONGEST_POLL {
        return format!("{} checks with {count}", check.subject);
    }
    shown(&format!(
        "{} checks with {count}; the last one, to {server}: {request} → {answer}",
        check.subject
    ))
}

/// A remark on the step that ends its program. It has the whole message, if that is longer than the violation's one line.
fn panic(trace: &Trace, number: usize) -> String {
    let violation = trace.violation.as_ref();
    match violation.filter(|it| it.at == Some(number) && it.panic.is_some()) {
        None => String::new(),
        Some(violation) if violation.detail.len() == 1 => " (and fails)".to_owned(),
        Some(violation) => {
            let lines = Vec::from_iter(
                violation.detail.iter().skip(trace.of_manifest.into()).map(|line| line.trim()),
            );
            format!(" (and fails: {})", lines.join(" | "))
        }
    }
}

/// The requests that servers keep sending after the fault phase of the run without faults, and have given up in this one.
pub(crate) fn stops(trace: &Trace, without_faults: &Trace) -> Vec<String> {
    let (usual, recoveries) =
        (requests(without_faults), [trace, without_faults].map(Trace::recovery));
    let stopped = requests(trace).into_iter().filter_map(|(kind, steps)| {
        let last = steps.last().copied().filter(|last| *last < recoveries[0])?;
        // The first one may be the end of earlier work.
        let due = usual.get(kind)?.iter().filter(|it| **it > recoveries[1]).nth(1)?;
        (without_faults.entry(*due).time < trace.end).then_some(last)
    });
    let stopped = Vec::from_iter(BTreeSet::from_iter(stopped));
    let describe = |number: &usize| {
        let text = &trace.entry(*number).brief;
        numbered(trace, *number, &format!("{text}; never again, but without the faults it goes on"))
    };
    stopped[stopped.len().saturating_sub(MOST_STOPS)..].iter().map(describe).collect()
}

/// The steps in which a server receives a request of another, by the kind of the request.
fn requests(trace: &Trace) -> BTreeMap<&str, Vec<usize>> {
    let mut kinds = BTreeMap::<_, Vec<_>>::new();
    for number in trace.numbers().filter(|number| !trace.is_of_check(*number)) {
        let entry = trace.entry(number);
        if let Some((from, Payload::Data { is_reply: false, .. })) = entry.packet
            && trace.is_server(Actor::Node(from.0))
        {
            kinds.entry(&*entry.label).or_default().push(number);
        }
    }
    kinds
}

/// The step that stuck programs repeat most often in the recovery phase, if they repeat any.
pub(crate) fn repeats(trace: &Trace) -> Vec<String> {
    const OFTEN: usize = 3;
    let recovery = trace
        .numbers()
        .rev()
        .take_while(|it| trace.entry(*it).kind != EntryKind::Heal)
        .filter(|it| !trace.is_of_check(*it));
    let has_effects = |number: &usize| trace.is_stuck() && !trace.entry(*number).summary.is_empty();
    // The kernel repeats these for any connection that waits.
    let only_probes = |number: &usize| {
        let entry = trace.entry(*number);
        entry.actions.iter().any(Action::sends_probe) && !acts(entry)
    };
    let steps = recovery.filter(|it| has_effects(it) && !only_probes(it));
    let steps = Vec::from_iter(steps.take(200));
    let shape = |step: &usize| {
        let Content { actor, input, effects, .. } = trace.entry(*step).content();
        (actor, pattern(input), Vec::from_iter(effects.iter().map(|(_, value)| pattern(value))))
    };
    let shapes = Vec::from_iter(steps.iter().map(shape));
    let count = |nth: &usize| shapes.iter().filter(|other| **other == shapes[*nth]).count();
    let most = (0..steps.len()).rev().max_by_key(count).filter(|nth| count(nth) >= OFTEN);
    Vec::from_iter(most.map(|nth| describe(trace, steps[nth])))
}

/// The threads of the nodes if they are stuck, first those of the nodes that the violation names. If only requests
/// get no result, most threads are idle, and only the interpreted code of the servers is worth its lines.
pub(crate) fn waiting(
    trace: &Trace,
    has_stuck_requests: bool,
    threads: impl FnOnce() -> Vec<Stacks>,
) -> Vec<String> {
    let violation = trace.violation.as_ref();
    let is_stuck =
        violation.is_some_and(|it| it.at.is_none() || it.panic.as_deref() == Some(DEADLOCK));
    if !is_stuck && !has_stuck_requests {
        return Vec::new();
    }
    let nodes =
        (0..).zip(threads()).filter(|(node, _)| is_stuck || trace.is_server(Actor::Node(*node)));
    let mut nodes = Vec::from_iter(nodes.map(|(node, Stacks { interpreted, native })| {
        (node, if is_stuck && interpreted.is_empty() { native } else { interpreted })
    }));
    nodes.sort_by_key(|(node, _)| !trace.violation_names(*node));
    let [of_node, of_all] = MOST_THREADS;
    let (count, mut lines) =
        (nodes.iter().map(|(_, threads)| threads.len()).sum::<usize>(), Vec::new());
    for (node, threads) in nodes {
        let line = |thread| shown(&format!("{}: {thread}", trace.names.node(NodeId(node))));
        lines.extend(threads.iter().take(of_node).map(line));
    }
    lines.truncate(of_all);
    let more = count - lines.len();
    lines.extend((more > 0).then(|| format!("and {}", counted(more, "more thread"))));
    lines
}
