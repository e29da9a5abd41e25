//! Compares the data of a run with the sum of the footprints of its steps.
//!
//! Each defect that a run may have is a *suspect*: a name, and the further outcomes that the defect would allow. So an
//! accepted name allows exactly its own outcomes, and any other defect of the same run still shows.

use std::collections::BTreeSet;

use super::difference::{Difference, Part};
use super::outcomes::{Equation, Excused, GivenUp};
use crate::data::census::Quantity;
use crate::excuses::{Excuse, Reason};
use crate::footprints::model::Measure;
use crate::gaps::Gap;
use crate::steps::StepId;
use crate::sums::{Choice, Span, UNBOUNDED, explains, reach};

pub(crate) enum Verdict<'r> {
    Fits,
    /// The data fit if some work has ended in a failure that a row records. The application may still take it up again.
    GivenUp,
    /// The data fit apart from these accepted differences.
    Accepted(Vec<Difference<'r>>),
    /// At least one difference. They have one cause.
    Differs(Vec<Difference<'r>>),
}

/// The failures that may have occurred in a run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Failures {
    Any,
    /// Without a fault, the calls of the application succeed.
    OfRequestsAndJobs,
    /// One user has met a brief delay, so no work may be given up.
    None,
}

struct Suspect<'r> {
    difference: Difference<'r>,
    choice: Choice,
}

fn with<'c>(
    base: &[&'c Choice],
    suspects: impl IntoIterator<Item = &'c Suspect<'c>>,
) -> Vec<&'c Choice> {
    base.iter().copied().chain(suspects.into_iter().map(|it| &it.choice)).collect()
}

fn together<'c>(plain: &'c [Choice], excused: &'c [Excused]) -> Vec<&'c Choice> {
    plain.iter().chain(excused.iter().map(|it| &it.choice)).collect()
}

