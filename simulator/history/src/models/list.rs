//! An append-only list that is read as a whole.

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

/// A list, initially empty.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct List<V = i64> {
    of: std::marker::PhantomData<V>,
}

impl<V> List<V> {
    /// An empty list.
    pub fn new() -> Self {
        List { of: std::marker::PhantomData }
    }
}

/// An operation of a [`List`].
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ListOperation<V = i64> {
    /// Adds a value at the end.
    Append(V),
    /// Returns all values.
    Read,
}

/// A result of a [`ListOperation`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ListResult<V = i64> {
    /// The result of an append.
    Appended,
    /// The result of a read.
    Items(Vec<V>),
}

use ListOperation::{Append, Read};
use ListResult::{Appended, Items};

impl<V: Clone + Ord + Hash + Debug> Object for List<V> {
    type Operation = ListOperation<V>;
    type Result = ListResult<V>;
    type State = Vec<V>;
    type Key = ();

    fn name(&self) -> &str {
        "list"
    }

    fn key(&self, _: &Self::Operation) {}

    fn initial(&self, _: &()) -> Vec<V> {
        Vec::new()
    }

    fn apply(&self, state: &Vec<V>, operation: &Self::Operation) -> (Vec<V>, Self::Result) {
        let mut after = Vec::with_capacity(state.len() + 1);
        after.extend_from_slice(state);
        let result = self.apply_in_place(&mut after, operation);
        (after, result)
    }

    fn apply_in_place(&self, state: &mut Vec<V>, operation: &Self::Operation) -> Self::Result {
        match operation {
            Append(value) => {
                state.push(value.clone());
                Appended
            }
            Read => Items(state.clone()),
        }
    }

    fn reads_only(&self, operation: &Self::Operation, _: Option<&Self::Result>) -> bool {
        matches!(operation, Read)
    }

    fn guess_instants(
        &self,
        calls: &[&Call<Self::Operation, Self::Result>],
        guesses: &mut [Option<u64>],
    ) {
        let reads = calls.iter().filter_map(|call| match call.result() {
            Some(Items(items)) => Some(items),
            _ => None,
        });
        let longest = reads.max_by_key(|items| items.len());
        let observed = Observed::new(longest.into_iter().flatten());
        observed.guess(calls, guesses, |operation| match operation {
            Append(value) => Some(value),
            Read => None,
        });
    }

    fn monitor(&self, _: &(), calls: &[Span<'_, Self::Operation, Self::Result>]) -> Monitored {
        monitor::list::monitor(calls)
    }

    fn describe_operation(&self, operation: &Self::Operation) -> String {
        match operation {
            Append(value) => format!("append {value:?}"),
            Read => "read".to_owned(),
        }
    }

    fn describe_result(&self, result: &Self::Result) -> Option<String> {
        match result {
            Appended => None,
            Items(items) => Some(self.describe_state(items)),
        }
    }

    fn describe_difference(&self, found: &Self::Result, expected: &Self::Result) -> Option<String> {
        let (Items(found), Items(expected)) = (found, expected) else { return None };
        // Short lists are shown whole.
        if expected.len() <= value::MAX_DESCRIBED {
            return None;
        }
        let equal = found.iter().zip(expected).take_while(|(one, other)| one == other).count();
        let at =
            |items: &[V]| items.get(equal).map_or("no value".to_owned(), |it| format!("{it:?}"));
        Some(format!("has {} at index {equal}, and would have {}", at(found), at(expected)))
    }

    fn describe_state(&self, state: &Vec<V>) -> String {
        format!("[{}]", value::describe_many(state.iter()))
    }

    fn heap_bytes(&self, state: &Vec<V>) -> usize {
        size_of_val(state.as_slice())
    }
}

impl<V: Value> Notation for List<V> {
    fn write_operation(&self, operation: &Self::Operation) -> (&'static str, Edn) {
        match operation {
            Append(value) => ("append", value.to_edn()),
            Read => ("read", Edn::Nil),
        }
    }

    fn operation_names(&self) -> &[&'static str] {
        &["append", "read"]
    }

    fn read_operation(&self, name: &str, value: &Edn) -> Result<Self::Operation, Misread> {
        match name {
            "append" => V::from_edn(value).map(Append).ok_or(Misread::Value("a value")),
            "read" => Ok(Read),
            _ => Err(Misread::Name),
        }
    }

    fn write_result(&self, operation: &Self::Operation, result: &Self::Result) -> Reply {
        match result {
            Appended => Reply::Ok(self.write_operation(operation).1),
            Items(items) => Reply::Ok(Edn::Vector(items.iter().map(V::to_edn).collect())),
        }
    }

    fn read_result(
        &self,
        operation: &Self::Operation,
        reply: &Reply,
    ) -> Result<Self::Result, Misread> {
        match (operation, reply) {
            (Append(_), Reply::Ok(_)) => Ok(Appended),
            (Read, Reply::Ok(Edn::Nil)) => Ok(Items(Vec::new())),
            (Read, Reply::Ok(read)) => {
                let items = read.items().and_then(|items| items.iter().map(V::from_edn).collect());
                items.map(Items).ok_or(Misread::Value("a vector of values"))
            }
            (_, Reply::Refused(_)) => Err(Misread::Value("a result: nothing is ever refused")),
        }
    }
}
