//! The replication of one Kafka partition. A controller chooses the leader among the in-sync
//! replicas (ISR), followers fetch from the leader, and a record is committed when the whole ISR
//! has it. Unlike Kafka's, these brokers flush each record.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use stormglass_machine::{Env, Input, Kind, Machine, NodeId, Time};

use crate::agreement::{AGREEMENT, Replica};
use crate::{Bug, HEARTBEAT, Protocol, Replicated, replicated};

#[derive(Clone, Copy, PartialEq)]
enum Flaw {
    /// KAFKA-7164, "Follower should truncate after every leader epoch change".
    SkipsTruncation,
    /// KIP-279, "Fix log divergence between leader and follower after fast leader fail over".
    TruncatesOnce,
    /// KAFKA-7128, "Follower has to catch up to offset within current leader epoch to join ISR".
    JoinsAtWatermark,
}

pub const KAFKA: Protocol<Replicated<Kafka>> = Protocol {
    name: "protocol-kafka",
    about: "A Kafka partition on three brokers, with a controller",
    bugs: &[
        Bug {
            name: "kafka-skips-truncation",
            about: "A follower that has missed an epoch does not truncate if its leader is the same.",
            caught_by: AGREEMENT,
            machine: |node| Kafka::new(node, Some(Flaw::SkipsTruncation)),
        },
        Bug {
            name: "kafka-truncates-once",
            about: "A follower trusts the end offset of an epoch that the leader does not have.",
            caught_by: AGREEMENT,
            machine: |node| Kafka::new(node, Some(Flaw::TruncatesOnce)),
        },
        Bug {
            name: "kafka-joins-at-watermark",
            about: "A follower joins the ISR at the lagging high watermark of a new leader.",
            caught_by: AGREEMENT,
            machine: |node| Kafka::new(node, Some(Flaw::JoinsAtWatermark)),
        },
    ],
    healthy: |node| Kafka::new(node, None),
    scenario: |name, machine| replicated(name, 4, machine, |number, _| number),
};

const BROKERS: [NodeId; 3] = [NodeId(0), NodeId(1), NodeId(2)];
const CONTROLLER: NodeId = NodeId(3);

/// A node that is silent or behind for this long counts as failed.
const SESSION: Duration = Duration::from_millis(500);

/// The assignment of the partition. Only the controller changes it.
#[derive(Clone, Hash, Debug)]
pub struct Partition {
    /// Grows with each change.
    version: u32,
    /// Grows with each election.
    epoch: u32,
    leader: NodeId,
    isr: BTreeSet<NodeId>,
}

#[derive(Clone, Copy, PartialEq, Hash, Debug)]
pub struct Entry {
    epoch: u32,
    value: u64,
}

#[derive(Clone, Hash, Debug, Kind)]
pub enum Message {
    Produce(u64),
    Heartbeat { restarted_in: u32 },
    AlterIsr { version: u32, isr: BTreeSet<NodeId> },
    LeaderAndIsr(Partition),
    OffsetForEpoch { epoch: u32, asked: u32 },
    EpochEnd { epoch: u32, asked: u32, found: u32, end: usize },
    Fetch { epoch: u32, offset: usize },
    Fetched { epoch: u32, offset: usize, entries: Vec<Entry>, watermark: usize },
}

#[derive(Clone, Hash, Debug)]
pub enum Record {
    Partition(Partition),
    /// Replaces the log from this offset on.
    Entries(usize, Vec<Entry>),
    Watermark(usize),
}

#[derive(Clone, Copy, PartialEq)]
enum Role {
    Controller,
    Starting,
    Truncating,
    Follower,
    Leader,
}

pub struct Kafka {
    flaw: Option<Flaw>,
    role: Role,
    partition: Partition,
    log: Vec<Entry>,
    watermark: usize,
    /// The last epoch that this broker knew before its start. It does not lead that epoch again.
    restarted_in: u32,
    /// For the controller, the last heartbeat of each broker. For a leader, the last time at which
    /// each follower had the whole log.
    seen: [Time; 3],
    /// The offsets that the followers have fetched from this leader.
    offsets: BTreeMap<NodeId, usize>,
    /// The ISR that this leader has proposed for the next version.
    proposed: Option<BTreeSet<NodeId>>,
}

impl Machine for Kafka {
    type Message = Message;
    type Request = u64;
    type Response = ();
    type Timer = ();
    type Record = Record;

    fn restore(&mut self, record: Record) {
        match record {
            Record::Partition(partition) => self.partition = partition,
            Record::Entries(offset, entries) => {
                self.log.truncate(offset);
                self.log.extend(entries);
                self.watermark = self.watermark.min(offset);
            }
            Record::Watermark(watermark) => self.watermark = watermark,
        }
    }

