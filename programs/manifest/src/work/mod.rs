//! The checker of work that a system accepts first and does later, such as jobs, orders and messages.
//!
//! It is a `finally` check that knows the history. It runs before the last changes of the clients, which could wake a
//! stuck worker, and again after them, since a worker may have died with an empty queue.

pub(crate) mod checker;
mod jobs;
mod singles;

use std::time::Duration;

use serde_json::Value;
use stormglass_checkers::internal::Finding;

use crate::http::Endpoint;
use crate::json::{at, parse, plain};

pub(crate) const DONE: &str = "accepted work is done";
const ONCE: &str = "work is done once";
const REQUESTED: &str = "only requested work is done";
pub(crate) const READABLE: &str = "done work can be read";
pub(crate) const PROPERTIES: [&str; 4] = [DONE, ONCE, REQUESTED, READABLE];

/// The remedy for a source whose status is an error.
const STATUSES: &str = "if its body shows the work, list it in `checks.work.done.ok`";

/// The second check is planned so much later than the first, and the last changes between them.
pub(crate) const SECOND_CHECK: Duration = Duration::from_millis(10);

/// A table `[checks.work]`.
#[derive(Debug, Hash)]
pub(crate) struct Work {
    /// The types of the requests that ask for it.
    pub(crate) types: Vec<String>,
    /// The text that identifies the effect of a request, with placeholders for its fields and its answer.
    pub(crate) id: String,
    pub(crate) source: Source,
    /// The path of the ids in the source's JSON.
    pub(crate) value: String,
    /// The paths and values of an item that is done.
    pub(crate) conditions: Vec<(String, String)>,
    /// Any value that is not empty means that the work of an id is done.
    pub(crate) needs_only_existence: bool,
    pub(crate) is_exactly_once: bool,
    pub(crate) within: Duration,
}

/// The place where the checker reads the effects.
#[derive(Debug, Hash)]
pub(crate) enum Source {
    /// The output of the node's command lists all.
    Command,
    List(Endpoint),
    /// A request for each id.
    Each(Endpoint),
}

impl Work {
    pub(crate) fn name(&self) -> String {
        self.types.join(", ")
    }

    /// The values of the items in a source's JSON that are done, and true if they come from a list.
    fn select(&self, json: &Value) -> Result<(Vec<Value>, bool), String> {
        let missing = || format!("it has no `{}`; correct `done.value`", self.value);
        let (list, field) = self.value.split_once('*').unwrap_or((&self.value, ""));
        let items = at(json, list).ok_or_else(missing)?;
        let (mut values, mut is_list) = (Vec::new(), items.is_array());
        for item in items_of(&items) {
            let holds = |(path, wanted): &(String, String)| {
                // A single field has no fields of its own, so `where` means those of the objects around it.
                let ends = list.rmatch_indices('.').map(|(end, _)| end).chain([0]);
                let mut around = ends.filter(|_| !item.is_object()).map(|end| &list[..end]);
                let found = at(item, path).map(|it| plain(&it)).or_else(|| {
                    around.find_map(|outer| Some(plain(&*at(&*at(json, outer)?, path)?)))
                });
                found.as_ref() == Some(wanted)
            };
            if self.conditions.iter().all(holds) {
                let value = at(item, field.trim_start_matches('.')).ok_or_else(missing)?;
                is_list |= value.is_array();
                values.extend_from_slice(items_of(&value));
            }
        }
        Ok((values, is_list))
    }

    /// The ids in a text that lists all effects: as JSON, or on a line each.
    fn listed(&self, text: &str) -> Result<Vec<String>, String> {
        // An id such as 1e5 must not become a number.
        let json = |text: &str| parse(text).ok().filter(|it: &Value| !it.is_number());
        let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
        let lines = lines.map(|line| json(line).unwrap_or_else(|| line.into()));
        let (values, _) = self.select(&json(text).unwrap_or_else(|| lines.collect()))?;
        match values.iter().any(Value::is_object) {
            true => Err(
                "an id is an object; give the path of the ids in `done.value`, such as \"*.id\""
                    .to_owned(),
            ),
            false => Ok(values.iter().map(plain).collect()),
        }
    }
}

fn items_of(value: &Value) -> &[Value] {
    match value {
        Value::Array(items) => items,
        Value::Null | Value::Bool(false) => &[],
        one => std::slice::from_ref(one),
    }
}
