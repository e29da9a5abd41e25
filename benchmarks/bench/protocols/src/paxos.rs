//! A log with one instance of Paxos for each slot, as in Lamport, "Paxos Made Simple" (2001). Each
//! node is proposer, acceptor and learner.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use stormglass_machine::{Env, Input, Kind, Machine, NodeId};

use crate::agreement::{AGREEMENT, Replica};
use crate::{Bug, Protocol, Replicated, replicated, timeout};

#[derive(Clone, Copy, PartialEq)]
enum Flaw {
    /// Section 2.5 of the paper requires stable storage for the highest ballot that was tried.
    ReusesBallot,
    /// Brooker, "The Bug in Paxos Made Simple" (2021).
    KeepsPromise,
}

pub const PAXOS: Protocol<Replicated<Paxos>> = Protocol {
    name: "protocol-paxos",
    about: "Paxos on three nodes",
    bugs: &[
        Bug {
            name: "paxos-reuses-ballot",
            about: "A proposer does not persist its ballot, and uses it again after a restart.",
            caught_by: AGREEMENT,
            machine: |_| Paxos { flaw: Some(Flaw::ReusesBallot), ..Paxos::default() },
        },
        Bug {
            name: "paxos-keeps-promise",
            about: "An acceptor accepts a higher ballot without raising its promise.",
            caught_by: AGREEMENT,
            machine: |_| Paxos { flaw: Some(Flaw::KeepsPromise), ..Paxos::default() },
        },
    ],
    healthy: |_| Paxos::default(),
    scenario: |name, machine| replicated(name, NODES, machine, |number, _| number),
};

const NODES: u32 = 3;
const QUORUM: usize = 2;

/// The proposer makes the ballots of one round unique.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Ballot {
    round: u32,
    proposer: u32,
}

/// The state of an acceptor for one slot.
#[derive(Clone, Copy, Default, Hash, Debug)]
pub struct Acceptor {
    promised: Ballot,
    accepted: Option<(Ballot, u64)>,
}

#[derive(Clone, Hash, Debug, Kind)]
pub enum Message {
    Prepare { slot: usize, ballot: Ballot },
    Promise { slot: usize, ballot: Ballot, accepted: Option<(Ballot, u64)> },
    Accept { slot: usize, ballot: Ballot, value: u64 },
    Accepted { slot: usize, ballot: Ballot },
    Refused { promised: Ballot },
    Chosen { slot: usize, value: u64 },
}

#[derive(Clone, Hash, Debug)]
pub enum Record {
    Round(u32),
    Slot(usize, Acceptor),
}

/// The progress of a proposer in the first slot whose value it does not know.
#[derive(Default)]
enum Phase {
    #[default]
    Idle,
    Preparing(BTreeMap<NodeId, Option<(Ballot, u64)>>),
    Accepting(u64, BTreeSet<NodeId>),
}

#[derive(Default)]
pub struct Paxos {
    flaw: Option<Flaw>,
    slots: BTreeMap<usize, Acceptor>,
    /// The highest round that this node has used or was refused for.
    round: u32,
    ballot: Ballot,
    phase: Phase,
    /// The values of clients that are not chosen yet.
    waiting: VecDeque<u64>,
    /// The chosen values. After a restart a node learns them again, by proposing in each slot.
    log: Vec<u64>,
}

impl Machine for Paxos {
    type Message = Message;
    type Request = u64;
    type Response = ();
    type Timer = ();
    type Record = Record;

    fn restore(&mut self, record: Record) {
        match record {
            Record::Round(round) => self.round = round,
            Record::Slot(slot, acceptor) => _ = self.slots.insert(slot, acceptor),
        }
    }

