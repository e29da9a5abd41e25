//! Carries out the calls of all connections.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use crate::answers::{Answer, Config};
use crate::call::{Call, Repetition};
use crate::ledger::Ledger;
use crate::session::Session;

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

/// The state of all providers in one run.
pub struct Providers {
    config: Arc<Config>,
    /// The first answer for each idempotency key.
    keys: BTreeMap<String, Answer>,
    /// The effects so far.
    pub ledger: Ledger,
}

impl Providers {
    /// Creates providers that know no idempotency key.
    pub fn new(config: Arc<Config>, ledger: Ledger) -> Providers {
        Providers { config, keys: BTreeMap::new(), ledger }
    }

    /// Carries out the next call of a session, if one has arrived. `fault` gets its pattern.
    pub fn serve(
        &mut self,
        session: &mut Session,
        now: Duration,
        fault: impl FnOnce(&str) -> Option<Fault>,
    ) -> Option<Served> {
        let call = session.next_call()?;
        let pattern = call.pattern();
        let fault = fault(&pattern);
        let (answer, remark) = match fault {
            Some(Fault::RateLimit) => (refusal(429, "Too many requests"), ", without an effect"),
            Some(Fault::Unavailable) => {
                (refusal(503, "Service unavailable"), ", without an effect")
            }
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
        let key = repetition.and_then(|_| call.key());
        if let Some(first) = key.as_ref().and_then(|key| self.keys.get(key)) {
            return (
                first.clone(),
                ", without a second effect, since its idempotency key is known",
            );
        }
        let answer = match call {
            Call::Http(request) => self.config.answer_to(request, &session.fresh_id()),
            Call::Mail { .. } => Answer::text(200, ""),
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
        self.keys.extend(key.map(|key| (key, answer.clone())));
        (answer, remark)
    }
}

fn refusal(status: u16, message: &str) -> Answer {
    let mut answer = Answer::json(status, &format!(r#"{{"error":{{"message":"{message}"}}}}"#));
    answer.headers.push(("Retry-After".to_owned(), "1".to_owned()));
    answer
}
