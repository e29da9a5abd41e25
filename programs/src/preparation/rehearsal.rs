//! Runs nodes without faults and outside of a world, which cannot exist before the preparation has ended.

use std::any::Any;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::io::{BufReader, Write};
use std::iter::from_fn;
use std::os::unix::process::ExitStatusExt as _;
use std::time::Duration;

use rustix::process::{Resource, Rlimit, Signal, getrlimit, setrlimit};
use rustix::time::{ClockId, clock_gettime};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use stormglass_kernel::files::Files;
use stormglass_kernel::{Packet, Segment};
use stormglass_machine::{
    CaughtPanic, Effect, Env, Input, Kind as _, Machine as _, NodeId, Rng, Time,
};
use stormglass_simulator::internal::cancel;
use stormglass_simulator::internal::quotes::without_quotes;

use super::actor::{Actor, state_of};
use super::trace::Trace;
use super::{Unprepared, activity};
use crate::Wake;
use crate::agent::Peers;
use crate::cache::encode;
use crate::ends::Verdict;
use crate::isolation::{Mix, fork};
use crate::program::Shared;
use crate::running::Running;

/// Processor time after which a rehearsal counts as endless.
const LIMIT: Duration = Duration::from_secs(600);

/// Most events at one time. More show a node that wakes itself without end.
const MOST_AT_ONCE: u32 = 1_000_000;

type Queue = BTreeMap<(Time, u64), (NodeId, Input<Actor>)>;

/// A step that would fail a run.
pub(super) struct FailedStep {
    pub(super) node: NodeId,
    message: String,
    /// A further line, if features of Linux may be the cause.
    missing_features: String,
}

impl FailedStep {
    /// The message and the state of the node, which has its missing features.
    pub(super) fn with_state(&self, rehearsal: &mut Rehearsal) -> String {
        self.message.clone() + &state_of(rehearsal.actor(self.node))
    }
}

impl fmt::Display for FailedStep {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}{}", self.message, self.missing_features)
    }
}

/// Nodes, and the events that they wait for.
pub(super) struct Rehearsal {
    nodes: BTreeMap<NodeId, Actor>,
    pub(super) now: Time,
    /// Number of flushes, which take no time here.
    pub(super) flushes: u32,
    pub(super) trace: Trace,
    /// The lines that the SDKs of each node have reported.
    pub(super) reports: BTreeMap<NodeId, String>,
    date: Time,
    latency: Duration,
    rng: Rng,
    /// By time, and by the order in which they were added.
    queue: Queue,
    added: u64,
    /// The places of timers in the queue.
    timers: BTreeMap<NodeId, (Time, u64)>,
    /// Number of the events since the time has last advanced.
    at_once: u32,
    /// The only node whose packets travel, and the [held](Rehearsal::hold_packets) packets of the others.
    held: Option<(NodeId, Queue)>,
    /// The nodes that have answered other nodes.
    pub(super) serving: BTreeSet<NodeId>,
    /// The further latency of the requests of some nodes.
    pub(super) delays: BTreeMap<NodeId, Duration>,
    /// Only its [copies](Rehearsal::branch) can run.
    pub(super) is_frozen: bool,
}

impl Rehearsal {
    pub(super) fn new(
        nodes: BTreeMap<NodeId, Actor>,
        date: Time,
        latency: Duration,
        rng: Rng,
    ) -> Self {
        let shared = Shared::default();
        nodes.values().for_each(|actor| actor.join(&shared));
        nodes.values().for_each(|actor| actor.inspection.dated_files.set(Some(Vec::new())));
        let starts =
            nodes.keys().zip(0..).map(|(node, nth)| ((Time::ZERO, nth), (*node, Input::Start)));
        let (queue, added) = (starts.collect(), nodes.len() as u64);
        Rehearsal {
            nodes,
            now: Time::ZERO,
            flushes: 0,
            trace: Trace::default(),
            reports: BTreeMap::new(),
            date,
            latency,
            rng,
            queue,
            added,
            timers: BTreeMap::new(),
            at_once: 0,
            held: None,
            serving: BTreeSet::new(),
            delays: BTreeMap::new(),
            is_frozen: false,
        }
    }

