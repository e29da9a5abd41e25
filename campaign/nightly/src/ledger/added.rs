//! The fields that people and their tools add to the lines of a ledger.

use serde_json::{Map, Value};

type Object = Map<String, Value>;

/// The fields of a line that this program does not know, within the objects that have them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Added(Object);

/// The objects of a report whose keys are names of a scenario, such as those of its states.
const NAMED: [&str; 8] =
    ["sometimes", "recovery", "facts", "states", "pairs", "sites", "pair_seeds", "site_seeds"];
/// The fields that a report may have in one night, and lack in the next.
const OPTIONAL: [&str; 4] = ["missing", "novelty", "sites", "site_seeds"];

impl Added {
    /// The fields of a line that would be lost if it were written as `known`.
    pub(crate) fn of_line(line: &Value, known: &Value) -> Added {
        Added(difference("", line, known, &|_, _| true))
    }

    /// The fields of a report that are no figures, and that the next report lacks.
    pub(crate) fn of_report(report: &Value, next: &Value) -> Added {
        let is_added =
            |parent: &str, key: &str| !NAMED.contains(&parent) && !OPTIONAL.contains(&key);
        Added(difference("", report, next, &is_added))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The fields of both. Of two values for a field, this one counts.
    pub(crate) fn or(mut self, other: &Added) -> Added {
        fill(&mut self.0, &other.0);
        self
    }

    /// Adds them to an object, without replacing any of its values.
    pub(crate) fn restore(&self, value: &mut Value) {
        if let Value::Object(object) = value {
            fill(object, &self.0);
        }
    }
}

/// The fields of `all` that `known` lacks, at any depth. `is_added` selects them by the keys of their object and
/// their own.
fn difference(
    parent: &str,
    all: &Value,
    known: &Value,
    is_added: &dyn Fn(&str, &str) -> bool,
) -> Object {
    let field = |(key, value): (&String, &Value)| {
        let added = match known.get(key) {
            None => is_added(parent, key).then(|| value.clone()),
            Some(known) => Some(difference(key, value, known, is_added))
                .filter(|inner| !inner.is_empty())
                .map(Value::Object),
        };
        Some((key.clone(), added?))
    };
    all.as_object().into_iter().flatten().filter_map(field).collect()
}

fn fill(object: &mut Object, more: &Object) {
    for (key, value) in more {
        match (object.get_mut(key), value) {
            (Some(Value::Object(inner)), Value::Object(more)) => fill(inner, more),
            (Some(_), _) => {}
            (None, _) => drop(object.insert(key.clone(), value.clone())),
        }
    }
}
