//! `yrs` as a document whose replicas broadcast their updates.

use std::time::Duration;

use stormglass_checkers::{Replica, digest};
use stormglass_machine::{Env, Input, Kind, Machine, NodeId};
use yrs::updates::decoder::Decode;
use yrs::updates::encoder::Encode;
use yrs::{ReadTxn, StateVector, Transact};

use crate::document::{Document, deletes};
pub use crate::scenarios::scenarios;

mod document;
mod scenarios;

const NODES: u32 = 3;

#[derive(PartialEq)]
enum Delivery {
    /// Lost updates are sent again, and applied as they arrive.
    AnyOrder,
    /// An insertion is ignored until the replica has all edits that its author had.
    Causal,
    /// All updates are in causal order. Lost ones are replaced by the difference to a state vector.
    Diffs,
}

/// A set of edits, with one bit for each node and number. It does not rely on the crate.
type Edits = u128;

/// All numbers are below this.
const NUMBERS: u32 = 32;

#[derive(Clone, Hash, Debug)]
struct Update {
    edits: Edits,
    /// The edits that it may depend on.
    after: Edits,
    bytes: Vec<u8>,
}

#[derive(Clone, Hash, Debug, Kind)]
enum Message {
    /// Asks for missing edits, with the state vector.
    State(Edits, Vec<u8>),
    Update(Update),
}

/// A replica of the document.
struct Editor {
    delivery: Delivery,
    document: Document,
    updates: Vec<Update>,
    edits: Edits,
    /// The numbers in the document, as of the latest update.
    numbers: Vec<u64>,
}

impl Editor {
    fn new(delivery: Delivery) -> Self {
        let document = Document::new(0);
        Editor { delivery, document, updates: Vec::new(), edits: 0, numbers: Vec::new() }
    }

    fn has(&self, edits: Edits) -> bool {
        edits & !self.edits == 0
    }

    /// Stores an update that the document has got.
    fn store(&mut self, update: Update, env: &mut Env<'_, Self>) {
        self.numbers = self.document.numbers();
        self.restore(update.clone());
        env.persist(update);
    }

    /// The updates for a replica with these edits and this state vector.
    fn missing(&self, edits: Edits, state: &[u8]) -> Vec<Update> {
        if self.delivery == Delivery::Diffs && self.edits & !edits != 0 {
            let state = StateVector::decode_v1(state).expect("it was encoded by a replica");
            let bytes = self.document.doc.transact().encode_diff_v1(&state);
            return vec![Update { edits: self.edits, after: edits, bytes }];
        }
        self.updates.iter().filter(|update| update.edits & !edits != 0).cloned().collect()
    }
}

impl Machine for Editor {
    type Message = Message;
    type Request = u64;
    type Response = ();
    type Timer = ();
    type Record = Update;

    fn restore(&mut self, update: Update) {
        self.edits |= update.edits;
        self.updates.push(update);
    }

    fn state(&self) -> &'static str {
        "Editing"
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        if let Input::Start = input {
            // Each process has another client id, as the crate demands.
            self.document = Document::new(env.rng().below(1 << 32));
            self.updates.iter().for_each(|update| self.document.apply(&update.bytes));
            self.numbers = self.document.numbers();
        }
        match input {
            Input::Start | Input::Timer(()) => {
                let state = self.document.doc.transact().state_vector().encode_v1();
                env.send(NodeId((env.node().0 + 1) % NODES), Message::State(self.edits, state));
                env.set_timer((), Duration::from_millis(300));
            }
            Input::Request { id, request: number } => {
                let edits = 1 << (env.node().0 * NUMBERS + number as u32);
                if self.has(edits) {
                    return env.respond(id, ());
                }
                let bytes = self.document.edit(number);
                let update = Update { edits, after: self.edits, bytes };
                self.store(update.clone(), env);
                env.respond(id, ());
                for step in 1..NODES {
                    let node = NodeId((env.node().0 + step) % NODES);
                    env.send(node, Message::Update(update.clone()));
                }
            }
            Input::Message { from, message: Message::State(edits, state) } => {
                for update in self.missing(edits, &state) {
                    env.send(from, Message::Update(update));
                }
            }
            Input::Message { message: Message::Update(update), .. } => {
                let is_due = self.has(update.after)
                    || match self.delivery {
                        Delivery::AnyOrder => true,
                        Delivery::Causal => deletes((update.edits.ilog2() % NUMBERS).into()),
                        Delivery::Diffs => false,
                    };
                if is_due && !self.has(update.edits) {
                    self.document.apply(&update.bytes);
                    self.store(update, env);
                }
            }
        }
    }
}

impl Replica for Editor {
    fn version(&self) -> u64 {
        digest(self.edits)
    }

    /// Documents may differ while an update waits for an earlier one.
    fn value(&self) -> u64 {
        let is_complete = self.updates.iter().all(|update| self.has(update.after));
        if is_complete { self.document.value() } else { 0 }
    }

    fn contains(&self, number: u64) -> bool {
        deletes(number) || self.numbers.contains(&number)
    }

    fn add(number: u64) -> u64 {
        number
    }

    fn added(request: &u64) -> Option<u64> {
        Some(*request)
    }
}
