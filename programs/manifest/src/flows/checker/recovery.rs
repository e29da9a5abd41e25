//! Checks the effect of the last requests of a run. A user who has left after an error then comes back, and repeats that step.
//!
//! The return changes the data, so it follows their comparison. It also follows the last requests: if those fail, then the
//! whole system is stuck, and not one user.

use stormglass_machine::Time;
use stormglass_oracle::data::snapshot::Snapshot;
use stormglass_oracle::finding::Finding;
use stormglass_oracle::gaps::{Gap, Omission};
use stormglass_oracle::ledger::Ledger;
use stormglass_oracle::rules::{Judgement, Observation};
use stormglass_oracle::thresholds::{LATE, PAUSE, QUIET, STALE};

use super::check::next_round;
use super::recovery_state::{Recovery, Stage};
use super::round::Round;
use super::{AT_ONCE, Checker, Task};

impl Checker {
    /// Begins it after a check without a finding.
    pub(super) fn await_recovery(
        &mut self,
        judgement: &Judgement,
        snapshot: Snapshot,
        ledger: Ledger,
        now: Time,
    ) {
        if let Some(step) = judgement.dead_end.filter(|_| self.has_own_checks) {
            let retry = format!("a late retry of {}", self.flows.operation(step));
            self.notes.extent.leave_out_for_own_checks(retry);
        }
        let recovery = Recovery {
            earlier: Observation { ledger, snapshot, ..Observation::default() },
            is_settled: judgement.is_settled && judgement.open.is_empty(),
            dead_end: judgement.dead_end.filter(|_| !self.has_own_checks),
            since: now,
            stage: Stage::Idle,
        };
        self.notes.omissions.extend((!recovery.is_settled).then_some(Omission::LastRequests));
        if recovery.is_settled || recovery.dead_end.is_some() {
            self.recover_at(recovery, now + PAUSE);
        }
    }

    fn recover_at(&mut self, recovery: Recovery, time: Time) {
        (self.task, self.begins) = (Task::Recovers(Box::new(recovery)), time);
    }

    /// Continues the wait for the last requests.
    pub(super) fn await_last_requests(&mut self, recovery: Recovery, now: Time) {
        // A log may have no last requests.
        let is_hopeless = recovery.stage == Stage::Idle && recovery.dead_end.is_none();
        match recovery.stage {
            Stage::Served if recovery.is_settled => {
                self.recover_at(
                    Recovery { stage: Stage::Compares, since: now, ..recovery },
                    now + AT_ONCE,
                );
            }
            Stage::Served => self.let_user_return(recovery, now),
            _ if now < recovery.since + if is_hopeless { QUIET } else { LATE } => {
                self.recover_at(recovery, now + PAUSE);
            }
            _ => self.give_up(&recovery),
        }
    }

    fn let_user_return(&mut self, recovery: Recovery, now: Time) {
        if recovery.dead_end.is_some() {
            self.recover_at(
                Recovery { stage: Stage::Returns, since: now, ..recovery },
                now + AT_ONCE,
            );
        }
    }

    fn give_up(&mut self, recovery: &Recovery) {
        if matches!(recovery.stage, Stage::Busy | Stage::Compares) {
            self.notes.omissions.insert(Omission::LastRequests);
        }
        self.notes
            .gaps
            .extend(recovery.dead_end.map(|step| Gap::NoComeback(self.flows.describe(step))));
    }

    /// Ends a round of the recovery.
    pub(super) fn end_recovery(
        &mut self,
        recovery: Recovery,
        round: Result<Round, String>,
        now: Time,
    ) {
        let Some(Round { observation, .. }) = round.ok().filter(|it| it.unanswered.is_empty())
        else {
            return self.give_up(&recovery);
        };
        let (finding, time) = match recovery.stage {
            Stage::Returns => (self.run(&observation, |run| run.blocked_user()), STALE),
            _ => (
                self.run(&observation, |run| run.missing_effect(&recovery.earlier)),
                self.time_for(None) + self.latest_timer.unwrap_or_default(),
            ),
        };
        match finding {
            Some(it) if self.automatic.accepts(&it.name) => self.notes.accepted.push(it.name),
            Some(Finding { excuse: Some(excuse), .. }) => self.notes.excuses.push(excuse),
            Some(_) if self.begins < recovery.since + time => {
                let next = next_round(recovery.since..recovery.since + time, now);
                self.recover_at(recovery, next);
            }
            Some(it) => {
                (self.notes.finding, self.notes.snapshots[1]) = (Some(it), observation.snapshot)
            }
            None if recovery.stage == Stage::Compares => self.let_user_return(recovery, now),
            None => {}
        }
    }
}
