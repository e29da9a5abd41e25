//! Reads the histories of Elle.

use super::{Data, Step, TransactionHistory};
use crate::form::edn::Edn;
use crate::form::jepsen::events::{EventType, JepsenEvent, for_each_event};
use crate::form::survey::Survey;
use crate::models::value::{AnyValue, Value};
use crate::{History, HistoryError, ImportError, Limits};

type AnyStep = Step<AnyValue, AnyValue>;

/// Reads [Jepsen's events](crate::form::jepsen) whose values are transactions, in EDN or JSON.
///
/// ```text
/// {:type :invoke, :process 0, :f :txn, :value [[:append :x 2] [:r :y nil]]}
/// {:type :ok, :process 0, :f :txn, :value [[:append :x 2] [:r :y [1 3]]]}
/// ```
///
/// The steps are `:append` and `:r` for lists, and `:w` and `:r` for registers. A read that completes
/// with `nil` found its key empty. `:f` is ignored.
///
/// # Errors
///
/// If the text is too large or neither EDN nor JSON, or if an event is invalid or does not fit those
/// before it. No history is read partially.
pub fn read(
    text: &str,
    data: Data,
    limits: Limits,
) -> Result<TransactionHistory<AnyValue, AnyValue>, ImportError> {
    read_surveyed(text, data, limits).map(|(history, _)| history)
}

/// Like [`read`], and also returns the unused parts of the text.
pub fn read_surveyed(
    text: &str,
    data: Data,
    limits: Limits,
) -> Result<(TransactionHistory<AnyValue, AnyValue>, Survey), ImportError> {
    let mut history: TransactionHistory<AnyValue, AnyValue> = History::new();
    let survey = for_each_event(text, limits, &mut |client, event, _| {
        let reader = StepReader { event, data };
        let time = event.time()?.unwrap_or(0).max(history.now());
        let added = match event.event_type()? {
            EventType::Invoke => history.invoke(client, time, reader.steps()?),
            EventType::Ok => match history.open_call(client) {
                Some(call) => {
                    let results = reader.results(&call.operation)?;
                    history.complete(client, time, results)
                }
                None => Err(HistoryError::NothingOpen { client }),
            },
            EventType::Fail => history.fail(client, time),
            EventType::Info => history.unknown(client, time),
        };
        added.map(|_| ()).map_err(|problem| ImportError::Malformed { line: event.line, problem })
    })?;
    Ok((history, survey))
}

struct StepReader<'a> {
    event: &'a JepsenEvent,
    data: Data,
}

impl StepReader<'_> {
    fn steps(&self) -> Result<Vec<AnyStep>, ImportError> {
        let items = self.items(self.event.value(), "a list of steps")?;
        items.iter().map(|item| Ok(self.step(item)?.0)).collect()
    }

    /// The results of the reads of a completion, which must repeat the steps of its invocation.
    fn results(&self, invoked: &[AnyStep]) -> Result<Vec<Vec<AnyValue>>, ImportError> {
        let items = self.items(self.event.value(), "a list of steps")?;
        if items.len() != invoked.len() {
            let problem = format!("{} steps complete, of {} invoked", items.len(), invoked.len());
            return Err(self.event.wrong("value", problem));
        }
        let mut results = Vec::new();
        for (item, invoked) in items.iter().zip(invoked) {
            match self.step(item)? {
                (step, _) if step != *invoked => return Err(self.wrong(item, "the invoked step")),
                (Step::Read(_), result) => results.push(self.result(result)?),
                _ => {}
            }
        }
        Ok(results)
    }

    fn result(&self, result: &Edn) -> Result<Vec<AnyValue>, ImportError> {
        if self.data == Data::Registers || *result == Edn::Nil {
            return Ok(Vec::from_iter(AnyValue::from_edn(result)));
        }
        self.items(result, "a list")?.iter().map(|element| self.value(element, "a value")).collect()
    }

    /// A step with its last element.
    fn step<'e>(&self, item: &'e Edn) -> Result<(AnyStep, &'e Edn), ImportError> {
        const STEP: &str = "a step: a name, a key and a value";
        let [Edn::Keyword(name) | Edn::Text(name), key, last] = self.items(item, STEP)? else {
            return Err(self.wrong(item, STEP));
        };
        let key = self.value(key, "a key")?;
        let step = match (name.as_str(), self.data) {
            ("r", _) => Step::Read(key),
            ("append", Data::Lists) => Step::Append(key, self.value(last, "a value")?),
            ("w", Data::Registers) => Step::Write(key, self.value(last, "a value")?),
            (_, data) => {
                let write = if data == Data::Lists { "append" } else { "w" };
                return Err(self.wrong(item, &self.event.list(&["r", write], "or")));
            }
        };
        Ok((step, last))
    }

    fn items<'e>(&self, value: &'e Edn, expected: &str) -> Result<&'e [Edn], ImportError> {
        value.items().ok_or_else(|| self.wrong(value, expected))
    }

    fn value(&self, value: &Edn, expected: &str) -> Result<AnyValue, ImportError> {
        AnyValue::from_edn(value).ok_or_else(|| self.wrong(value, expected))
    }

    fn wrong(&self, found: &Edn, expected: &str) -> ImportError {
        self.event.wrong("value", format!("{} is not {expected}", self.event.quote(found)))
    }
}
