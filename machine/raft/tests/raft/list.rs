//! A replicated list, which reveals commands that are repeated, reordered or missing. Its snapshots
//! start with the newest element, so that the beginning of one never fits the end of another.

use std::fmt::Debug;
use std::marker::PhantomData;

use stormglass_raft::{CorruptSnapshot, Observer, StateMachine};

/// A list to which commands append. The response is its length, after the command or at the time of
/// the query, and its last element.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Observed<O> {
    pub elements: Vec<u64>,
    observer: PhantomData<O>,
}

/// The list without an observer.
pub type List = Observed<()>;

impl<O: Observer<u64> + Default + Clone + Debug> StateMachine for Observed<O> {
    type Command = u64;
    type Query = ();
    type Response = (u64, Option<u64>);
    type Observer = O;

    fn apply(&mut self, command: &u64) -> Self::Response {
        self.elements.push(*command);
        self.query(&())
    }

    fn query(&self, _query: &()) -> Self::Response {
        (self.elements.len() as u64, self.elements.last().copied())
    }

    fn snapshot(&self) -> Vec<u8> {
        self.elements.iter().rev().flat_map(|element| element.to_le_bytes()).collect()
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), CorruptSnapshot> {
        let (elements, rest) = snapshot.as_chunks();
        if !rest.is_empty() {
            return Err(CorruptSnapshot);
        }
        self.elements = elements.iter().rev().map(|bytes| u64::from_le_bytes(*bytes)).collect();
        Ok(())
    }
}
