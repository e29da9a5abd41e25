//! Judges the data in rounds, until they are right or their time is up. Only a run that would fail gets time to heal.

use std::time::Duration;

use stormglass_findings::Flaw;
use stormglass_machine::Time;
use stormglass_oracle::data::snapshot::Snapshot;
use stormglass_oracle::excuses::Reason;
use stormglass_oracle::finding::{Finding, ONCE, WHOLE};
use stormglass_oracle::gaps::Gap;
use stormglass_oracle::ledger::Stranded;
use stormglass_oracle::rules::{Judgement, Observation};
use stormglass_oracle::status::INTERNAL_ERROR;
use stormglass_oracle::steps::StepId;
use stormglass_oracle::thresholds::{ATTEMPTS, PAUSE, QUIET, STALE};

use super::check_state::{Check, Stage};
use super::round::Round;
use super::{Checker, Task};
use crate::automatic::broad;
use crate::requests::{Answer, Text};

impl Checker {
    /// The time in which the system may still make the data of a finding right.
    pub(super) fn time_for(&self, finding: Option<&Finding>) -> Duration {
        match finding.and_then(|it| it.flaw) {
            Some(Flaw::Foreign | Flaw::Expiry | Flaw::Repetition | Flaw::Jam) => Duration::ZERO,
            Some(Flaw::Stale | Flaw::Lost) => STALE,
            _ => self.studied.knowledge.time_to_catch_up(),
        }
    }

    /// Ends a round of a check. Returns the answer of the check, or plans its next round.
    pub(super) fn end_check(
        &mut self,
        mut check: Check,
        round: Result<Round, String>,
        now: Time,
    ) -> Option<Answer> {
        if let (Stage::Retries(users), Ok(round)) = (&check.stage, &round) {
            let users = users.clone();
            return self.end_retries(check, users, &round.observation, now);
        }
        let judged = round.map(|round| (self.judge(&round), round.observation));
        let first =
            judged.as_ref().ok().and_then(|(it, _)| it.findings.first().or(it.open.first()));
        let end = match check.stage {
            Stage::AwaitsJobs(end) => end,
            _ => check.since + check.head_start.unwrap_or_default() + self.time_for(first),
        };
        let is_final = judged.as_ref().is_ok_and(|(judgement, _)| judgement.is_final());
        if !is_final && self.begins < end {
            let next = next_round(check.since..end, now);
            return self.continue_at(check, next);
        }
        let (mut judgement, observation) = match (judged, check.suspicion.take()) {
            (Err(_), Some((judgement, snapshot))) => {
                return Some(self.conclude(judgement, &snapshot));
            }
            (Err(problem), None) => {
                self.notes.unread = Some(problem.clone());
                return Some(Answer::Unknown(Text(problem)));
            }
            (Ok(judged), suspicion) => {
                check.suspicion = suspicion;
                judged
            }
        };
        let Some(finding) = judgement.findings.first() else {
            self.notes.is_conclusive = check.head_start.is_some()
                && is_final
                && check.suspicion.is_none()
                && observation.ledger.first_stranded().is_none();
            let healed =
                check.suspicion.and_then(|(it, _)| it.findings.into_iter().next()?.residue);
            judgement.excuses.extend(healed.map(|residue| Reason::Healed.of(residue.tables)));
            if !self.notes.is_conclusive {
                let snapshot = observation.snapshot.clone();
                self.await_recovery(&judgement, snapshot, observation.ledger, now);
            }
            return Some(self.conclude(judgement, &observation.snapshot));
        };
        let users = self.run(&observation, |run| run.users_who_may_heal(finding));
        let timer = self.latest_timer.filter(|_| [ONCE, WHOLE].contains(&finding.property));
        let suspicion = check.suspicion.take().unwrap_or((judgement, observation.snapshot));
        let (stage, next) = match (&check.stage, timer) {
            (Stage::CatchesUp, _) if !users.is_empty() => (Stage::Retries(users), now + PAUSE),
            (Stage::CatchesUp | Stage::HasRetried, Some(timer)) => (
                Stage::AwaitsJobs(now + timer + QUIET),
                next_round(check.since..now + timer + QUIET, now),
            ),
            _ => return Some(self.confirm(suspicion, check.logged_out)),
        };
        self.continue_at(Check { stage, suspicion: Some(suspicion), ..check }, next)
    }

    /// Notes the answers to some retries. A user tries again after an error, since a pool may still have a broken connection.
    fn end_retries(
        &mut self,
        mut check: Check,
        mut users: Vec<Stranded>,
        observation: &Observation,
        now: Time,
    ) -> Option<Answer> {
        users.retain(|user| {
            let (has_succeeded, status) =
                (user.has_succeeded_in(observation), user.failure_in(observation));
            self.returns.push((user.step, user.replay.number(), has_succeeded));
            if status.is_some_and(|it| {
                self.run(observation, |run| run.needs_login_to_heal(user.step, it))
            }) {
                check.logged_out = Some(user.step);
            }
            !has_succeeded && status.is_none_or(|it| it >= INTERNAL_ERROR)
        });
        let attempts = check.attempts + 1;
        let stage = if users.is_empty() || attempts == ATTEMPTS {
            Stage::HasRetried
        } else {
            Stage::Retries(users)
        };
        self.continue_at(
            Check { since: now, head_start: None, stage, attempts, ..check },
            now + PAUSE,
        )
    }

    /// Ends a check whose data have not healed. They might have, had a user not been `logged_out`.
    fn confirm(
        &mut self,
        (mut judgement, snapshot): (Judgement, Snapshot),
        logged_out: Option<StepId>,
    ) -> Answer {
        if let Some(step) = logged_out {
            judgement.findings.retain(|finding| finding.property != WHOLE);
            judgement.gaps.insert(Gap::Unhealed(self.flows.describe(step)));
        }
        self.conclude(judgement, &snapshot)
    }

    fn continue_at(&mut self, check: Check, time: Time) -> Option<Answer> {
        (self.task, self.begins) = (Task::Checks(Box::new(check)), time);
        None
    }

    fn judge(&self, round: &Round) -> Judgement {
        let mut judgement = self.run(&round.observation, |run| run.judge());
        if let Some(scripted) = &round.observation.ledger.scripted {
            let steps = round.unanswered.iter().map(|&step| StepId { flow: scripted.flow, step });
            judgement.gaps.extend(steps.map(|step| Gap::Unanswered(self.flows.describe(step))));
        }
        judgement
    }

    fn conclude(&mut self, judgement: Judgement, snapshot: &Snapshot) -> Answer {
        self.notes.keep(judgement, snapshot);
        match &self.notes.finding {
            Some(finding) => Answer::Objection(Text(broad(&finding.name).to_owned())),
            None => Answer::Done,
        }
    }
}

/// The pause between two rounds is as long as their task has lasted.
pub(super) fn next_round(task: std::ops::Range<Time>, now: Time) -> Time {
    task.end.min(now + now.since(task.start)).max(now + PAUSE)
}