    fn state(&self) -> &'static str {
        match self.role {
            Role::Controller => "Controller",
            Role::Starting => "Starting",
            Role::Truncating => "Truncating",
            Role::Follower => "Follower",
            Role::Leader => "Leader",
        }
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        match input {
            Input::Start => {
                self.restarted_in = self.partition.epoch;
                self.seen = [env.now(); 3];
                self.tick(env);
            }
            Input::Timer(()) => self.tick(env),
            Input::Request { request, .. } => {
                env.send(self.partition.leader, Message::Produce(request));
            }
            Input::Message { from, message } => match (self.role, message) {
                (Role::Controller, message) => self.control(from, message, env),
                (_, Message::LeaderAndIsr(partition)) => self.assign(partition, env),
                (Role::Leader, message) => self.lead(from, message, env),
                (_, message) => self.follow(message, env),
            },
        }
    }
}

impl Replica for Kafka {
    type Entry = Entry;

    fn committed(&self) -> &[Entry] {
        &self.log[..self.watermark]
    }
}

impl Kafka {
    fn new(node: NodeId, flaw: Option<Flaw>) -> Self {
        Kafka {
            flaw,
            role: if node == CONTROLLER { Role::Controller } else { Role::Starting },
            partition: Partition { version: 0, epoch: 0, leader: BROKERS[0], isr: BROKERS.into() },
            log: Vec::new(),
            watermark: 0,
            restarted_in: 0,
            seen: [Time::ZERO; 3],
            offsets: BTreeMap::new(),
            proposed: None,
        }
    }

    fn save(&mut self, record: Record, env: &mut Env<'_, Self>) {
        self.restore(record.clone());
        env.persist(record);
    }

    fn has_failed(&self, broker: NodeId, now: Time) -> bool {
        now.since(self.seen[broker.0 as usize]) > SESSION
    }

    /// The last epoch in the log that is not after this one, and the offset at which it ends.
    fn end_of(&self, epoch: u32) -> (u32, usize) {
        let end = self.log.iter().take_while(|entry| entry.epoch <= epoch).count();
        (self.log[..end].last().map_or(0, |entry| entry.epoch), end)
    }

    fn last_epoch(&self) -> u32 {
        self.log.last().map_or(0, |entry| entry.epoch)
    }

    fn tick(&mut self, env: &mut Env<'_, Self>) {
        env.set_timer((), HEARTBEAT);
        if self.role == Role::Controller {
            if self.has_failed(self.partition.leader, env.now()) {
                self.elect(env);
            }
            return;
        }
        env.send(CONTROLLER, Message::Heartbeat { restarted_in: self.restarted_in });
        if self.role == Role::Leader {
            self.review_isr(env);
        } else {
            self.poll(env);
        }
    }

    /// Handles a message as the controller.
    fn control(&mut self, from: NodeId, message: Message, env: &mut Env<'_, Self>) {
        match message {
            Message::Heartbeat { restarted_in } => {
                self.seen[from.0 as usize] = env.now();
                if (from, restarted_in) == (self.partition.leader, self.partition.epoch) {
                    self.elect(env);
                } else {
                    env.send(from, Message::LeaderAndIsr(self.partition.clone()));
                }
            }
            Message::AlterIsr { version, isr } if version == self.partition.version => {
                self.publish(Partition { version: version + 1, isr, ..self.partition }, env);
            }
            _ => {}
        }
    }

    /// Begins an epoch with a live member of the ISR as leader, if there is one.
    fn elect(&mut self, env: &mut Env<'_, Self>) {
        let Partition { version, epoch, mut isr, .. } = self.partition.clone();
        isr.retain(|broker| !self.has_failed(*broker, env.now()));
        if let Some(&leader) = isr.first() {
            self.publish(Partition { version: version + 1, epoch: epoch + 1, leader, isr }, env);
        }
    }

    fn publish(&mut self, partition: Partition, env: &mut Env<'_, Self>) {
        self.save(Record::Partition(partition), env);
        for broker in BROKERS {
            env.send(broker, Message::LeaderAndIsr(self.partition.clone()));
        }
    }

    /// Takes the role that the controller has assigned to this broker.
    fn assign(&mut self, partition: Partition, env: &mut Env<'_, Self>) {
        let is_new_epoch = partition.epoch > self.partition.epoch;
        let keeps_leader = self.role == Role::Follower && partition.leader == self.partition.leader;
        if partition.version > self.partition.version {
            self.save(Record::Partition(partition), env);
            self.proposed = None;
        }
        let leads = self.partition.leader == env.node();
        if leads && is_new_epoch {
            self.role = Role::Leader;
            self.seen = [env.now(); 3];
            self.offsets.clear();
        } else if !leads && (is_new_epoch || self.role == Role::Starting) {
            // Entries of the current epoch come from its leader, so the log has not diverged.
            let agrees = self.last_epoch() == self.partition.epoch
                || (keeps_leader && self.flaw == Some(Flaw::SkipsTruncation));
            self.role = if agrees { Role::Follower } else { Role::Truncating };
            self.poll(env);
        }
    }

