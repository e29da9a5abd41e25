//! Judges the history of the clients by the checker of their workload.

use std::collections::BTreeMap;

use stormglass_checkers::{Identifiers, Store, Transactions, isolated};
use stormglass_history::models::counter::{Counter, CounterOperation, CounterResult};
use stormglass_history::models::map::{Map, MapOperation, MapResult};
use stormglass_history::models::set::{Set, SetOperation, SetResult};
use stormglass_history::{Bounds, History};
use stormglass_machine::Machine;
use stormglass_simulator::{Scenario, Verdict, Violation, World};

use crate::requests::{Answer, Request, Text};
use crate::workload::Workload;

impl Workload {
    /// The name of its checker's property, if it has a checker.
    pub(crate) fn property(&self) -> Option<&'static str> {
        match self {
            Workload::Store | Workload::Counter | Workload::Set => Some(Store::CONSISTENT),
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
            Workload::Identifiers => unique(world.history()),
            Workload::Transactions(level, _) => isolated(
                world,
                *level,
                |request| match request {
                    Request::Transaction { steps } => Some(steps.clone()),
                    _ => None,
                },
                |_, answer| match answer {
                    Answer::Committed(reads) => reads.clone(),
                    _ => Vec::new(),
                },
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

fn unique(history: &History<Request, Answer>) -> Verdict {
    let mut owners = BTreeMap::new();
    for (id, call) in history.numbered() {
        let Some(Answer::Identifier(Text(identifier))) = call.result() else { continue };
        if let Some((other, owner)) = owners.insert(identifier, (id, call.client)) {
            let detail = format!("{} has got {identifier}, which {owner} had got too", call.client);
            return Err(Violation::new(detail).shown_by([id, other]));
        }
    }
    Ok(())
}
