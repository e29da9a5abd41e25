//! The events of a run, from which stories and pictures are made.
//!
//! A trace is a list of entries in order of time. Each entry names its cause, so that every entry
//! can be followed back to where it began. The sentences of an entry are only for display: logic reads its other fields.

use std::borrow::Cow;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::{NodeId, Time};
use stormglass_simulator::internal::{Gravity, Names, Payload, ThreadNote, TransactionCycle};

use super::actions::Action;
pub(crate) use super::cause::{Cause, Relation};
use super::timers::{self, TimerName};
use crate::log::name::Sort;

/// Minimum number of latest entries that the trace of a long run keeps.
pub(crate) const KEPT: usize = 20_000;

/// A run.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Trace {
    /// Number of nodes.
    pub(crate) nodes: u32,
    /// Base latency of messages.
    pub(crate) latency: Duration,
    /// True if the nodes run programs.
    pub(crate) of_programs: bool,
    /// True if a manifest describes these programs.
    pub(crate) of_manifest: bool,
    pub(crate) names: Names,
    /// For programs: the gravity of each deviation that is a fault.
    pub(crate) gravities: Vec<Option<Gravity>>,
    /// The waits of programs on dead connections at the end, in words.
    pub(crate) dead_connections: Vec<String>,
    /// The actions of threads around preemptions.
    pub(crate) threads: Vec<NotedThread>,
    /// The times and sentences of the outages among the entries that are not kept.
    pub(crate) early_outages: Vec<(Time, String)>,
    /// The entries that are kept. The number of the first is `forgotten`.
    entries: Vec<Entry>,
    /// Number of earlier entries, which are not kept.
    pub(crate) forgotten: usize,
    /// All messages, in the order in which they were sent.
    pub(crate) messages: Vec<Message>,
    pub(crate) spans: Vec<Span>,
    /// The operations of clients, by their numbers in the history.
    pub(crate) operations: Vec<Operation>,
    /// The entries in which the operations of checks begin that judge the run.
    pub(crate) checks: Vec<usize>,
    /// The final state of each node; `None` if it is down.
    pub(crate) last: Vec<Option<Snapshot>>,
    /// The kinds of timers that nodes have given up.
    pub(crate) stopped: Vec<timers::StoppedTimer>,
    pub(crate) end: Time,
    pub(crate) violation: Option<Violated>,
}

/// An action of a thread, with its node and its time.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct NotedThread {
    pub(crate) node: NodeId,
    pub(crate) time: Time,
    pub(crate) note: ThreadNote,
}

/// A violation as text.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Violated {
    /// Property and cause.
    pub(crate) signature: String,
    /// The lines of its description, at least one.
    pub(crate) detail: Vec<String>,
    /// The entry that violated the property: the last one, or the wrong answer to a client. `None`
    /// if a liveness property did not hold in time.
    pub(crate) at: Option<usize>,
    /// The entries of other operations that a wrong answer contradicts: their answers, or their
    /// requests if they have no answer.
    pub(crate) contradicts: Vec<usize>,
    pub(crate) cycle: Option<Box<TransactionCycle>>,
    /// The nodes that the first line of its description names.
    pub(crate) nodes: Vec<Actor>,
    pub(crate) is_known: bool,
    /// True if it is a bound of events, which ends a run at any point.
    pub(crate) cuts_short: bool,
    /// If a panic, a crash or an exit has ended a machine: the place of that.
    pub(crate) panic: Option<String>,
}

/// An operation of a client, by its entries.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Operation {
    pub(crate) client: u32,
    pub(crate) nth: u32,
    pub(crate) begins: usize,
    /// `None` while the client waits.
    pub(crate) ends: Option<usize>,
}

