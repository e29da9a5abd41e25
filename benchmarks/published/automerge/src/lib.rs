//! `automerge` as a document with a list, a text and a map, whose replicas use its sync protocol.

use std::collections::BTreeMap;
use std::time::Duration;

use automerge::sync::{self, SyncDoc};
use automerge::transaction::Transactable;
use automerge::{ActorId, AutoCommit, ObjId, ObjType, ROOT, ReadDoc};
use links::{Links, Packet};
use stormglass_campaign::Registry;
use stormglass_checkers::{Crdt, Replica, digest};
use stormglass_machine::{Env, Input, Kind, Machine, NodeId, Rng};

/// Adds the scenarios of this crate.
pub fn scenarios(registry: Registry) -> Registry {
    registry.with("automerge", "documents of automerge", || {
        Crdt::scenario("automerge", NODES, |_| Document::new())
    })
}

const NODES: u32 = 3;

/// A replica of the document.
struct Document {
    doc: AutoCommit,
    list: ObjId,
    text: ObjId,
    /// Number of earlier processes. Each has written an empty record.
    starts: u64,
    links: Links,
    /// The state of the sync protocol with each replica.
    peers: BTreeMap<NodeId, sync::State>,
    /// The [`digest`] of the heads, and the numbers in the list.
    heads: u64,
    numbers: Vec<u64>,
}

#[derive(Clone, Hash, Debug, Kind)]
enum Message {
    Sync(Vec<u8>),
    /// Shows that a message was lost.
    Ping,
}

impl Document {
    /// All replicas begin with the same change.
    fn new() -> Self {
        let mut doc = AutoCommit::new().with_actor(ActorId::from([0]));
        let list = doc.put_object(ROOT, "list", ObjType::List).expect("the document is open");
        let text = doc.put_object(ROOT, "text", ObjType::Text).expect("the document is open");
        doc.commit();
        doc.save_incremental();
        let (links, peers, numbers) = (Links::default(), BTreeMap::new(), Vec::new());
        Document { doc, list, text, starts: 0, links, peers, heads: 0, numbers }
    }

    fn add(&mut self, number: u64, rng: &mut Rng) -> Result<(), automerge::AutomergeError> {
        let Document { doc, list, text, .. } = self;
        doc.insert(&*list, rng.below(doc.length(&*list) as u64 + 1) as usize, number)?;
        let length = doc.length(&*text) as u64;
        let start = rng.below(length + 1);
        let removed = rng.below(length - start + 1);
        doc.splice_text(&*text, start as usize, removed as isize, &format!("<{number}>"))?;
        doc.put(ROOT, format!("key {}", number % 2), number)?;
        doc.commit();
        Ok(())
    }

    /// Makes changes durable, then goes on with the sync protocol.
    fn finish(&mut self, env: &mut Env<'_, Self>) {
        let changes = self.doc.save_incremental();
        if !changes.is_empty() {
            env.persist(changes);
        }
        let mut heads = self.doc.get_heads();
        heads.sort();
        let heads = digest(format!("{heads:?}"));
        if std::mem::replace(&mut self.heads, heads) != heads {
            let get = |place| self.doc.get(&self.list, place).ok()??.0.as_u64();
            self.numbers = (0..self.doc.length(&self.list)).filter_map(get).collect();
        }
        for node in others(env.node()) {
            let state = self.peers.entry(node).or_default();
            if let Some(message) = self.doc.sync().generate_sync_message(state) {
                env.send(node, self.links.pack(node, Message::Sync(message.encode())));
            }
        }
    }
}

fn others(node: NodeId) -> impl Iterator<Item = NodeId> {
    (0..NODES).map(NodeId).filter(move |other| *other != node)
}

impl Machine for Document {
    type Message = Packet<Message>;
    type Request = u64;
    type Response = ();
    type Timer = ();
    type Record = Vec<u8>;

    fn restore(&mut self, changes: Vec<u8>) {
        if changes.is_empty() {
            self.starts += 1;
        } else {
            self.doc.load_incremental(&changes).expect("it was saved by this replica");
        }
    }

    fn state(&self) -> &'static str {
        "Editing"
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        match input {
            Input::Start => {
                // Each process is another actor, as the crate demands.
                self.doc.set_actor(ActorId::from(env.rng().below(u64::MAX).to_le_bytes()));
                self.doc.save_incremental();
                env.persist(Vec::new());
                self.links = Links::new(self.starts + 1);
                env.set_timer((), Duration::from_millis(300));
            }
            Input::Timer(()) => {
                for node in others(env.node()) {
                    env.send(node, self.links.pack(node, Message::Ping));
                }
                return env.set_timer((), Duration::from_millis(300));
            }
            Input::Request { id, request: number } => {
                self.add(number, env.rng()).expect("the document is open");
                self.finish(env);
                return env.respond(id, ());
            }
            Input::Message { from, message } => {
                let (reconnected, message) = self.links.unpack(from, message);
                let state = self.peers.entry(from).or_default();
                if reconnected {
                    *state = sync::State::new();
                } else if let Some(Message::Ping) | None = message {
                    return;
                }
                if let Some(Message::Sync(bytes)) = message {
                    let message =
                        sync::Message::decode(&bytes).expect("it was encoded by a replica");
                    let received = self.doc.sync().receive_sync_message(state, message);
                    received.expect("it fits the document");
                }
            }
        }
        self.finish(env);
    }
}

impl Replica for Document {
    fn version(&self) -> u64 {
        self.heads
    }

    fn value(&self) -> u64 {
        let keys = ["key 0", "key 1"].map(|key| format!("{:?}", self.doc.get(ROOT, key)));
        digest((&self.numbers, self.doc.text(&self.text).ok(), keys))
    }

    fn contains(&self, number: u64) -> bool {
        self.numbers.contains(&number)
    }

    fn add(number: u64) -> u64 {
        number
    }

    fn added(request: &u64) -> Option<u64> {
        Some(*request)
    }
}
