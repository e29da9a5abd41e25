//! Judges the data in rounds, until they are right or their time is up. Only a run that would fail gets time to heal.

use std::time::Duration;

use stormglass_findings::Flaw;
use stormglass_machine::{RequestId, Time};
use stormglass_oracle::data::snapshot::Snapshot;
use stormglass_oracle::excuses::Reason;
use stormglass_oracle::finding::{Finding, ONCE, WHOLE};
use stormglass_oracle::gaps::Gap;
use stormglass_oracle::ledger::Stranded;
use stormglass_oracle::rules::Judgement;
use stormglass_oracle::steps::StepId;
use stormglass_oracle::thresholds::{CATCH_UP, LATE, PAUSE, QUIET, STALE};

use super::round::Round;
use super::{Checker, Task};
use crate::automatic::broad;
use crate::requests::{Answer, Text};

pub(super) struct Check {
    pub(super) id: RequestId,
    /// The time from which the pauses between its rounds grow.
    since: Time,
    stage: Stage,
    /// The judgement at the end of the usual time, and its data. It counts unless the data heal.
    suspicion: Option<(Judgement, Snapshot)>,
}

enum Stage {
    CatchesUp,
    /// In the next round, these users repeat the steps at which they have left.
    Retries(Vec<Stranded>),
    HasRetried,
    /// The timers of the application get until this time.
    AwaitsJobs(Time),
}

impl Check {
    pub(super) fn new(id: RequestId, now: Time) -> Check {
        Check { id, since: now, stage: Stage::CatchesUp, suspicion: None }
    }

    pub(super) fn retries(&self) -> Option<&[Stranded]> {
        if let Stage::Retries(users) = &self.stage { Some(users) } else { None }
    }
}

impl Checker {
    /// The time in which the system may still make the data of a finding right.
    pub(super) fn time_for(&self, finding: Option<&Finding>) -> Duration {
        match finding.and_then(|it| it.flaw) {
            Some(Flaw::Foreign | Flaw::Expiry | Flaw::Repetition | Flaw::Jam) => Duration::ZERO,
            Some(Flaw::Stale | Flaw::Lost) => STALE,
            _ if self.studied.knowledge.has_late_work => CATCH_UP + 2 * LATE,
            _ => CATCH_UP,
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
            let outcome = |it: &Stranded| {
                (it.step, it.replay.number(), it.has_succeeded_in(&round.observation))
            };
            self.returns = users.iter().map(outcome).collect();
            return self
                .continue_at(Check { since: now, stage: Stage::HasRetried, ..check }, now + PAUSE);
        }
        let judged = round.map(|round| (self.judge(&round), round.observation));
        let first =
            judged.as_ref().ok().and_then(|(it, _)| it.findings.first().or(it.open.first()));
        let end = match check.stage {
            Stage::AwaitsJobs(end) => end,
            _ => check.since + self.time_for(first),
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
            let healed =
                check.suspicion.and_then(|(it, _)| it.findings.into_iter().next()?.residue);
            judgement.excuses.extend(healed.map(|residue| Reason::Healed.of(residue.tables)));
            self.await_recovery(&judgement, observation.snapshot.clone(), observation.ledger, now);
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
            _ => return Some(self.conclude(suspicion.0, &suspicion.1)),
        };
        self.continue_at(Check { stage, suspicion: Some(suspicion), ..check }, next)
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
