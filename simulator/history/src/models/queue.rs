//! A first-in, first-out queue.

use std::collections::VecDeque;
use std::fmt::Debug;
use std::hash::Hash;

use serde::{Deserialize, Serialize};

use super::observed::Observed;
use super::value::{self, Value};
use crate::call::Call;
use crate::form::edn::Edn;
use crate::form::jepsen::{Misread, Notation, Reply};
use crate::monitor::{self, Monitored, Span};
use crate::object::Object;
use crate::sort::order_by;

/// An unbounded queue, initially empty.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Queue<V = i64> {
    of: std::marker::PhantomData<V>,
}

impl<V> Queue<V> {
    /// An empty queue.
    pub fn new() -> Self {
        Queue { of: std::marker::PhantomData }
    }
}

/// An operation of a [`Queue`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum QueueOperation<V = i64> {
    /// Adds a value at the end.
    Enqueue(V),
    /// Removes and returns the first value.
    Dequeue,
}

/// A result of a [`QueueOperation`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum QueueResult<V = i64> {
    /// The result of an enqueue.
    Enqueued,
    /// The result of a dequeue: `None` if the queue was empty.
    Item(Option<V>),
}

use QueueOperation::{Dequeue, Enqueue};
use QueueResult::{Enqueued, Item};

impl<V: Clone + Ord + Hash + Debug> Object for Queue<V> {
    type Operation = QueueOperation<V>;
    type Result = QueueResult<V>;
    type State = VecDeque<V>;
    type Key = ();

    fn name(&self) -> &str {
        "queue"
    }

    fn key(&self, _: &Self::Operation) {}

    fn initial(&self, _: &()) -> VecDeque<V> {
        VecDeque::new()
    }

    fn apply(
        &self,
        state: &VecDeque<V>,
        operation: &Self::Operation,
    ) -> (VecDeque<V>, Self::Result) {
        // A push onto a clone would double its capacity.
        let mut after = VecDeque::with_capacity(state.len() + 1);
        after.extend(state.iter().cloned());
        let result = self.apply_in_place(&mut after, operation);
        (after, result)
    }

    fn apply_in_place(&self, state: &mut VecDeque<V>, operation: &Self::Operation) -> Self::Result {
        match operation {
            Enqueue(value) => {
                state.push_back(value.clone());
                Enqueued
            }
            Dequeue => Item(state.pop_front()),
        }
    }

    fn reads_only(&self, operation: &Self::Operation, result: Option<&Self::Result>) -> bool {
        matches!((operation, result), (Dequeue, Some(Item(None))))
    }

    fn guess_instants(
        &self,
        calls: &[&Call<Self::Operation, Self::Result>],
        guesses: &mut [Option<u64>],
    ) {
        let dequeued: Vec<_> = calls
            .iter()
            .zip(guesses.iter())
            .filter_map(|(call, guess)| match call.result() {
                Some(Item(Some(value))) => Some((*guess, value)),
                _ => None,
            })
            .collect();
        // Calls with a result have a guess.
        let order = order_by(dequeued.iter().map(|(guess, _)| guess.unwrap_or(0)));
        let observed = Observed::new(order.into_iter().map(|position| dequeued[position].1));
        observed.guess(calls, guesses, |operation| match operation {
            Enqueue(value) => Some(value),
            Dequeue => None,
        });
    }

    fn monitor(&self, _: &(), calls: &[Span<'_, Self::Operation, Self::Result>]) -> Monitored {
        monitor::queue::monitor(calls)
    }

    fn describe_operation(&self, operation: &Self::Operation) -> String {
        match operation {
            Enqueue(value) => format!("enqueue {value:?}"),
            Dequeue => "dequeue".to_owned(),
        }
    }

    fn describe_result(&self, result: &Self::Result) -> Option<String> {
        match result {
            Enqueued => None,
            Item(None) => Some("empty".to_owned()),
            Item(Some(item)) => Some(format!("{item:?}")),
        }
    }

    fn describe_state(&self, state: &VecDeque<V>) -> String {
        format!("[{}]", value::describe_many(state.iter()))
    }

    fn heap_bytes(&self, state: &VecDeque<V>) -> usize {
        state.len() * size_of::<V>()
    }
}

impl<V: Value> Notation for Queue<V> {
    fn write_operation(&self, operation: &Self::Operation) -> (&'static str, Edn) {
        match operation {
            Enqueue(value) => ("enqueue", value.to_edn()),
            Dequeue => ("dequeue", Edn::Nil),
        }
    }

    fn operation_names(&self) -> &[&'static str] {
        &["enqueue", "dequeue"]
    }

    fn read_operation(&self, name: &str, value: &Edn) -> Result<Self::Operation, Misread> {
        match name {
            "enqueue" => V::from_edn(value).map(Enqueue).ok_or(Misread::Value("a value")),
            "dequeue" => Ok(Dequeue),
            _ => Err(Misread::Name),
        }
    }

    fn write_result(&self, operation: &Self::Operation, result: &Self::Result) -> Reply {
        match result {
            Enqueued => Reply::Ok(self.write_operation(operation).1),
            Item(Some(value)) => Reply::Ok(value.to_edn()),
            Item(None) => Reply::Refused(Edn::Keyword("empty".to_owned())),
        }
    }

    fn read_result(
        &self,
        operation: &Self::Operation,
        reply: &Reply,
    ) -> Result<Self::Result, Misread> {
        match (operation, reply) {
            (Enqueue(_), Reply::Ok(_)) => Ok(Enqueued),
            (Enqueue(_), Reply::Refused(_)) => {
                Err(Misread::Value("a result: an enqueue is never refused"))
            }
            (Dequeue, Reply::Ok(value)) => value::optional_from_edn(value).map(Item),
            (Dequeue, Reply::Refused(Edn::Keyword(word))) if word == "empty" => Ok(Item(None)),
            (Dequeue, Reply::Refused(_)) => Err(Misread::Value(":empty")),
        }
    }
}
