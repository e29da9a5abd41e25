//! Applies the rules to one reading of a run, and puts their findings in order.

use std::borrow::Cow;
use std::collections::BTreeSet;

use stormglass_outside::Effect;

use super::run::Run;
use crate::excuses::{Excuse, Reason};
use crate::finding::Finding;
use crate::gaps::{Gap, Omission};
use crate::script::Script;
use crate::steps::StepId;
use crate::totals::difference::Difference;
use crate::totals::outcomes::Equation;
use crate::totals::verdict::{Failures, Verdict};

#[derive(Default)]
pub struct Judgement {
    /// The first one counts. Those with an excuse are not among them.
    pub findings: Vec<Finding>,
    /// The findings that a record excuses, or may excuse.
    pub open: Vec<Finding>,
    /// The missing work of answered steps that a recorded failure excuses, although no request has failed.
    pub given_up: Option<Finding>,
    pub excuses: Vec<Excuse>,
    pub gaps: BTreeSet<Gap>,
    pub omissions: BTreeSet<Omission>,
    /// No work is open or given up, and no difference is accepted. So only further requests change the data.
    pub is_settled: bool,
    /// The names of the findings that the manifest accepts.
    pub accepted: Vec<String>,
    /// The totals differ as the manifest accepts, so single rows are not compared.
    pub has_accepted_totals: bool,
    /// An outside call that has recurred although its caller has got the first answer.
    pub copy: Option<Effect>,
    /// The same if no fault has failed a call, so that only a failed request needs a cancellation.
    pub calm_copy: Option<Effect>,
    /// The step at which a user has left who may be blocked.
    pub dead_end: Option<StepId>,
    /// The application may still take up work that it has given up.
    has_given_up: bool,
}

impl Judgement {
    /// False if a later reading could differ.
    pub fn is_final(&self) -> bool {
        self.findings.is_empty() && self.open.is_empty() && !self.has_given_up
    }
}

impl Run<'_> {
    pub fn judge(&self) -> Judgement {
        let (mut result, nearest) = (Judgement::default(), self.nearest_reference());
        let mut all = self.foreign_values();
        // Users see each other's data if their rows share an id, so that is the cause.
        if !all.is_empty() {
            all.splice(..0, self.shared_ids(&nearest));
        }
        all.extend(self.calls_of_two_nodes());
        all.extend(self.removed_data());
        let mut are_totals_right = self.judge_totals(&mut result);
        result.is_settled = !result.has_accepted_totals
            && result.excuses.iter().all(|it| it.reason == Reason::Noise);
        result.omissions.extend(nearest.omission);
        // The amount that a crossing of two writes leaves in a row says more than its total.
        let script = self.scripted().map(|(scripted, _)| &scripted.script);
        if script.is_some_and(|it| {
            !it.joins_replay() && it.racing_steps().min() != it.racing_steps().max()
        }) {
            result.findings.retain(|finding| !nearest.lacks_amount_of(finding));
            are_totals_right |= result.findings.is_empty() && !result.has_accepted_totals;
        }
        // A retry may repair the totals of a user who has left, but excuses no broken page and no missing file.
        let has_left = script.is_some_and(Script::gives_up);
        if !has_left {
            all.append(&mut result.findings);
        }
        if !result.has_accepted_totals {
            all.extend(self.missing_files(&mut result.gaps));
            if let Some((step, excuse)) = self.dead_end() {
                result.dead_end = excuse.is_none().then_some(step);
                result.excuses.extend(excuse);
            }
        }
        if are_totals_right || has_left {
            all.extend(self.wrong_pages());
        }
        if are_totals_right {
            all.extend(self.exceeded_limit());
            all.extend(self.failed_requests());
            all.extend(self.harmful_repetition());
            all.extend(self.wrong_rows(&nearest, &mut result.excuses, &mut result.gaps));
        }
        all.append(&mut result.findings);
        all.extend(self.unusual_answers());
        for finding in all.into_iter().map(|it| self.with_rows(it, &nearest)) {
            if (self.context.accepts)(&finding.name) {
                result.accepted.push(finding.name);
            } else if let Some(excuse) = &finding.excuse {
                result.excuses.push(excuse.clone());
                result.open.push(finding);
            } else {
                result.findings.push(finding);
            }
        }
        result
    }

    /// Returns true if the totals are right, perhaps with excuses.
    fn judge_totals(&self, result: &mut Judgement) -> bool {
        let delivery = self.delivery();
        let (allowed, ledger) = match &delivery {
            Some(it) => (vec![Cow::Borrowed(&it.footprints)], &it.ledger),
            None => (self.serial_footprints(), self.ledger),
        };
        let equations =
            Vec::from_iter(allowed.iter().map(|it| Equation::new(it, ledger, &self.totals)));
        result.omissions.extend(equations.is_empty().then_some(Omission::TotalsOfScript));
        let accepts = |it: &Difference<'_>| (self.context.accepts)(&it.name(self.steps));
        let best = |failures| {
            let verdicts = equations.iter().map(|it| it.verdict(failures, accepts));
            let best = verdicts.min_by_key(|(verdict, _)| matches!(verdict, Verdict::Differs(_)));
            best.unwrap_or((Verdict::Fits, Vec::new()))
        };
        let finding = |verdict: &Verdict<'_>| match (verdict, &delivery) {
            (Verdict::Differs(all), Some(delivery)) => {
                Some(self.caused_by(delivery, self.describe(all)))
            }
            (Verdict::Differs(all), None) => Some(self.describe(all)),
            _ => None,
        };
        let (verdict, mut excuses) = best(Failures::Any);
        result.findings.extend(finding(&verdict));
        if let Some(excuse) = excuses.iter().find(|it| it.needs_fault).cloned() {
            let (strict, needed) = best(Failures::OfRequestsAndJobs);
            match finding(&strict) {
                Some(it) => result.findings.push(it.unless(Some(excuse))),
                None => excuses = needed,
            }
        }
        result.has_given_up = matches!(verdict, Verdict::GivenUp);
        if result.has_given_up && !ledger.has_repetitions() && ledger.scripted.is_none() {
            result.given_up = finding(&best(Failures::None).0);
        }
        if let Verdict::Accepted(differences) = &verdict {
            result.has_accepted_totals = !differences.is_empty();
            result.accepted.extend(differences.iter().map(|it| it.name(self.steps)));
        }
        let copy = |failures, excuses: &mut Vec<Excuse>| {
            let copies = equations
                .iter()
                .map(|it| it.copy_among(&self.end.snapshot.calls, failures, excuses));
            copies.reduce(Option::and).flatten().cloned()
        };
        result.copy = copy(Failures::Any, &mut excuses);
        result.calm_copy = copy(Failures::OfRequestsAndJobs, &mut Vec::new());
        result.excuses.append(&mut excuses);
        result.gaps.extend(equations.iter().flat_map(|it| it.gaps.take()));
        matches!(verdict, Verdict::Fits | Verdict::GivenUp)
    }
}
