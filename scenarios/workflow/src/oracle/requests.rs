//! The requests of clients: each gets one response, which the commits justify.

use std::cmp::Ordering;

use stormglass_machine::RequestId;
use stormglass_workflow::{Config, Last, Request, Response, Session};

use super::findings::{Findings, Rule};
use super::history::History;
use crate::example::Example;

/// The requests that the worker's process has received and not answered.
pub struct Requests<E: Example>(Vec<Open<E::Input>>);

struct Open<I> {
    id: RequestId,
    request: Request<I>,
    /// True if it repeats a request that was waiting.
    is_repetition: bool,
    /// False once a repetition has taken its place.
    is_waiting: bool,
}

impl<E: Example> Default for Requests<E> {
    fn default() -> Self {
        Requests(Vec::new())
    }
}

impl<E: Example> Requests<E> {
    /// Records a request.
    pub fn received(
        &mut self,
        id: RequestId,
        request: &Request<E::Input>,
        history: &History<E>,
        config: &Config,
    ) {
        let mut is_repetition = false;
        if request.session.is_some_and(|session| decided(session, history, config).is_none()) {
            for open in self.0.iter_mut().filter(|open| open.request.session == request.session) {
                is_repetition |= std::mem::take(&mut open.is_waiting);
            }
        }
        self.0.push(Open { id, request: request.clone(), is_repetition, is_waiting: true });
    }

    /// The requests that must still get a response.
    pub fn waiting(&self) -> impl Iterator<Item = &Request<E::Input>> {
        self.0.iter().filter(|open| open.is_waiting).map(|open| &open.request)
    }

    /// Checks that a client still waits for the input of a commit (F14).
    pub fn consumed(&self, request: &Request<E::Input>, findings: &mut Findings) {
        findings.expect(Rule::Answered, self.0.iter().any(|open| open.request == *request), || {
            format!("node 0 commits {request:?}, for which no client waits")
        });
    }

    /// Checks a response: it tells the outcome of its input (F14), or that a bound is reached (F22).
    pub fn answered(
        &mut self,
        id: RequestId,
        response: &Response<E::TransitionError>,
        history: &History<E>,
        config: &Config,
        findings: &mut Findings,
    ) {
        let Some(position) = self.0.iter().position(|open| open.id == id) else {
            return findings.expect(Rule::Answered, false, || {
                format!("node 0 responds {response:?} to a request that is not open")
            });
        };
        let Open { request, is_repetition, .. } = self.0.remove(position);
        let expected = match request.session {
            Some(session) => decided(session, history, config),
            None if *response == Response::Busy => None,
            None => Some(Response::Consumed {
                number: history.number,
                outcome: history.outcome.clone(),
            }),
        };
        if expected.is_none() && *response == Response::Busy {
            let others = self.waiting().count();
            return findings.expect(Rule::Queued, !is_repetition && others >= config.queue, || {
                match is_repetition {
                    true => format!("node 0 rejects {request:?}, but has accepted it before"),
                    false => format!("node 0 rejects {request:?}, while only {others} others wait"),
                }
            });
        }
        findings.expect(Rule::Answered, expected.as_ref() == Some(response), || {
            format!("node 0 responds {response:?} to {request:?}, but its commits say {expected:?}")
        });
    }
}

/// The response that the commits so far demand, if they have decided about this input.
fn decided<E: Example>(
    session: Session,
    history: &History<E>,
    config: &Config,
) -> Option<Response<E::TransitionError>> {
    let Some(Last { sequence, number, outcome }) = history.sessions.get(&session.client) else {
        return (history.sessions.len() >= config.sessions).then_some(Response::Busy);
    };
    match session.sequence.cmp(sequence) {
        Ordering::Less => Some(Response::Stale),
        Ordering::Equal => Some(Response::Consumed { number: *number, outcome: outcome.clone() }),
        Ordering::Greater => None,
    }
}
