//! Makes a trace of the events of a run.

mod notes;

use std::sync::{Arc, Mutex};
use std::time::Duration;

use stormglass_machine::{Effect, Input, Kind as _, NodeId, RequestId, Time};
use stormglass_simulator::internal::execution::Start;
use stormglass_simulator::internal::strategy::SiteKind;
use stormglass_simulator::internal::{Gravity, Payload, Unsynced};
use stormglass_simulator::{Deviation, Event, Failure, Scenario, Settings, bounds_events};

use super::actions::{Action, summary};
use super::clients::Conversations;
use super::entries::{
    Actor, Cause, Entry, EntryKind, Lasting, Message, Note, Relation, Snapshot, Span, Trace, Weight,
};
use super::faults;
use super::flights::{Crash, Flights};
use super::timers::{TimerName, Timers};
use super::words::{as_it_is, briefly, in_full, kinds, message_briefly, message_in_full, span};
use super::{gravity, programs};
use crate::text::plural::counted;
use crate::text::wrap::shortened;
use crate::trace::untyped::{Moment, Observer, Untyped, Value};

/// Precedes the kind of a request in the name of its step. Reports store that name.
pub(crate) const IS_ASKED: &str = "is asked";
/// Most characters of a packet's data in the name of its step.
const LONGEST_DATA: usize = 40;
/// The gravity of a late packet, timer or flush.
const SMALL: Gravity = Gravity::Noise(String::new());

/// Records a trace.
pub(crate) struct Recorder {
    deviations: Vec<Deviation<()>>,
    /// The properties that are not checked after every event.
    late: Vec<&'static str>,
    /// End of the warm-up.
    warm: Time,
    /// The positions of the knobs that get their entries after the warm-up, since they have no effect on it.
    postponed: Vec<usize>,
    /// End of the fault phase.
    heal: Time,
    /// The gravity of a fault inside of a program, by its description.
    gravity_of_site: fn(&str) -> Gravity,
    read_site: Option<fn(&str) -> Option<SiteKind>>,
    trace: Trace,
    nodes: Vec<Node>,
    flights: Flights,
    conversations: Option<Conversations>,
    /// The spans that have not ended, each with the position of its episode in the list of
    /// deviations. That a node is down has none.
    open: Vec<(Option<usize>, Span)>,
    /// Number of steps of machines so far.
    inputs: u64,
    /// The latest step, if it is a wake of a program without an effect. It joins the trace only if it violates a property.
    idle_wake: Option<(usize, Entry)>,
}

#[derive(Default)]
struct Node {
    /// `None` while it is down.
    snapshot: Option<Snapshot>,
    timers: Timers,
    /// The entry of the latest step, or of its continuation after a flush.
    step: usize,
    /// Number of effects of that step.
    effects: usize,
    /// Number of these effects that have happened.
    happened: usize,
    /// Its machine has stopped in that step, as after `SIGTERM`.
    has_stopped: bool,
    /// Time at which these effects began to happen.
    since: Time,
    /// The entry of the latest fault of its disk.
    disk_fault: Option<usize>,
    /// While it is down: its crash, and the entry of it.
    crash: Option<(usize, Crash)>,
    /// Number of durable records at its latest start.
    records: usize,
    /// The files of its program that a power failure may damage.
    unsynced: Arc<Mutex<Unsynced>>,
}

/// The input of a step. The texts lack the node.
struct Given {
    kind: EntryKind,
    label: String,
    name: String,
    text: String,
    brief: String,
    cause: Option<Cause>,
    timer: Option<TimerName>,
}

impl Given {
    fn new(kind: EntryKind, name: String, text: String, cause: Option<Cause>) -> Given {
        Given { kind, label: String::new(), name, brief: text.clone(), text, cause, timer: None }
    }
}

