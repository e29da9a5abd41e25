//! The summary of a run of programs: requests and answers, calls on files, printed lines, and waiting threads.

use std::collections::BTreeSet;

use stormglass_simulator::NO_PANIC;

use crate::dynamic::world::AnyWorld;
use crate::log::format::Log;
use crate::story::causal_chain::CausalChain;
use crate::story::decisive::numbered;
use crate::story::summary::Summary;
use crate::text::escape::shown;
use crate::text::plural::counted;
use crate::trace::entries::{Actor, Delivery, Entry, EntryKind, Message, Trace, Weight};

/// Most steps that are listed of each sort: faults and restarts, actions of clients, and others.
const MOST_FAULTS: usize = 6;
const MOST_OF_CLIENTS: usize = 6;
const MOST_CAUSES: usize = 6;
/// Most steps that are listed because they come last before a crash, or print last.
const MOST_BEFORE_CRASH: usize = 3;
const MOST_PRINTING: usize = 3;
/// Most steps that are listed because a packet of theirs does not arrive.
const MOST_LOSSES: usize = 2;
/// Most steps that are listed because they serve a request.
const MOST_SERVING: usize = 16;
/// Most effects and printed lines that are listed of one step.
const MOST_EFFECTS: usize = 10;
const MOST_LINES: usize = 4;
/// Most threads that are described of one node, and of all.
const MOST_THREADS: [usize; 2] = [5, 10];

impl Summary {
    /// Replaces the steps and states of machines by those of programs, if the nodes run such.
    pub(crate) fn for_programs(self, world: &dyn AnyWorld, log: &Log, trace: &Trace) -> Summary {
        if !trace.of_programs {
            return self;
        }
        let step = |number: usize| {
            let text =
                describe(trace.entry(number)) + &losses(trace, number) + &panic(trace, number);
            numbered(trace, number, &text)
        };
        let steps = chosen(trace, &self.irrelevant).into_iter().map(step).collect();
        let is_stuck = trace.is_stuck() || self.violated.contains("deadlock");
        let threads = if is_stuck { world.threads(log.seed, &log.deviations) } else { Vec::new() };
        let states = waiting(trace, threads);
        Summary { steps, stops: Vec::new(), repeats: repeats(trace), states, ..self }
    }
}

/// The steps to list, in order of time.
fn chosen(trace: &Trace, irrelevant: &[usize]) -> BTreeSet<usize> {
    let chain = CausalChain::without(trace, irrelevant);
    let latest = |most: usize, is_chosen: &dyn Fn(usize, &Entry) -> bool| {
        let mut seen = BTreeSet::new();
        let all = trace.numbers().rev().filter(|number| is_chosen(*number, trace.entry(*number)));
        let is_new = |number: &usize| {
            let entry = trace.entry(*number);
            !entry.is_step() || seen.insert(describe(entry))
        };
        Vec::from_iter(all.filter(is_new).take(most))
    };
    let faults = latest(MOST_FAULTS, &|_, entry| match entry.kind {
        EntryKind::Start => entry.cause.is_some(),
        EntryKind::Client | EntryKind::Request => false,
        _ => entry.weight == Weight::Deviates,
    });
    let violation = trace.violation.iter();
    let violating =
        violation.flat_map(|it| it.at.into_iter().chain(it.contradicts.iter().copied()));
    let violating = Vec::from_iter(violating.take(MOST_OF_CLIENTS / 2));
    let mut chosen = BTreeSet::from_iter(violating.iter().map(|number| trace.step_of(*number)));
    chosen.extend(violating.iter().filter_map(|answer| Some(trace.operation(*answer)?.begins)));
    chosen.extend(latest(MOST_OF_CLIENTS, &|_, entry| entry.kind == EntryKind::Client));
    let causes = BTreeSet::from_iter(
        trace.numbers().filter(|it| chain.has(*it)).map(|it| trace.step_of(it)),
    );
    chosen.extend(latest(MOST_CAUSES, &|number, entry| causes.contains(&number) && acts(entry)));
    chosen.extend(latest(MOST_PRINTING, &|_, entry| entry.printed().is_some()));
    for fault in &faults {
        let Entry { kind, actor, .. } = *trace.entry(*fault);
        match kind {
            EntryKind::Crash => chosen.extend(latest(MOST_BEFORE_CRASH, &|number, entry| {
                number < *fault && entry.actor == actor && acts(entry)
            })),
            EntryKind::Note => chosen.extend(trace.cause(*fault).map(|it| trace.step_of(it))),
            _ => {}
        }
    }
    let is_lost = |message: &&Message| {
        matches!(message.delivery, Delivery::Lost | Delivery::CutOff | Delivery::Missed)
    };
    let lost =
        BTreeSet::from_iter(trace.messages.iter().filter(is_lost).map(|it| trace.step_of(it.sent)));
    chosen.extend(latest(MOST_LOSSES, &|number, entry| lost.contains(&number) && acts(entry)));
    chosen.extend(serving(trace).into_iter().rev().take(MOST_SERVING));
    chosen.extend(faults);
    chosen.retain(|number| trace.get(*number).is_some());
    chosen
}