    pub(super) fn has(&self, node: NodeId) -> bool {
        self.nodes.contains_key(&node)
    }

    pub(super) fn actor(&mut self, node: NodeId) -> &mut Actor {
        self.nodes.get_mut(&node).expect("the node takes part")
    }

    pub(super) fn running(&mut self) -> impl Iterator<Item = &mut Running> {
        self.nodes.values_mut().filter_map(|actor| actor.running.as_mut())
    }

    fn add(&mut self, after: Duration, node: NodeId, input: Input<Actor>) -> (Time, u64) {
        self.added += 1;
        let place = (self.now + after, self.added);
        self.queue.insert(place, (node, input));
        place
    }

    /// The node of the next event.
    pub(super) fn next_node(&self) -> Option<NodeId> {
        self.queue.first_key_value().map(|(_, (node, _))| *node)
    }

    /// The time of the next event.
    pub(super) fn next_time(&self) -> Option<Time> {
        self.queue.first_key_value().map(|((time, _), _)| *time)
    }

    /// Number of system calls of the busiest executable.
    pub(super) fn most_calls(&self) -> u64 {
        let calls = self.nodes.values().map(|actor| match &actor.running {
            Some(Running::Executable(processes)) => processes.call_count(),
            _ => 0,
        });
        calls.max().unwrap_or(0)
    }

    /// Lets the delays of restarts grow.
    pub(super) fn back_off(&mut self) {
        self.nodes.values_mut().for_each(|actor| actor.restarts.backs_off = true);
    }

    /// True if a node has restarted later than it would in a run.
    pub(super) fn has_backed_off(&self) -> bool {
        self.nodes.values().any(|actor| actor.restarts.has_backed_off())
    }

    /// Handles the next event. Returns its node, or nothing if there is no event up to this time.
    pub(super) fn step(&mut self, until: Duration) -> Result<Option<NodeId>, FailedStep> {
        let next = self.queue.first_entry().filter(|next| next.key().0 <= Time::ZERO + until);
        let Some((place @ (now, _), (node, input))) = next.map(|next| next.remove_entry()) else {
            return Ok(None);
        };
        self.at_once = if now == self.now { self.at_once + 1 } else { 0 };
        self.now = now;
        if self.at_once > MOST_AT_ONCE {
            let message = format!("no time has passed in {MOST_AT_ONCE} steps");
            return Err(FailedStep { node, message, missing_features: String::new() });
        }
        if let (Some((free, held)), Input::Message { from, .. }) = (&mut self.held, &input)
            && *from != node
            && ![*from, node].contains(free)
        {
            held.insert(place, (node, input));
            return Ok(Some(node));
        }
        self.nodes[&node]
            .startup()
            .release(false, |other| self.nodes.get(&other).map(Actor::startup));
        let (wall, mut effects) = (self.date + now.since(Time::ZERO), Vec::new());
        let actor = self.nodes.get_mut(&node).expect("only nodes have events");
        actor.step(input, &mut Env::new(node, now, wall, &mut self.rng, &mut effects));
        self.trace.add(now, actor.host_name(), &actor.calls());
        *self.reports.entry(node).or_default() += actor.reports();
        while let Some(Verdict { caught, missing_features }) = actor.take_verdict() {
            let (place, message, hint) = match caught {
                CaughtPanic::Fatal { place, message } => (place, message, String::new()),
                CaughtPanic::Avoidable { place, message, hint }
                | CaughtPanic::Unsimulated { place, message, hint } => (place, message, hint),
                _ => continue,
            };
            // Errors show the output on lines of its own.
            let message = format!("{} [{place}]\n{hint}", without_quotes(&message));
            return Err(FailedStep {
                node,
                message: message.trim_end().to_owned(),
                missing_features,
            });
        }
        effects.into_iter().for_each(|effect| self.carry_out(node, effect));
        Ok(Some(node))
    }