    /// Handles a message as the leader.
    fn lead(&mut self, from: NodeId, message: Message, env: &mut Env<'_, Self>) {
        let current = self.partition.epoch;
        match message {
            Message::Produce(value) => {
                let entry = Entry { epoch: current, value };
                self.save(Record::Entries(self.log.len(), vec![entry]), env);
            }
            Message::OffsetForEpoch { epoch, asked } if epoch == current => {
                let (found, end) = self.end_of(asked);
                env.send(from, Message::EpochEnd { epoch, asked, found, end });
            }
            Message::Fetch { epoch, offset } if epoch == current => {
                let offset = offset.min(self.log.len());
                self.count_fetch(from, offset, env);
                let (entries, watermark) = (self.log[offset..].to_vec(), self.watermark);
                env.send(from, Message::Fetched { epoch, offset, entries, watermark });
            }
            _ => {}
        }
    }

    fn count_fetch(&mut self, follower: NodeId, offset: usize, env: &mut Env<'_, Self>) {
        self.offsets.insert(follower, offset);
        if offset == self.log.len() {
            self.seen[follower.0 as usize] = env.now();
        }
        // An earlier leader may have committed all entries before this epoch.
        let (_, epoch_start) = self.end_of(self.partition.epoch - 1);
        if self.proposed.is_none()
            && !self.partition.isr.contains(&follower)
            && offset >= self.watermark
            && (offset >= epoch_start || self.flaw == Some(Flaw::JoinsAtWatermark))
        {
            self.seen[follower.0 as usize] = env.now();
            self.proposed = Some(self.partition.isr.iter().copied().chain([follower]).collect());
            self.review_isr(env);
        }
        self.commit(env);
    }

    /// Proposes an ISR without the followers that lag, or repeats the last proposal.
    fn review_isr(&mut self, env: &mut Env<'_, Self>) {
        let stays = |broker: &NodeId| *broker == env.node() || !self.has_failed(*broker, env.now());
        if self.proposed.is_none() && !self.partition.isr.iter().all(stays) {
            self.proposed = Some(self.partition.isr.iter().copied().filter(stays).collect());
        }
        if let Some(isr) = self.proposed.clone() {
            env.send(CONTROLLER, Message::AlterIsr { version: self.partition.version, isr });
        }
        self.commit(env);
    }

    /// Commits the entries that both the ISR and the proposed one have.
    fn commit(&mut self, env: &mut Env<'_, Self>) {
        let brokers = self.partition.isr.iter().chain(self.proposed.iter().flatten());
        let followers = brokers.filter(|broker| **broker != env.node());
        let offsets = followers.map(|follower| self.offsets.get(follower).copied().unwrap_or(0));
        self.raise_watermark(offsets.min().unwrap_or(self.log.len()), env);
    }

    fn raise_watermark(&mut self, watermark: usize, env: &mut Env<'_, Self>) {
        if watermark > self.watermark {
            self.watermark = watermark;
            env.write(Record::Watermark(watermark));
        }
    }

    /// Sends the next request of a follower.
    fn poll(&self, env: &mut Env<'_, Self>) {
        let Partition { epoch, leader, .. } = self.partition;
        match self.role {
            Role::Truncating => {
                env.send(leader, Message::OffsetForEpoch { epoch, asked: self.last_epoch() });
            }
            Role::Follower => env.send(leader, Message::Fetch { epoch, offset: self.log.len() }),
            Role::Controller | Role::Starting | Role::Leader => {}
        }
    }

    /// Handles a message as a follower.
    fn follow(&mut self, message: Message, env: &mut Env<'_, Self>) {
        match (self.role, message) {
            (Role::Truncating, Message::EpochEnd { epoch, asked, found, end })
                if (epoch, asked) == (self.partition.epoch, self.last_epoch()) =>
            {
                let trusts = self.flaw == Some(Flaw::TruncatesOnce);
                let end = if trusts { end } else { end.min(self.end_of(found).1) };
                if end < self.log.len() {
                    self.save(Record::Entries(end, Vec::new()), env);
                }
                if trusts || self.last_epoch() == found {
                    self.role = Role::Follower;
                }
                self.poll(env);
            }
            (Role::Follower, Message::Fetched { epoch, offset, entries, watermark })
                if (epoch, offset) == (self.partition.epoch, self.log.len()) =>
            {
                if !entries.is_empty() {
                    self.save(Record::Entries(offset, entries), env);
                    self.poll(env);
                }
                self.raise_watermark(watermark.min(self.log.len()), env);
            }
            _ => {}
        }
    }
}