/// The steps in which servers act on the requests of clients. Their order shows a race between two requests.
fn serving(trace: &Trace) -> Vec<usize> {
    let (mut clients, mut caused, mut steps) = (BTreeSet::new(), BTreeSet::new(), Vec::new());
    for number in trace.numbers() {
        let entry = trace.entry(number);
        clients.extend((entry.kind == EntryKind::Request).then_some(entry.actor));
        let is_client = clients.contains(&entry.actor);
        // The wakes of a server are mostly its routine.
        let follows = (is_client || entry.kind != EntryKind::Timer)
            && trace.cause(number).is_some_and(|cause| caused.contains(&cause));
        if follows || entry.kind == EntryKind::Request {
            caused.insert(number);
            let receives_data = entry.kind == EntryKind::Message && has_data(&entry.text);
            steps.extend((!is_client && receives_data && acts(entry)).then_some(number));
        }
    }
    steps
}

/// True for a step in which a server prints, uses a file, or sends data. Handshakes and clients tell less.
fn acts(entry: &Entry) -> bool {
    let tells = |effect: &String| match effect.split(' ').next() {
        Some("sends") => has_data(effect),
        Some("answers") => false,
        _ => true,
    };
    let acts = entry.kind != EntryKind::Request && entry.summary.iter().any(tells);
    entry.is_step() && (acts || entry.printed().is_some())
}

/// True for the description of a packet with data.
fn has_data(packet: &str) -> bool {
    packet.contains(['"', '<'])
}

/// An entry with its effects and the lines that it prints.
fn describe(entry: &Entry) -> String {
    let mut parts = entry.summary.clone();
    // The end of a handshake tells nothing beside the data that follows it.
    parts.retain(|part| has_data(part) || !part.starts_with("sends confirm to "));
    if parts.len() > MOST_EFFECTS {
        let middle = MOST_EFFECTS / 2..parts.len() - MOST_EFFECTS / 2;
        parts.splice(middle.clone(), [format!("({})", counted(middle.len(), "more effect"))]);
    }
    let mut text = entry.text.trim_end_matches(", and is done").to_owned();
    text.extend((!parts.is_empty()).then(|| format!(" → {}", parts.join("; "))));
    let lines =
        Vec::from_iter(entry.printed().into_iter().flat_map(|all| all.split("[log: ").skip(1)));
    let earlier = lines.len().saturating_sub(MOST_LINES);
    text.extend((earlier > 0).then(|| format!(" [{}]", counted(earlier, "line"))));
    text.extend(lines[earlier..].iter().map(|line| format!(" [log: {}", line.trim_end())));
    shown(&text)
}

/// A remark on the step that ends its program. It has the whole message, if that is longer than the violation's one line.
fn panic(trace: &Trace, number: usize) -> String {
    let violation = trace.violation.as_ref();
    match violation.filter(|it| it.at == Some(number) && it.signature.starts_with(NO_PANIC)) {
        None => String::new(),
        Some(violation) if violation.detail.len() == 1 => " (and fails)".to_owned(),
        Some(violation) => {
            let lines = Vec::from_iter(violation.detail.iter().map(|line| line.trim()));
            format!(" (and fails: {})", lines.join(" | "))
        }
    }
}

/// A remark on the packets of a step that do not arrive.
fn losses(trace: &Trace, number: usize) -> String {
    let own = trace.messages.iter().filter(|message| message.sent == number);
    let remarks = own.filter_map(|message| {
        let Actor::Node(to) = message.to else { return None };
        match message.delivery {
            Delivery::Lost => Some(format!(" (lost on its way to {to})")),
            Delivery::CutOff => Some(format!(" (cut off from {to})")),
            Delivery::Missed => Some(format!(" (node {to} is down and misses it)")),
            _ => None,
        }
    });
    BTreeSet::from_iter(remarks).into_iter().collect()
}

/// The step that stuck programs repeat most often in the recovery phase, if they repeat any.
fn repeats(trace: &Trace) -> Vec<String> {
    const OFTEN: usize = 3;
    let recovery = trace.numbers().rev().map(|number| trace.entry(number));
    let recovery = recovery.take_while(|entry| entry.kind != EntryKind::Heal);
    let steps = Vec::from_iter(
        recovery.filter(|entry| trace.is_stuck() && !entry.summary.is_empty()).take(200),
    );
    let shape = |entry: &Entry| describe(entry).replace(|letter: char| letter.is_ascii_digit(), "");
    let shapes = Vec::from_iter(steps.iter().map(|entry| shape(entry)));
    let count = |nth: &usize| shapes.iter().filter(|other| **other == shapes[*nth]).count();
    let most = (0..steps.len()).rev().max_by_key(count).filter(|nth| count(nth) >= OFTEN);
    Vec::from_iter(most.map(|nth| describe(steps[nth])))
}

/// The threads of the nodes, first those of the nodes that the violation names.
fn waiting(trace: &Trace, threads: Vec<Vec<String>>) -> Vec<String> {
    let named = trace.violation.as_ref().map_or(&[][..], |violation| &violation.nodes);
    let mut nodes = Vec::from_iter((0..).zip(threads));
    nodes.sort_by_key(|(node, _)| !named.contains(&Actor::Node(*node)));
    let [of_node, of_all] = MOST_THREADS;
    let (count, mut lines) =
        (nodes.iter().map(|(_, threads)| threads.len()).sum::<usize>(), Vec::new());
    for (node, threads) in nodes {
        lines.extend(
            threads.iter().take(of_node).map(|thread| shown(&format!("node {node}: {thread}"))),
        );
    }
    lines.truncate(of_all);
    let more = count - lines.len();
    lines.extend((more > 0).then(|| format!("and {}", counted(more, "more thread"))));
    lines
}