impl Recorder {
    /// Records the run of these deviations.
    pub(crate) fn new<S: Scenario, R>(scenario: &S, deviations: &[Deviation<R>]) -> Recorder {
        let deviations = deviations.iter().map(Deviation::without_request).collect();
        let mut late = Vec::new();
        for property in scenario.properties() {
            if !property.is_always() {
                late.push(property.name());
            }
        }
        let has_clients = scenario.clients().is_some();
        let mut recorder =
            Recorder::with_settings(&scenario.settings(), deviations, late, has_clients);
        if let Some(info) = scenario.hooks().program_info() {
            (recorder.trace.of_programs, recorder.trace.of_manifest) = (true, info.is_of_manifest);
            recorder.read_site = scenario.hooks().strategy().and_then(|it| it.read_site);
            recorder.trace.gravities =
                gravity::of_plan(&recorder.deviations, info.gravity, recorder.read_site);
            recorder.gravity_of_site = info.gravity;
        }
        recorder.trace.names = scenario.hooks().node_names();
        recorder.warm = Time::ZERO + scenario.warm_up();
        recorder
    }

    fn with_settings(
        settings: &Settings,
        deviations: Vec<Deviation<()>>,
        late: Vec<&'static str>,
        has_clients: bool,
    ) -> Recorder {
        Recorder {
            heal: Time::ZERO + Deviation::end_of_faults(&deviations, settings),
            warm: Time::ZERO,
            postponed: Vec::new(),
            deviations,
            late,
            gravity_of_site: |_| Gravity::Error,
            read_site: None,
            trace: Trace::new(settings.latency),
            nodes: Vec::new(),
            flights: Flights::default(),
            conversations: has_clients.then(Conversations::default),
            open: Vec::new(),
            inputs: 0,
            idle_wake: None,
        }
    }

    /// Continues the trace of a warm-up with a list that has the same [`Start`].
    pub(crate) fn continue_as(&mut self, plan: &[Deviation]) {
        self.deviations = plan.iter().map(Deviation::without_request).collect();
        self.heal = self.heal + Deviation::extension(plan);
        self.trace.gravities =
            gravity::of_plan(&self.deviations, self.gravity_of_site, self.read_site);
        for (position, _) in &mut self.open {
            *position = position.and_then(|nth| Start::positions_in(plan).nth(nth));
        }
    }

    /// Messages may arrive as soon as they are sent.
    pub(crate) fn expect_any_latency(&mut self) {
        self.trace.latency = Duration::ZERO;
    }

    /// The trace of a run that has ended.
    pub(crate) fn end(mut self, failure: Option<&Failure>, end: Time) -> Trace {
        // The receiver may not exist: such a message ends the run.
        let node = |node: NodeId| self.nodes.get(node.index());
        let is_down = |to| node(to).is_some_and(|node| node.snapshot.is_none());
        self.trace.messages.extend(self.flights.end(end, is_down));
        self.trace.spans.extend(self.open.into_iter().map(|(_, span)| span));
        if let Some(conversations) = self.conversations {
            self.trace.messages.extend(conversations.end(&self.trace.spans));
        }
        self.trace.spans.sort_by_key(|span| (span.from, span.state, span.actor));
        // Effects that wait for a flush may still set a timer.
        let has_timers = !self.trace.of_programs;
        let idle = self.nodes.iter().filter(|node| has_timers && node.happened >= node.effects);
        self.trace.stopped = idle.flat_map(|node| node.timers.stopped()).collect();
        self.trace.last = self.nodes.into_iter().map(|node| node.snapshot).collect();
        let at_an_event = failure.is_some_and(|failure| {
            let property = failure.property.as_str();
            !bounds_events(property) && !self.late.contains(&property)
        });
        if let Some((number, wake)) = self.idle_wake
            && at_an_event
            // The faults of that wake are noted after it has left the trace.
            && (number..self.trace.numbers().end)
                .all(|later| self.trace.get(later).is_some_and(|it| it.kind == EntryKind::Note))
        {
            self.trace.push(wake);
        }
        self.trace.ends(failure, at_an_event, end);
        if self.trace.of_programs {
            self.trace.assign_owners();
        }
        self.trace
    }

    fn node(&mut self, node: NodeId) -> &mut Node {
        &mut self.nodes[node.index()]
    }

