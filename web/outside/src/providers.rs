//! Carries out the calls of all connections.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use serde_json::json;

use crate::answers::Answer;
use crate::aws::{self, Buckets};
use crate::call::{Call, Request};
use crate::config::Config;
use crate::keys::{Key, Keys, Known};
use crate::ledger::Ledger;
use crate::repetition::Repetition;
use crate::session::{Caller, Session};
use crate::unsimulated::Unsimulated;

/// The fault of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Fault {
    /// The provider refuses the call with 429, or a mail with 450.
    RateLimit,
    /// The provider refuses the call with 503, or a mail with 451.
    Unavailable,
    /// The call takes effect, and the connection closes without an answer.
    LostAnswer,
    /// The call takes effect, and is answered so much later.
    LateAnswer(Duration),
}

/// A call and its outcome, for a story.
#[derive(Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Served {
    /// Such as `POST api.stripe.com/v1/charges amount=5` or `mail to ann@example.com: Welcome`.
    pub call: String,
    /// Such as `200`.
    pub outcome: String,
}

/// A call that was refused, since a part of it is not simulated.
#[derive(Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Refusal {
    /// The node and the connection of the first such call.
    pub caller: Caller,
    /// Its name without ids.
    pub pattern: String,
    /// Such as ``the parameter `versionId` ``.
    pub part: String,
}

/// The state of all providers in one run.
pub struct Providers {
    config: Arc<Config>,
    keys: Keys,
    buckets: Buckets,
    mismatches: BTreeSet<String>,
    repetitions: BTreeSet<String>,
    refusals: Vec<Refusal>,
    /// The time since 1970.
    date: Duration,
    /// The effects so far.
    pub ledger: Ledger,
}

impl Providers {
    /// Creates providers that know no idempotency key.
    pub fn new(config: Arc<Config>, ledger: Ledger) -> Providers {
        let (keys, buckets, mismatches, repetitions, refusals, date) = Default::default();
        Providers { config, keys, buckets, mismatches, repetitions, refusals, date, ledger }
    }

    /// Sets the wall clock of the providers, as the time since 1970.
    pub fn set_date(&mut self, date: Duration) {
        self.date = date;
    }

    /// The calls that were refused since they are not simulated, each once for a node.
    pub fn refusals(&self) -> &[Refusal] {
        &self.refusals
    }

    /// The patterns of the calls that were refused, since they had a known idempotency key with other parameters.
    pub fn mismatches(&self) -> impl Iterator<Item = &str> {
        self.mismatches.iter().map(String::as_str)
    }

    /// The patterns of the calls that have got the first answer of their idempotency key again.
    pub fn repetitions(&self) -> impl Iterator<Item = &str> {
        self.repetitions.iter().map(String::as_str)
    }

    /// The keys of all objects in S3.
    pub fn objects(&self) -> impl Iterator<Item = &str> {
        self.buckets.keys()
    }

    /// Carries out the next call of a session, if one has arrived. `fault` gets its pattern.
    pub fn serve(
        &mut self,
        session: &mut Session,
        now: Duration,
        fault: impl FnOnce(&str) -> Option<Fault>,
    ) -> Option<Served> {
        let mut call = session.next_call()?;
        if let Call::Http(request) = &mut call {
            request.route = self.config.route(request.path());
            request.is_for_s3 = self.config.is_only_s3();
        }
        let pattern = call.pattern();
        let fault = fault(&pattern);
        let (answer, remark) = match fault {
            Some(Fault::RateLimit) => {
                (refusal(&call, 429, "Throttling", "Too many requests"), ", without an effect")
            }
            Some(Fault::Unavailable) => (
                refusal(&call, 503, "ServiceUnavailable", "Service unavailable"),
                ", without an effect",
            ),
            _ => self.carry_out(&call, session, now),
        };
        let outcome = match fault {
            Some(Fault::LostAnswer) => {
                session.abort();
                "done, but the answer is lost".to_owned()
            }
            Some(Fault::LateAnswer(delay)) => {
                session.held = Some((now + delay, answer, pattern));
                "done, but the answer is late".to_owned()
            }
            _ => session.answer(&answer, &pattern).to_string(),
        };
        if !matches!(fault, Some(Fault::LostAnswer | Fault::LateAnswer(_))) {
            self.ledger.note_sent(session.caller);
        }
        Some(Served { call: call.text(), outcome: outcome + remark })
    }

