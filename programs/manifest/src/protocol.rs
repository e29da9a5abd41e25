//! Requests and answers as lines of JSON, with the fields of Maelstrom's message bodies.

use serde::Deserialize as _;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use stormglass_checkers::Step;
use stormglass_machine::RequestId;
use stormglass_process::internal::Protocol;

use crate::error::excerpt;
use crate::json::{make_integers, parse, write};
use crate::requests::{Answer, Request, Text};

/// The error code of a read whose key has no value.
const NO_SUCH_KEY: u64 = 20;
const PRECONDITION_FAILED: u64 = 22;
/// The error codes that say that a request has not taken effect.
const DEFINITE: [u64; 9] = [1, 10, 11, 12, 14, NO_SUCH_KEY, 21, PRECONDITION_FAILED, 30];
/// Those of them that depend on the data: a key is missing, a key exists, a precondition is false.
const DECLINED: [u64; 3] = [NO_SUCH_KEY, 21, PRECONDITION_FAILED];

/// Longest part of a line that a message repeats.
const QUOTED: usize = 200;

/// The requests that one process of a client has got.
#[derive(Default)]
pub struct Session {
    /// Each request at its `msg_id` less one, until it is answered. A watch stays.
    requests: Vec<Option<(RequestId, Request)>>,
}

impl Protocol<Request, Answer> for Session {
    fn line(&mut self, id: RequestId, request: Request) -> Option<String> {
        let mut body = body(&request)?;
        self.requests.push(Some((id, request)));
        body["msg_id"] = self.requests.len().into();
        Some(body.to_string())
    }

    fn answer(&mut self, line: &str) -> Result<(RequestId, Answer), String> {
        let wrong = |problem: &str| format!("{problem}; the line is: {}", excerpt(line, QUOTED));
        let Ok(mut body @ Value::Object(_)) = parse(line.trim_start_matches('\u{feff}')) else {
            return Err(wrong("the output is no JSON object: print other text to standard error"));
        };
        make_integers(&mut body["in_reply_to"], false);
        let position = body["in_reply_to"].as_u64().and_then(|id| id.checked_sub(1));
        let open =
            position.and_then(|position| match self.requests.get_mut(position as usize)? {
                watch @ Some((_, Request::Watch { .. })) => watch.clone(),
                other => other.take(),
            });
        let (id, request) = open
            .ok_or_else(|| wrong("`in_reply_to` must be the `msg_id` of an unanswered request"))?;
        // No checker reads the answer to a listed request.
        if !matches!(request, Request::Listed(_)) || body["type"] == "error" {
            make_integers(&mut body, false);
        }
        Ok((id, answer(&request, body).map_err(|problem| wrong(&problem))?))
    }
}

pub(crate) fn body(request: &Request) -> Option<Value> {
    let step = |step: &Step| match step {
        Step::Read(key) => json!(["r", key, null]),
        Step::Append(key, value) => json!(["append", key, value]),
        Step::Write(key, value) => json!(["w", key, value]),
    };
    Some(match request {
        Request::Read { key } => json!({ "type": "read", "key": key }),
        Request::Write { key, value } => json!({ "type": "write", "key": key, "value": value }),
        Request::Delete { key } => json!({ "type": "delete", "key": key }),
        Request::CompareAndSet { key, from, to } => {
            json!({ "type": "cas", "key": key, "from": from, "to": to })
        }
        Request::Add { delta } => json!({ "type": "add", "delta": delta }),
        Request::Insert { element } => json!({ "type": "add", "element": element }),
        Request::ReadCounter | Request::ReadSet | Request::ReadAccounts => {
            json!({ "type": "read" })
        }
        Request::Generate => json!({ "type": "generate" }),
        Request::Transaction { steps } => {
            json!({ "type": "txn", "txn": Value::from_iter(steps.iter().map(step)) })
        }
        Request::Transfer { from, to, amount } => {
            json!({ "type": "transfer", "from": from, "to": to, "amount": amount })
        }
        Request::Publish { value } => json!({ "type": "publish", "value": value }),
        Request::Watch { from } => json!({ "type": "watch", "from": from }),
        // It may come from a log.
        Request::Listed(Text(text)) => {
            serde_json::from_str(text).ok().filter(|body: &Value| body["type"].is_string())?
        }
        Request::Check
        | Request::EarlyCheck
        | Request::Operator(_)
        | Request::Compare
        | Request::Health
        | Request::Deploy(_)
        | Request::Failover(_)
        | Request::Step(_)
        | Request::Command(_) => return None,
    })
}

