//! The client that turns the requests of a workload into HTTP.

use std::borrow::Cow;
use std::time::Duration;

use serde_json::{Value, json};
use stormglass_decoders::secrets::Mask;
use stormglass_http::Response;
use stormglass_kernel::Kernel;
use stormglass_machine::{RequestId, Time};
use stormglass_process::internal::{Agent, Exchange, Failure, HttpRequest};

use super::{Endpoint, Endpoints, Meaning};
use crate::error::excerpt;
use crate::json::{at, make_integers, parse, plain, write};
use crate::mask::shown;
use crate::protocol::{answer, body};
use crate::requests::{Answer, Request, Text};

/// Number of characters that the history keeps of a page of text. A single line may be an id, and is kept whole.
const KEPT: usize = 200;

/// Time between an error and the next attempt.
const RETRY_AFTER: Duration = Duration::from_millis(200);

pub(crate) struct Client {
    endpoints: Endpoints,
    mask: Mask,
    index: usize,
    patience: Duration,
    open: Vec<Open>,
}

struct Open {
    id: RequestId,
    request: Request,
    kind: String,
    exchange: Exchange,
    /// The request as it is sent, and the number of further attempts that it may have.
    retries: (HttpRequest, u32),
    /// The time before which the exchange does not begin.
    waits_until: Option<Time>,
    /// An earlier attempt may have taken effect.
    is_in_doubt: bool,
}

impl Client {
    pub(crate) fn new(
        endpoints: Endpoints,
        mask: Mask,
        index: usize,
        patience: Duration,
    ) -> Client {
        Client { endpoints, mask, index, patience, open: Vec::new() }
    }
}

impl Agent<Request, Answer> for Client {
    fn take(&mut self, id: RequestId, request: Request, kernel: &mut Kernel) -> bool {
        let Some(fields) = body(&request) else { return false };
        let kind = plain(&fields["type"]);
        let filled = self.endpoints.get(&kind).map(|it| it.request(self.index, &fields));
        let Some(Ok(mut filled)) = filled else { return false };
        self.endpoints[&kind].balance(&mut filled, kernel);
        let retries = (filled.clone(), self.endpoints[&kind].retries);
        let exchange = Exchange::new(filled, kernel.now() + self.patience);
        self.open.push(Open {
            id,
            request,
            kind,
            exchange,
            retries,
            waits_until: None,
            is_in_doubt: false,
        });
        true
    }

    fn advance(
        &mut self,
        kernel: &mut Kernel,
        answers: &mut Vec<(RequestId, Answer)>,
    ) -> Result<(), String> {
        let (now, mut result) = (kernel.now(), Ok(()));
        self.open.retain_mut(|open| {
            if open.waits_until.take_if(|until| *until <= now).is_some() {
                let mut request = open.retries.0.clone();
                self.endpoints[&open.kind].balance(&mut request, kernel);
                open.exchange = Exchange::new(request, open.exchange.deadline());
            }
            if open.waits_until.is_some() {
                return true;
            }
            let ended = open.exchange.advance(kernel, now);
            let is_unsent = matches!(ended, Some(Err(Failure::NotSent(_))));
            let answer = match ended {
                None => return true,
                Some(Err(Failure::TimedOut)) => return false,
                Some(Err(Failure::NotSent(reason))) => Ok(Answer::Failed(open.describe(&reason))),
                Some(Err(Failure::Broken(reason))) => Ok(Answer::Unknown(open.describe(&reason))),
                Some(Ok(response)) => {
                    open.answer(&self.endpoints[&open.kind], &response, &self.mask)
                }
            };
            let is_unknown = matches!(answer, Ok(Answer::Unknown(_)));
            open.is_in_doubt |= is_unknown;
            if (is_unknown || is_unsent) && open.retry(now) {
                return true;
            }
            match answer.map(|answer| open.with_doubt(answer)) {
                Ok(answer) => answers.push((open.id, answer)),
                Err(problem) => result = Err(problem),
            }
            false
        });
        result
    }

    fn deadline(&self) -> Option<Time> {
        self.open.iter().map(|open| open.waits_until.unwrap_or(open.exchange.deadline())).min()
    }
}

