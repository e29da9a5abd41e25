//! The requests that clients may send.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use serde_json::Value;
use stormglass_checkers::internal::Definition;
use stormglass_machine::Rng;

use crate::protocol::body;
use crate::requests::{Request, Text};

/// Stands for the number of a request in a listed one.
const NUMBER: &str = "{number}";

/// The requests of clients.
#[derive(Clone, Debug, Default)]
pub(crate) struct Workload {
    pub(crate) checker: Option<Arc<dyn Definition>>,
    /// The objects that the manifest lists. No checker judges them.
    pub(crate) listed: Vec<Value>,
}

impl Workload {
    /// An example of each of its requests, those of the checker first.
    pub(crate) fn examples(&self) -> impl Iterator<Item = Value> {
        let own = self.checker.iter().flat_map(|it| [it.reads(), it.changes(&mut || 0)].concat());
        own.filter_map(|it| body(&it)).chain(self.listed.iter().cloned())
    }

    /// Their types.
    pub(crate) fn types(&self) -> Vec<String> {
        let mut seen = BTreeSet::new();
        self.examples()
            .map(|it| type_of(&it).to_owned())
            .filter(|it| seen.insert(it.clone()))
            .collect()
    }
}

pub(crate) fn type_of(body: &Value) -> &str {
    body["type"].as_str().unwrap_or_default()
}

pub(crate) fn numbered(listed: &Value, number: u32) -> Request {
    let mut request = listed.clone();
    fill_in(&mut request, number);
    Request::Listed(Text(request.to_string()))
}

/// Puts the number of a request into its strings. One that is only the placeholder becomes a number.
pub fn fill_in(value: &mut Value, number: u32) {
    match value {
        Value::String(text) if text == NUMBER => *value = number.into(),
        Value::String(text) => *text = text.replace(NUMBER, &number.to_string()),
        Value::Array(items) => items.iter_mut().for_each(|item| fill_in(item, number)),
        Value::Object(fields) => fields.values_mut().for_each(|field| fill_in(field, number)),
        _ => {}
    }
}

/// A time from 0 to `most`, in whole milliseconds.
pub(crate) fn time_within(most: Duration, rng: &mut Rng) -> Duration {
    Duration::from_millis(rng.below(most.as_millis() as u64 + 1))
}
