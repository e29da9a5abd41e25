//! Reading histories.

use std::collections::BTreeMap;

use crate::call::{CallId, ClientId};
use crate::form::edn::Edn;
use crate::form::survey::Survey;
use crate::form::{ImportError, Limits};
use crate::history::{History, HistoryError};
use crate::model::HistoryOf;
use crate::models::value::{AnyValue, Value as _};

use super::events::{EventType, JepsenEvent, for_each_event};
use super::{Misread, Notation, Reply};

/// The meaning of a read or dequeue that completes with `nil`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum NilRead {
    /// The object was empty.
    #[default]
    Empty,
    /// The client does not know the value. The call is of unknown outcome.
    Unknown,
}

/// Reads a history in EDN or JSON. A read that completes with `nil` found the object empty.
///
/// # Errors
///
/// If the text is too large or neither EDN nor JSON, or if an event is invalid or does not fit those
/// before it. No history is read partially.
pub fn read<M: Notation>(
    model: &M,
    text: &str,
    limits: Limits,
) -> Result<HistoryOf<M>, ImportError> {
    read_with(model, text, limits, NilRead::Empty)
}

/// Reads a history, with a choice of the meaning of `nil`.
///
/// # Errors
///
/// The same as those of [`read`].
pub fn read_with<M: Notation>(
    model: &M,
    text: &str,
    limits: Limits,
    nil: NilRead,
) -> Result<HistoryOf<M>, ImportError> {
    read_surveyed(model, text, limits, nil).map(|(history, _)| history)
}

/// Like [`read_with`], and also returns the unused parts of the text.
pub fn read_surveyed<M: Notation>(
    model: &M,
    text: &str,
    limits: Limits,
    nil: NilRead,
) -> Result<(HistoryOf<M>, Survey), ImportError> {
    // The `:value` of each client's last invocation.
    let (mut history, mut invoked) = (History::new(), BTreeMap::new());
    let survey = for_each_event(text, limits, &mut |client, event, survey| {
        let reader = EventReader { model, client, event, nil };
        match (event.event_type()?, history.open_call(client)) {
            (EventType::Invoke, _) => drop(invoked.insert(client, event.value().clone())),
            (EventType::Ok, Some(call)) => {
                reader.survey(&call.operation, &invoked[&client], survey)
            }
            (_, Some(call)) if event.get("f").is_some_and(|name| *name != Edn::Nil) => {
                reader.same_name(&call.operation)?;
            }
            _ => {}
        }
        reader.read(&mut history)
    })?;
    Ok((history, survey))
}

/// Adds one event to a history.
struct EventReader<'a, M> {
    model: &'a M,
    client: ClientId,
    event: &'a JepsenEvent,
    nil: NilRead,
}