impl Open {
    /// Plans another attempt, if one is left and begins within the client's patience.
    fn retry(&mut self, now: Time) -> bool {
        let (left, deadline) = (&mut self.retries.1, self.exchange.deadline());
        if *left == 0 || now + RETRY_AFTER >= deadline {
            return false;
        }
        *left -= 1;
        self.waits_until = Some(now + RETRY_AFTER);
        true
    }

    /// The refusal of a retry does not show that the attempts before it had no effect.
    fn with_doubt(&self, answer: Answer) -> Answer {
        match answer {
            Answer::Failed(text) | Answer::Declined(text) if self.is_in_doubt => {
                Answer::Unknown(text)
            }
            Answer::Mismatch if self.is_in_doubt => {
                Answer::Unknown(self.describe(&"a retry has found another value"))
            }
            answer => answer,
        }
    }

    fn describe(&self, end: &dyn std::fmt::Display) -> Text {
        Text(format!("{}: {end}", self.exchange))
    }

    fn answer(
        &self,
        endpoint: &Endpoint,
        response: &Response,
        mask: &Mask,
    ) -> Result<Answer, String> {
        let (status, text) = (response.status, || self.describe(&shown(response, mask)));
        let is_usual = !endpoint.statuses.contains_key(&status);
        Ok(match (endpoint.meaning(status), &self.request) {
            (_, Request::Read { .. }) if status == 404 && is_usual => Answer::Value(None),
            (_, Request::Delete { .. }) if status == 404 && is_usual => Answer::Done,
            (_, Request::CompareAndSet { .. }) if matches!(status, 404 | 409 | 412) && is_usual => {
                Answer::Mismatch
            }
            (Meaning::Declined, Request::Listed(_)) => Answer::Declined(text()),
            (Meaning::Failed | Meaning::Declined, _) => Answer::Failed(text()),
            (Meaning::Unknown, _) => Answer::Unknown(text()),
            (Meaning::Ok, _) => self
                .success(&endpoint.value, response)
                .map_err(|it| format!("{}: {it}", text().0))?,
        })
    }

    fn success(&self, path: &str, response: &Response) -> Result<Answer, String> {
        let text = match response.text() {
            Err(_) if response.may_be_cut => return Ok(self.without_result()),
            text => text?,
        };
        let whole = match parse(&text) {
            // A text such as 10e3 or 1.10 may be an id, and stays as it is.
            Ok(number @ Value::Number(_)) if write(&number) != text => text.into(),
            Ok(json) => json,
            Err(error) if error.is_eof() && response.may_be_cut => return Ok(self.without_result()),
            Err(_) if text.is_empty() => Value::Null,
            Err(_) if text.contains('\n') && self.request != Request::Generate => {
                excerpt(&text, KEPT).into()
            }
            Err(_) => text.into(),
        };
        self.result(path, whole).map_err(|problem| {
            format!("{problem}; give the path of the result in `clients.http.{}.value`", self.kind)
        })
    }

    /// The answer for a success whose body may be cut off.
    fn without_result(&self) -> Answer {
        let cut = "the answer has no length, and ends before its result";
        match answer(&self.request, json!({ "type": format!("{}_ok", self.kind) })) {
            Ok(_) => Answer::Done,
            Err(_) => Answer::Unknown(self.describe(&cut)),
        }
    }

    fn result(&self, path: &str, whole: Value) -> Result<Answer, String> {
        // JavaScript leaves out a field that is undefined, and a query may have no row.
        let nothing = (whole == json!({}) || whole == json!([])).then_some(Value::Null);
        let value =
            if path.is_empty() { Some(whole) } else { at(&whole, path).map(Cow::into_owned) };
        let mut value = value.or(nothing).ok_or_else(|| format!("it has no `{path}`"))?;
        let field = match self.request {
            Request::Listed(_) => return Ok(Answer::Answered(Text(write(&value)))),
            Request::Generate => "id",
            Request::Transaction { .. } => "txn",
            Request::Watch { .. } => "events",
            _ => "value",
        };
        if self.request != Request::Generate {
            make_integers(&mut value, true);
        }
        let mut fields = json!({ "type": format!("{}_ok", self.kind) });
        fields[field] = value;
        answer(&self.request, fields)
    }
}
