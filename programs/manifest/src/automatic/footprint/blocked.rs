//! Finds the step that keeps failing for a user who comes back after its error, while it works for other users.
//!
//! The data of such a run may be those of a correct design, such as a row in a passing state. Only the retry shows that nothing
//! will ever finish or release that row.

use stormglass_findings::Flaw;
use stormglass_flows::Progress;
use stormglass_http::Response;

use super::detours::Outcome;
use super::finding::Finding;
use super::outcomes::Run;
use crate::flows::study::INTERNAL_ERROR;
use crate::flows::{StepId, Stranded};

const CONFLICT: u16 = 409;
const LOCKED: u16 = 423;

impl Outcome<'_> {
    /// True if the latest answer to the user who has left, if there is one, may be a dead end.
    pub(super) fn may_be_blocked(&self) -> bool {
        let stranded = self.round.ledger.stranded.as_ref();
        stranded.is_some_and(|it| it.status.is_none_or(|status| self.blocks(it.step, status)))
    }

    /// Judges the answer to the return of that user.
    pub(super) fn of_return(&self) -> Option<Finding> {
        let Stranded { step, replay, .. } = self.round.ledger.stranded.as_ref()?;
        let Response { status, headers, body, .. } =
            self.round.pages.get(&(replay.number(), step.step))?;
        let progress = replay.clone().answer_to_retry(*status, headers, body);
        (matches!(progress, Progress::Differs(_)) && self.blocks(*step, *status)).then(|| {
            let harm = "stays blocked for its user after an error".to_owned();
            let fact = format!("a retry still gets status {status} after five minutes");
            Finding::of(Flaw::Blocked, (self.flows, *step), "", harm, vec![fact])
        })
    }

    /// True if a refusal with this status has no reason that a correct design has. Any other may follow the loss of a session or
    /// the use of a token.
    fn blocks(&self, step: StepId, status: u16) -> bool {
        let has_failed = self.totals.signs.values().any(|it| it.failed + it.strange > 0);
        let is_final = has_failed || self.studied.footprints.irrevocable.contains(&step);
        match status {
            _ if self.studied.status_of_repetition(step) == Some(status) => {
                !is_final && self.is_unfinished(step)
            }
            INTERNAL_ERROR.. => true,
            // A hold may have expired.
            CONFLICT => !is_final && !self.studied.has_late_work,
            LOCKED => !is_final,
            _ => false,
        }
    }

    /// True if the only step without an answer has done a part of its work, and lacks another that its user needs.
    fn is_unfinished(&self, step: StepId) -> bool {
        let ledger = &self.round.ledger;
        let footprints = self.studied.footprints.valid_for(ledger);
        let rest = Run::new(&footprints, ledger, self.totals).rest();
        let (mut is_begun, mut lacks) = (self.has_open_work(|_| true), false);
        for (measure, rest) in footprints.measures.iter().zip(rest) {
            let whole = measure.effect(step).first;
            let is_needed_mail = measure.quantity.is_call() && self.read[step.flow].reads_mail();
            is_begun |= measure.is_atomic() && rest * whole.signum() > 0;
            lacks |= (measure.is_atomic() || is_needed_mail)
                && whole != 0
                && rest * whole.signum() < whole.abs();
        }
        is_begun && lacks && ledger.unanswered() == 1
    }
}
