//! `omnipaxos` as a replicated log of numbers.

use std::time::Duration;

use links::{Links, Packet};
use omnipaxos::messages::Message;
use omnipaxos::storage::{Entry as LogEntry, Snapshot};
use omnipaxos::util::LogEntry as Read;
use omnipaxos::{ClusterConfig, OmniPaxos, OmniPaxosConfig, ServerConfig};
use serde::{Deserialize, Serialize};
use stormglass_campaign::Registry;
use stormglass_checkers::{Entry, Log, ReplicatedLog};
use stormglass_machine::{Env, Foreign, Input, Machine, NodeId, RequestId, variant};
use stormglass_simulator::{Faults, Plain, Reply, Settings};

use crate::disk::{Disk, Saved};

mod disk;

/// Adds the scenarios of this crate.
pub fn scenarios(registry: Registry) -> Registry {
    registry
        .with("omnipaxos", "omnipaxos", || log::<false>("omnipaxos", Faults::ALL))
        .with("omnipaxos-snapshots", "omnipaxos with snapshots", || {
            log::<true>("omnipaxos-snapshots", Faults::ALL)
        })
        .with("omnipaxos-network", "omnipaxos without restarts", || {
            let faults = Faults { drop: true, delay: true, cut: true, clog: true, ..Faults::NONE };
            log::<false>("omnipaxos-network", faults)
        })
}

fn log<const SNAPSHOTS: bool>(name: &'static str, faults: Faults) -> Plain<Server<SNAPSHOTS>, Log> {
    Log::scenario(name, 3, Server::new).settings(Settings { faults, ..Settings::default() })
}

/// An entry of the log.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Number<const SNAPSHOTS: bool>(u64);

/// The snapshot of a log: the list of its numbers.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Numbers<const SNAPSHOTS: bool>(Vec<u64>);

impl<const SNAPSHOTS: bool> LogEntry for Number<SNAPSHOTS> {
    type Snapshot = Numbers<SNAPSHOTS>;
}

impl<const SNAPSHOTS: bool> Snapshot<Number<SNAPSHOTS>> for Numbers<SNAPSHOTS> {
    fn create(entries: &[Number<SNAPSHOTS>]) -> Self {
        Numbers(entries.iter().map(|entry| entry.0).collect())
    }

    fn merge(&mut self, later: Self) {
        self.0.extend(later.0);
    }

    fn use_snapshots() -> bool {
        SNAPSHOTS
    }
}

/// A server, whose state machine is the list of decided numbers.
pub struct Server<const SNAPSHOTS: bool> {
    pid: u64,
    starts: u64,
    disk: Disk<Number<SNAPSHOTS>>,
    paxos: Option<OmniPaxos<Number<SNAPSHOTS>, Disk<Number<SNAPSHOTS>>>>,
    links: Links,
    applied: Vec<u64>,
    waiting: Vec<(RequestId, u64)>,
}

const TICK: Duration = Duration::from_millis(100);

impl<const SNAPSHOTS: bool> Server<SNAPSHOTS> {
    fn new(node: NodeId) -> Self {
        let (pid, disk, links) = (u64::from(node.0) + 1, Disk::new(None), Links::default());
        let (applied, waiting) = (Vec::new(), Vec::new());
        Server { pid, starts: 0, disk, paxos: None, links, applied, waiting }
    }

    fn start(&mut self) {
        let nodes = vec![1, 2, 3];
        let cluster_config = ClusterConfig { configuration_id: 1, nodes, ..Default::default() };
        let server_config = ServerConfig {
            pid: self.pid,
            election_tick_timeout: 5,
            resend_message_tick_timeout: 10,
            ..Default::default()
        };
        let config = OmniPaxosConfig { cluster_config, server_config };
        self.paxos = Some(config.build(self.disk.clone()).expect("the configuration is valid"));
        self.starts += 1;
        self.links = Links::new(self.starts);
    }

    /// Applies what is decided, makes the storage durable, then sends messages and answers.
    fn finish(&mut self, env: &mut Env<'_, Self>) {
        let paxos = self.paxos.as_mut().expect("it has started");
        self.applied.truncate(paxos.get_decided_idx());
        for entry in paxos.read_decided_suffix(self.applied.len()).unwrap_or_default() {
            match entry {
                Read::Decided(Number(number)) => self.applied.push(number),
                Read::Snapshotted(entry) => self.applied = entry.snapshot.0,
                other => panic!("an entry is neither decided nor in a snapshot: {other:?}"),
            }
        }
        if let Some(saved) = self.disk.changed() {
            env.checkpoint((self.starts, Foreign::new("Saved", saved)));
        }
        let mut messages = Vec::new();
        paxos.take_outgoing_messages(&mut messages);
        for message in messages {
            let to = NodeId(message.get_receiver() as u32 - 1);
            let kind = match &message {
                Message::SequencePaxos(message) => variant(&message.msg),
                Message::BLE(message) => variant(&message.msg),
            };
            env.send(to, self.links.pack(to, Foreign::new(kind, message)));
        }
        let applied = &self.applied;
        for (id, _) in self.waiting.extract_if(.., |(_, number)| applied.contains(number)) {
            env.respond(id, ());
        }
    }
}

impl<const SNAPSHOTS: bool> Machine for Server<SNAPSHOTS> {
    type Message = Packet<Foreign<Message<Number<SNAPSHOTS>>>>;
    type Request = u64;
    type Response = ();
    type Timer = ();
    type Record = (u64, Foreign<Saved<Number<SNAPSHOTS>>>);

    fn restore(&mut self, (starts, saved): Self::Record) {
        (self.starts, self.disk) = (starts, Disk::new(Some(saved.into_inner())));
    }

    fn state(&self) -> &'static str {
        if self.leads().is_some() { "Leader" } else { "Follower" }
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        if let Input::Start = input {
            self.start();
        }
        let paxos = self.paxos.as_mut().expect("it has started");
        match input {
            Input::Start => env.set_timer((), TICK),
            Input::Timer(()) => {
                paxos.tick();
                env.set_timer((), TICK);
            }
            Input::Request { id, request: number } => {
                self.waiting.push((id, number));
                paxos.append(Number(number)).expect("there is no reconfiguration");
            }
            Input::Message { from, message } => {
                let (reconnected, message) = self.links.unpack(from, message);
                if reconnected {
                    paxos.reconnected(u64::from(from.0) + 1);
                }
                if let Some(message) = message {
                    paxos.handle_incoming(message.into_inner());
                }
            }
        }
        self.finish(env);
    }
}

impl<const SNAPSHOTS: bool> ReplicatedLog for Server<SNAPSHOTS> {
    fn leads(&self) -> Option<u64> {
        let paxos = self.paxos.as_ref()?;
        let ballot = paxos.get_promise();
        let leads = paxos.get_current_leader() == Some((self.pid, true));
        leads.then_some(u64::from(ballot.n) * 10 + ballot.pid)
    }

    fn decided(&self) -> u64 {
        self.applied.len() as u64
    }

    fn entry(&self, position: u64) -> Entry {
        Entry::Proposal(self.applied[position as usize])
    }

    fn propose(number: u64) -> u64 {
        number
    }

    fn proposed(request: &u64) -> Option<u64> {
        Some(*request)
    }

    fn reply((): &()) -> Reply {
        Reply::Done
    }
}