    /// Holds all packets between nodes, except for those of one node.
    pub(super) fn hold_packets(&mut self, free: NodeId) {
        self.held = Some((free, Queue::new()));
    }

    /// Delivers the held packets, before those that were sent later. Returns false if there are none.
    pub(super) fn release_packets(&mut self) -> bool {
        let held = self.held.take().map(|(_, held)| held).unwrap_or_default();
        let has_any = !held.is_empty();
        self.queue.extend(held.into_iter().map(|((_, nth), event)| ((self.now, nth), event)));
        has_any
    }

    /// Lets a node carry out the actions of its kernel, and runs all nodes until its next input or a time. It also
    /// ends once `is_enough` says so after the step of a node.
    pub(super) fn wake(
        &mut self,
        node: NodeId,
        latest: Time,
        is_enough: &mut dyn FnMut(&mut Rehearsal, NodeId) -> bool,
    ) -> Result<(), FailedStep> {
        let first = self.add(Duration::ZERO, node, Input::Timer(Wake));
        let mut last = self.add(latest.since(self.now), node, Input::Timer(Wake));
        while let Some((&place, &(next, _))) = self.queue.first_key_value() {
            self.step(place.0.since(Time::ZERO))?;
            if next == node && place != first {
                break;
            }
            // The clock of the node is that of its last step.
            if is_enough(self, next) && last.0 > self.now {
                self.queue.remove(&last);
                last = self.add(Duration::ZERO, node, Input::Timer(Wake));
            }
        }
        self.queue.remove(&first);
        self.queue.remove(&last);
        Ok(())
    }

    /// Sends some nodes their stop signals, and runs until they have ended or the `grace` is over.
    pub(super) fn stop(
        &mut self,
        nodes: &BTreeSet<NodeId>,
        grace: Duration,
    ) -> Result<(), FailedStep> {
        let now = self.now;
        for node in nodes {
            self.actor(*node).stop_for_good(now, 2 * grace);
            self.add(Duration::ZERO, *node, Input::Timer(Wake));
        }
        while nodes.iter().any(|node| self.nodes[node].is_alive())
            && self.step(now.since(Time::ZERO) + grace)?.is_some()
        {}
        Ok(())
    }

    fn carry_out(&mut self, node: NodeId, effect: Effect<Actor>) {
        match effect {
            Effect::Send { to, message } => self.send(node, to, message),
            Effect::SetTimer { after, .. } => {
                self.cancel_timer(node);
                let place = self.add(after, node, Input::Timer(Wake));
                self.timers.insert(node, place);
            }
            Effect::CancelTimer { .. } => self.cancel_timer(node),
            Effect::Flush => self.flushes += 1,
            _ => {}
        }
    }

    fn cancel_timer(&mut self, node: NodeId) {
        if let Some(place) = self.timers.remove(&node) {
            self.queue.remove(&place);
        }
    }

    fn send(&mut self, from: NodeId, to: NodeId, message: Packet) {
        if self.nodes.contains_key(&to) {
            let is_answer = message.is_reply() && from != to;
            if is_answer && matches!(message.segment, Segment::Data { .. }) {
                self.serving.insert(from);
            }
            let delay = self.delays.get(&from).filter(|_| !is_answer).copied().unwrap_or_default();
            self.add(
                message.local_latency().unwrap_or(self.latency + delay),
                to,
                Input::Message { from, message },
            );
        } else if let Some(message) = message.refusal() {
            self.add(2 * self.latency, from, Input::Message { from: to, message });
        }
    }
}

impl Drop for Rehearsal {
    fn drop(&mut self) {
        // Frozen programs take no further orders.
        if self.is_frozen {
            std::mem::forget(std::mem::take(&mut self.nodes));
            stormglass_host::end_all();
        }
    }
}