    /// Sends the late answer of a session, if it has one.
    pub fn release(&mut self, session: &mut Session) {
        if let Some((_, answer, pattern)) = session.held.take() {
            session.answer(&answer, &pattern);
            self.ledger.note_sent(session.caller);
        }
    }

    /// Returns the answer, and a remark on it.
    fn carry_out(
        &mut self,
        call: &Call,
        session: &mut Session,
        now: Duration,
    ) -> (Answer, &'static str) {
        let repetition = call.repetition();
        let key = repetition.and_then(|_| Key::of(call));
        match key.as_ref().and_then(|key| self.keys.look_up(key)) {
            Some(Known::Repetition(first)) => {
                self.repetitions.insert(call.pattern());
                return (first, ", without a second effect, since its idempotency key is known");
            }
            Some(Known::Mismatch) => {
                self.mismatches.insert(call.pattern());
                let message = "This idempotency key was used with other parameters";
                let answer = refusal(call, 400, "IdempotentParameterMismatch", message);
                return (answer, ", since its idempotency key was used with other parameters");
            }
            None => {}
        }
        let answer = match call {
            Call::Http(request) => self.answer_to(request, &session.fresh_id()),
            Call::Mail { .. } => Ok(Answer::text(200, "")),
        };
        let answer = match answer {
            Ok(answer) => answer,
            Err(part) => {
                return (self.refuse(call, session.caller, &part), ", since it is not simulated");
            }
        };
        let mut remark = "";
        // A form may answer its success with a redirect. The higher codes ask for the same call elsewhere, or refuse it.
        if let (Some(repetition), ..=303) = (repetition, answer.status) {
            let repetition =
                if self.config.accepts(call) { Repetition::Harmless } else { repetition };
            if self.ledger.add(call, repetition, session.caller, now) {
                remark = ", although an equal call has taken effect without an answer";
            }
        }
        if let Some(key) = key {
            self.keys.add(key, answer.clone());
        }
        (answer, remark)
    }

    fn answer_to(&mut self, request: &Request, id: &str) -> Result<Answer, Unsimulated> {
        match self.config.answer_to(request, id) {
            Some(answer) => Ok(answer),
            None if aws::service(request) == Some("s3") => {
                self.buckets.answer(request, id, self.date)
            }
            None => {
                Unsimulated::check_stateless(request)?;
                Ok(aws::answer_to_form(request, id).unwrap_or_else(|| Answer::json(200, "{}")))
            }
        }
    }

    fn refuse(&mut self, call: &Call, caller: Caller, part: &Unsimulated) -> Answer {
        let (pattern, part) = (call.pattern(), part.to_string());
        let message = format!("Stormglass does not simulate {part}");
        let is_known = |known: &Refusal| {
            (known.caller.node, &known.pattern, &known.part) == (caller.node, &pattern, &part)
        };
        if !self.refusals.iter().any(is_known) {
            self.refusals.push(Refusal { caller, pattern, part });
        }
        refusal(call, 501, "NotImplemented", &message)
    }
}

/// `code` is the name of the error at AWS.
fn refusal(call: &Call, status: u16, code: &str, message: &str) -> Answer {
    let in_xml = match call {
        Call::Http(request) => aws::refusal(request, status, code, message),
        Call::Mail { .. } => None,
    };
    let in_json = || Answer::json(status, &json!({ "error": { "message": message } }).to_string());
    let mut answer = in_xml.unwrap_or_else(in_json);
    answer
        .headers
        .extend(matches!(status, 429 | 503).then(|| ("Retry-After".to_owned(), "1".to_owned())));
    answer
}
