//! Lets a user who has left after an error come back, and repeat the failed step.
//!
//! That changes the data, so it follows their comparison. It also follows the last requests of the run: if those fail, then the
//! whole system is stuck, and not one user.

use std::time::Duration;

use stormglass_machine::Time;

use super::{Checker, FIRST_PAUSE, SHORTEST_PAUSE, STALE, Task};
use crate::automatic::footprint::detours::Outcome;
use crate::automatic::footprint::finding::Finding;
use crate::automatic::footprint::gaps::Gap;
use crate::automatic::footprint::outcomes::Totals;
use crate::automatic::footprint::round::Round;
use crate::flows::Ledger;

/// The time within which the system must have served another user.
const PATIENCE: Duration = Duration::from_secs(30);

/// A further whole replay, without a further failed step.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct Awaited {
    /// The numbers of the whole replays and of the failed steps before.
    whole: usize,
    unanswered: u32,
    until: Time,
    has_come: bool,
}

impl Awaited {
    pub(super) fn after(ledger: &Ledger, now: Time) -> Awaited {
        let (whole, unanswered) = (ledger.whole.len(), ledger.unanswered());
        Awaited { whole, unanswered, until: now + PATIENCE, has_come: false }
    }

    pub(super) fn with(self, ledger: &Ledger) -> Awaited {
        let has_come = ledger.whole.len() > self.whole && ledger.unanswered() == self.unanswered;
        Awaited { has_come, ..self }
    }
}

impl Checker {
    pub(super) fn await_other_user(&mut self, now: Time) {
        match self.task {
            Task::Awaits(_) if now < self.begins => {}
            Task::Awaits(it) if it.has_come => {
                (self.task, self.begins) = (Task::Returns(now), now + FIRST_PAUSE);
            }
            Task::Awaits(it) if now < it.until => self.begins = now + SHORTEST_PAUSE,
            Task::Awaits(_) => self.give_up_comeback(),
            _ => {}
        }
    }

    /// Ends a round that has repeated the step. The user tries again while the step is blocked.
    pub(super) fn end_return(&mut self, round: Result<Round, String>, began: Time, now: Time) {
        let Some(round) = round.ok().filter(|it| it.unanswered.is_empty()) else {
            return self.give_up_comeback();
        };
        let (totals, base) =
            (Totals::of(&round.snapshot, &self.studied.footprints), &self.notes.snapshots[0]);
        let outcome = Outcome::new((&self.flows, &self.read), &self.studied, base, &round, &totals);
        match outcome.of_return() {
            Some(it) if self.automatic.accepts(&it.name) => self.notes.accepted.push(it.name),
            Some(Finding { excuse: Some(excuse), .. }) => self.notes.excuses.push(excuse),
            Some(_) if !self.plan_round(began..began + STALE, now) => return,
            Some(it) => (self.notes.finding, self.notes.snapshots[1]) = (Some(it), round.snapshot),
            None => {}
        }
        self.end_comeback();
    }

    fn give_up_comeback(&mut self) {
        self.notes
            .gaps
            .extend(self.dead_end.map(|step| Gap::NoComeback(self.flows.describe(step))));
        self.end_comeback();
    }

    fn end_comeback(&mut self) {
        (self.task, self.notes.awaits_comeback) = (Task::Idle, false);
    }
}