/// It serves only a study, which begins after the warm-up.
impl Peers for Rehearsal {
    fn time(&self) -> Time {
        self.now
    }

    fn until_faults(&self) -> Duration {
        Duration::ZERO
    }

    fn are_ready(&self) -> bool {
        true
    }

    fn files(&self, node: NodeId) -> Option<Files> {
        self.nodes.get(&node)?.current_files()
    }

    fn read_notes(&self, node: NodeId, read: &mut dyn FnMut(&dyn Any)) {
        self.nodes.get(&node).and_then(|it| it.duty.as_ref()).inspect(|it| it.read_notes(read));
    }
}

/// Announces the steps of a process of [`elsewhere`], for the case that one of them ends it.
pub(crate) struct Steps<'s>(&'s mut dyn Write, Mix);

#[derive(Serialize, Deserialize)]
enum Message<T> {
    Step(String, Duration),
    Activity(String),
    Result(Result<T, Unprepared>),
}

impl Steps<'_> {
    /// Begins a step of a host, which may take so much processor time.
    pub(crate) fn begin(&mut self, host: String, limit: Duration) {
        // Only a function can end this process, or keep it busy.
        if self.1 == Mix::Executables {
            return;
        }
        self.send(&Message::<()>::Step(host, limit));
        limit_time(
            limit + Duration::from_secs(clock_gettime(ClockId::ProcessCPUTime).tv_sec as u64 + 1),
        );
    }

    /// Replaces the activity that the command shows.
    pub(super) fn show(&mut self, activity: String) {
        self.send(&Message::<()>::Activity(activity));
    }

    /// If it fails, the parent finds no result.
    fn send(&mut self, message: &Message<impl Serialize>) {
        let _ = self.0.write_all(&encode(message));
    }
}

/// Lets `SIGXCPU` end this process once it has used so much processor time.
fn limit_time(limit: Duration) {
    let current = Some(limit.min(LIMIT).as_secs());
    // It fails only if the limit is lower already.
    let _ = setrlimit(Resource::Cpu, Rlimit { current, ..getrlimit(Resource::Cpu) });
}

/// Does some work in a copy of this process, since programs leave threads and statics behind.
pub(crate) fn elsewhere<T: Serialize + DeserializeOwned>(
    mix: Mix,
    activity: String,
    work: impl Fn(&mut Steps<'_>) -> Result<T, Unprepared>,
) -> Result<T, Unprepared> {
    let mut last = None::<Message<T>>;
    let ended = activity::during(&activity, || {
        fork(
            cancel::is_due,
            &mut |out| {
                limit_time(LIMIT);
                mix.prepare_process();
                let steps = &mut Steps(out, mix);
                let result = work(steps);
                steps.send(&Message::Result(result));
            },
            &mut |from| {
                let (from, format) = (&mut BufReader::new(from), bincode::config::standard());
                for message in from_fn(|| bincode::serde::decode_from_std_read(from, format).ok()) {
                    match message {
                        Message::Activity(text) => activity::show(&text),
                        other => last = Some(other),
                    }
                }
            },
        )
    });
    let status = ended.map_err(|error| format!("no process can be started: {error}"))?;
    let is_slow = status.signal() == Some(Signal::XCPU.as_raw());
    Err(match last {
        Some(Message::Result(result)) => return result,
        Some(Message::Step(host, limit)) if is_slow => Unprepared::of(
            host,
            format!("is not ready: it has computed for {limit:?} without waiting"),
        ),
        Some(Message::Step(host, _)) => {
            Unprepared::of(host, format!("has crashed before it was ready: {status}"))
        }
        _ if is_slow => {
            format!("the preparation has computed for {LIMIT:?}, which is the limit").into()
        }
        _ => format!("the process that prepares the nodes has ended: {status}").into(),
    })
}
