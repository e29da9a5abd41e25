//! A gossip protocol: all nodes learn the largest number that a client has proposed to any of them.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::{Env, Input, Kind, Machine, NodeId};

/// Time between two messages of a node.
const INTERVAL: Duration = Duration::from_millis(100);

/// A message between nodes.
#[derive(Clone, Debug, Hash, Kind)]
pub enum Message {
    /// The largest number that the sender knows.
    Rumour(u64),
}

/// A request of a client. Logs contain requests, so they are serialisable.
#[derive(Clone, Debug, Hash, PartialEq, Eq, Kind, Serialize, Deserialize)]
pub enum Request {
    /// Adds a number.
    Propose(u64),
}

/// The answer to a proposal: the cluster will not forget this number, unless it knows a larger one.
#[derive(Clone, Debug, Hash)]
pub struct Accepted(pub u64);

/// A timer of a node.
#[derive(Clone, Copy, Debug, Hash, PartialEq, Eq, Kind)]
pub enum Timer {
    /// Time to send the next rumour.
    Spread,
}

/// A record on disk: the node has learnt a larger number.
#[derive(Clone, Debug, Hash)]
pub struct Learnt(pub u64);

/// A node, as a state machine: it reacts to inputs by effects on `env`, and reads no clock, socket
/// or file itself.
pub struct Gossip {
    nodes: u32,
    largest: u64,
}

impl Gossip {
    /// A node in a cluster of this size.
    pub fn new(nodes: u32) -> Self {
        Gossip { nodes, largest: 0 }
    }

    /// The largest number that this node knows.
    pub fn largest(&self) -> u64 {
        self.largest
    }

    fn learn(&mut self, number: u64, env: &mut Env<Self>) {
        if number > self.largest {
            self.largest = number;
            // Later effects of this step wait until the record is durable.
            env.persist(Learnt(number));
        }
    }
}

impl Machine for Gossip {
    type Message = Message;
    type Request = Request;
    type Response = Accepted;
    type Timer = Timer;
    type Record = Learnt;

    /// Takes back a record from disk, before the node starts again.
    fn restore(&mut self, Learnt(number): Learnt) {
        self.largest = number;
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<Self>) {
        match input {
            Input::Start | Input::Timer(Timer::Spread) => {
                let next = NodeId((env.node().0 + 1) % self.nodes);
                env.send(next, Message::Rumour(self.largest));
                env.set_timer(Timer::Spread, INTERVAL);
            }
            Input::Message { message: Message::Rumour(number), .. } => self.learn(number, env),
            Input::Request { id, request: Request::Propose(number) } => {
                self.learn(number, env);
                env.respond(id, Accepted(number));
            }
        }
    }

    fn state(&self) -> &'static str {
        match self.largest {
            0 => "Uninformed",
            _ => "Informed",
        }
    }
}
