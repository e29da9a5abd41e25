//! A broker on node 0 with a consumer on node 1.

use std::time::Duration;

use stormglass_checkers::{MessageQueue, Queue};
use stormglass_machine::{Env, Input, Kind, Machine, NodeId};
use stormglass_simulator::{Plain, Reply};

use crate::{assert_healthy, assert_only_finds};

#[derive(Clone, Copy, PartialEq)]
enum Bug {
    None,
    /// A restart of the broker adds a message that nobody has sent.
    Invented,
    /// The broker does not recognise a message that is sent again.
    Repeated,
    /// The consumer begins with the latest messages.
    Reversed,
    /// The broker responds before the message is on disk.
    Hasty,
    /// A broker that has restarted refuses messages.
    Refusing,
}

struct Server {
    bug: Bug,
    node: NodeId,
    /// The messages that node 0 has taken, or that node 1 has delivered.
    messages: Vec<u64>,
    /// Number of messages that node 1 has, as far as node 0 knows.
    delivered: usize,
    restarted: bool,
}

const BROKER: NodeId = NodeId(0);
const CONSUMER: NodeId = NodeId(1);

#[derive(Clone, Hash, Debug, Kind)]
enum Message {
    Deliver { from: usize, messages: Vec<u64> },
    Delivered(usize),
}

impl Server {
    fn new(bug: Bug, node: NodeId) -> Self {
        Server { bug, node, messages: Vec::new(), delivered: 0, restarted: false }
    }

    fn add(&mut self, messages: Vec<u64>, env: &mut Env<'_, Self>) {
        self.messages.extend(&messages);
        env.persist(messages);
    }
}

impl Machine for Server {
    type Message = Message;
    type Request = u64;
    type Response = bool;
    type Timer = ();
    type Record = Vec<u64>;

    fn restore(&mut self, messages: Vec<u64>) {
        self.restarted = true;
        self.messages.extend(messages);
    }

    fn state(&self) -> &'static str {
        "Serving"
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        match input {
            Input::Request { id, .. }
                if self.node != BROKER || self.bug == Bug::Refusing && self.restarted =>
            {
                env.respond(id, false);
            }
            Input::Request { id, request: number } => {
                if self.bug == Bug::Hasty {
                    env.respond(id, true);
                }
                if self.bug == Bug::Repeated || !self.messages.contains(&number) {
                    self.add(vec![number], env);
                }
                env.respond(id, true);
            }
            Input::Message { message: Message::Delivered(count), .. } => self.delivered = count,
            Input::Message { message: Message::Deliver { from, mut messages }, .. } => {
                let known = self.messages.len().saturating_sub(from).min(messages.len());
                messages.drain(..known);
                if self.bug == Bug::Reversed {
                    messages.reverse();
                }
                if from <= self.messages.len() {
                    self.add(messages, env);
                }
                env.send(BROKER, Message::Delivered(self.messages.len()));
            }
            Input::Start | Input::Timer(()) if self.node == BROKER => {
                if matches!(input, Input::Start) && self.restarted && self.bug == Bug::Invented {
                    self.add(vec![0], env);
                }
                let from = self.delivered.min(self.messages.len());
                let messages = self.messages[from..].to_vec();
                env.send(CONSUMER, Message::Deliver { from, messages });
                env.set_timer((), Duration::from_millis(100));
            }
            Input::Start | Input::Timer(()) => {}
        }
    }
}

impl MessageQueue for Server {
    fn delivered(&self) -> u64 {
        if self.node == CONSUMER { self.messages.len() as u64 } else { 0 }
    }

    fn delivery(&self, position: u64) -> u64 {
        self.messages[position as usize]
    }

    fn send(number: u64) -> u64 {
        number
    }

    fn sent(request: &u64) -> Option<u64> {
        Some(*request)
    }

    fn reply(taken: &bool) -> Reply {
        if *taken { Reply::Done } else { Reply::Elsewhere(Some(BROKER)) }
    }
}

fn servers(machine: fn(NodeId) -> Server) -> Plain<Server, Queue> {
    Queue::scenario("broker", 2, machine)
}

#[test]
fn a_healthy_queue_passes() {
    assert_healthy(&servers(|node| Server::new(Bug::None, node)));
}

#[test]
fn each_property_finds_a_bug_that_no_other_finds() {
    let only_finds = |property, machine| assert_only_finds(property, &servers(machine));
    only_finds(Queue::SENT, |node| Server::new(Bug::Invented, node));
    only_finds(Queue::ONCE, |node| Server::new(Bug::Repeated, node));
    only_finds(Queue::ORDERED, |node| Server::new(Bug::Reversed, node));
    only_finds(Queue::DELIVERED, |node| Server::new(Bug::Hasty, node));
    only_finds(Queue::PROGRESS, |node| Server::new(Bug::Refusing, node));
}