impl Equation<'_> {
    /// Returns the verdict, and the excuses that it needs. `accepts` says whether the manifest accepts a difference.
    pub(crate) fn verdict(
        &self,
        failures: Failures,
        accepts: impl Fn(&Difference<'_>) -> bool,
    ) -> (Verdict<'_>, Vec<Excuse>) {
        let holds =
            |excuse: &Excuse| failures != Failures::OfRequestsAndJobs || !excuse.needs_fault;
        let (rest, plain) = (&self.rest(), self.plain_choices(Measure::is_atomic));
        let mut excused = self.excused_choices();
        excused.retain(|it| holds(&it.excuse));
        if self.may_explain(&together(&plain, &excused), rest) {
            return (Verdict::Fits, self.needed(excused, &[], rest));
        }
        let mut given_up = self.given_up();
        given_up.retain(|it| failures != Failures::None && holds(&it.excuse));
        excused.extend(given_up.iter().flat_map(|it| self.choices_of(it)));
        let right = &together(&plain, &excused);
        if self.may_explain(right, rest) {
            return (Verdict::GivenUp, self.needed(excused, &[], rest));
        }
        let debts = given_up.iter().flat_map(|it| self.debts(it));
        let all = debts.chain(self.halves(rest)).chain(self.amounts());
        let (mut accepted, others): (Vec<_>, Vec<_>) = all.partition(|it| accepts(&it.difference));
        accepted.extend(self.any_halves().filter(|it| accepts(&it.difference)));
        let allowed = &with(right, &accepted);
        if !self.may_explain(allowed, rest) {
            let found = self.differences(&others, allowed, rest);
            if !found.is_empty() {
                return (Verdict::Differs(found), Vec::new());
            }
            self.gaps.borrow_mut().insert(Gap::UnknownDefect);
        }
        for position in (0..accepted.len()).rev() {
            let suspect = accepted.remove(position);
            if explains(&with(right, &accepted), rest) == Some(false) {
                accepted.insert(position, suspect);
            }
        }
        let excuses = self.needed(excused, &accepted, rest);
        (Verdict::Accepted(accepted.into_iter().map(|it| it.difference).collect()), excuses)
    }

    /// The excuse of the work that some steps have given up, if the data fit only with it.
    pub(crate) fn needed_failure_of(&self, steps: &[StepId]) -> Option<Excuse> {
        let (rest, plain) = (&self.rest(), self.plain_choices(Measure::is_atomic));
        let mut given_up = self.given_up();
        given_up.retain(|it| steps.contains(&it.step) && !it.excuse.needs_fault);
        let excused = Vec::from_iter(given_up.iter().flat_map(|it| self.choices_of(it)));
        let is_needed = explains(&together(&plain, &[]), rest) != Some(true)
            && self.may_explain(&together(&plain, &excused), rest);
        given_up.into_iter().map(|it| it.excuse).min().filter(|_| is_needed)
    }

    /// True if some choices explain the rest, or if there are too many to tell.
    fn may_explain(&self, choices: &[&Choice], rest: &[i128]) -> bool {
        let result = explains(choices, rest);
        self.gaps.borrow_mut().extend(result.is_none().then_some(Gap::ManyOutcomes));
        result.unwrap_or(true)
    }

    /// The weakest excuses that explain the rest, beside the accepted differences.
    fn needed(
        &self,
        mut kept: Vec<Excused>,
        accepted: &[Suspect<'_>],
        rest: &[i128],
    ) -> Vec<Excuse> {
        let is_enough = |plain: &[Choice], excused: &[Excused]| {
            explains(&with(&together(plain, excused), accepted), rest) == Some(true)
        };
        let plain = self.plain_choices(Measure::is_atomic);
        let all = BTreeSet::from_iter(kept.iter().map(|it| it.excuse.clone()));
        let mut needed = Vec::new();
        for excuse in all.into_iter().rev() {
            let own = Vec::from_iter(kept.extract_if(.., |it| it.excuse == excuse));
            if !is_enough(&plain, &kept) {
                kept.extend(own);
                needed.push(excuse);
            }
        }
        for measure in &self.footprints.measures {
            let is_notification =
                matches!(measure.quantity, Quantity::Calls { may_repeat: true, .. });
            let is_in_doubt = measure.effects.iter().any(|it| self.doubts(it.step) > 0);
            if !is_in_doubt || !is_notification && !measure.is_bookkeeping() {
                continue;
            }
            let strict = self.plain_choices(|it| it.is_atomic() || it.quantity == measure.quantity);
            needed.extend(
                (!is_enough(&strict, &kept)).then(|| Reason::Noise.of([measure.quantity.place()])),
            );
        }
        needed
    }

    /// The suspects that best describe a rest which the allowed choices do not explain.
    fn differences<'s>(
        &self,
        suspects: &[Suspect<'s>],
        allowed: &[&Choice],
        rest: &[i128],
    ) -> Vec<Difference<'s>> {
        let is_enough = |it: &&Suspect| explains(&with(allowed, [*it]), rest) != Some(false);
        let mut debts =
            suspects.iter().filter(|it| matches!(it.difference, Difference::Debt { .. }));
        if let Some(debt) = debts.find(is_enough) {
            return vec![debt.difference.clone()];
        }
        let beyond = self.footprints.measures.iter().zip(rest).enumerate().filter_map(
            |(nth, (measure, rest))| {
                let is_own = |it: &&Difference| {
                    matches!(it, Difference::Amount { quantity, is_surplus, .. }
                    if **quantity == measure.quantity && *is_surplus == (*rest > 0))
                };
                let mut all = suspects.iter().map(|it| &it.difference);
                (!reach(allowed, nth).contains(*rest)).then(|| all.find(is_own).cloned())?
            },
        );
        let beyond = Vec::from_iter(beyond);
        let mut halves =
            suspects.iter().filter(|it| matches!(it.difference, Difference::Half { .. }));
        match beyond.is_empty() {
            true => {
                let best = halves.clone().find(is_enough).or(halves.next());
                Vec::from_iter(
                    best.or_else(|| suspects.iter().find(is_enough))
                        .map(|it| it.difference.clone()),
                )
            }
            false => beyond,
        }
    }

    /// A compensation has left out one of its changes, or all.
    fn debts<'s>(&self, work: &GivenUp<'s>) -> Vec<Suspect<'s>> {
        let all = work.owed.chunks(1).chain((work.owed.len() > 1).then_some(&work.owed[..]));
        let suspect = |kept: &[&'s Quantity]| Suspect {
            difference: Difference::Debt {
                step: work.step,
                table: work.table,
                kept: kept.to_vec(),
            },
            choice: self.choice(work.step, work.times, |it, effect| {
                Span::up_to(if kept.contains(&&it.quantity) { effect.first } else { 0 })
            }),
        };
        all.map(suspect).collect()
    }

    /// A step has made too much or too little of a change.
    fn amounts(&self) -> Vec<Suspect<'_>> {
        let mut all = Vec::new();
        for measure @ Measure { quantity, effects, .. } in &self.footprints.measures {
            let involved = self.works().filter(|(step, work)| match effects.is_empty() {
                true => work.tables.contains(quantity.owner()),
                false => effects.iter().any(|it| it.step == *step) || work.dips.contains(quantity),
            });
            let involved = Vec::from_iter(involved);
            let steps = Vec::from_iter(involved.iter().map(|it| it.0));
            let troubled = involved
                .iter()
                .filter(|(step, work)| work.has_background || self.doubts(*step) > 0);
            let mut blamed = Vec::from_iter(troubled.map(|it| Some(it.0)));
            if blamed.is_empty() {
                blamed.extend(
                    steps.iter().copied().map(Some).chain(steps.is_empty().then_some(None)),
                );
            }
            let (found, allowed) = (self.found(measure), measure.allowed(self.ledger));
            for (step, is_surplus) in blamed.into_iter().flat_map(|it| [(it, false), (it, true)]) {
                let span = Span::up_to(if is_surplus { UNBOUNDED } else { -UNBOUNDED });
                let spans = self
                    .footprints
                    .measures
                    .iter()
                    .map(|it| if it.quantity == *quantity { span } else { Span::default() });
                all.push(Suspect {
                    difference: Difference::Amount {
                        quantity,
                        is_surplus,
                        step,
                        steps: steps.clone(),
                        found,
                        allowed,
                    },
                    choice: Choice { spans: spans.collect(), times: 1 },
                });
            }
        }
        all
    }

    /// A failed request has left the parts that the data show, or those of its first commits. The likeliest come first.
    fn halves(&self, rest: &[i128]) -> Vec<Suspect<'_>> {
        let mut all = Vec::new();
        for (step, _) in self.works().filter(|(step, _)| self.doubts(*step) > 0) {
            let measures = self.footprints.measures.iter().zip(rest);
            let own = measures.map(|(it, found)| (it, it.effect(step), *found));
            let own =
                Vec::from_iter(own.filter(|(it, effect, _)| it.is_atomic() && effect.first != 0));
            // A request that has only been repeated has found the parts that it reuses.
            let is_repeated =
                self.ledger.of(step).unanswered == 0 && own.iter().any(|it| it.1.again != 0);
            let made = own.iter().filter(|it| !is_repeated || it.1.again != 0);
            let wholes =
                made.map(|(_, effect, found)| found / effect.first).min().unwrap_or(0).max(0);
            let stages = BTreeSet::from_iter(own.iter().map(|it| it.1.stage));
            for limit in [None].into_iter().chain(stages.into_iter().skip(1).map(Some)) {
                let parts = Vec::from_iter(own.iter().map(|&(it, effect, found)| {
                    let is_left =
                        found * effect.first.signum() > wholes.saturating_mul(effect.first.abs());
                    let is_done = limit.map_or(is_left, |limit| effect.stage < limit);
                    Part { quantity: &it.quantity, found, whole: effect.first, is_done }
                }));
                all.extend(
                    parts
                        .iter()
                        .any(|it| it.is_done)
                        .then(|| (limit.is_some(), self.half(step, parts))),
                );
            }
        }
        all.sort_by_key(|(is_guess, _)| *is_guess);
        all.into_iter().map(|(_, suspect)| suspect).collect()
    }

    /// A failed request has left any of its parts.
    fn any_halves(&self) -> impl Iterator<Item = Suspect<'_>> {
        self.works().map(|(step, _)| Suspect {
            difference: Difference::Half { step, parts: Vec::new() },
            choice: self
                .choice(step, self.doubts(step), |_, it| Span::up_to(it.first).with(it.again)),
        })
    }

    fn half<'s>(&self, step: StepId, parts: Vec<Part<'s>>) -> Suspect<'s> {
        let choice = self.choice(step, self.doubts(step), |measure, effect| {
            let is_done = parts.iter().any(|it| it.is_done && *it.quantity == measure.quantity);
            if is_done {
                Span::of(effect.first.signum()).with(effect.first)
            } else {
                Span::default()
            }
        });
        Suspect { difference: Difference::Half { step, parts }, choice }
    }
}
