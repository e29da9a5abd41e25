//! A store whose writes go through node 0, and whose copies answer reads.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_checkers::{Consistency, Operation, ReplicatedStore, Store};
use stormglass_machine::{Env, Input, Kind, Machine, NodeId, RequestId};
use stormglass_simulator::{Plain, Reply};

use crate::{assert_healthy, assert_only_finds};

#[derive(Clone, Copy, PartialEq)]
enum Bug {
    None,
    /// A copy answers reads, though the store promises the latest value.
    OldReads,
    /// A write completes before the node of its client has it.
    EarlyWrites,
    /// After a restart, node 0 does not answer.
    Silent,
}

/// All nodes have the log of writes, or its beginning.
struct Node<const LEVEL: u8> {
    bug: Bug,
    node: NodeId,
    log: Vec<(u64, u64)>,
    /// The writes that wait until this node has them: the length of the log that has each.
    waiting: Vec<(RequestId, usize)>,
    restarted: bool,
}

const PRIMARY: NodeId = NodeId(0);
const LINEARIZABLE: u8 = 0;
const SEQUENTIAL: u8 = 1;
const CAUSAL: u8 = 2;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Kind, Serialize, Deserialize)]
enum Request {
    Read(u64),
    Write(u64, u64),
}

#[derive(Clone, Hash, Debug)]
enum Response {
    Value(Option<u64>),
    Written,
    Elsewhere,
}

#[derive(Clone, Hash, Debug, Kind)]
enum Message {
    Copy(Vec<(u64, u64)>),
    Write(RequestId, u64, u64),
    Written(RequestId, usize),
}

impl<const LEVEL: u8> Node<LEVEL> {
    fn new(bug: Bug, node: NodeId) -> Self {
        Node { bug, node, log: Vec::new(), waiting: Vec::new(), restarted: false }
    }

    fn answer(&mut self, env: &mut Env<'_, Self>) {
        let (log, all) = (self.log.len(), self.bug == Bug::EarlyWrites);
        for (id, _) in self.waiting.extract_if(.., |(_, length)| all || *length <= log) {
            env.respond(id, Response::Written);
        }
    }
}

impl<const LEVEL: u8> Machine for Node<LEVEL> {
    type Message = Message;
    type Request = Request;
    type Response = Response;
    type Timer = ();
    type Record = (u64, u64);

    fn restore(&mut self, write: (u64, u64)) {
        self.restarted = true;
        self.log.push(write);
    }

    fn state(&self) -> &'static str {
        "Storing"
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        match input {
            Input::Request { .. } if self.restarted && self.bug == Bug::Silent => {}
            Input::Request { id, request } => match request {
                Request::Read(_)
                    if LEVEL == LINEARIZABLE
                        && self.node != PRIMARY
                        && self.bug != Bug::OldReads =>
                {
                    env.respond(id, Response::Elsewhere);
                }
                Request::Read(key) => {
                    let value = self.log.iter().rev().find(|(written, _)| *written == key);
                    env.respond(id, Response::Value(value.map(|(_, value)| *value)));
                }
                Request::Write(key, value) => env.send(PRIMARY, Message::Write(id, key, value)),
            },
            Input::Message { from, message: Message::Write(id, key, value) } => {
                if !self.log.contains(&(key, value)) {
                    self.log.push((key, value));
                    env.persist((key, value));
                }
                env.send(from, Message::Written(id, self.log.len()));
            }
            Input::Message { message: Message::Written(id, length), .. } => {
                self.waiting.push((id, length));
                self.answer(env);
            }
            Input::Message { message: Message::Copy(log), .. } => {
                for write in log.into_iter().skip(self.log.len()) {
                    self.log.push(write);
                    env.write(write);
                }
                env.flush();
                self.answer(env);
            }
            Input::Start | Input::Timer(()) if self.node == PRIMARY => {
                for copy in [1, 2] {
                    env.send(NodeId(copy), Message::Copy(self.log.clone()));
                }
                env.set_timer((), Duration::from_millis(200));
            }
            Input::Start | Input::Timer(()) => {}
        }
    }
}

impl<const LEVEL: u8> ReplicatedStore for Node<LEVEL> {
    const CONSISTENCY: Consistency = match LEVEL {
        LINEARIZABLE => Consistency::Linearizable,
        SEQUENTIAL => Consistency::Sequential,
        _ => Consistency::Causal,
    };

    fn request(operation: Operation) -> Request {
        match operation {
            Operation::Read { key } => Request::Read(key),
            Operation::Write { key, value } => Request::Write(key, value),
        }
    }

    fn operation(request: &Request) -> Option<Operation> {
        Some(match *request {
            Request::Read(key) => Operation::Read { key },
            Request::Write(key, value) => Operation::Write { key, value },
        })
    }

    fn reply(response: &Response) -> Reply {
        match response {
            Response::Elsewhere => Reply::Elsewhere(Some(PRIMARY)),
            _ => Reply::Done,
        }
    }

    fn value(response: &Response) -> Option<u64> {
        if let Response::Value(value) = response { *value } else { None }
    }
}

fn nodes<const LEVEL: u8>(machine: fn(NodeId) -> Node<LEVEL>) -> Plain<Node<LEVEL>, Store> {
    Store::scenario("stores", 3, machine)
}

#[test]
#[ignore = "slow"]
fn healthy_stores_pass() {
    assert_healthy(&nodes::<LINEARIZABLE>(|node| Node::new(Bug::None, node)));
    assert_healthy(&nodes::<SEQUENTIAL>(|node| Node::new(Bug::None, node)));
    assert_healthy(&nodes::<CAUSAL>(|node| Node::new(Bug::None, node)));
}

#[test]
#[ignore = "slow"]
fn each_property_finds_a_bug_that_no_other_finds() {
    let old_reads = nodes::<LINEARIZABLE>(|node| Node::new(Bug::OldReads, node));
    assert_only_finds(Store::CONSISTENT, &old_reads);
    let early = nodes::<SEQUENTIAL>(|node| Node::new(Bug::EarlyWrites, node));
    assert_only_finds(Store::CONSISTENT, &early);
    let early = nodes::<CAUSAL>(|node| Node::new(Bug::EarlyWrites, node));
    assert_only_finds(Store::CONSISTENT, &early);
    assert_only_finds(Store::PROGRESS, &nodes::<LINEARIZABLE>(|node| Node::new(Bug::Silent, node)));
}
