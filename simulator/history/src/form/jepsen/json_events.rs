//! Jepsen's events in JSON: an array of objects, or objects that follow each other.

use std::fmt;

use serde::de::{Deserialize, DeserializeOwned, MapAccess, Visitor};
use serde_json::{Deserializer, Value};

use crate::form::ImportError;
use crate::form::edn::Edn;
use crate::form::json::without_position;

/// Returns true if the first key of the first event is a string. In EDN it is a keyword.
pub(super) fn is_json(text: &str) -> bool {
    let text = text.trim_start();
    let events = text.strip_prefix('[').unwrap_or(text).trim_start();
    events.strip_prefix('{').is_some_and(|fields| fields.trim_start().starts_with('"'))
}

/// The fields of an object. Unlike a map, it keeps both values of a repeated name.
struct Fields(Vec<(String, Value)>);

impl<'de> Deserialize<'de> for Fields {
    fn deserialize<D: serde::Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_map(Fields(Vec::new()))
    }
}

impl<'de> Visitor<'de> for Fields {
    type Value = Fields;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an event")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut map: A) -> Result<Fields, A::Error> {
        while let Some(field) = map.next_entry()? {
            self.0.push(field);
        }
        Ok(self)
    }
}

/// Parses one event at a time, which gives each its line and keeps only one in memory.
pub(super) struct JsonEvents<'t> {
    rest: &'t str,
    line: usize,
}

impl<'t> JsonEvents<'t> {
    pub(super) fn new(text: &'t str) -> Self {
        JsonEvents { rest: text, line: 1 }
    }

    /// Calls `visit` with the line and the value of each event.
    pub(super) fn for_each(
        mut self,
        visit: &mut dyn FnMut(usize, Edn) -> Result<(), ImportError>,
    ) -> Result<(), ImportError> {
        self.advance(0);
        let first_line = self.line;
        let is_array = self.take('[');
        while !self.rest.is_empty() {
            visit(self.line, self.event()?)?;
            if is_array && self.take(']') {
                return match self.rest.is_empty() {
                    true => Ok(()),
                    false => Err(self.error("the history is followed by another value")),
                };
            }
            if is_array && !self.take(',') && !self.rest.is_empty() {
                return Err(self.error("an event is followed by neither , nor ]"));
            }
        }
        match is_array {
            true => Err(self.error(format!("what begins in line {first_line} needs a ]"))),
            false => Ok(()),
        }
    }

    fn value<T: DeserializeOwned>(&mut self) -> Result<T, ImportError> {
        let mut values = Deserializer::from_str(self.rest).into_iter::<T>();
        let value = values.next().ok_or_else(|| self.error("a value is missing"))?;
        let value = value.map_err(|error| ImportError::Syntax {
            line: self.line + error.line().saturating_sub(1),
            problem: without_position(&error),
        })?;
        self.advance(values.byte_offset());
        Ok(value)
    }

    fn event(&mut self) -> Result<Edn, ImportError> {
        if !self.rest.starts_with('{') {
            return self.value().map(Edn::from_json);
        }
        let Fields(fields) = self.value()?;
        let fields = fields.into_iter().map(|(name, value)| {
            let value = match (name.as_str(), value) {
                ("type" | "f" | "result", Value::String(word)) => Edn::Keyword(word),
                (_, value) => Edn::from_json(value),
            };
            (Edn::Keyword(name), value)
        });
        Ok(Edn::Map(fields.collect()))
    }

    /// Consumes the character if it comes next.
    fn take(&mut self, wanted: char) -> bool {
        let found = self.rest.starts_with(wanted);
        if found {
            self.advance(wanted.len_utf8());
        }
        found
    }

    /// Consumes these bytes and the white space after them.
    fn advance(&mut self, bytes: usize) {
        let rest = self.rest[bytes..].trim_start();
        let taken = &self.rest[..self.rest.len() - rest.len()];
        self.line += taken.bytes().filter(|&byte| byte == b'\n').count();
        self.rest = rest;
    }

    fn error(&self, problem: impl Into<String>) -> ImportError {
        ImportError::Syntax { line: self.line, problem: problem.into() }
    }
}