/// One event of a run.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Entry {
    pub(crate) time: Time,
    pub(crate) actor: Actor,
    pub(crate) kind: EntryKind,
    /// The node or client with which its sentences begin, if they do.
    pub(crate) subject: String,
    /// The kind of its message or request, the `Debug` form of its timer, or the sort of a client's action.
    pub(crate) label: String,
    /// The name without the subject.
    pub(crate) predicate: String,
    /// The sentence without the subject and its state. Of a [`Note`]: the fault.
    pub(crate) detail: String,
    /// The sender and the payload of the packet that a program receives.
    pub(crate) packet: Option<(NodeId, Payload)>,
    pub(crate) note: Option<Note>,
    /// The entry in which the operation began for which a program does this.
    pub(crate) owner: Option<usize>,
    /// A few words, for lists of many entries.
    pub(crate) name: String,
    /// A sentence, without the effects.
    pub(crate) text: String,
    /// A shorter sentence for the narrow column beside a picture, which shows the rest.
    pub(crate) brief: String,
    /// The effects of a step, and then the calls of a program on files.
    pub(crate) actions: Vec<Action>,
    /// Each action in words.
    pub(crate) effects: Vec<String>,
    /// The effects in few words.
    pub(crate) summary: Vec<String>,
    /// The kinds of these effects. Equal neighbours are listed once.
    pub(crate) effect_kinds: Vec<(Sort, String)>,
    /// The node before and after it.
    pub(crate) before: Option<Snapshot>,
    pub(crate) after: Option<Snapshot>,
    pub(crate) cause: Option<Cause>,
    /// If a client retries: the entry in which its operation began.
    pub(crate) retries: Option<usize>,
    /// If a crash interrupts a step: its latest entry, and the number of its effects that have happened.
    pub(crate) interrupts: Option<(usize, usize)>,
    /// Number of unflushed records that a crash loses.
    pub(crate) lost_records: usize,
    /// It is a power failure that loses changes of files.
    pub(crate) loses_changes: bool,
    /// The timer that fires, if faults can delay it.
    pub(crate) timer: Option<TimerName>,
    pub(crate) weight: Weight,
    /// It is a fault of a run of programs, of the gravest or of the lightest sort.
    pub(crate) is_outage: bool,
    pub(crate) is_small_fault: bool,
    /// If it is a step of a machine: its number among these, from 1. Otherwise 0.
    pub(crate) input: u64,
    /// The lines that were printed in this step, with their indentation.
    pub(crate) lines: Vec<String>,
    /// The same on one line, if there are any.
    pub(super) printed: Option<String>,
}

/// The sort of the fault that an [`EntryKind::Note`] describes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Note {
    /// A message meets a cut.
    CutOff,
    /// Another fault of a message.
    Message,
    Disk,
    /// A fault of a declared family, in the middle of a step.
    Family,
    BuggifyPoint,
}

/// The client or node at which an event happens.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Actor {
    Client(u32),
    Node(u32),
    /// Between the nodes, or everywhere.
    Network,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum EntryKind {
    /// A step of a machine, by its input.
    Start,
    Message,
    Timer,
    Request,
    /// The effects of a step continue after a flush.
    Continue,
    /// A fault affects a step.
    Note,
    /// An episode begins.
    Begin,
    /// An episode ends.
    End,
    Crash,
    /// A client sends a request, gets an answer or gives up.
    Client,
    /// All faults end.
    Heal,
}

impl EntryKind {
    /// Name of the kind in JSON.
    pub(crate) fn name(self) -> &'static str {
        match self {
            EntryKind::Start => "start",
            EntryKind::Message => "message",
            EntryKind::Timer => "timer",
            EntryKind::Request => "request",
            EntryKind::Continue => "flushed",
            EntryKind::Note => "fault",
            EntryKind::Begin => "fault-begins",
            EntryKind::End => "fault-ends",
            EntryKind::Crash => "crash",
            EntryKind::Client => "client",
            EntryKind::Heal => "recovery",
        }
    }
}

