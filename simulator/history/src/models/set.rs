//! A set that only grows, and is read as a whole.

use std::collections::BTreeSet;
use std::fmt::Debug;
use std::hash::Hash;
use std::marker::PhantomData;

use serde::{Deserialize, Serialize};

use super::value::{self, Value};
use crate::form::edn::Edn;
use crate::form::jepsen::{Misread, Notation, Reply};
use crate::monitor::{self, Monitored, Span};
use crate::object::Object;

/// A set, initially empty.
///
/// Each read must be linearizable. The checkers `set` and `set-full` of Jepsen ask for less: by
/// default they allow stale reads.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Set<V = i64> {
    of: PhantomData<V>,
}

impl<V> Set<V> {
    /// An empty set.
    pub fn new() -> Self {
        Set { of: PhantomData }
    }
}

/// An operation of a [`Set`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum SetOperation<V = i64> {
    /// Adds a value, unless the set has it.
    Add(V),
    /// Returns all values.
    Read,
}

/// A result of a [`SetOperation`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", bound(deserialize = "V: Ord + Deserialize<'de>"))]
#[non_exhaustive]
pub enum SetResult<V = i64> {
    /// The result of an add.
    Added,
    /// The result of a read.
    Items(BTreeSet<V>),
}

use SetOperation::{Add, Read};
use SetResult::{Added, Items};

impl<V: Clone + Ord + Hash + Debug> Object for Set<V> {
    type Operation = SetOperation<V>;
    type Result = SetResult<V>;
    type State = BTreeSet<V>;
    type Key = ();

    fn name(&self) -> &str {
        "set"
    }

    fn key(&self, _: &Self::Operation) {}

    fn initial(&self, _: &()) -> BTreeSet<V> {
        BTreeSet::new()
    }

    fn apply(
        &self,
        state: &Self::State,
        operation: &Self::Operation,
    ) -> (Self::State, Self::Result) {
        let mut state = state.clone();
        let result = self.apply_in_place(&mut state, operation);
        (state, result)
    }

    fn apply_in_place(&self, state: &mut BTreeSet<V>, operation: &Self::Operation) -> Self::Result {
        match operation {
            Add(value) => {
                state.insert(value.clone());
                Added
            }
            Read => Items(state.clone()),
        }
    }

    fn reads_only(&self, operation: &Self::Operation, _: Option<&Self::Result>) -> bool {
        matches!(operation, Read)
    }

    fn monitor(&self, _: &(), calls: &[Span<'_, Self::Operation, Self::Result>]) -> Monitored {
        monitor::set::monitor(calls)
    }

    fn describe_operation(&self, operation: &Self::Operation) -> String {
        match operation {
            Add(value) => format!("add {value:?}"),
            Read => "read".to_owned(),
        }
    }

    fn describe_result(&self, result: &Self::Result) -> Option<String> {
        match result {
            Added => None,
            Items(items) => Some(self.describe_state(items)),
        }
    }

    fn describe_difference(&self, found: &Self::Result, expected: &Self::Result) -> Option<String> {
        let (Items(found), Items(expected)) = (found, expected) else { return None };
        let missing = value::describe_many(expected.difference(found));
        let extra = value::describe_many(found.difference(expected));
        Some(match (missing.is_empty(), extra.is_empty()) {
            (_, true) => format!("lacks {missing}"),
            (true, false) => format!("would not have {extra}"),
            (false, false) => format!("lacks {missing}, and would not have {extra}"),
        })
    }

    fn describe_state(&self, state: &BTreeSet<V>) -> String {
        format!("{{{}}}", value::describe_many(state.iter()))
    }

    fn heap_bytes(&self, state: &BTreeSet<V>) -> usize {
        // The nodes of a B-tree are at least half full.
        2 * state.len() * size_of::<V>()
    }
}

impl<V: Value> Notation for Set<V> {
    fn write_operation(&self, operation: &Self::Operation) -> (&'static str, Edn) {
        match operation {
            Add(value) => ("add", value.to_edn()),
            Read => ("read", Edn::Nil),
        }
    }

    fn operation_names(&self) -> &[&'static str] {
        &["add", "read"]
    }

    fn read_operation(&self, name: &str, value: &Edn) -> Result<Self::Operation, Misread> {
        match name {
            "add" => V::from_edn(value).map(Add).ok_or(Misread::Value("a value")),
            "read" => Ok(Read),
            _ => Err(Misread::Name),
        }
    }

    fn write_result(&self, operation: &Self::Operation, result: &Self::Result) -> Reply {
        match result {
            Added => Reply::Ok(self.write_operation(operation).1),
            Items(items) => Reply::Ok(Edn::Set(items.iter().map(V::to_edn).collect())),
        }
    }

    fn read_result(
        &self,
        operation: &Self::Operation,
        reply: &Reply,
    ) -> Result<Self::Result, Misread> {
        const VALUES: Misread = Misread::Value("a set or vector of values");
        match (operation, reply) {
            (Add(_), Reply::Ok(_)) => Ok(Added),
            (Read, Reply::Ok(Edn::Set(values) | Edn::Vector(values) | Edn::List(values))) => {
                let items: Option<BTreeSet<V>> = values.iter().map(V::from_edn).collect();
                match items.ok_or(VALUES)? {
                    items if items.len() == values.len() => Ok(Items(items)),
                    _ => Err(Misread::Value("a set: it has a value twice")),
                }
            }
            (Read, Reply::Ok(Edn::Nil)) => Ok(Items(BTreeSet::new())),
            (Read, Reply::Ok(_)) => Err(VALUES),
            (_, Reply::Refused(_)) => Err(Misread::Value("a result: nothing is ever refused")),
        }
    }
}
