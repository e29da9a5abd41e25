//! Monitors: algorithms that decide linearizability for one kind of object without a search.
//!
//! If no value is added twice, each result names the call that caused it. That leaves so few
//! choices that a greedy algorithm finds an order if there is one. Each monitor builds its best
//! order, and then checks it against real time.

pub(crate) mod list;
pub(crate) mod queue;
pub(crate) mod register;
pub(crate) mod set;

use std::hash::Hash;

use foldhash::fast::FixedState;
use hashbrown::HashMap;

/// A call that may have taken effect, as the input of [`Model::monitor`](crate::Model::monitor).
#[derive(Debug)]
#[non_exhaustive]
pub struct Span<'a, O, R> {
    /// The invoked operation.
    pub operation: &'a O,
    /// The result, or `None` if the outcome is unknown.
    pub result: Option<&'a R>,
    /// Event number of the invocation.
    pub invoked: u32,
    /// Event number of the completion, or `u32::MAX` if the outcome is unknown.
    pub completed: u32,
}

impl<'a, O, R> Span<'a, O, R> {
    /// The same call with another operation, for a model that wraps another one.
    pub fn with_operation<P>(&self, operation: &'a P) -> Span<'a, P, R> {
        Span { operation, result: self.result, invoked: self.invoked, completed: self.completed }
    }
}

/// The answer of [`Model::monitor`](crate::Model::monitor).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Monitored {
    /// The calls are linearizable in this order of their indices. It contains all completed calls.
    Linearizable(Vec<usize>),
    /// The calls are not linearizable.
    NotLinearizable,
    /// The monitor cannot decide these calls. The checker searches for an order.
    Undecided,
}

/// The index of the call that adds each value. The table is never iterated.
type Sources<T> = HashMap<T, usize, FixedState>;

/// Collects values with the indices of their calls. `None` if a value occurs twice.
fn unique_sources<T: Eq + Hash>(values: impl Iterator<Item = (T, usize)>) -> Option<Sources<T>> {
    let mut sources = Sources::default();
    for (value, call) in values {
        if sources.insert(value, call).is_some() {
            return None;
        }
    }
    Some(sources)
}

/// Calls with the instants at which they take effect. An instant is just after the event with its
/// number, and never before the invocation of its call.
#[derive(Default)]
struct Schedule {
    /// Instants and indices of calls. Calls of the same instant take effect in this order.
    entries: Vec<(u32, usize)>,
}

impl Schedule {
    /// Gives each call the earliest instant that this order allows.
    fn earliest<O, R>(calls: &[Span<'_, O, R>], order: impl IntoIterator<Item = usize>) -> Self {
        let mut instant = 0;
        let entries = order.into_iter().map(|call| {
            instant = calls[call].invoked.max(instant);
            (instant, call)
        });
        Schedule { entries: entries.collect() }
    }

    /// The order of the instants, unless a call takes effect after its completion.
    fn answer<O, R>(self, calls: &[Span<'_, O, R>]) -> Monitored {
        match self.entries.iter().all(|&(instant, call)| instant <= calls[call].completed) {
            true => Monitored::Linearizable(self.into_order()),
            false => Monitored::NotLinearizable,
        }
    }

    fn into_order(mut self) -> Vec<usize> {
        self.entries.sort_by_key(|(instant, _)| *instant);
        self.entries.into_iter().map(|(_, call)| call).collect()
    }
}
