//! *Recovered:* after the faults, a fresh use has its whole effect, and a user who has left after an error can go on.
//!
//! The data of a blocked user may be those of a correct design, such as a row in a passing state. Only a retry shows that
//! nothing will ever finish or release that row.

use stormglass_findings::Flaw;
use stormglass_flows::{Once, Progress};
use stormglass_http::Response;

use super::recorded::Record;
use super::run::{Observation, Run};
use crate::excuses::{Doubt, Excuse, Reason};
use crate::finding::{Complaint, Finding, WHOLE, minutes};
use crate::footprints::model::Measure;
use crate::footprints::states::Signs;
use crate::ledger::Stranded;
use crate::status::{CONFLICT, DENIED, INTERNAL_ERROR, LOCKED};
use crate::steps::StepId;
use crate::sums::Span;
use crate::thresholds::STALE;
use crate::totals::difference::Difference;
use crate::totals::outcomes::Equation;

/// The work that a step has done without an answer.
struct Share {
    is_begun: bool,
    /// A part is missing that its user needs.
    is_lacking: bool,
}

impl Stranded {
    /// The answer to the checker's retry of its step, if that is no success.
    fn failed_retry<'o>(&self, observation: &'o Observation) -> Option<&'o Response> {
        let answer = observation.answers.get(&(self.replay.number(), self.step.step))?;
        let progress =
            self.replay.clone().answer_to_retry(answer.status, &answer.headers, &answer.body);
        matches!(progress, Progress::Differs(_)).then_some(answer)
    }

    /// The status of the checker's retry of its step, if that has got an answer but no success.
    pub fn failure_in(&self, observation: &Observation) -> Option<u16> {
        Some(self.failed_retry(observation)?.status)
    }

    pub fn has_succeeded_in(&self, observation: &Observation) -> bool {
        observation.answers.contains_key(&(self.replay.number(), self.step.step))
            && self.failed_retry(observation).is_none()
    }
}