    fn state(&self) -> &'static str {
        match self.phase {
            Phase::Idle => "Idle",
            Phase::Preparing(_) => "Preparing",
            Phase::Accepting(..) => "Accepting",
        }
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        match input {
            Input::Start => {}
            Input::Timer(()) => self.prepare(env),
            Input::Request { request, .. } => {
                self.waiting.push_back(request);
                if matches!(self.phase, Phase::Idle) {
                    self.prepare(env);
                }
            }
            Input::Message { from, message } => self.receive(from, message, env),
        }
    }
}

impl Replica for Paxos {
    type Entry = u64;

    fn committed(&self) -> &[u64] {
        &self.log
    }
}

fn broadcast(message: &Message, env: &mut Env<'_, Paxos>) {
    (0..NODES).for_each(|node| env.send(NodeId(node), message.clone()));
}

impl Paxos {
    fn receive(&mut self, from: NodeId, message: Message, env: &mut Env<'_, Self>) {
        let current = (self.log.len(), self.ballot);
        match message {
            Message::Prepare { slot, ballot } => {
                let reply = self.vote(slot, ballot, None, env);
                env.send(from, reply);
            }
            Message::Accept { slot, ballot, value } => {
                let reply = self.vote(slot, ballot, Some(value), env);
                env.send(from, reply);
            }
            Message::Promise { slot, ballot, accepted } if (slot, ballot) == current => {
                let Phase::Preparing(promises) = &mut self.phase else { return };
                promises.insert(from, accepted);
                if promises.len() == QUORUM {
                    let latest = promises.values().flatten().max_by_key(|(ballot, _)| *ballot);
                    let value = latest.map_or(self.waiting[0], |(_, value)| *value);
                    self.phase = Phase::Accepting(value, BTreeSet::new());
                    broadcast(&Message::Accept { slot, ballot, value }, env);
                }
            }
            Message::Accepted { slot, ballot } if (slot, ballot) == current => {
                if let Phase::Accepting(value, acceptors) = &mut self.phase
                    && acceptors.insert(from)
                    && acceptors.len() == QUORUM
                {
                    broadcast(&Message::Chosen { slot, value: *value }, env);
                }
            }
            Message::Refused { promised } => self.round = self.round.max(promised.round),
            Message::Chosen { slot, value } if slot == self.log.len() => {
                self.log.push(value);
                self.waiting.retain(|waiting| *waiting != value);
                self.prepare(env);
            }
            Message::Promise { .. } | Message::Accepted { .. } | Message::Chosen { .. } => {}
        }
    }

    /// Begins a new ballot if a value is waiting.
    fn prepare(&mut self, env: &mut Env<'_, Self>) {
        if self.waiting.is_empty() {
            self.phase = Phase::Idle;
            return env.cancel_timer(());
        }
        self.round += 1;
        if self.flaw != Some(Flaw::ReusesBallot) {
            env.persist(Record::Round(self.round));
        }
        self.ballot = Ballot { round: self.round, proposer: env.node().0 };
        self.phase = Phase::Preparing(BTreeMap::new());
        broadcast(&Message::Prepare { slot: self.log.len(), ballot: self.ballot }, env);
        let timeout = timeout(env);
        env.set_timer((), timeout);
    }

    /// Promises a ballot, or accepts its value if there is one. Returns the reply.
    fn vote(
        &mut self,
        slot: usize,
        ballot: Ballot,
        value: Option<u64>,
        env: &mut Env<'_, Self>,
    ) -> Message {
        let acceptor = self.slots.entry(slot).or_default();
        if ballot < acceptor.promised {
            return Message::Refused { promised: acceptor.promised };
        }
        if value.is_none() || self.flaw != Some(Flaw::KeepsPromise) {
            acceptor.promised = ballot;
        }
        let reply = match value {
            None => Message::Promise { slot, ballot, accepted: acceptor.accepted },
            Some(value) => {
                acceptor.accepted = Some((ballot, value));
                Message::Accepted { slot, ballot }
            }
        };
        env.persist(Record::Slot(slot, *acceptor));
        reply
    }
}
