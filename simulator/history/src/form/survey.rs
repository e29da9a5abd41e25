//! The parts of a file that its [`History`] does not have: the times as they were written, and further fields.
//!
//! They may change the verdict. No threshold tells the jitter of Jepsen's clock from files that were joined, and no
//! name tells a key from a note. So the command `history` also judges the other possible readings, and gives a
//! verdict only if they agree. Not a stable API.

use std::collections::{BTreeMap, BTreeSet};

use super::ImportError;
use super::edn::Edn;
use super::jepsen::events::{EventType, JepsenEvent};
use crate::call::ClientId;
use crate::history::{Event, History};
use crate::models::value::{AnyValue, Value as _};

/// The field that names the object of a call, unless the user says otherwise.
pub const KEY: &str = "key";

/// The fields that the readers use, and those in which Jepsen describes a failure.
const KNOWN: [&str; 10] =
    ["type", "process", "f", "value", "time", "index", "client", "result", "error", "exception"];

/// The field in which Jepsen's tests name the server that got a call.
const NODE: &str = "node";

/// The unused parts of a file. Its methods take the history of the same file.
#[derive(Debug, Default)]
pub struct Survey {
    /// The time of each event, or its index if no event has a time.
    stamps: Vec<i128>,
    has_times: bool,
    /// Describes the first event whose stamp is lower than the one before it.
    disorder: Option<String>,
    /// The client and the line of each call.
    calls: Vec<(ClientId, usize)>,
    /// The position of each client's last call.
    last_calls: BTreeMap<ClientId, usize>,
    fields: BTreeMap<String, Field>,
    /// For each field, its first value that seems to matter and was not understood.
    doubts: BTreeMap<String, String>,
}

/// A field that no reader uses.
#[derive(Debug, Default)]
struct Field {
    /// Its values, by the positions of their calls.
    values: BTreeMap<usize, AnyValue>,
    /// An invocation has it.
    is_invoked: bool,
    /// The first line that has another value than the invocation of its call.
    changes_at: Option<usize>,
}

impl Field {
    fn distinct_values(&self) -> usize {
        BTreeSet::from_iter(self.values.values()).len()
    }
}

/// The fields of an event that no reader uses, with their values.
fn further_fields(event: &JepsenEvent) -> impl Iterator<Item = (&str, &Edn)> {
    event.fields().filter(|(name, value)| !KNOWN.contains(name) && **value != Edn::Nil)
}

/// The problem of a value for which [`is_rounded`] is true.
pub(super) const ROUNDED: &str = "a number of more than 64 bits loses digits; write it in quotes";

/// True if a value of JSON has a number that the parser may have rounded to that of another value.
pub(super) fn is_rounded(value: &Edn) -> bool {
    match value {
        Edn::Decimal(text) => text.parse().is_ok_and(|number: f64| number.abs() >= i64::MAX as f64),
        Edn::Vector(items) => items.iter().any(is_rounded),
        Edn::Map(entries) => entries.iter().any(|(_, value)| is_rounded(value)),
        _ => false,
    }
}

impl Survey {
    /// Adds an event that its history has accepted.
    pub(crate) fn add(&mut self, client: ClientId, event: &JepsenEvent) -> Result<(), ImportError> {
        let time = event.exact_time()?;
        if time.is_some() && !self.has_times {
            (self.has_times, self.disorder) = (true, None);
            self.stamps.fill(i128::MIN);
        }
        let (clock, stamp) = match event.get("index") {
            Some(Edn::Integer(index)) if !self.has_times => ("index", Some(*index)),
            _ => ("time", time),
        };
        self.add_stamp(stamp, || format!("line {}: {}", event.line, event.quote_name(clock)));
        let is_invocation = event.event_type()? == EventType::Invoke;
        if is_invocation {
            self.last_calls.insert(client, self.calls.len());
            self.calls.push((client, event.line));
        }
        for (name, value) in further_fields(event) {
            let value = AnyValue::from_edn(value).expect("it is not nil");
            let field = self.fields.entry(name.to_owned()).or_default();
            field.is_invoked |= is_invocation;
            if field
                .values
                .insert(self.last_calls[&client], value.clone())
                .is_some_and(|it| it != value)
            {
                field.changes_at.get_or_insert(event.line);
            }
        }
        for field in ["value", KEY] {
            if event.is_json && event.get(field).is_some_and(is_rounded) {
                self.add_doubt(field, || event.wrong(field, ROUNDED.to_owned()));
            }
        }
        Ok(())
    }

    /// Adds the time of the next event. One without a time follows the event before it.
    pub(super) fn add_stamp(&mut self, stamp: Option<i128>, place: impl FnOnce() -> String) {
        let before = self.stamps.last().copied().unwrap_or(i128::MIN);
        let stamp = stamp.unwrap_or(before);
        if stamp < before {
            self.disorder.get_or_insert_with(|| format!("{} goes back", place()));
        }
        self.stamps.push(stamp);
    }