impl<M: Notation> EventReader<'_, M> {
    fn read(&self, history: &mut HistoryOf<M>) -> Result<(), ImportError> {
        let EventReader { client, event, .. } = *self;
        let event_type = event.event_type()?;
        let time = event.time()?.unwrap_or(0).max(history.now());
        let done = match (event_type, event.get("result")) {
            (EventType::Invoke, _) => history.invoke(client, time, self.operation()?),
            (EventType::Ok, _) => self.complete(history, time, None)?,
            (EventType::Fail, Some(result)) => self.complete(history, time, Some(result))?,
            (EventType::Fail, None) => history.fail(client, time),
            (EventType::Info, _) => history.unknown(client, time),
        };
        done.map(|_| ()).map_err(|problem| ImportError::Malformed { line: event.line, problem })
    }

    fn operation(&self) -> Result<M::Operation, ImportError> {
        let (name, value) = (self.event.name()?, self.event.value());
        let operation = self.model.read_operation_of(self.client, name, value);
        let operation = operation.map_err(|misread| self.misread(misread, name, "value"))?;
        // `[key nil]` for an operation without an argument. Ignoring the key would mix all objects.
        let has_key = value.pair().is_some_and(|(_, argument)| *argument == Edn::Nil);
        if has_key && self.model.write_operation(&operation).1 == Edn::Nil {
            return Err(ImportError::UnexpectedKey { line: self.event.line });
        }
        Ok(operation)
    }

    fn complete(
        &self,
        history: &mut HistoryOf<M>,
        time: u64,
        refusal: Option<&Edn>,
    ) -> Result<Result<CallId, HistoryError>, ImportError> {
        let EventReader { model, client, event, nil } = *self;
        let Some(call) = history.open_call(client) else {
            return Ok(Err(HistoryError::NothingOpen { client }));
        };
        let name = self.same_name(&call.operation)?;
        let (field, reply) = match refusal {
            Some(result) => ("result", Reply::Refused(result.clone())),
            None => ("value", Reply::Ok(event.value().clone())),
        };
        let result = model.read_result(&call.operation, &reply);
        let is_unknown =
            nil == NilRead::Unknown && refusal.is_none() && model.is_nil(event.value());
        if is_unknown && model.reads_only(&call.operation, result.as_ref().ok()) {
            return Ok(history.unknown(client, time));
        }
        let result = result.map_err(|misread| self.misread(misread, name, field))?;
        Ok(history.complete(client, time, result))
    }

    /// The name of the open call's operation, which the event must repeat.
    fn same_name(&self, operation: &M::Operation) -> Result<&'static str, ImportError> {
        let (name, _) = self.model.write_operation(operation);
        match self.event.name()? == name {
            true => Ok(name),
            false => {
                Err(self.event.wrong("f", format!("the open call of {} is a {name}", self.client)))
            }
        }
    }

    /// Notes the parts of a successful call that the model does not use, although they look like its data.
    fn survey(&self, operation: &M::Operation, invoked: &Edn, survey: &mut Survey) {
        let EventReader { model, event, .. } = *self;
        let ((name, argument), value) = (model.write_operation(operation), event.value());
        let mut doubt = |field, problem| survey.add_doubt(field, || event.wrong(field, problem));
        let differs =
            |other: &Edn| other != value && AnyValue::from_edn(other) != AnyValue::from_edn(value);
        if event.get("result").is_some_and(|result| *result != Edn::Nil && differs(result)) {
            doubt(
                "result",
                format!("only a failure has this field; move it to {}", event.quote_name("value")),
            );
        }
        let is_read = model.is_nil(&argument) || model.reads_only(operation, None);
        // Knossos copies the result of a read to its invocation.
        if model.is_nil(&argument) && !model.is_nil(invoked) && differs(invoked) {
            let invoked = event.quote(invoked);
            doubt(
                "value",
                format!("a {name} has no argument, but was invoked with {invoked}; remove that"),
            );
        }
        if !is_read && !model.is_nil(value) && *value != Edn::Bool(true) && differs(&argument) {
            let (value, invoked, fail) =
                (event.quote(value), event.quote(invoked), event.quote_name("fail"));
            doubt(
                "value",
                format!(
                    "{value} is not the invoked {invoked}; repeat that, record a refusal as {fail}"
                ),
            );
        }
        if is_read && event.get("value").is_none() {
            survey.add_read_without_value(event);
        }
    }

    /// The error for a field of an event of the operation `name`.
    fn misread(&self, misread: Misread, name: &str, field: &str) -> ImportError {
        let (event, known) = (self.event, self.model.operation_names());
        match misread {
            Misread::Value(expected) if known.is_empty() || known.contains(&name) => {
                let found = event.quote(event.get(field).unwrap_or(&Edn::Nil));
                event.wrong(field, format!("{found} is not {expected}"))
            }
            _ => {
                let (model, name) = (self.model.name(), event.quote_name(name));
                let mut problem = format!("the model {model} has no operation {name}");
                if !known.is_empty() {
                    problem.push_str(&format!(", only {}", event.list(known, "and")));
                }
                event.wrong("f", problem)
            }
        }
    }
}
