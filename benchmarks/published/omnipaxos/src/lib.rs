//! `omnipaxos` as a replicated log of numbers.

use std::time::Duration;

use links::{Links, Packet};
use omnipaxos::messages::Message;
use omnipaxos::storage::{Entry as LogEntry, Snapshot};
use omnipaxos::util::LogEntry as Read;
use omnipaxos::{ClusterConfig, OmniPaxos, OmniPaxosConfig, ServerConfig};
use serde::{Deserialize, Serialize};
use stormglass_checkers::{Entry, ReplicatedLog};
use stormglass_machine::{Env, Foreign, Input, Machine, NodeId, RequestId, variant};
use stormglass_simulator::Reply;

use crate::disk::{Disk, Saved};
pub use crate::scenarios::scenarios;

mod disk;
mod scenarios;

/// An entry of the log. A snapshot is the list of the numbers.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Number<const SNAPSHOTS: bool>(u64);

impl<const SNAPSHOTS: bool> LogEntry for Number<SNAPSHOTS> {
    type Snapshot = Vec<u64>;
}

impl<const SNAPSHOTS: bool> Snapshot<Number<SNAPSHOTS>> for Vec<u64> {
    fn create(entries: &[Number<SNAPSHOTS>]) -> Self {
        entries.iter().map(|entry| entry.0).collect()
    }

    fn merge(&mut self, later: Self) {
        self.extend(later);
    }

    fn use_snapshots() -> bool {
        SNAPSHOTS
    }
}

/// A server, whose state machine is the list of decided numbers.
#[derive(Default)]
pub struct Server<const SNAPSHOTS: bool> {
    starts: u64,
    disk: Disk<Number<SNAPSHOTS>>,
    paxos: Option<OmniPaxos<Number<SNAPSHOTS>, Disk<Number<SNAPSHOTS>>>>,
    links: Links,
    applied: Vec<u64>,
    waiting: Vec<(RequestId, u64)>,
}

impl<const SNAPSHOTS: bool> Server<SNAPSHOTS> {
    fn start(&mut self, node: NodeId) {
        let (pid, nodes) = (u64::from(node.0) + 1, vec![1, 2, 3]);
        let cluster_config = ClusterConfig { configuration_id: 1, nodes, ..Default::default() };
        let timeouts = ServerConfig { election_tick_timeout: 5, ..Default::default() };
        let server_config = ServerConfig { pid, resend_message_tick_timeout: 10, ..timeouts };
        let config = OmniPaxosConfig { cluster_config, server_config };
        self.paxos = Some(config.build(self.disk.clone()).expect("the configuration is valid"));
        (self.starts, self.links) = (self.starts + 1, Links::new(self.starts + 1));
    }

    /// Applies what is decided, makes the storage durable, then sends messages and answers.
    fn finish(&mut self, env: &mut Env<'_, Self>) {
        let paxos = self.paxos.as_mut().expect("it has started");
        self.applied.truncate(paxos.get_decided_idx());
        for entry in paxos.read_decided_suffix(self.applied.len()).unwrap_or_default() {
            match entry {
                Read::Decided(Number(number)) => self.applied.push(number),
                Read::Snapshotted(entry) => self.applied = entry.snapshot,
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
        (self.starts, self.disk) = (starts, Disk::new(saved.into_inner()));
    }

    fn state(&self) -> &'static str {
        if self.leads().is_some() { "Leader" } else { "Follower" }
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        if let Input::Start = input {
            self.start(env.node());
        }
        if let Input::Start | Input::Timer(()) = input {
            env.set_timer((), Duration::from_millis(100));
        }
        let paxos = self.paxos.as_mut().expect("it has started");
        match input {
            Input::Start => {}
            Input::Timer(()) => paxos.tick(),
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
        let leads = paxos.get_current_leader() == Some((paxos.get_pid(), true));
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