    pub(crate) fn add_doubt<E: ToString>(&mut self, field: &str, error: impl FnOnce() -> E) {
        self.doubts.entry(field.to_owned()).or_insert_with(|| error().to_string());
    }

    /// Doubts the fields that could be the result of a read without a `value`: those that no invocation has.
    pub(crate) fn add_read_without_value(&mut self, event: &JepsenEvent) {
        for (name, _) in further_fields(event) {
            if name != NODE && !self.fields.get(name).is_some_and(|field| field.is_invoked) {
                let value = event.quote_name("value");
                let problem = format!("the call has no {value}; move its result there");
                self.add_doubt(name, || event.wrong(name, problem));
            }
        }
    }

    /// Forgets a field that the user has declared irrelevant.
    pub fn ignore(&mut self, field: &str) {
        self.fields.remove(field);
        self.doubts.remove(field);
    }

    /// A field with a value that seems to matter and was not understood, and the message about it.
    pub fn doubt(&self) -> Option<(&String, &String)> {
        self.doubts.first_key_value()
    }

    /// The names of the fields that are neither used nor Jepsen's.
    pub fn unknown_fields(&self) -> impl Iterator<Item = &str> {
        self.fields.keys().map(String::as_str).filter(|name| *name != NODE)
    }

    /// Describes the first event that is out of the order of time.
    pub fn disorder(&self) -> Option<&str> {
        self.disorder.as_deref()
    }

    /// The history in the order of time. The events of one client keep their order, and calls that touch overlap.
    pub fn by_time<O: Clone, R: Clone>(&self, history: &History<O, R>) -> History<O, R> {
        // Among the events of one time, invocations have even ranks, and the others odd ones.
        let mut latest = BTreeMap::new();
        let mut events =
            Vec::from_iter(history.events().zip(&self.stamps).map(|((_, id, event), stamp)| {
                let client = history.call(id).client;
                let own = (*stamp, u32::from(!matches!(event, Event::Invoked(_))));
                let after = |last: &mut (i128, u32)| *last = own.max((last.0, last.1 + 1));
                (*latest.entry(client).and_modify(after).or_insert(own), client, event)
            }));
        events.sort_by_key(|(place, ..)| *place);
        let mut sorted = History::new();
        for ((stamp, _), client, event) in events {
            let time = whole_time(stamp);
            let added = match event {
                Event::Invoked(operation) => sorted.invoke(client, time, operation.clone()),
                Event::Completed(result) => sorted.complete(client, time, result.clone()),
                Event::Failed => sorted.fail(client, time),
                Event::Unknown => sorted.unknown(client, time),
            };
            added.expect("the events of each client have kept their order");
        }
        sorted
    }

    /// True if calls have different values in the field [`KEY`].
    pub fn has_keys(&self) -> bool {
        self.fields.get(KEY).is_some_and(|field| field.distinct_values() > 1)
    }

    /// The unknown fields that could name objects. A field whose values all differ names calls instead. One that
    /// is constant for each client most likely describes that, and counts only as the possible cause of a violation.
    pub fn possible_keys(&self, is_violated: bool) -> impl Iterator<Item = &str> {
        self.unknown_fields().filter(move |name| {
            let field = &self.fields[*name];
            let mut of_clients = BTreeMap::new();
            let follows_client = (field.values.iter()).all(|(call, value)| {
                *of_clients.entry(self.calls[*call].0).or_insert(value) == value
            });
            field.values.len() == self.calls.len()
                && field.is_invoked
                && (2..self.calls.len()).contains(&field.distinct_values())
                && (is_violated || !follows_client)
        })
    }

    /// The history with the values of a field as the keys of its calls.
    ///
    /// # Errors
    ///
    /// If a call has no value in that field, or two.
    pub fn keyed<O: Clone, R: Clone>(
        &self,
        name: &str,
        history: &History<O, R>,
    ) -> Result<History<(AnyValue, O), R>, String> {
        let field = self.fields.get(name).ok_or(format!("no call has a key in `{name}`"))?;
        if let Some(line) = field.changes_at {
            return Err(format!("line {line}: `{name}` differs from that of the invocation"));
        }
        if let Some(call) = (0..self.calls.len()).find(|call| !field.values.contains_key(call)) {
            return Err(format!("line {}: this call has no key in `{name}`", self.calls[call].1));
        }
        let mut keys = field.values.values().cloned();
        Ok(history
            .map(|operation| Some((keys.next()?, operation.clone())), |_, result| result.clone()))
    }
}

/// Number of the parts into which an exact time divides the unit of its file, which may be a second.
pub(super) const PARTS: i128 = 1_000_000_000;

/// An exact time as that of a history.
pub(super) fn whole_time(exact: i128) -> u64 {
    (exact / PARTS).clamp(0, u64::MAX.into()) as u64
}
