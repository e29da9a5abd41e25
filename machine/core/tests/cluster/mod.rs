//! A small simulated cluster for the tests of all machines: random delays, losses and duplicates,
//! partitions, crashes in the middle of a step, and clocks that run fast or slow. Flushes take no
//! time.

#![allow(dead_code, reason = "each machine uses a part")]

use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_machine::{Effect, Env, Input, Kind, Machine, NodeId, RequestId, Rng, Time};

pub const MILLISECOND: u64 = 1_000_000;

enum Event<M: Machine> {
    Message { from: usize, to: usize, message: M::Message },
    Timer { node: usize, boot: u32, timer: M::Timer, set: u64 },
    Boot { node: usize },
}

/// The records that survive a crash.
#[derive(Clone, Copy, PartialEq)]
pub enum Durable {
    Flushed,
    FlushedAndRandomPrefix,
    /// Each write goes to the disk at once.
    All,
}

enum Written<R> {
    Record(R),
    Checkpoint(R),
}

pub struct Process<M: Machine> {
    pub machine: Option<M>,
    pub boot: u32,
    timers: Vec<(M::Timer, u64)>,
    /// The durable records, oldest first.
    pub disk: Vec<M::Record>,
    unflushed: Vec<Written<M::Record>>,
    dice: Rng,
    /// Clock drift in parts per million.
    pub fast_per_million: i64,
    /// The time from which the monotonic clock counts.
    origin: u64,
    /// Offset of the wall clock.
    pub wall_ahead: u64,
    /// The process crashes in its next step after this number of effects.
    pub crash_after: Option<usize>,
}

/// A visible effect of a step.
pub enum Output<M: Machine> {
    Sent { to: NodeId, message: M::Message },
    Answered { id: RequestId, response: M::Response },
    Flushed,
}

type Build<M> = Box<dyn Fn(usize) -> M>;
type Check<M> = Box<dyn FnMut(&Cluster<M>, usize, &Input<M>, &[Effect<M>])>;
type Tamper<T> = Box<dyn Fn(usize, usize, T) -> Option<T>>;

pub struct Cluster<M: Machine> {
    build: Build<M>,
    pub processes: Vec<Process<M>>,
    queue: BTreeMap<(u64, u64), Event<M>>,
    sequence: u64,
    pub now: u64,
    pub chance: Rng,
    pub loss_per_million: u32,
    pub duplicate_per_million: u32,
    pub delay_min: u64,
    pub delay_max: u64,
    pub durable: Durable,
    /// Milliseconds after which a crashed node starts by itself.
    pub restart_after: Option<u64>,
    /// Monotonic clocks count from the latest start of their node.
    pub resets_clocks: bool,
    /// `crash_after` counts the effects of all steps, and not only those of the next one.
    pub counts_across_steps: bool,
    /// Runs after each step, with its node, its input, and the effects that have happened.
    pub check: Option<Check<M>>,
    /// Changes or drops a message, given its sender and its receiver.
    pub tamper: Option<Tamper<M::Message>>,
    /// Directed links that lose all messages: from, to.
    pub cut: Vec<(usize, usize)>,
    /// Kinds of messages that are lost, and the number of messages still to lose.
    pub lose: Vec<(&'static str, usize)>,
    pub responses: BTreeMap<u64, M::Response>,
    /// Number of sent messages of each kind.
    pub sent: BTreeMap<&'static str, u64>,
    /// All sent messages, each with its sender and its receiver.
    pub messages: Vec<(usize, usize, M::Message)>,
    pub flushes: u64,
    seed: u64,
    next_request: u64,
}

impl<M: Machine> Cluster<M> {
    pub fn new(nodes: usize, seed: u64, build: impl Fn(usize) -> M + 'static) -> Cluster<M> {
        Cluster::stopped(nodes, seed, build).started()
    }

