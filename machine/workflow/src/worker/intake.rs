//! Incoming inputs: the worker may reject a client's request, but never the result of an action
//! that it waits for.

use core::cmp::Ordering;

use stormglass_machine::{RequestId, flawed_by};

use super::{EnvOf, Worker};
use crate::attempt::{Attempt, Job};
use crate::workflow::{IdOf, ResultOf};
use crate::{Last, Request, Response, Session, Workflow};

impl<W: Workflow> Worker<W> {
    /// Queues a client's input, unless it is a duplicate or there is no room.
    pub(super) fn receive_request(
        &mut self,
        id: RequestId,
        request: Request<W::Input>,
        env: &mut EnvOf<'_, W>,
    ) {
        if let Some(session) = request.session {
            if let Some(response) = self.immediate_response(session) {
                return env.respond(id, response);
            }
            if let Some(pending) = self.pending_request(session) {
                // The client has given up on its earlier request.
                *pending = id;
                return;
            }
        }
        if self.is_full() {
            return env.respond(id, Response::Busy);
        }
        self.inbox.push_back((id, request));
    }

    /// True if the queue of client inputs is full.
    #[flawed_by(UnboundedQueue)]
    fn is_full(&self) -> bool {
        self.inbox.len() >= self.config.queue
    }

    /// The response to an input that was consumed before, or for whose client there is no room.
    fn immediate_response(&self, session: Session) -> Option<Response<W::TransitionError>> {
        let Some(Last { sequence, number, outcome }) = self.sessions.get(&session.client) else {
            return (self.sessions.len() >= self.config.sessions).then_some(Response::Busy);
        };
        match session.sequence.cmp(sequence) {
            Ordering::Less => Some(Response::Stale),
            Ordering::Equal => {
                Some(Response::Consumed { number: *number, outcome: outcome.clone() })
            }
            Ordering::Greater => None,
        }
    }

    /// The request with the same input that is queued or being consumed.
    fn pending_request(&mut self, session: Session) -> Option<&mut RequestId> {
        if let Some(Attempt { job: Job::Request { id, request }, .. }) = &mut self.active
            && request.session == Some(session)
        {
            return Some(id);
        }
        let mut inbox = self.inbox.iter_mut();
        inbox.find(|(_, request)| request.session == Some(session)).map(|(id, _)| id)
    }

    /// Queues the result of an action. Results that the worker does not wait for change nothing, so
    /// they may be dropped.
    pub(super) fn receive_completion(&mut self, id: IdOf<W>, result: ResultOf<W>) {
        let is_awaited = self.outstanding.contains(&id) && !self.is_answered(&id);
        if is_awaited || self.completions.len() < self.config.queue {
            self.outstanding.mark_answered(&id);
            self.completions.push_back((id, result));
        }
    }

    /// The next input to consume, if no attempt is under way. Completions come first: they make
    /// room.
    #[flawed_by(Interleaves, WaitsForWindow, LosesCompletionInRace)]
    pub(super) fn next_job(&mut self, env: &mut EnvOf<'_, W>) -> Option<Job<W>> {
        if self.active.is_some() {
            return None;
        }
        if let Some((id, result)) = self.completions.pop_front() {
            return Some(Job::Completion { id, result });
        }
        while let Some((id, request)) = self.inbox.pop_front() {
            // Meanwhile the client may have sent later inputs, or others have taken all sessions.
            match request.session.and_then(|session| self.immediate_response(session)) {
                Some(response) => env.respond(id, response),
                None => return Some(Job::Request { id, request }),
            }
        }
        None
    }
}