/// Importance of an entry for the reader.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Weight {
    /// Routine, such as a heartbeat.
    Quiet,
    Matters,
    /// It is a deviation.
    Deviates,
}

/// State of a machine.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Snapshot {
    pub(crate) state: Cow<'static, str>,
    /// The scenario's description; may be empty.
    pub(crate) description: String,
}

impl Snapshot {
    /// The state and the description.
    pub(crate) fn texts(&self) -> [&str; 2] {
        [&self.state, &self.description]
    }

    /// The same of a node that may be down.
    pub(crate) fn texts_or_down(node: &Option<Snapshot>) -> [&str; 2] {
        node.as_ref().map_or(["down", ""], Snapshot::texts)
    }
}

/// A message between nodes, a request or an answer.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Message {
    pub(crate) from: Actor,
    pub(crate) to: Actor,
    pub(crate) kind: String,
    /// The number by which deviations name it, if it is between nodes and faults can affect it.
    pub(crate) nth: Option<u32>,
    /// The entry that sent it.
    pub(crate) sent: usize,
    /// The entry that received it, if any did.
    pub(crate) received: Option<usize>,
    /// The entry that describes its fault, if it had one.
    pub(crate) noted: Option<usize>,
    /// Time of arrival, even if it is lost.
    pub(crate) due: Time,
    pub(crate) delivery: Delivery,
}

impl Message {
    /// A message that is sent in the entry with this number, and has not arrived yet.
    pub(super) fn new(from: Actor, to: Actor, kind: String, number: usize) -> Message {
        Message {
            from,
            to,
            kind,
            nth: None,
            sent: number,
            received: None,
            noted: None,
            due: Time::ZERO,
            delivery: Delivery::OnTime,
        }
    }
}

/// Outcome of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Delivery {
    OnTime,
    Late,
    /// One of two copies.
    Duplicated,
    Corrupted,
    Lost,
    /// Lost because the link is cut.
    CutOff,
    /// Arrived while its receiver was down or no longer waiting.
    Missed,
    /// The run ended before it arrived.
    InFlight,
}

/// A condition that lasts for some time.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Span {
    pub(crate) state: Lasting,
    pub(crate) actor: Actor,
    /// The entry in which it began.
    pub(crate) from: usize,
    /// The entry in which it ended; `None` if it lasted to the end.
    pub(crate) to: Option<usize>,
    pub(crate) text: String,
    /// The entries of the messages that are cut off or held up on its links while it lasts, in order.
    pub(crate) hits: Vec<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Lasting {
    Down,
    Paused,
    Flushing,
    BadDisk,
    WrongClock,
    Cut,
    Clogged,
}

impl Entry {
    /// An entry of which only these parts are known.
    pub(super) fn new(time: Time, actor: Actor, kind: EntryKind, text: String) -> Entry {
        Entry {
            time,
            actor,
            kind,
            subject: String::new(),
            label: String::new(),
            predicate: text.clone(),
            detail: text.clone(),
            packet: None,
            note: None,
            owner: None,
            actions: Vec::new(),
            name: text.clone(),
            brief: text.clone(),
            text,
            effects: Vec::new(),
            summary: Vec::new(),
            effect_kinds: Vec::new(),
            timer: None,
            before: None,
            after: None,
            cause: None,
            retries: None,
            interrupts: None,
            lost_records: 0,
            loses_changes: false,
            weight: Weight::Matters,
            is_outage: false,
            is_small_fault: false,
            input: 0,
            lines: Vec::new(),
            printed: None,
        }
    }

    /// Begins its sentences with the name of its node or client.
    pub(super) fn by(self, subject: String) -> Entry {
        let [name, text, brief] =
            [&self.predicate, &self.text, &self.brief].map(|rest| format!("{subject} {rest}"));
        Entry { subject, name, text, brief, ..self }
    }

    /// True if it changed the state or description of its node.
    pub(crate) fn changes(&self) -> bool {
        self.before != self.after
    }

