//! The planted bugs of the worker.

use core::mem;
use core::time::Duration;

use stormglass_machine::Time;

use super::transition::room;
use super::{EnvOf, Worker};
use crate::attempt::{Attempt, Job, Stage};
use crate::{
    ActionList, ActionsContainer, Bug, Commit, Outcome, Outstanding, Phase, Record, Response,
    Timer, Transaction, Workflow,
};

impl<W: Workflow> Worker<W> {
    pub(super) fn has(&self, bug: Bug) -> bool {
        self.config.planted.has(bug)
    }

    /// Runs the correct code.
    fn without_bugs<T>(&mut self, run: impl FnOnce(&mut Self) -> T) -> T {
        let planted = mem::take(&mut self.config.planted);
        let result = run(self);
        self.config.planted = planted;
        result
    }
}

/// Starting, and registering unfinished actions.
impl<W: Workflow> Worker<W> {
    pub(super) fn flawed_start(&mut self, env: &mut EnvOf<'_, W>) {
        if self.has(Bug::RestoreCommits)
            && let Some(commit) = self.restored.clone()
        {
            let number = commit.number + 1;
            env.checkpoint(Record::Commit(Commit { number, ..commit }));
        }
        self.without_bugs(|worker| worker.start(env));
        if self.has(Bug::AcceptsBeforeRestore) {
            self.outstanding = Outstanding::default();
            self.is_ready = false;
            env.set_timer(Timer::Actions, self.config.store_latency);
        }
    }

    pub(super) fn flawed_check_deadlines(&mut self, env: &mut EnvOf<'_, W>) {
        if !self.is_ready {
            self.register_unfinished(env.now());
        }
        self.without_bugs(|worker| worker.check_deadlines(env));
    }

    /// Registers again what a commit has registered meanwhile.
    pub(super) fn flawed_register_unfinished(&mut self, now: Time) {
        for action in self.unfinished_actions() {
            self.outstanding.add(action, now, &self.config);
        }
        self.without_bugs(|worker| worker.register_unfinished(now));
    }
}

/// Taking inputs.
impl<W: Workflow> Worker<W> {
    pub(super) fn flawed_is_full(&self) -> bool {
        false
    }

    pub(super) fn flawed_next_job(&mut self, env: &mut EnvOf<'_, W>) -> Option<Job<W>> {
        if self.has(Bug::Interleaves)
            && self.stage() == Some(Stage::Reading)
            && self.replaced.is_none()
        {
            self.replaced = self.active.take();
        }
        let is_sent = |phase| !matches!(phase, Phase::Waiting(_));
        let sent = self.outstanding.iter().filter(|(.., phase)| is_sent(*phase)).count();
        if self.has(Bug::WaitsForWindow) && sent >= self.config.window {
            return None;
        }
        if self.has(Bug::LosesCompletionInRace) && self.active.is_none() && !self.inbox.is_empty() {
            self.completions.pop_front();
        }
        self.without_bugs(|worker| worker.next_job(env))
    }
}

/// Committing.
impl<W: Workflow> Worker<W> {
    pub(super) fn flawed_finish(
        &mut self,
        attempt: Attempt<W>,
        state: W::State,
        result: Result<(), W::TransitionError>,
        env: &mut EnvOf<'_, W>,
    ) {
        if self.has(Bug::StaleWorkerCommits) {
            return self.try_to_commit(attempt, state, result, env);
        }
        let is_refused = result.is_err() && attempt.job.completed().is_none();
        match is_refused && self.is_current(&attempt) {
            true => self.back_off(attempt, env),
            false => self.without_bugs(|worker| worker.finish(attempt, state, result, env)),
        }
    }

    pub(super) fn flawed_resolve_conflict(&mut self, attempt: Attempt<W>, env: &mut EnvOf<'_, W>) {
        if attempt.job.completed().is_some() {
            return self.back_off(attempt, env);
        }
        self.clear_actions();
        self.commit(&attempt, None, &Outcome::Done, env);
        self.settle(attempt, Outcome::Done, env);
    }

    pub(super) fn flawed_back_off(&mut self, attempt: Attempt<W>, env: &mut EnvOf<'_, W>) {
        if self.has(Bug::RetriesAtOnce) {
            let latency = mem::take(&mut self.config.store_latency);
            self.without_bugs(|worker| worker.back_off(attempt, env));
            self.config.store_latency = latency;
        } else if attempt.job.completed().is_none() {
            self.without_bugs(|worker| worker.back_off(attempt, env));
        }
    }

    pub(super) fn flawed_is_committed(&self, _attempt: &Attempt<W>) -> bool {
        false
    }

    pub(super) fn flawed_commit(
        &mut self,
        attempt: &Attempt<W>,
        mut state: Option<W::State>,
        outcome: &Outcome<W::TransitionError>,
        env: &mut EnvOf<'_, W>,
    ) {
        if self.has(Bug::CursorApart) {
            if let Some(state) = state.take() {
                state.commit(&mut self.committed);
            }
            self.number += 1;
            self.write_commit(attempt, outcome, env);
            self.number -= 1;
        }
        if self.has(Bug::ExecutesBeforeCommit) && *outcome == Outcome::Done {
            self.take_actions(&attempt.job, env);
            self.send_actions(env);
        }
        if self.has(Bug::AnswersBeforeCommit)
            && let Job::Request { id, .. } = attempt.job
        {
            let (number, outcome) = (self.number + 1, outcome.clone());
            env.respond(id, Response::Consumed { number, outcome });
        }
        self.without_bugs(|worker| worker.commit(attempt, state, outcome, env));
    }

    /// The client has its answer.
    pub(super) fn flawed_respond(
        &self,
        _job: &Job<W>,
        _outcome: Outcome<W::TransitionError>,
        _env: &mut EnvOf<'_, W>,
    ) {
    }
}

/// Executing actions.
impl<W: Workflow> Worker<W> {
    pub(super) fn flawed_prepare_actions(&mut self, env: &mut EnvOf<'_, W>) {
        self.actions.set_room(room(env));
    }

    pub(super) fn flawed_take_actions(&mut self, job: &Job<W>, env: &mut EnvOf<'_, W>) {
        let executed = self.actions.list().to_vec();
        self.without_bugs(|worker| worker.take_actions(job, env));
        self.actions.set_room(usize::MAX);
        for action in executed {
            self.actions.add(action).expect("there is room");
        }
    }

    pub(super) fn flawed_retry_overdue(&mut self, _now: Time) {}

    pub(super) fn flawed_wake_after(&mut self, after: Duration, env: &mut EnvOf<'_, W>) {
        if !after.is_zero() {
            self.without_bugs(|worker| worker.wake_after(after, env));
        }
    }
}
