//! A log that node 0 writes, and that the others copy. It is also the machine of the queue.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_checkers::{Entry, Log, ReplicatedLog};
use stormglass_machine::{Env, Input, Kind, Machine, NodeId};
use stormglass_simulator::Reply;

use crate::{assert_healthy, assert_only_finds};

#[derive(Clone, Copy, PartialEq)]
pub enum Bug {
    None,
    /// A follower that hears nothing for a second believes that it leads.
    SecondLeader,
    /// A follower stores new numbers in the wrong order.
    Reversed,
    /// A late copy of old numbers removes the newer ones.
    Truncated,
    /// A restart adds a number.
    Invented,
    /// The leader responds before the number is on disk.
    Hasty,
    /// A leader that has restarted refuses requests.
    Refusing,
    /// The leader sends each number once.
    SentOnce,
    /// The leader does not recognise a number that is sent again.
    Repeated,
}

pub struct Server {
    bug: Bug,
    pub node: NodeId,
    pub log: Vec<u64>,
    /// The length of the log of each follower, as far as node 0 knows.
    copied: [usize; 3],
    leads: bool,
    restarted: bool,
}

pub const LEADER: NodeId = NodeId(0);

#[derive(Clone, Hash, Debug, Kind)]
pub enum Message {
    Copy { from: usize, numbers: Vec<u64> },
    Copied(usize),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Kind, Serialize, Deserialize)]
pub struct Append(pub u64);

#[derive(Clone, Hash, Debug)]
pub enum Response {
    Appended,
    NotLeader,
}

#[derive(Clone, Hash, Debug)]
pub enum Record {
    Extend(Vec<u64>),
    Truncate(usize),
}

impl Server {
    pub fn new(bug: Bug, node: NodeId) -> Self {
        let (log, leads) = (Vec::new(), node == LEADER);
        Server { bug, node, log, copied: [0; 3], leads, restarted: false }
    }

    fn extend(&mut self, numbers: Vec<u64>, env: &mut Env<'_, Self>) {
        self.log.extend(&numbers);
        env.persist(Record::Extend(numbers));
    }

    fn copy(&mut self, from: usize, mut numbers: Vec<u64>, env: &mut Env<'_, Self>) {
        if self.bug == Bug::Truncated && from + numbers.len() < self.log.len() {
            self.log.truncate(from);
            env.persist(Record::Truncate(from));
        }
        let known = self.log.len().saturating_sub(from);
        let mut new = numbers.split_off(known.min(numbers.len()));
        if self.bug == Bug::Reversed {
            new.reverse();
        }
        if from <= self.log.len() && !new.is_empty() {
            self.extend(new, env);
        }
        env.send(LEADER, Message::Copied(self.log.len()));
    }
}

impl Machine for Server {
    type Message = Message;
    type Request = Append;
    type Response = Response;
    type Timer = ();
    type Record = Record;

    fn restore(&mut self, record: Record) {
        self.restarted = true;
        match record {
            Record::Extend(numbers) => self.log.extend(numbers),
            Record::Truncate(length) => self.log.truncate(length),
        }
    }

    fn state(&self) -> &'static str {
        "Serving"
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        match input {
            Input::Request { id, .. }
                if self.node != LEADER || self.bug == Bug::Refusing && self.restarted =>
            {
                env.respond(id, Response::NotLeader);
            }
            Input::Request { id, request: Append(number) } => {
                if self.bug == Bug::Hasty {
                    env.respond(id, Response::Appended);
                }
                if self.bug == Bug::Repeated || !self.log.contains(&number) {
                    self.extend(vec![number], env);
                }
                env.respond(id, Response::Appended);
            }
            Input::Message { message: Message::Copy { from, numbers }, .. } => {
                self.leads = false;
                env.set_timer((), Duration::from_secs(1));
                self.copy(from, numbers, env);
            }
            Input::Message { from, message: Message::Copied(length) } => {
                if self.bug != Bug::SentOnce {
                    self.copied[from.index()] = length;
                }
            }
            Input::Start | Input::Timer(()) if self.node == LEADER => {
                if matches!(input, Input::Start) && self.restarted && self.bug == Bug::Invented {
                    self.extend(vec![0], env);
                }
                for follower in [1, 2] {
                    let from = self.copied[follower].min(self.log.len());
                    let numbers = self.log[from..].to_vec();
                    if self.bug == Bug::SentOnce {
                        self.copied[follower] = self.log.len();
                    }
                    env.send(NodeId(follower as u32), Message::Copy { from, numbers });
                }
                env.set_timer((), Duration::from_millis(100));
            }
            Input::Start => env.set_timer((), Duration::from_secs(1)),
            Input::Timer(()) => self.leads = self.bug == Bug::SecondLeader,
        }
    }
}

impl ReplicatedLog for Server {
    fn leads(&self) -> Option<u64> {
        self.leads.then_some(1)
    }

    fn decided(&self) -> u64 {
        self.log.len() as u64
    }

    fn entry(&self, position: u64) -> Entry {
        Entry::Proposal(self.log[position as usize])
    }

    fn propose(number: u64) -> Append {
        Append(number)
    }

    fn proposed(&Append(number): &Append) -> Option<u64> {
        Some(number)
    }

    fn reply(response: &Response) -> Reply {
        match response {
            Response::Appended => Reply::Done,
            Response::NotLeader => Reply::Elsewhere(Some(LEADER)),
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_healthy_log_passes() {
    assert_healthy(&Log::scenario("servers", 3, |node| Server::new(Bug::None, node)));
}

#[test]
#[ignore = "slow"]
fn each_property_finds_a_bug_that_no_other_finds() {
    let servers = |machine| Log::scenario::<Server>("servers", 3, machine);
    assert_only_finds(Log::ONE_LEADER, &servers(|node| Server::new(Bug::SecondLeader, node)));
    assert_only_finds(Log::EQUAL, &servers(|node| Server::new(Bug::Reversed, node)));
    assert_only_finds(Log::KEPT, &servers(|node| Server::new(Bug::Truncated, node)));
    assert_only_finds(Log::PROPOSED, &servers(|node| Server::new(Bug::Invented, node)));
    assert_only_finds(Log::ACKNOWLEDGED, &servers(|node| Server::new(Bug::Hasty, node)));
    assert_only_finds(Log::PROGRESS, &servers(|node| Server::new(Bug::Refusing, node)));
    assert_only_finds(Log::CAUGHT_UP, &servers(|node| Server::new(Bug::SentOnce, node)));
}