pub(crate) fn answer(request: &Request, mut body: Value) -> Result<Answer, String> {
    if body["type"] == "error" {
        return error(request, &body);
    }
    let asked = self::body(request).expect("the request has been sent");
    let expected = format!("{}_ok", asked["type"].as_str().expect("a request has a type"));
    if body["type"] != expected.as_str() {
        return Err(format!("`type` must be \"{expected}\" or \"error\""));
    }
    let value = body.get("value");
    match request {
        Request::Read { .. } if value == Some(&Value::Null) => Ok(Answer::Value(None)),
        Request::Read { .. } => (value.and_then(Value::as_i64).map(Some).map(Answer::Value))
            .ok_or("`value` must be an integer, or null if the key has none"),
        Request::ReadCounter if value == Some(&Value::Null) => Ok(Answer::Count(0)),
        Request::ReadCounter => {
            value.and_then(Value::as_i64).map(Answer::Count).ok_or("`value` must be an integer")
        }
        Request::ReadSet => value
            .and_then(list)
            .map(Answer::Elements)
            .ok_or("`value` must list the elements, and none is negative"),
        Request::Generate => (body.get("id").filter(|id| !id.is_null()))
            .map(|id| Answer::Identifier(Text(write(id))))
            .ok_or("`id` must be the identifier"),
        Request::Transaction { steps } => (reads(steps, &body["txn"]).map(Answer::Committed))
            .ok_or("`txn` must repeat the steps of the request, with the result of each read"),
        Request::ReadAccounts => value
            .filter(|it| it.is_array())
            .and_then(list)
            .map(Answer::Balances)
            .ok_or("`value` must list the balances"),
        Request::Watch { .. } => (body.get("events").and_then(list).map(Answer::Events))
            .ok_or("`events` must list each event as [position, value]"),
        Request::Listed(_) => {
            body.as_object_mut().expect("it is an object").remove("in_reply_to");
            Ok(Answer::Answered(Text(write(&body))))
        }
        _ => Ok(Answer::Done),
    }
    .map_err(str::to_owned)
}

/// The data of an answer, for the history that `finally` commands read.
pub(crate) fn result(answer: &Answer) -> Value {
    match answer {
        Answer::Answered(Text(json)) | Answer::Identifier(Text(json)) => {
            parse(json).unwrap_or_default()
        }
        Answer::Value(value) => json!(value),
        Answer::Count(count) => json!(count),
        Answer::Elements(elements) => json!(elements),
        Answer::Committed(reads) => json!(reads),
        Answer::Balances(balances) => json!(balances),
        Answer::Events(events) => json!(events),
        Answer::Mismatch => json!(false),
        Answer::Done
        | Answer::Failed(_)
        | Answer::Unknown(_)
        | Answer::Objection(_)
        | Answer::Declined(_)
        | Answer::Compacted(_)
        | Answer::Finding(_) => Value::Null,
    }
}

fn error(request: &Request, body: &Value) -> Result<Answer, String> {
    let code = body["code"].as_u64().ok_or(
        "an error needs a `code`: 11 if the request has had no effect, 0 if that is unknown",
    )?;
    let text = Text(match body["text"].as_str() {
        Some(text) => format!("error {code}: {}", excerpt(text, QUOTED)),
        None => format!("error {code}"),
    });
    Ok(match (request, code) {
        (Request::Read { .. }, NO_SUCH_KEY) => Answer::Value(None),
        (Request::Delete { .. }, NO_SUCH_KEY) => Answer::Done,
        (Request::CompareAndSet { .. }, NO_SUCH_KEY | PRECONDITION_FAILED) => Answer::Mismatch,
        (Request::Watch { .. }, NO_SUCH_KEY) if !body["first"].is_null() => Answer::Compacted(
            body["first"].as_u64().ok_or("`first` must be the oldest position of the stream")?,
        ),
        (Request::Listed(_), _) if DECLINED.contains(&code) => Answer::Declined(text),
        _ if DEFINITE.contains(&code) => Answer::Failed(text),
        _ => Answer::Unknown(text),
    })
}

/// Go writes an empty list as `null`.
fn list<T: DeserializeOwned>(items: &Value) -> Option<Vec<T>> {
    Option::deserialize(items).ok().map(Option::unwrap_or_default)
}

/// The results of the reads among the steps of a transaction.
fn reads(steps: &[Step], answered: &Value) -> Option<Vec<Vec<u64>>> {
    let answered = answered.as_array().filter(|answered| answered.len() == steps.len())?;
    let reads = steps.iter().zip(answered).filter(|(step, _)| step.value().is_none());
    let result = |(step, answered): (&Step, &Value)| match &answered.as_array()?[..] {
        [kind, key, _] if kind != "r" || key != step.key() => None,
        [_, _, Value::Number(value)] => Some(vec![value.as_u64()?]),
        [_, _, values] => list(values),
        _ => None,
    };
    reads.map(result).collect()
}