    /// The new state of its node, if the state changed.
    pub(crate) fn becomes(&self) -> Option<&str> {
        let (before, after) = (self.before.as_ref()?, self.after.as_ref()?);
        (before.state != after.state).then_some(&*after.state)
    }

    /// The records that its step writes.
    pub(crate) fn writes(&self) -> impl Iterator<Item = &str> {
        self.actions.iter().filter_map(Action::record)
    }

    /// True if it is a step of a machine.
    pub(crate) fn is_step(&self) -> bool {
        use EntryKind::{Message, Request, Start, Timer};
        matches!(self.kind, Start | Message | Timer | Request)
    }
}

impl Trace {
    pub(super) fn new(latency: Duration) -> Trace {
        Trace { latency, ..Trace::default() }
    }

    /// The name of a node or a client.
    pub(crate) fn name(&self, actor: Actor) -> String {
        match actor {
            Actor::Client(client) => self.names.client(client),
            Actor::Node(node) => self.names.node(NodeId(node)),
            Actor::Network => "the network".to_owned(),
        }
    }

    /// The numbers of the entries that are kept.
    pub(crate) fn numbers(&self) -> std::ops::Range<usize> {
        self.forgotten..self.forgotten + self.entries.len()
    }

    /// The entry with this number, if it is kept.
    pub(crate) fn get(&self, number: usize) -> Option<&Entry> {
        self.entries.get(number.checked_sub(self.forgotten)?)
    }

    /// The entry with this number.
    ///
    /// # Panics
    ///
    /// If it is not kept.
    pub(crate) fn entry(&self, number: usize) -> &Entry {
        self.get(number).expect("a number from `numbers`")
    }

    /// The number of the first entry after this time.
    pub(crate) fn after(&self, time: Time) -> usize {
        self.forgotten + self.entries.partition_point(|entry| entry.time <= time)
    }

    pub(crate) fn get_mut(&mut self, number: usize) -> Option<&mut Entry> {
        self.entries.get_mut(number.checked_sub(self.forgotten)?)
    }

    /// The cause of an entry, if it is kept.
    pub(crate) fn cause(&self, number: usize) -> Option<usize> {
        let cause = self.get(number)?.cause?;
        self.get(cause.number).map(|_| cause.number)
    }

    /// The step whose effects continue in an entry; otherwise that entry.
    pub(crate) fn step_of(&self, mut number: usize) -> usize {
        while let Some(cause) = self.cause(number)
            && self.entry(number).kind == EntryKind::Continue
        {
            number = cause;
        }
        number
    }

    pub(super) fn push(&mut self, entry: Entry) -> usize {
        if self.entries.len() == 2 * KEPT {
            self.forget(KEPT);
        }
        self.entries.push(entry);
        self.forgotten + self.entries.len() - 1
    }

    /// Removes the latest entry.
    pub(super) fn pop(&mut self) -> Option<Entry> {
        self.entries.pop()
    }

    fn forget(&mut self, count: usize) {
        let outages = self.entries.drain(..count).filter(|entry| entry.is_outage);
        self.early_outages.extend(outages.map(|entry| (entry.time, entry.text)));
        self.forgotten += count;
        let first = self.forgotten;
        self.messages.retain(|message| message.received.unwrap_or(message.sent) >= first);
        // These spans have ended. The recorder holds the open ones.
        self.spans.retain(|span| span.to.is_some_and(|to| to >= first));
    }

    /// The entries in which clients learned the outcomes of their operations.
    pub(crate) fn outcomes(&self) -> impl Iterator<Item = usize> {
        self.operations.iter().filter_map(|operation| operation.ends)
    }

    /// The operation that ended in this entry.
    pub(crate) fn operation(&self, ends: usize) -> Option<Operation> {
        self.operations.iter().copied().find(|operation| operation.ends == Some(ends))
    }
}