    fn input(&mut self, moment: &Moment<'_>, node: NodeId, input: &Input<Untyped<'_>>) {
        let now = moment.now;
        let before = snapshot(moment, node);
        let state = before.as_ref().map_or("", |snapshot| &snapshot.state);
        let Given { kind, label, name, text, brief, cause, timer } = match input {
            Input::Start => self.start(node, now),
            Input::Message { from, message } => self.message(*from, node, message, now),
            Input::Timer(timer) => self.timer(node, timer, !moment.is_healed),
            Input::Request { id, request } => self.request(node, *id, request, now),
        };
        let weight = match kind {
            EntryKind::Request if self.conversations.is_none() => Weight::Deviates,
            EntryKind::Request => Weight::Matters,
            EntryKind::Start if cause.is_some() => Weight::Matters,
            _ => Weight::Quiet,
        };
        let actor = Actor::Node(node.0);
        // The machine may panic in this step: then the node stays as it was.
        let after = before.clone();
        let entry = Entry { label, predicate: name, brief, ..Entry::new(now, actor, kind, text) };
        let mut entry = entry.by(self.trace.name(actor));
        if !self.trace.of_programs {
            entry.text = format!("{} [{state}] {}", entry.subject, entry.detail);
        } else if let Input::Message { from, .. } = input {
            entry.packet = (moment.payload)(0).map(|payload| (*from, payload));
        }
        if let Some((from, Payload::Data { text, is_reply, .. })) = &entry.packet {
            let (node, from, text) =
                (&entry.subject, self.trace.names.short(*from), as_it_is(text));
            let verb = if *is_reply { "gets the reply" } else { "receives" };
            entry.name = format!("{node} {verb} {}", shortened(&text, LONGEST_DATA));
            entry.brief = format!("{node} receives from {from}: {text}");
        }
        let entry = Entry { before, after, cause, timer, weight, ..entry };
        (self.inputs, self.idle_wake) = (self.inputs + 1, None);
        let number = self.trace.push(Entry { input: self.inputs, ..entry });
        let node = self.node(node);
        (node.step, node.effects, node.happened, node.since) = (number, 0, 0, now);
        if kind == EntryKind::Start {
            self.close(number, |_, span| span.state == Lasting::Down && span.actor == actor);
        }
    }

    /// Ends the spans for which this is true.
    fn close(&mut self, number: usize, ends: impl Fn(Option<usize>, &Span) -> bool) {
        let ended = self.open.extract_if(.., |(episode, span)| ends(*episode, span));
        self.trace.spans.extend(ended.map(|(_, span)| Span { to: Some(number), ..span }));
    }

    fn start(&mut self, node: NodeId, now: Time) -> Given {
        let Some((number, crash)) = self.node(node).crash.take() else {
            return Given::new(EntryKind::Start, "starts".to_owned(), "starts".to_owned(), None);
        };
        self.flights.started(node, crash, now);
        let text = match self.trace.of_programs {
            true => "starts again".to_owned(),
            false => format!("starts again with {}", counted(self.node(node).records, "record")),
        };
        let cause = Some(Cause { number, relation: Relation::Follows });
        Given::new(EntryKind::Start, "starts again".to_owned(), text, cause)
    }

    fn message(&mut self, from: NodeId, node: NodeId, message: &Value<'_>, now: Time) -> Given {
        let (kind, sender) = (as_it_is(message.kind()), self.trace.names.short(from));
        let text = format!("receives from {sender}: {}", message_in_full(message));
        let brief = format!("receives from {sender}: {}", message_briefly(message));
        let cause = self.flights.take((from, node), message.digest(), now).map(|mut taken| {
            let cause = Cause { number: taken.sent, relation: Relation::Sent };
            taken.received = Some(self.trace.numbers().end);
            self.trace.messages.push(taken);
            cause
        });
        let name = format!("receives {kind}");
        Given { label: kind, brief, ..Given::new(EntryKind::Message, name, text, cause) }
    }

    fn timer(&mut self, node: NodeId, timer: &Value<'_>, has_faults: bool) -> Given {
        let number = self.trace.numbers().end;
        let (set, name) = self.node(node).timers.fire(timer, number).unzip();
        let (label, text) = match self.trace.of_programs {
            true => (programs::WAKES.to_owned(), programs::WAKES.to_owned()),
            false => (in_full(timer), format!("timer {}", in_full(timer))),
        };
        let cause = set.map(|number| Cause { number, relation: Relation::Set });
        let timer = name.filter(|_| has_faults);
        Given { label, timer, ..Given::new(EntryKind::Timer, text.clone(), text, cause) }
    }