    /// A cluster whose nodes have not started yet.
    pub fn stopped(nodes: usize, seed: u64, build: impl Fn(usize) -> M + 'static) -> Cluster<M> {
        let process = |node| Process {
            machine: None,
            boot: 0,
            timers: Vec::new(),
            disk: Vec::new(),
            unflushed: Vec::new(),
            dice: Rng::new(seed, "node", node as u64),
            fast_per_million: 0,
            origin: 0,
            wall_ahead: 0,
            crash_after: None,
        };
        Cluster {
            build: Box::new(build),
            processes: (0..nodes).map(process).collect(),
            queue: BTreeMap::new(),
            sequence: 0,
            now: 1_000 * MILLISECOND,
            chance: Rng::new(seed, "chance", 0),
            loss_per_million: 0,
            duplicate_per_million: 0,
            delay_min: MILLISECOND / 10,
            delay_max: 5 * MILLISECOND,
            durable: Durable::FlushedAndRandomPrefix,
            restart_after: None,
            resets_clocks: false,
            counts_across_steps: false,
            check: None,
            tamper: None,
            cut: Vec::new(),
            lose: Vec::new(),
            responses: BTreeMap::new(),
            sent: BTreeMap::new(),
            messages: Vec::new(),
            flushes: 0,
            seed,
            next_request: 0,
        }
    }

    pub fn started(mut self) -> Cluster<M> {
        for node in 0..self.len() {
            self.boot(node);
        }
        self
    }

    pub fn len(&self) -> usize {
        self.processes.len()
    }

    /// A new machine with the records on a node's disk.
    pub fn restored(&self, node: usize) -> M {
        let mut machine = (self.build)(node);
        for record in &self.processes[node].disk {
            machine.restore(record.clone());
        }
        machine
    }

    pub fn boot(&mut self, node: usize) -> Vec<Output<M>> {
        assert!(!self.is_up(node), "node {node} is up");
        let machine = self.restored(node);
        let process = &mut self.processes[node];
        process.machine = Some(machine);
        process.boot += 1;
        process.timers.clear();
        process.origin = if self.resets_clocks { self.now } else { 0 };
        process.dice = Rng::new(self.seed, "node", node as u64 * 1_000 + u64::from(process.boot));
        self.step(node, Input::Start)
    }

    pub fn boot_after(&mut self, node: usize, milliseconds: u64) {
        self.schedule(self.now + milliseconds * MILLISECOND, Event::Boot { node });
    }

    pub fn crash(&mut self, node: usize) {
        let process = &mut self.processes[node];
        process.machine = None;
        process.crash_after = None;
        let kept = self.chance.within(0..=process.unflushed.len() as u64) as usize;
        process.unflushed.truncate(if self.durable == Durable::Flushed { 0 } else { kept });
        self.flush(node);
        if let Some(milliseconds) = self.restart_after {
            self.boot_after(node, milliseconds);
        }
    }

    pub fn restart(&mut self, node: usize) {
        self.crash(node);
        self.boot(node);
    }

    fn write(&mut self, node: usize, written: Written<M::Record>) {
        self.processes[node].unflushed.push(written);
        if self.durable == Durable::All {
            self.flush(node);
        }
    }

    fn flush(&mut self, node: usize) {
        let process = &mut self.processes[node];
        for written in process.unflushed.drain(..) {
            match written {
                Written::Record(record) => process.disk.push(record),
                Written::Checkpoint(record) => process.disk = vec![record],
            }
        }
    }

    pub fn is_up(&self, node: usize) -> bool {
        self.processes[node].machine.is_some()
    }

    pub fn node(&self, node: usize) -> &M {
        self.processes[node].machine.as_ref().expect("the node is up")
    }

    pub fn live(&self) -> impl Iterator<Item = (usize, &M)> {
        self.processes
            .iter()
            .enumerate()
            .filter_map(|(node, process)| Some((node, process.machine.as_ref()?)))
    }

    /// The nodes that are up.
    pub fn running(&self) -> impl Iterator<Item = usize> {
        self.live().map(|(node, _)| node)
    }

    /// True if no message is in flight and no timer is set.
    pub fn is_silent(&self) -> bool {
        self.queue.values().all(|event| matches!(event, Event::Timer { .. }))
            && self.processes.iter().all(|process| process.timers.is_empty())
    }

