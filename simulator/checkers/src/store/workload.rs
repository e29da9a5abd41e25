//! The requests of a store, and their linearizability.

use std::collections::BTreeSet;

use stormglass_history::Bounds;
use stormglass_history::models::map::{Map, MapOperation, MapResult};
use stormglass_machine::Rng;
use stormglass_simulator::Verdict;
use stormglass_simulator::internal::Judged;

use super::Operation;
use crate::internal::{Answer, Definition, Draw, Request};

/// Number of the keys of machines and functions, and of those that each client reads at the end.
pub(super) const KEYS: u64 = 2;

/// The definition of a linearizable [`Store`](super::Store).
#[derive(Clone, Copy, Debug)]
pub struct OfStore {
    pub(crate) keys: u64,
    pub(crate) deletes: bool,
    /// Clients compare and set.
    pub(crate) compares: bool,
}

impl Default for OfStore {
    fn default() -> Self {
        OfStore { keys: KEYS, deletes: false, compares: false }
    }
}

impl Definition for OfStore {
    fn keys(&self) -> u64 {
        self.keys
    }

    fn draw(&self, draw: &Draw<'_>, rng: &mut Rng) -> Request {
        let key = draw.keys.draw(draw.number, rng);
        if self.deletes && rng.per_million(125_000) {
            return Request::Delete { key };
        }
        if self.compares
            && rng.per_million(300_000)
            && let Some(from) = expected(key, draw.earlier, rng)
        {
            return Request::CompareAndSet { key, from, to: draw.number };
        }
        read_or_write(key, draw.number, rng).request()
    }

    fn verdict(&self, run: &Judged<'_, Request, Answer>) -> Verdict {
        linearizable(
            run,
            |it| Some(it.clone()),
            |request, answer| match (request, answer) {
                (Request::CompareAndSet { .. }, _) => MapResult::Set(*answer == Answer::Done),
                (_, Answer::Value(value)) => MapResult::Value(value.map(i128::from)),
                _ => MapResult::Done,
            },
        )
    }

    fn reads(&self) -> Vec<Request> {
        (0..KEYS.min(self.keys)).map(|key| Request::Read { key }).collect()
    }

    fn further_reads(&self, requests: &[&Request]) -> Vec<Request> {
        let keys = BTreeSet::from_iter(requests.iter().filter_map(|it| Some(written(it)?.0)));
        keys.range(KEYS..).map(|&key| Request::Read { key }).collect()
    }

    fn changes(&self, number: &mut dyn FnMut() -> u64) -> Vec<Request> {
        let value = number();
        let [key, other] = [value, value + 1].map(|it| it % KEYS.min(self.keys));
        let all = [
            self.deletes.then_some(Request::Delete { key: other }),
            Some(Request::Write { key, value }),
            self.compares.then(|| Request::CompareAndSet { key, from: value, to: number() }),
        ];
        all.into_iter().flatten().collect()
    }

    /// A change keeps its key, since the success of another key would hide that this one stays locked.
    fn retry(&self, request: &Request, _: usize, _: &[Answer], value: u64) -> Request {
        match *request {
            Request::Write { key, .. } => Request::Write { key, value },
            Request::CompareAndSet { key, .. } => {
                Request::CompareAndSet { key, from: value, to: value }
            }
            _ => request.clone(),
        }
    }
}

pub(super) fn read_or_write(key: u64, value: u64, rng: &mut Rng) -> Operation {
    if rng.below(2) == 0 { Operation::Read { key } } else { Operation::Write { key, value } }
}

impl Operation {
    pub(super) fn request(self) -> Request {
        match self {
            Operation::Read { key } => Request::Read { key },
            Operation::Write { key, value } => Request::Write { key, value },
        }
    }
}

/// The key and the value that a request may set.
fn written(request: &Request) -> Option<(u64, u64)> {
    match *request {
        Request::Write { key, value } | Request::CompareAndSet { key, to: value, .. } => {
            Some((key, value))
        }
        _ => None,
    }
}

/// Draws the value that a compare-and-set expects: the latest one, or the one before it, so that two requests compete.
fn expected(key: u64, earlier: &[Request], rng: &mut Rng) -> Option<u64> {
    let values = earlier.iter().rev().filter_map(written).filter(|(its, _)| *its == key);
    values.take(if rng.below(3) == 0 { 2 } else { 1 }).last().map(|(_, value)| value)
}

pub(super) fn linearizable<Q, A>(
    run: &Judged<'_, Q, A>,
    request: impl Fn(&Q) -> Option<Request>,
    result: impl Fn(&Q, &A) -> MapResult<i128>,
) -> Verdict {
    let operation = |it: &Q| match request(it)? {
        Request::Read { key } => Some(MapOperation::Get(key)),
        Request::Write { key, value } => Some(MapOperation::Put(key, value.into())),
        Request::Delete { key } => Some(MapOperation::Delete(key)),
        Request::CompareAndSet { key, from, to } => {
            Some(MapOperation::CompareAndSet(key, Some(from.into()), to.into()))
        }
        _ => None,
    };
    run.linearizable(&Map::new(), Bounds::default(), operation, result)
}
