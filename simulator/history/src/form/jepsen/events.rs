//! The events of a Jepsen history, from EDN or JSON, before a model interprets them.

use crate::call::ClientId;
use crate::form::edn::{Edn, Reader};
use crate::form::{ImportError, Limits};
use crate::models::value::Value;

use super::json_events::{JsonEvents, is_json};

/// The `:type` of an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum EventType {
    Invoke,
    Ok,
    Fail,
    Info,
}

/// Calls `visit` with each event of a client, in the order of the text. Skips those of the nemesis.
///
/// # Errors
///
/// The first error of the text or of `visit`.
pub(crate) fn for_each_event(
    text: &str,
    limits: Limits,
    visit: &mut dyn FnMut(ClientId, &JepsenEvent) -> Result<(), ImportError>,
) -> Result<(), ImportError> {
    let text = limits.check(text)?;
    let is_json = is_json(text);
    let mut events = 0;
    let mut add = |line, fields| {
        events += 1;
        if events > limits.events {
            return Err(ImportError::TooManyEvents { line, most: limits.events });
        }
        let event = JepsenEvent::new(line, fields, is_json)?;
        event.client()?.map_or(Ok(()), |client| visit(client, &event))
    };
    match is_json {
        true => JsonEvents::new(text).for_each(&mut add),
        false => for_each_edn_value(text, &mut add),
    }
}

/// Calls `visit` with the line and the value of each event.
fn for_each_edn_value(
    text: &str,
    visit: &mut dyn FnMut(usize, Edn) -> Result<(), ImportError>,
) -> Result<(), ImportError> {
    let mut reader = Reader::new(text);
    let first_line = reader.line();
    let brackets = [('[', ']'), ('(', ')')].into_iter().find(|(open, _)| reader.take(*open));
    let close = brackets.map(|(_, close)| close);
    while !close.is_some_and(|close| reader.take(close)) {
        let line = reader.line();
        match (reader.value()?, close) {
            (Some(event), _) => visit(line, event)?,
            (None, None) => break,
            (None, Some(close)) => {
                let problem = format!("what begins in line {first_line} needs a {close}");
                return Err(reader.error(problem));
            }
        }
    }
    match reader.value()? {
        Some(_) => Err(reader.error("the history is followed by another value")),
        None => Ok(()),
    }
}

/// One event. Its errors quote names and values in the syntax of its file.
///
/// JSON has no keywords. The names of fields and the strings in `type`, `f` and `result` are
/// converted to keywords; strings inside `value` stay [texts](Edn::Text).
pub(crate) struct JepsenEvent {
    /// Line in which the event begins, from one.
    pub(crate) line: usize,
    /// A map with keywords as keys.
    fields: Edn,
    is_json: bool,
}

impl JepsenEvent {
    fn new(line: usize, fields: Edn, is_json: bool) -> Result<Self, ImportError> {
        let event = JepsenEvent { line, fields, is_json };
        if !matches!(event.fields, Edn::Map(_)) {
            let problem = format!("an event is a map, not {}", event.quote(&event.fields));
            return Err(ImportError::Syntax { line, problem });
        }
        Ok(event)
    }

    /// The client, or `None` if the event belongs to the nemesis.
    fn client(&self) -> Result<Option<ClientId>, ImportError> {
        let process = self.field("process")?;
        match process {
            Edn::Integer(_) => {}
            // Skipping the events of this process would hide its violations.
            Edn::Text(text) | Edn::Decimal(text) if text.parse::<f64>().is_ok() => {
                let problem = format!("{} is not an integer", self.quote(process));
                return Err(self.wrong("process", problem));
            }
            _ => return Ok(None),
        }
        let (field, number) = match self.get("client") {
            Some(client) => ("client", client),
            None => ("process", process),
        };
        let number = self.number(field, number)?;
        let client = u32::try_from(number);
        let client = client.map_err(|_| self.wrong(field, format!("{number} is too large")))?;
        Ok(Some(ClientId(client)))
    }

    pub(crate) fn event_type(&self) -> Result<EventType, ImportError> {
        match self.field("type")? {
            Edn::Keyword(word) if word == "invoke" => Ok(EventType::Invoke),
            Edn::Keyword(word) if word == "ok" => Ok(EventType::Ok),
            Edn::Keyword(word) if word == "fail" => Ok(EventType::Fail),
            Edn::Keyword(word) if word == "info" => Ok(EventType::Info),
            found => {
                let known = self.list(&["invoke", "ok", "fail", "info"], "or");
                Err(self.wrong("type", format!("{} is not {known}", self.quote(found))))
            }
        }
    }

    /// The `:time` in nanoseconds, if there is one.
    pub(crate) fn time(&self) -> Result<Option<u64>, ImportError> {
        match self.get("time") {
            None | Some(Edn::Nil) => Ok(None),
            Some(time) => self.number("time", time).map(Some),
        }
    }

    /// The name of the operation: `:f`, without the colon.
    pub(crate) fn name(&self) -> Result<&str, ImportError> {
        match self.field("f")? {
            Edn::Keyword(name) => Ok(name),
            _ if self.is_json => Err(self.wrong("f", "a string is needed".to_owned())),
            _ => Err(self.wrong("f", "a keyword is needed".to_owned())),
        }
    }

    /// The `:value`, or `nil` if it is missing.
    pub(crate) fn value(&self) -> &Edn {
        self.get("value").unwrap_or(&Edn::Nil)
    }

    /// An optional field.
    pub(crate) fn get(&self, name: &str) -> Option<&Edn> {
        self.fields.get(name)
    }

    fn field(&self, name: &str) -> Result<&Edn, ImportError> {
        self.get(name).ok_or_else(|| self.wrong(name, "it is missing".to_owned()))
    }

    fn number(&self, field: &str, value: &Edn) -> Result<u64, ImportError> {
        let wrong = || self.wrong(field, format!("{} is not a number", self.quote(value)));
        u64::from_edn(value).ok_or_else(wrong)
    }

    /// An error in a field of this event.
    pub(crate) fn wrong(&self, field: &str, problem: String) -> ImportError {
        ImportError::Field { line: self.line, field: self.quote_name(field), problem }
    }

    /// Prints the value and truncates it, since imported values can be long.
    pub(crate) fn quote(&self, value: &Edn) -> String {
        const MAX_CHARACTERS: usize = 60;
        let text = match value {
            Edn::Keyword(word) if self.is_json => Edn::Text(word.clone()).to_string(),
            Edn::Nil if self.is_json => "null".to_owned(),
            value => value.to_string(),
        };
        match text.char_indices().nth(MAX_CHARACTERS) {
            Some((end, _)) => format!("{}...", &text[..end]),
            None => text,
        }
    }

    /// Prints a name: `:read` in EDN, `"read"` in JSON.
    pub(crate) fn quote_name(&self, name: &str) -> String {
        self.quote(&Edn::Keyword(name.to_owned()))
    }

    /// Prints names as an enumeration: `:read, :write and :cas`.
    pub(crate) fn list(&self, names: &[&str], conjunction: &str) -> String {
        let names: Vec<_> = names.iter().map(|name| self.quote_name(name)).collect();
        match names.as_slice() {
            [first @ .., last] if !first.is_empty() => {
                format!("{} {conjunction} {last}", first.join(", "))
            }
            _ => names.concat(),
        }
    }
}
