//! Random operations. Their arguments come from small ranges, so that the calls interact.

use stormglass_history::Object;
use stormglass_history::models::counter::{Counter, CounterOperation};
use stormglass_history::models::list::{List, ListOperation};
use stormglass_history::models::lock::{Lock, LockOperation};
use stormglass_history::models::map::{Map, MapOperation};
use stormglass_history::models::queue::{Queue, QueueOperation};
use stormglass_history::models::register::{Register, RegisterOperation};
use stormglass_history::models::set::{Set, SetOperation};

use super::rng::TestRng;

pub trait Draw: Object {
    fn draw(&self, rng: &mut TestRng) -> Self::Operation;
}

impl Draw for Register {
    fn draw(&self, rng: &mut TestRng) -> RegisterOperation {
        let mut value = || rng.below(3) as i64;
        let (first, second) = (value(), value());
        match rng.below(5) {
            0 | 1 => RegisterOperation::Read,
            2 | 3 => RegisterOperation::Write(first),
            _ => RegisterOperation::CompareAndSet(first, second),
        }
    }
}

impl Draw for Map {
    fn draw(&self, rng: &mut TestRng) -> MapOperation {
        let mut value = || rng.below(4) as i64;
        let (key, first, second) = (value() / 3, value(), value());
        match rng.below(6) {
            0 | 1 => MapOperation::Get(key),
            2 | 3 => MapOperation::Put(key, first),
            4 => MapOperation::Delete(key),
            _ => {
                let from = (rng.below(3) > 0).then_some(first);
                MapOperation::CompareAndSet(key, from, second)
            }
        }
    }
}

impl Draw for List {
    fn draw(&self, rng: &mut TestRng) -> ListOperation {
        match rng.below(2) {
            0 => ListOperation::Append(rng.below(3) as i64),
            _ => ListOperation::Read,
        }
    }
}

impl Draw for Counter {
    fn draw(&self, rng: &mut TestRng) -> CounterOperation {
        match rng.below(2) {
            0 => CounterOperation::Add(rng.below(4) as i64 - 1),
            _ => CounterOperation::Read,
        }
    }
}

impl Draw for Queue {
    fn draw(&self, rng: &mut TestRng) -> QueueOperation {
        match rng.below(2) {
            0 => QueueOperation::Enqueue(rng.below(3) as i64),
            _ => QueueOperation::Dequeue,
        }
    }
}

impl Draw for Lock {
    fn draw(&self, rng: &mut TestRng) -> LockOperation {
        let owner = rng.below(3) as u64;
        match rng.below(2) {
            0 => LockOperation::Acquire(owner),
            _ => LockOperation::Release(owner),
        }
    }
}

impl Draw for Set {
    fn draw(&self, rng: &mut TestRng) -> SetOperation {
        match rng.below(2) {
            0 => SetOperation::Add(rng.below(3) as i64),
            _ => SetOperation::Read,
        }
    }
}
