//! The key-value store of the scenarios, as a state machine of the released raft.

use std::fmt::Debug;
use std::hash::Hash;
use std::marker::PhantomData;

use released_raft::{CorruptSnapshot, StateMachine};
use serde::{Deserialize, Serialize};
use stormglass_raft::StateMachine as _;
use stormglass_raft_scenarios::{Answer, Command, Query, Store};

/// A format of answers, which responses and snapshots contain.
pub trait Format: From<Answer> + Clone + Hash + Debug + 'static {}

impl Format for Answer {}

/// A planted incompatibility: the answer has moved into a field.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Moved {
    answer: Answer,
}

impl Format for Moved {}

impl From<Answer> for Moved {
    fn from(answer: Answer) -> Self {
        Moved { answer }
    }
}

pub struct ReleasedStore<F = Answer>(Store, PhantomData<F>);

impl<F> Default for ReleasedStore<F> {
    fn default() -> Self {
        ReleasedStore(Store::default(), PhantomData)
    }
}

impl<F: Format> StateMachine for ReleasedStore<F> {
    type Command = Command;
    type Query = Query;
    type Response = F;
    type Observer = ();

    fn command_bytes(command: &Command) -> usize {
        Store::command_bytes(command)
    }

    fn apply(&mut self, command: &Command) -> F {
        self.0.apply(command).into()
    }

    fn query(&self, query: &Query) -> F {
        self.0.query(query).into()
    }

    fn snapshot(&self) -> Vec<u8> {
        self.0.snapshot()
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), CorruptSnapshot> {
        self.0.restore(snapshot).map_err(|_| CorruptSnapshot)
    }
}