    pub fn records_on_disk(&self, node: usize) -> usize {
        self.processes[node].disk.len()
    }

    /// Monotonic clock of the node.
    pub fn clock(&self, node: usize) -> Time {
        let Process { fast_per_million: fast, origin, .. } = self.processes[node];
        let nanos = i128::from(self.now - origin) * i128::from(1_000_000 + fast) / 1_000_000;
        Time::from_nanos(nanos as u64)
    }

    pub fn cut_off(&mut self, node: usize) {
        for other in (0..self.len()).filter(|other| *other != node) {
            self.cut.extend([(node, other), (other, node)]);
        }
    }

    pub fn split(&mut self, left: &[usize], right: &[usize]) {
        for (a, b) in left.iter().flat_map(|a| right.iter().map(move |b| (*a, *b))) {
            self.cut.extend([(a, b), (b, a)]);
        }
    }

    pub fn request_id(&mut self) -> u64 {
        self.next_request += 1;
        self.next_request
    }

    /// Sends a request to a node. Returns the key of its response in `responses`.
    pub fn ask(&mut self, node: usize, request: M::Request) -> u64 {
        let id = self.request_id();
        self.ask_as(id, node, request);
        id
    }

    /// Sends a request that the node must answer in the same step.
    pub fn call(&mut self, node: usize, request: M::Request) -> M::Response {
        let id = self.ask(node, request);
        self.responses.get(&id).expect("it answers at once").clone()
    }

    pub fn ask_as(&mut self, id: u64, node: usize, request: M::Request) -> Vec<Output<M>> {
        if !self.is_up(node) {
            return Vec::new();
        }
        self.step(node, Input::Request { id: RequestId(id), request })
    }

    /// Delivers a message now.
    pub fn deliver(&mut self, from: usize, to: usize, message: M::Message) -> Vec<Output<M>> {
        let from = NodeId(from as u32);
        self.step(to, Input::Message { from, message })
    }

    /// Fires a timer now, even if it is not set.
    pub fn fire(&mut self, node: usize, timer: M::Timer) -> Vec<Output<M>> {
        self.step(node, Input::Timer(timer))
    }

    /// Replaces the records on the disk of a stopped node.
    pub fn preset(&mut self, node: usize, records: Vec<M::Record>) {
        assert!(!self.is_up(node), "node {node} is up");
        self.processes[node].disk = records;
    }

    fn step(&mut self, node: usize, input: Input<M>) -> Vec<Output<M>> {
        let clock = self.clock(node);
        let process = &mut self.processes[node];
        let wall = clock + Duration::from_nanos(process.origin + process.wall_ahead);
        let mut effects = Vec::new();
        let mut env = Env::new(NodeId(node as u32), clock, wall, &mut process.dice, &mut effects);
        process.machine.as_mut().expect("the node is up").step(input.clone(), &mut env);
        let crash_after = process.crash_after.take();
        let cut_at = crash_after.filter(|after| *after < effects.len());
        effects.truncate(cut_at.unwrap_or(effects.len()));
        if self.counts_across_steps {
            process.crash_after = crash_after.map(|after| after - effects.len());
        }
        let mut outputs = Vec::new();
        for effect in &effects {
            self.perform(node, effect.clone(), &mut outputs);
        }
        if cut_at.is_some() {
            self.crash(node);
        }
        if let Some(mut check) = self.check.take() {
            check(self, node, &input, &effects);
            self.check = Some(check);
        }
        outputs
    }