    fn request(&mut self, node: NodeId, id: RequestId, request: &Value<'_>, now: Time) -> Given {
        let label = as_it_is(request.kind());
        let name = format!("{IS_ASKED} {label}");
        let text = format!("{IS_ASKED}: {}", in_full(request));
        let number = self.trace.numbers().end;
        if let Some(conversations) = &mut self.conversations {
            let taken = conversations.taken(id, node, number);
            let cause =
                taken.as_ref().map(|taken| Cause { number: taken.sent, relation: Relation::Asked });
            self.trace.messages.extend(taken);
            return Given { label, ..Given::new(EntryKind::Request, name, text, cause) };
        }
        // Without simulated clients a request arrives at once, and nothing waits for the answer.
        let client = Actor::Client((id.0 >> 32) as u32);
        let message = Message::new(client, Actor::Node(node.0), as_it_is(request.kind()), number);
        self.trace.messages.push(Message { received: Some(number), due: now, ..message });
        Given { label, ..Given::new(EntryKind::Request, name, text, None) }
    }

    fn stepped(&mut self, moment: &Moment<'_>, node: NodeId, effects: &[Effect<Untyped<'_>>]) {
        let after = snapshot(moment, node);
        let slot = self.node(node);
        (slot.snapshot, slot.effects) = (after.clone(), effects.len());
        slot.has_stopped = (moment.has_stopped)(node);
        let (step, is_program) = (slot.step, self.trace.of_programs);
        let names = self.trace.names.clone();
        if let Some(entry) = self.trace.get_mut(step) {
            entry.after = after;
            let action = |(nth, effect)| Action::of(effect, (moment.payload)(nth));
            entry.actions = effects.iter().enumerate().map(action).collect();
            entry.effect_kinds = kinds(effects);
            if entry.becomes().is_some() {
                entry.weight = entry.weight.max(Weight::Matters);
            }
            if is_program {
                let mut activity = (moment.activity)(node);
                let threads = std::mem::take(&mut activity.threads);
                self.nodes[node.index()].unsynced = activity.unsynced.clone();
                entry.add_activity(activity, &names);
                self.trace.add_threads((node, moment.now), threads);
            } else {
                entry.effects = entry.actions.iter().map(|action| action.text(&names)).collect();
                entry.summary = summary(effects, &entry.actions, &names);
            }
        }
        if is_program && let Some(wake) = self.trace.take_idle_wake(step) {
            // The next wake follows from the same step as this one.
            self.node(node).step = wake.cause.map_or(0, |cause| cause.number);
            self.idle_wake = Some((step, wake));
        }
    }

    fn effect(&mut self, moment: &Moment<'_>, node: NodeId, effect: &Effect<Untyped<'_>>) {
        let now = moment.now;
        if self.node(node).snapshot.is_none() {
            self.system_sends(node, effect, now);
        } else if self.node(node).since < now {
            self.continues(node, now);
        }
        let slot = self.node(node);
        slot.happened += 1;
        let step = slot.step;
        match effect {
            Effect::Send { to, message } => {
                let due = now + message.local_latency.unwrap_or(self.trace.latency);
                let has_faults =
                    !moment.is_healed && to.0 < moment.nodes && message.local_latency.is_none();
                self.flights.send((node, *to), message, (step, due), has_faults);
                let settled: Vec<_> = self.flights.settle().collect();
                self.trace.messages.extend(settled);
            }
            Effect::SetTimer { timer, .. } => slot.timers.set(timer, step),
            Effect::CancelTimer { timer } => slot.timers.cancel(timer),
            Effect::Respond { id, response } => {
                if let Some(conversations) = &mut self.conversations {
                    let kind = briefly(response, "answer");
                    conversations.respond(*id, node, (step, now), kind);
                }
            }
            Effect::Write(_) | Effect::Checkpoint(_) | Effect::Flush => {}
        }
    }

    /// The operating system of a node sends a message, since the process is down.
    fn system_sends(&mut self, node: NodeId, effect: &Effect<Untyped<'_>>, now: Time) {
        let names = &self.trace.names;
        let text =
            format!("the system of {} {}", names.node(node), Action::of(effect, None).text(names));
        let crash = self.node(node).crash.map(|(number, _)| number);
        let cause = crash.map(|number| Cause { number, relation: Relation::Follows });
        let entry = Entry::new(now, Actor::Node(node.0), EntryKind::Note, text);
        self.node(node).step = self.trace.push(Entry { cause, weight: Weight::Quiet, ..entry });
    }

    /// The effects of a step continue after a flush.
    fn continues(&mut self, node: NodeId, now: Time) {
        let text = "has flushed, and continues".to_owned();
        let actor = Actor::Node(node.0);
        let slot = &self.nodes[node.index()];
        let (step, snapshot) = (slot.step, slot.snapshot.clone());
        let number = self.trace.push(Entry {
            cause: Some(Cause { number: step, relation: Relation::Follows }),
            weight: Weight::Quiet,
            before: snapshot.clone(),
            after: snapshot,
            ..Entry::new(now, actor, EntryKind::Continue, text).by(self.trace.name(actor))
        });
        self.trace.spans.push(Span {
            state: Lasting::Flushing,
            actor,
            from: step,
            to: Some(number),
            text: "waits for its disk".to_owned(),
            hits: Vec::new(),
        });
        let slot = self.node(node);
        (slot.step, slot.since) = (number, now);
    }
}

