//! Zab, the protocol of ZooKeeper, as in Junqueira, Reed and Serafini, "Zab: High-performance
//! broadcast for primary-backup systems" (2011). A node that hears no leader proposes an epoch.

use stormglass_machine::{Env, Input, Kind, Machine, NodeId};

use crate::agreement::{AGREEMENT, Replica};
use crate::{Bug, HEARTBEAT, Protocol, Replicated, others, replicated, timeout};

#[derive(Clone, Copy, PartialEq)]
enum Flaw {
    /// ZOOKEEPER-4643, "Committed txns may be improperly truncated if follower crashes right after
    /// updating currentEpoch but before persisting txns to disk".
    EpochFirst,
}

pub const ZAB: Protocol<Replicated<Zab>> = Protocol {
    name: "protocol-zab",
    about: "Zab on three nodes",
    bugs: &[Bug {
        name: "zab-epoch-first",
        about: "A follower persists the epoch of a new leader before its history.",
        caught_by: AGREEMENT,
        machine: |_| Zab { flaw: Some(Flaw::EpochFirst), ..Zab::default() },
    }],
    healthy: |_| Zab::default(),
    scenario: |name, machine| replicated(name, NODES, machine, |number, _| number),
};

/// With three nodes, a leader and one follower are a quorum.
const NODES: u32 = 3;

#[derive(Clone, Copy, PartialEq, Hash, Debug)]
pub struct Transaction {
    epoch: u32,
    value: u64,
}

#[derive(Clone, Hash, Debug, Kind)]
pub enum Message {
    Forward(u64),
    NewEpoch { epoch: u32 },
    AckEpoch { epoch: u32, current_epoch: u32, history: Vec<Transaction> },
    FollowerInfo { epoch: u32 },
    NewLeader { epoch: u32, history: Vec<Transaction> },
    AckLeader { epoch: u32, length: usize },
    Propose { epoch: u32, index: usize, value: u64 },
    Ack { epoch: u32, length: usize },
    Ping { epoch: u32, length: usize, commit: usize },
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Kind)]
pub enum Timer {
    Election,
    Ping,
}

#[derive(Clone, Hash, Debug)]
pub enum Record {
    AcceptedEpoch(u32),
    CurrentEpoch(u32),
    History(Vec<Transaction>),
    Transaction(Transaction),
}

#[derive(Clone, Copy, Default, PartialEq)]
enum Role {
    #[default]
    Looking,
    Following(NodeId),
    Discovering,
    Synchronizing,
    Leading,
}

#[derive(Default)]
pub struct Zab {
    flaw: Option<Flaw>,
    /// The node takes no part in earlier epochs.
    accepted_epoch: u32,
    /// The epoch of the last leader whose history the node has adopted.
    current_epoch: u32,
    history: Vec<Transaction>,
    commit: usize,
    role: Role,
}

impl Machine for Zab {
    type Message = Message;
    type Request = u64;
    type Response = ();
    type Timer = Timer;
    type Record = Record;

    fn restore(&mut self, record: Record) {
        match record {
            Record::AcceptedEpoch(epoch) => self.accepted_epoch = epoch,
            Record::CurrentEpoch(epoch) => self.current_epoch = epoch,
            Record::History(history) => self.history = history,
            Record::Transaction(transaction) => self.history.push(transaction),
        }
    }

    fn state(&self) -> &'static str {
        match self.role {
            Role::Looking => "Looking",
            Role::Following(_) => "Following",
            Role::Discovering => "Discovering",
            Role::Synchronizing => "Synchronizing",
            Role::Leading => "Leading",
        }
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        match input {
            Input::Start => reset_election_timer(env),
            Input::Timer(Timer::Election) => {
                self.accept_epoch(self.accepted_epoch + 1, env);
                self.role = Role::Discovering;
                broadcast(&Message::NewEpoch { epoch: self.accepted_epoch }, env);
            }
            Input::Timer(Timer::Ping) => self.ping(env),
            Input::Request { request, .. } => match self.role {
                Role::Following(leader) => env.send(leader, Message::Forward(request)),
                _ => self.propose(request, env),
            },
            Input::Message { from, message } => self.receive(from, message, env),
        }
    }
}

impl Replica for Zab {
    type Entry = Transaction;

    fn committed(&self) -> &[Transaction] {
        &self.history[..self.commit.min(self.history.len())]
    }
}

fn reset_election_timer(env: &mut Env<'_, Zab>) {
    let timeout = timeout(env);
    env.set_timer(Timer::Election, timeout);
}

fn broadcast(message: &Message, env: &mut Env<'_, Zab>) {
    others(NODES, env.node()).for_each(|node| env.send(node, message.clone()));
}