impl Run<'_> {
    /// The finding of the uses since an `earlier` reading, if rows or calls of theirs are missing.
    pub fn missing_effect(&self, earlier: &Observation) -> Option<Finding> {
        let (ledger, census) = (self.ledger.since(&earlier.ledger), earlier.snapshot.census());
        if ledger.unanswered() > 0 {
            return None;
        }
        let (footprints, mut lacks) = (self.footprints.valid_for(&ledger), Vec::new());
        for measure @ Measure { quantity, effects, .. } in &footprints.measures {
            let found = self.totals.census.amount(quantity).wrapping_sub(census.amount(quantity));
            let expected = measure.of_answered(&ledger);
            // Late work of earlier users may change an amount in either direction.
            if found < expected && expected > 0 && !quantity.is_sum() && !measure.is_bookkeeping() {
                let own = effects.iter().filter(|it| it.first > 0 && ledger.is_sent(it.step));
                let steps = Vec::from_iter(own.map(|it| it.step));
                let (step, allowed) = (steps.first().copied(), Span::of(expected));
                lacks.push(Difference::Amount {
                    quantity,
                    is_surplus: false,
                    step,
                    steps,
                    found,
                    allowed,
                });
            }
        }
        lacks.retain(|it| !(self.context.accepts)(&it.name(self.steps)));
        let mut finding = (!lacks.is_empty()).then(|| self.describe(&lacks))?;
        let fact = "these requests were sent after the faults, and have succeeded";
        finding.detail += &format!(". All {fact}");
        finding.residue.iter_mut().for_each(|it| it.amounts.push(fact.to_owned()));
        let signs = self.footprints.signs(&earlier.snapshot);
        let failures = |signs: Option<&Signs>| signs.map_or(0, |it| it.failed.count + it.strange);
        let mut tables = self.totals.signs.iter();
        let recorded =
            tables.find(|(table, own)| failures(Some(own)) > failures(signs.get(*table)));
        Some(finding.unless(
            recorded.map(|(table, _)| Reason::Recorded.of([table.clone()]).with_doubt(Doubt::Rows)),
        ))
    }

    /// The users whose retries may repair the data of a finding. A harmful call without a key must not be repeated.
    pub fn users_who_may_heal(&self, finding: &Finding) -> Vec<Stranded> {
        let may_retry = |it: &&Stranded| !self.footprints.irrevocable.contains(&it.step);
        let all = self.ledger.stranded.iter().filter(|_| finding.property == WHOLE);
        all.filter(may_retry).cloned().collect()
    }

    /// True if a retry has found its session ended, and would otherwise have reused a part of the failed work.
    pub fn needs_login_to_heal(&self, step: StepId, status: u16) -> bool {
        let is_reused = |it: &Measure| {
            it.is_atomic() && it.effect(step).first != 0 && it.effect(step).again == 0
        };
        let repetition = self.context.knowledge.status_of_repetition(step);
        (DENIED.contains(&status) || (300..400).contains(&status))
            && repetition.is_some_and(|it| it < 400)
            && self.footprints.measures.iter().any(is_reused)
    }

    /// The step of the first user who has left, if its latest answer may be a dead end, with the excuse of that answer.
    pub(super) fn dead_end(&self) -> Option<(StepId, Option<Excuse>)> {
        let &Stranded { step, status, .. } = self.ledger.first_stranded()?;
        let Some(status) = status else { return Some((step, None)) };
        self.blocks(step, status).then(|| (step, self.excuse_of_refusal(step, status)))
    }

    /// An application may rightly refuse a step after it has recorded the failure of that work.
    fn excuse_of_refusal(&self, step: StepId, status: u16) -> Option<Excuse> {
        let is_usual = self.context.knowledge.status_of_repetition(step) == Some(status);
        self.record_up_to(step, Record::Failed).filter(|_| status < INTERNAL_ERROR || is_usual)
    }

    /// The finding of that user's return.
    pub fn blocked_user(&self) -> Option<Finding> {
        let stranded = self.ledger.first_stranded()?;
        let (step, status) = (stranded.step, stranded.failed_retry(self.end)?.status);
        self.blocks(step, status).then(|| {
            let fact = format!("a retry still gets status {status} after {}", minutes(STALE));
            let complaint = Complaint::new(
                Flaw::Blocked,
                step,
                "stays blocked for its user after an error",
                fact,
            );
            complaint.among(self.steps).unless(self.excuse_of_refusal(step, status))
        })
    }

    /// True if a refusal with this status has no reason that a correct design has. Any other may follow the loss of a session or
    /// the use of a token.
    fn blocks(&self, step: StepId, status: u16) -> bool {
        let (Share { is_begun, is_lacking }, knowledge) =
            (self.share_of(step), self.context.knowledge);
        match status {
            _ if self.footprints.irrevocable.contains(&step) => false,
            _ if knowledge.status_of_repetition(step) == Some(status) => is_begun && is_lacking,
            // A server may keep the first answer for an idempotency key, even an error.
            INTERNAL_ERROR.. => self.steps.step(step).once() != Some(Once::Keyed),
            // A hold may have expired.
            CONFLICT => is_lacking && !knowledge.has_late_work,
            LOCKED => true,
            _ => false,
        }
    }

    /// The data show the share of a step only if no other step lacks an answer.
    fn share_of(&self, step: StepId) -> Share {
        let footprints = self.footprints.valid_for(self.ledger);
        let rests = Equation::new(&footprints, self.ledger, &self.totals).rest();
        let (mut is_begun, mut is_lacking, mut calls) = (false, false, Vec::new());
        for (measure, rest) in footprints.measures.iter().zip(rests) {
            let whole = measure.effect(step).first;
            let done = rest * whole.signum();
            if whole != 0 && measure.is_atomic() {
                is_begun |= done > 0;
                is_lacking |= done < whole.abs();
            }
            if whole != 0 && measure.quantity.is_call() {
                calls.push(done);
            }
        }
        let lacks_mail = self.context.read[step.flow].reads_mail()
            && calls.iter().max().is_some_and(|it| *it <= 0);
        let tables = self.footprints.work(step).into_iter().flat_map(|work| &work.tables);
        let mut signs = tables.filter_map(|table| self.totals.signs.get(table));
        Share {
            is_begun: is_begun || signs.any(|it| it.failed.count + it.unfinished.count > 0),
            is_lacking: self.ledger.unanswered() == 1 && (lacks_mail || is_lacking),
        }
    }
}
