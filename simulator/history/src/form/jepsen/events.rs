//! The events of a Jepsen history, from EDN or JSON, before a model interprets them.

use crate::call::ClientId;
use crate::form::edn::{Edn, Reader};
use crate::form::survey::{PARTS, Survey, whole_time};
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

/// Adds the event of a client to a history.
type Visit<'v> = dyn FnMut(ClientId, &JepsenEvent, &mut Survey) -> Result<(), ImportError> + 'v;

/// Calls `visit` with each event of a client, in the order of the text. Skips those of the nemesis.
///
/// # Errors
///
/// The first error of the text or of `visit`.
pub(crate) fn for_each_event(
    text: &str,
    limits: Limits,
    visit: &mut Visit<'_>,
) -> Result<Survey, ImportError> {
    let text = limits.check(text)?;
    let is_json = is_json(text);
    let (mut events, mut survey) = (0, Survey::default());
    let mut add = |line, fields| {
        events += 1;
        if events > limits.events {
            return Err(ImportError::TooManyEvents { line, most: limits.events });
        }
        let event = JepsenEvent::new(line, fields, is_json)?;
        let Some(client) = event.client()? else { return Ok(()) };
        visit(client, &event, &mut survey)?;
        survey.add(client, &event)
    };
    match is_json {
        true => JsonEvents::new(text).for_each(&mut add)?,
        false => for_each_edn_value(text, &mut add)?,
    }
    Ok(survey)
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
    pub(crate) is_json: bool,
}

impl JepsenEvent {
    fn new(line: usize, fields: Edn, is_json: bool) -> Result<Self, ImportError> {
        let event = JepsenEvent { line, fields, is_json };
        if !matches!(event.fields, Edn::Map(_)) {
            let problem = format!("an event is a map, not {}", event.quote(&event.fields));
            return Err(ImportError::Syntax { line, problem });
        }
        let mut names = Vec::from_iter(event.fields().map(|(name, _)| name));
        names.sort_unstable();
        if let Some(pair) = names.windows(2).find(|pair| pair[0] == pair[1]) {
            return Err(event.wrong(pair[0], "it is there twice".to_owned()));
        }
        Ok(event)
    }

    /// The names and values of all fields.
    pub(crate) fn fields(&self) -> impl Iterator<Item = (&str, &Edn)> {
        let entries = if let Edn::Map(entries) = &self.fields { &entries[..] } else { &[] };
        entries.iter().filter_map(|(name, value)| match name {
            Edn::Keyword(name) | Edn::Text(name) | Edn::Symbol(name) => Some((&**name, value)),
            _ => None,
        })
    }

    /// The client, or `None` if the event belongs to the nemesis.
    fn client(&self) -> Result<Option<ClientId>, ImportError> {
        let process = self.field("process")?;
        let unnumbered = |problem| {
            let (process, nemesis) = (self.quote(process), self.quote_name("nemesis"));
            let remedy = format!("clients are numbered from 0, and faults belong to {nemesis}");
            Err(self.wrong("process", format!("{process} {problem}, but {remedy}")))
        };
        match process {
            Edn::Integer(0..) => {}
            Edn::Integer(_) => return unnumbered("is negative"),
            // Skipping the events of this process would hide its violations.
            Edn::Text(text) | Edn::Decimal(text) if text.parse::<f64>().is_ok() => {
                let problem = format!("{} is not an integer", self.quote(process));
                return Err(self.wrong("process", problem));
            }
            Edn::Keyword(name) | Edn::Text(name) | Edn::Symbol(name) if name == "nemesis" => {
                return Ok(None);
            }
            _ if self.event_type()? == EventType::Info => return Ok(None),
            _ => return unnumbered("makes calls"),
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
        Ok(self.exact_time()?.map(whole_time))
    }

    /// The `:time` with its sign and its fraction, in [`PARTS`] of its unit.
    pub(crate) fn exact_time(&self) -> Result<Option<i128>, ImportError> {
        let time = self.get("time").unwrap_or(&Edn::Nil);
        let exact = match time {
            Edn::Nil => return Ok(None),
            Edn::Integer(whole) => Some(whole.saturating_mul(PARTS)),
            Edn::Decimal(text) => text.parse().ok().map(|time: f64| {
                (time as i128)
                    .saturating_mul(PARTS)
                    .saturating_add((time.fract() * PARTS as f64) as i128)
            }),
            _ => None,
        };
        let wrong = || {
            self.wrong("time", format!("{} is not a number such as 15 or 1.5", self.quote(time)))
        };
        exact.map(Some).ok_or_else(wrong)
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
        let wrong = || {
            self.wrong(
                field,
                format!("{} is not an integer from 0 to {}", self.quote(value), u32::MAX),
            )
        };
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