    fn perform(&mut self, node: usize, effect: Effect<M>, outputs: &mut Vec<Output<M>>) {
        let process = &mut self.processes[node];
        match effect {
            Effect::Send { to, message } => {
                outputs.push(Output::Sent { to, message: message.clone() });
                self.send(node, to.index(), message);
            }
            Effect::SetTimer { timer, after } => {
                let fast = process.fast_per_million;
                let true_time = after.as_nanos() as i128 * 1_000_000 / i128::from(1_000_000 + fast);
                process.timers.retain(|(name, _)| *name != timer);
                process.timers.push((timer, self.sequence));
                let (boot, set) = (process.boot, self.sequence);
                let at = self.now + true_time as u64 + 1;
                self.schedule(at, Event::Timer { node, boot, timer, set });
            }
            Effect::CancelTimer { timer } => process.timers.retain(|(name, _)| *name != timer),
            Effect::Write(record) => self.write(node, Written::Record(record)),
            Effect::Checkpoint(record) => self.write(node, Written::Checkpoint(record)),
            Effect::Flush => {
                self.flushes += 1;
                self.flush(node);
                outputs.push(Output::Flushed);
            }
            Effect::Respond { id, response } => {
                outputs.push(Output::Answered { id, response: response.clone() });
                let before = self.responses.insert(id.0, response);
                assert!(before.is_none(), "request {} is answered twice", id.0);
            }
        }
    }

    /// Sends a message in the name of a node.
    pub fn send(&mut self, from: usize, to: usize, mut message: M::Message) {
        let kind = message.kind();
        *self.sent.entry(kind).or_default() += 1;
        self.messages.push((from, to, message.clone()));
        if let Some(tamper) = &self.tamper {
            let Some(changed) = tamper(from, to, message) else { return };
            message = changed;
        }
        if let Some((_, left)) =
            self.lose.iter_mut().find(|(name, left)| *name == kind && *left > 0)
        {
            *left -= 1;
            return;
        }
        if self.cut.contains(&(from, to)) || self.chance.per_million(self.loss_per_million) {
            return;
        }
        if self.chance.per_million(self.duplicate_per_million) {
            let at = self.arrival() + 20 * self.delay_max;
            self.schedule(at, Event::Message { from, to, message: message.clone() });
        }
        let at = self.arrival();
        self.schedule(at, Event::Message { from, to, message });
    }

    fn arrival(&mut self) -> u64 {
        self.now + self.chance.within(self.delay_min..=self.delay_max)
    }

    fn schedule(&mut self, at: u64, event: Event<M>) {
        self.queue.insert((at, self.sequence), event);
        self.sequence += 1;
    }

    /// Runs for this time, and ignores the effects.
    pub fn run(&mut self, milliseconds: u64) {
        self.run_for(Duration::from_millis(milliseconds));
    }

    pub fn run_for(&mut self, duration: Duration) {
        let until = self.now + duration.as_nanos() as u64;
        while self.advance(until).is_some() {}
        self.now = until;
    }

    /// Processes the next event that is due before `until`. Returns the node and the effects, or
    /// `None` if there is no such event.
    pub fn advance(&mut self, until: u64) -> Option<(usize, Vec<Output<M>>)> {
        loop {
            let next = self.queue.first_entry()?;
            let (at, _) = *next.key();
            if at > until {
                self.now = until;
                return None;
            }
            self.now = self.now.max(at);
            match next.remove() {
                Event::Message { from, to, message } => {
                    if to < self.len() && self.is_up(to) && !self.cut.contains(&(from, to)) {
                        return Some((to, self.deliver(from, to, message)));
                    }
                }
                Event::Boot { node } => return Some((node, self.boot(node))),
                Event::Timer { node, boot, timer, set } => {
                    let process = &mut self.processes[node];
                    let current = process.timers.iter().position(|one| *one == (timer, set));
                    if let Some(position) = current.filter(|_| process.boot == boot)
                        && process.machine.is_some()
                    {
                        process.timers.remove(position);
                        return Some((node, self.step(node, Input::Timer(timer))));
                    }
                }
            }
        }
    }
}

/// The effects of one step of a machine outside of a cluster, at time zero.
pub fn step_alone<M: Machine>(
    machine: &mut M,
    node: u32,
    seed: u64,
    input: Input<M>,
) -> Vec<Effect<M>> {
    let (mut rng, mut effects) = (Rng::new(seed, "node", 0), Vec::new());
    machine
        .step(input, &mut Env::new(NodeId(node), Time::ZERO, Time::ZERO, &mut rng, &mut effects));
    effects
}