fn snapshot(moment: &Moment<'_>, node: NodeId) -> Option<Snapshot> {
    let (state, description) = (moment.describe)(node)?;
    Some(Snapshot { state: state.into(), description: as_it_is(&description) })
}

impl Observer for Recorder {
    fn event(&mut self, moment: &Moment<'_>, event: Event<'_, Untyped<'_>>) {
        if self.nodes.is_empty() {
            self.trace.nodes = moment.nodes;
            self.nodes.resize_with(moment.nodes as usize, Node::default);
        }
        let now = moment.now;
        if now >= self.warm {
            std::mem::take(&mut self.postponed)
                .into_iter()
                .for_each(|it| self.begins(self.warm, it));
        }
        match event {
            Event::Started { node } => self.node(node).records = (moment.records)(node),
            Event::Input { node, input } => self.input(moment, node, input),
            Event::Stepped { node, effects } => self.stepped(moment, node, effects),
            Event::Effect { node, effect } => self.effect(moment, node, effect),
            Event::Fated { from, to, message, fate } => {
                if let Some(fault) = self.message_fault(moment, fate) {
                    let sort = (Note::Message, Weight::Deviates);
                    self.note_message(now, (from, to), message, sort, &fault);
                    self.trace.rank_latest(&SMALL);
                }
            }
            Event::CutOff { from, to, message } => {
                self.flights.cut_off();
                self.note_hit(now, (from, to), message, Note::CutOff, "is cut off");
            }
            Event::HeldUp { from, to, message, by } => {
                self.held_up(now, by);
                let fault = format!("is held up for {}", span(by));
                self.note_hit(now, (from, to), message, Note::Message, &fault);
            }
            Event::Late { node, timer, by } => {
                self.late_timer(now, node, &timer, by);
                self.trace.rank_latest(&SMALL);
            }
            Event::Slow { node, by } => {
                self.note_disk(now, node, format!("takes {} longer", span(by)));
                self.trace.rank_latest(&SMALL);
            }
            Event::Misbehaved { node, site } => self.note_in_step(moment, node, site),
            Event::Disk { node, fault } => {
                let number = self.note_disk(now, node, faults::of_a_disk(fault));
                self.node(node).disk_fault = Some(number);
                // The machine may have handled the fault and changed.
                self.node(node).snapshot = snapshot(moment, node);
            }
            Event::Gap { node, gap, after } => {
                let text =
                    format!("{} {}", self.trace.names.node(node), faults::gap_in_words(gap, after));
                self.note(now, node, Weight::Matters, text);
            }
            Event::Replaced { node, lost } => self.replaced(moment, node, lost),
            Event::Struck(position) => self.begins(now, position),
            Event::Ended(position) => self.ended(now, position),
            Event::Crashed { node, lost } => self.crashed(moment, node, lost),
            Event::Client { client, nth, what } => {
                if let Some(conversations) = &mut self.conversations {
                    let (trace, plan) = (&mut self.trace, &self.deviations);
                    conversations.event(trace, plan, now, (client, nth), what);
                }
            }
            Event::Healed => self.healed(now),
        }
    }
}
