//! Committing a transition: the store may refuse, or leave open whether it has committed.

use stormglass_machine::flawed_by;

use super::{EnvOf, Worker};
use crate::attempt::{Attempt, Job, Stage};
use crate::{
    Commit, Last, Outcome, Record, Request, Response, Session, Timer, Transaction, Workflow, site,
};

impl<W: Workflow> Worker<W> {
    /// Commits a transition that has ended, unless its worker was replaced.
    #[flawed_by(StaleWorkerCommits, RetriesRefusedInput)]
    pub(super) fn finish(
        &mut self,
        attempt: Attempt<W>,
        state: W::State,
        result: Result<(), W::TransitionError>,
        env: &mut EnvOf<'_, W>,
    ) {
        if self.is_current(&attempt) {
            self.try_to_commit(attempt, state, result, env);
        }
    }

    pub(super) fn try_to_commit(
        &mut self,
        mut attempt: Attempt<W>,
        state: W::State,
        result: Result<(), W::TransitionError>,
        env: &mut EnvOf<'_, W>,
    ) {
        let conflict = match attempt.job {
            Job::Request { .. } => site::CONFLICT,
            Job::Completion { .. } => site::COMPLETION_CONFLICT,
        };
        if env.sometimes_here(conflict) {
            return self.resolve_conflict(attempt, env);
        }
        if env.sometimes_here(site::RETRY) {
            return self.back_off(attempt, env);
        }
        if env.sometimes_here(site::LOST) {
            return self.query_later(attempt, self.number + 1, env);
        }
        let (state, outcome) = match result {
            Ok(()) => (Some(state), Outcome::Done),
            Err(error) => (None, Outcome::Refused(error)),
        };
        self.commit(&attempt, state, &outcome, env);
        if env.sometimes_here(site::UNKNOWN) {
            attempt.outcome = Some(outcome);
            return self.query_later(attempt, self.number, env);
        }
        self.settle(attempt, outcome, env);
    }

    /// Runs the transition again: it has read what another one has changed.
    #[flawed_by(ConflictIsFinal)]
    pub(super) fn resolve_conflict(&mut self, attempt: Attempt<W>, env: &mut EnvOf<'_, W>) {
        self.back_off(attempt, env);
    }

    /// Runs the transition again after a pause, which grows with each try.
    #[flawed_by(DropsCompletionOnConflict, RetriesAtOnce)]
    pub(super) fn back_off(&mut self, mut attempt: Attempt<W>, env: &mut EnvOf<'_, W>) {
        let after = self.config.backoff(self.config.store_latency, attempt.tries);
        attempt.tries += 1;
        attempt.reads = Default::default();
        attempt.stage = Stage::BackingOff;
        env.set_timer(Timer::Attempt(attempt.ticket), after);
        self.suspend(attempt);
    }

    /// Asks the store later if the commit of this number was made: its answer is lost.
    fn query_later(&mut self, mut attempt: Attempt<W>, number: u64, env: &mut EnvOf<'_, W>) {
        attempt.reads = Default::default();
        attempt.stage = Stage::Unsure(number);
        env.set_timer(Timer::Attempt(attempt.ticket), self.config.store_latency);
        self.suspend(attempt);
    }

    /// True if the commit whose answer was lost has been made.
    #[flawed_by(ReplaysUnknownCommit)]
    pub(super) fn is_committed(&self, attempt: &Attempt<W>) -> bool {
        matches!(attempt.stage, Stage::Unsure(number) if number <= self.number)
    }

    /// Settles a commit whose answer was lost. The untracked actions of the transition are lost,
    /// too; the tracked ones are in the state.
    pub(super) fn recover(&mut self, attempt: Attempt<W>, env: &mut EnvOf<'_, W>) {
        let Attempt { job, outcome, .. } = attempt;
        if let Some(id) = job.completed() {
            self.outstanding.finish(id);
        }
        self.register_unfinished(env.now());
        self.respond(&job, outcome.expect("a commit that was made has an outcome"), env);
    }

    /// Makes durable, as one record: the state, the input that led to it, and its outcome.
    #[flawed_by(CursorApart, ExecutesBeforeCommit, AnswersBeforeCommit)]
    pub(super) fn commit(
        &mut self,
        attempt: &Attempt<W>,
        state: Option<W::State>,
        outcome: &Outcome<W::TransitionError>,
        env: &mut EnvOf<'_, W>,
    ) {
        if let Some(state) = state {
            state.commit(&mut self.committed);
        }
        self.number += 1;
        if let Job::Request { request: Request { session: Some(session), .. }, .. } = attempt.job {
            let Session { client, sequence } = session;
            let last = Last { sequence, number: self.number, outcome: outcome.clone() };
            self.sessions.insert(client, last);
        }
        self.write_commit(attempt, outcome, env);
    }

    pub(super) fn write_commit(
        &self,
        attempt: &Attempt<W>,
        outcome: &Outcome<W::TransitionError>,
        env: &mut EnvOf<'_, W>,
    ) {
        env.checkpoint(Record::Commit(Commit {
            number: self.number,
            epoch: attempt.epoch,
            cause: attempt.job.cause(),
            outcome: outcome.clone(),
            sessions: self.sessions.clone(),
            state: self.committed.clone(),
        }));
    }

    /// Executes the actions of a commit, then answers the client.
    pub(super) fn settle(
        &mut self,
        attempt: Attempt<W>,
        outcome: Outcome<W::TransitionError>,
        env: &mut EnvOf<'_, W>,
    ) {
        let Attempt { job, .. } = attempt;
        if outcome == Outcome::Done {
            self.take_actions(&job, env);
        } else if let Some(id) = job.completed() {
            self.outstanding.reopen(id, env.now(), &self.config);
        }
        self.send_actions(env);
        self.respond(&job, outcome, env);
    }

    #[flawed_by(AnswersBeforeCommit)]
    pub(super) fn respond(
        &self,
        job: &Job<W>,
        outcome: Outcome<W::TransitionError>,
        env: &mut EnvOf<'_, W>,
    ) {
        if let Job::Request { id, .. } = job {
            env.respond(*id, Response::Consumed { number: self.number, outcome });
        }
    }
}