/// Orders histories: by the current epoch of their node, then by their last transaction.
fn rank(current_epoch: u32, history: &[Transaction]) -> (u32, u32, usize) {
    (current_epoch, history.last().map_or(0, |last| last.epoch), history.len())
}

impl Zab {
    fn save(&mut self, record: Record, env: &mut Env<'_, Self>) {
        self.restore(record.clone());
        env.persist(record);
    }

    fn accept_epoch(&mut self, epoch: u32, env: &mut Env<'_, Self>) {
        self.role = Role::Looking;
        self.save(Record::AcceptedEpoch(epoch), env);
        reset_election_timer(env);
    }

    fn receive(&mut self, from: NodeId, message: Message, env: &mut Env<'_, Self>) {
        match message {
            Message::Forward(value) => self.propose(value, env),
            Message::NewEpoch { epoch } if epoch > self.accepted_epoch => {
                self.accept_epoch(epoch, env);
                let (current_epoch, history) = (self.current_epoch, self.history.clone());
                env.send(from, Message::AckEpoch { epoch, current_epoch, history });
            }
            Message::NewLeader { epoch, history } if epoch >= self.accepted_epoch => {
                self.follow(from, epoch, history, env);
            }
            Message::Ping { epoch, length, commit } if epoch >= self.accepted_epoch => {
                reset_election_timer(env);
                let follows = self.role == Role::Following(from) && epoch == self.accepted_epoch;
                if follows && length <= self.history.len() {
                    self.commit = self.commit.max(commit);
                    env.send(from, Message::Ack { epoch, length });
                } else {
                    env.send(from, Message::FollowerInfo { epoch });
                }
            }
            Message::Propose { epoch, index, value }
                if (epoch, index) == (self.accepted_epoch, self.history.len())
                    && self.role == Role::Following(from) =>
            {
                self.save(Record::Transaction(Transaction { epoch, value }), env);
                env.send(from, Message::Ack { epoch, length: index + 1 });
            }
            Message::AckEpoch { epoch, current_epoch, history }
                if epoch == self.accepted_epoch && self.role == Role::Discovering =>
            {
                if rank(current_epoch, &history) > rank(self.current_epoch, &self.history) {
                    self.save(Record::History(history), env);
                }
                self.save(Record::CurrentEpoch(epoch), env);
                self.role = Role::Synchronizing;
                broadcast(&Message::NewLeader { epoch, history: self.history.clone() }, env);
            }
            Message::AckLeader { epoch, length } | Message::Ack { epoch, length }
                if epoch == self.accepted_epoch =>
            {
                self.acknowledged(length, env);
            }
            Message::FollowerInfo { epoch }
                if epoch == self.accepted_epoch && self.role == Role::Leading =>
            {
                env.send(from, Message::NewLeader { epoch, history: self.history.clone() });
            }
            _ => {}
        }
    }

    /// Adopts the history of a leader.
    fn follow(
        &mut self,
        leader: NodeId,
        epoch: u32,
        mut history: Vec<Transaction>,
        env: &mut Env<'_, Self>,
    ) {
        if epoch > self.accepted_epoch {
            self.accept_epoch(epoch, env);
        }
        // A delayed message must not remove transactions that the same leader has sent later.
        if epoch == self.current_epoch && self.history.starts_with(&history) {
            history.clone_from(&self.history);
        }
        self.role = Role::Following(leader);
        let ack = Message::AckLeader { epoch, length: history.len() };
        let mut records = [Record::History(history), Record::CurrentEpoch(epoch)];
        if self.flaw == Some(Flaw::EpochFirst) {
            records.reverse();
        }
        for record in records {
            self.save(record, env);
        }
        env.send(leader, ack);
        reset_election_timer(env);
    }

    /// Commits the transactions that a follower has. The first such follower establishes the epoch.
    fn acknowledged(&mut self, length: usize, env: &mut Env<'_, Self>) {
        if matches!(self.role, Role::Synchronizing | Role::Leading) {
            self.commit = self.commit.max(length);
            // A leader steps down when no follower answers.
            reset_election_timer(env);
        }
        if self.role == Role::Synchronizing {
            self.role = Role::Leading;
            self.ping(env);
        }
    }

    fn propose(&mut self, value: u64, env: &mut Env<'_, Self>) {
        if self.role == Role::Leading {
            let (epoch, index) = (self.current_epoch, self.history.len());
            self.save(Record::Transaction(Transaction { epoch, value }), env);
            broadcast(&Message::Propose { epoch, index, value }, env);
        }
    }

    fn ping(&self, env: &mut Env<'_, Self>) {
        if self.role == Role::Leading {
            let (epoch, length, commit) = (self.current_epoch, self.history.len(), self.commit);
            broadcast(&Message::Ping { epoch, length, commit }, env);
            env.set_timer(Timer::Ping, HEARTBEAT);
        }
    }
}
