//! Judges the history of the clients by the checker of their workload.

use stormglass_checkers::{Bank, Identifiers, Store, Stream, Transactions, isolated};
use stormglass_history::Bounds;
use stormglass_history::models::counter::{Counter, CounterOperation, CounterResult};
use stormglass_history::models::map::{Map, MapOperation, MapResult};
use stormglass_history::models::set::{Set, SetOperation, SetResult};
use stormglass_machine::Machine;
use stormglass_simulator::{Scenario, Verdict, World};

use crate::requests::{Answer, Request, Text};
use crate::workload::Workload;

impl Workload {
    /// The name of its checker's property, if it has a checker.
    pub(crate) fn property(&self) -> Option<&'static str> {
        match self {
            Workload::Store
            | Workload::Counter
            | Workload::Set
            | Workload::Bank
            | Workload::Stream => Some(Store::CONSISTENT),
            Workload::Identifiers => Some(Identifiers::UNIQUE),
            Workload::Transactions(..) => Some(Transactions::ISOLATED),
            Workload::Listed(_) => None,
        }
    }

    /// Judges the history at the end of a run. Requests of other workloads are left out.
    pub(crate) fn verdict<S>(&self, world: &World<'_, S>) -> Verdict
    where
        S: Scenario<Machine: Machine<Request = Request, Response = Answer>>,
    {
        let bounds = Bounds::default();
        match self {
            Workload::Store => world.linearizable(&Map::new(), bounds, of_store, from_store),
            Workload::Counter => world.linearizable(&Counter, bounds, of_counter, from_counter),
            Workload::Set => world.linearizable(&Set::new(), bounds, of_set, from_set),
            Workload::Identifiers => Identifiers::verdict(world.history(), identifier),
            Workload::Bank => Bank::verdict(world.history(), balances),
            Workload::Stream => Stream::verdict(world.history(), watched, events),
            Workload::Transactions(level, _) => isolated(
                world,
                *level,
                |request| match request {
                    Request::Transaction { steps } => Some(steps.clone()),
                    _ => None,
                },
                |_, answer| committed(answer),
            ),
            Workload::Listed(_) => Ok(()),
        }
    }
}

fn of_store(request: &Request) -> Option<MapOperation<u64, i128>> {
    match *request {
        Request::Read { key } => Some(MapOperation::Get(key)),
        Request::Write { key, value } => Some(MapOperation::Put(key, value.into())),
        _ => None,
    }
}

fn from_store(_: &Request, answer: &Answer) -> MapResult<i128> {
    match answer {
        Answer::Value(value) => MapResult::Value(value.map(i128::from)),
        _ => MapResult::Done,
    }
}

fn of_counter(request: &Request) -> Option<CounterOperation> {
    match *request {
        Request::Add { delta } => Some(CounterOperation::Add(delta.into())),
        Request::ReadCounter => Some(CounterOperation::Read),
        _ => None,
    }
}

fn from_counter(_: &Request, answer: &Answer) -> CounterResult {
    match answer {
        Answer::Count(count) => CounterResult::Value(*count),
        _ => CounterResult::Added,
    }
}

fn of_set(request: &Request) -> Option<SetOperation<u64>> {
    match *request {
        Request::Insert { element } => Some(SetOperation::Add(element)),
        Request::ReadSet => Some(SetOperation::Read),
        _ => None,
    }
}

fn from_set(_: &Request, answer: &Answer) -> SetResult<u64> {
    match answer {
        Answer::Elements(elements) => SetResult::Items(elements.iter().copied().collect()),
        _ => SetResult::Added,
    }
}

fn identifier(answer: &Answer) -> Option<String> {
    if let Answer::Identifier(Text(identifier)) = answer { Some(identifier.clone()) } else { None }
}

fn balances(_: &Request, answer: &Answer) -> Option<Vec<i64>> {
    if let Answer::Balances(balances) = answer { Some(balances.clone()) } else { None }
}

fn watched(request: &Request) -> Option<u64> {
    if let Request::Watch { from } = request { Some(*from) } else { None }
}

pub(crate) fn committed(answer: &Answer) -> Vec<Vec<u64>> {
    if let Answer::Committed(reads) = answer { reads.clone() } else { Vec::new() }
}

pub(crate) fn events(answer: &Answer) -> Vec<(u64, u64)> {
    if let Answer::Events(events) = answer { events.clone() } else { Vec::new() }
}
