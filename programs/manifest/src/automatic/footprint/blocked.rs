//! Finds the step that keeps failing for a user who comes back after its error, while it works for other users.
//!
//! The data of such a run may be those of a correct design, such as a row in a passing state. Only the retry shows that nothing
//! will ever finish or release that row.

use stormglass_findings::Flaw;
use stormglass_flows::{Once, Progress};
use stormglass_http::Response;

use super::detours::Outcome;
use super::excuses::{Evidence, Excuse};
use super::finding::Finding;
use super::outcomes::Run;
use crate::flows::study::INTERNAL_ERROR;
use crate::flows::{StepId, Stranded};

const CONFLICT: u16 = 409;
const LOCKED: u16 = 423;

struct Share {
    is_begun: bool,
    /// A part is missing that its user needs.
    is_lacking: bool,
}

impl Outcome<'_> {
    /// The step of the user who has left, if its latest answer may be a dead end, with the excuse of that answer.
    pub(super) fn dead_end(&self) -> Option<(StepId, Option<Excuse>)> {
        let &Stranded { step, status, .. } = self.round.ledger.stranded.as_ref()?;
        let Some(status) = status else { return Some((step, None)) };
        self.blocks(step, status).then(|| (step, self.excuse_of_refusal(step, status)))
    }

    /// An application may rightly refuse a step after it has recorded the failure of that work.
    fn excuse_of_refusal(&self, step: StepId, status: u16) -> Option<Excuse> {
        let is_refusal =
            status < INTERNAL_ERROR || self.studied.status_of_repetition(step) == Some(status);
        self.open_work_up_to(step, Evidence::Failed).filter(|_| is_refusal)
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
                .unless(self.excuse_of_refusal(*step, *status))
        })
    }

    /// True if a refusal with this status has no reason that a correct design has. Any other may follow the loss of a session or
    /// the use of a token.
    fn blocks(&self, step: StepId, status: u16) -> bool {
        let Share { is_begun, is_lacking } = self.share_of(step);
        match status {
            _ if self.studied.footprints.irrevocable.contains(&step) => false,
            _ if self.studied.status_of_repetition(step) == Some(status) => is_begun && is_lacking,
            // A server may keep the first answer for an idempotency key, even an error.
            INTERNAL_ERROR.. => self.flows.step(step).once() != Some(Once::Keyed),
            // A hold may have expired.
            CONFLICT => is_lacking && !self.studied.has_late_work,
            LOCKED => true,
            _ => false,
        }
    }

    /// The work that a step has done without an answer. The data show that only if no other step lacks one.
    fn share_of(&self, step: StepId) -> Share {
        let (ledger, work) = (&self.round.ledger, self.studied.footprints.work(step));
        let footprints = self.studied.footprints.valid_for(ledger);
        let rests = Run::new(&footprints, ledger, self.totals).rest();
        let parts = footprints.measures.iter().zip(rests).filter_map(|(measure, rest)| {
            let whole = Some(measure.effect(step).first).filter(|it| *it != 0)?;
            Some((measure, rest * whole.signum(), whole.abs()))
        });
        let (calls, data): (Vec<_>, Vec<_>) = parts.partition(|it| it.0.quantity.is_call());
        let lacks_mail = self.read[step.flow].reads_mail()
            && !calls.is_empty()
            && calls.iter().all(|(_, done, _)| *done <= 0);
        let mut atomic = calls.iter().chain(&data).filter(|it| it.0.is_atomic());
        let mut signs =
            work.iter().flat_map(|it| &it.tables).filter_map(|it| self.totals.signs.get(it));
        Share {
            is_begun: atomic.clone().any(|(_, done, _)| *done > 0)
                || signs.any(|it| it.failed.count + it.unfinished.count > 0),
            is_lacking: ledger.unanswered() == 1
                && (lacks_mail || atomic.any(|(_, done, whole)| done < whole)),
        }
    }
}
