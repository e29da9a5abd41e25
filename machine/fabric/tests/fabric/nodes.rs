//! A minimal simulator: a few nodes, and a network with a latency of 5 ms.

use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_machine::{Effect, Env, Input, Machine, NodeId, RequestId, Rng, Time};

const DELAY: Duration = Duration::from_millis(5);

/// Decides if a message is delivered.
pub type Links<M> = dyn Fn(u32, u32, &<M as Machine>::Message) -> bool;

pub struct Nodes<M: Machine> {
    build: Box<dyn Fn(u32) -> M>,
    machines: Vec<Option<M>>,
    disks: Vec<Vec<M::Record>>,
    dice: Vec<Rng>,
    queue: BTreeMap<(Time, u64), Due<M>>,
    now: Time,
    sequence: u64,
    /// Time by which a node's wall clock is ahead.
    pub ahead: Vec<Duration>,
    pub is_up: Box<Links<M>>,
    /// All responses in order.
    pub answers: Vec<M::Response>,
    /// All sent messages with sender and receiver.
    pub sent: Vec<(u32, u32, M::Message)>,
    /// Changes messages on their way.
    pub tamper: Box<dyn Fn(M::Message) -> M::Message>,
}

enum Due<M: Machine> {
    Message { from: u32, to: u32, message: M::Message },
    Timer { node: u32, timer: M::Timer },
}

impl<M: Machine> Nodes<M> {
    pub fn new(count: u32, build: impl Fn(u32) -> M + 'static) -> Nodes<M> {
        let mut nodes = Nodes {
            build: Box::new(build),
            machines: (0..count).map(|_| None).collect(),
            disks: (0..count).map(|_| Vec::new()).collect(),
            dice: (0..count).map(|node| Rng::new(1, "node", node.into())).collect(),
            queue: BTreeMap::new(),
            now: Time::ZERO,
            sequence: 0,
            ahead: vec![Duration::ZERO; count as usize],
            is_up: Box::new(|_, _, _| true),
            answers: Vec::new(),
            sent: Vec::new(),
            tamper: Box::new(|message| message),
        };
        (0..count).for_each(|node| nodes.boot(node));
        nodes
    }

    pub fn node(&self, node: u32) -> &M {
        self.machines[node as usize].as_ref().expect("the node is up")
    }

    /// The nodes that are up.
    pub fn running(&self) -> impl Iterator<Item = u32> {
        (0..self.machines.len() as u32).filter(|node| self.machines[*node as usize].is_some())
    }

    pub fn boot(&mut self, node: u32) {
        let mut machine = (self.build)(node);
        self.disks[node as usize].iter().cloned().for_each(|record| machine.restore(record));
        self.machines[node as usize] = Some(machine);
        self.step(node, Input::Start);
    }

    pub fn crash(&mut self, node: u32) {
        self.machines[node as usize] = None;
        self.cancel(node, |_| true);
    }

    pub fn restart(&mut self, node: u32) {
        self.crash(node);
        self.boot(node);
    }

    /// The records on disk, oldest first.
    pub fn disk(&self, node: u32) -> &[M::Record] {
        &self.disks[node as usize]
    }

    pub fn wipe(&mut self, node: u32) {
        self.disks[node as usize].clear();
    }

    /// Removes all other records from a disk.
    pub fn keep(&mut self, node: u32, kept: impl Fn(&M::Record) -> bool) {
        self.disks[node as usize].retain(kept);
    }

    pub fn ask(&mut self, node: u32, request: M::Request) {
        self.step(node, Input::Request { id: RequestId(0), request });
    }

    /// Sends a message in the name of a node.
    pub fn inject(&mut self, from: u32, to: u32, message: M::Message) {
        self.sent.push((from, to, message.clone()));
        let message = (self.tamper)(message);
        self.schedule(DELAY, Due::Message { from, to, message });
    }

    pub fn run(&mut self, span: Duration) {
        let end = self.now + span;
        while let Some(entry) = self.queue.first_entry().filter(|entry| entry.key().0 <= end) {
            self.now = entry.key().0;
            match entry.remove() {
                Due::Message { from, to, message } if (self.is_up)(from, to, &message) => {
                    self.step(to, Input::Message { from: NodeId(from), message });
                }
                Due::Message { .. } => {}
                Due::Timer { node, timer } => self.step(node, Input::Timer(timer)),
            }
        }
        self.now = end;
    }

    fn step(&mut self, node: u32, input: Input<M>) {
        let at = node as usize;
        let Some(machine) = &mut self.machines[at] else { return };
        let wall = self.now + self.ahead[at];
        let mut effects = Vec::new();
        let mut env = Env::new(NodeId(node), self.now, wall, &mut self.dice[at], &mut effects);
        machine.step(input, &mut env);
        for effect in effects {
            match effect {
                Effect::Send { to, message } => self.inject(node, to.0, message),
                Effect::SetTimer { timer, after } => {
                    self.cancel(node, |set| set == timer);
                    self.schedule(after, Due::Timer { node, timer });
                }
                Effect::CancelTimer { timer } => self.cancel(node, |set| set == timer),
                Effect::Write(record) => self.disks[at].push(record),
                Effect::Checkpoint(record) => self.disks[at] = vec![record],
                Effect::Flush => {}
                Effect::Respond { response, .. } => self.answers.push(response),
            }
        }
    }

    fn cancel(&mut self, owner: u32, is_meant: impl Fn(M::Timer) -> bool) {
        self.queue.retain(|_, due| match *due {
            Due::Timer { node, timer } => node != owner || !is_meant(timer),
            Due::Message { .. } => true,
        });
    }

    fn schedule(&mut self, after: Duration, due: Due<M>) {
        self.sequence += 1;
        self.queue.insert((self.now + after, self.sequence), due);
    }
}
