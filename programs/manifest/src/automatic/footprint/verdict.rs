//! Compares the data of a run with the sum of the footprints of its steps.
//!
//! Each defect that a run may have is a *suspect*: a name, and the further outcomes that the defect would allow. So an
//! accepted name allows exactly its own outcomes, and any other defect of the same run still shows.

use std::collections::BTreeSet;

use super::census::Quantity;
use super::difference::{Difference, Part};
use super::leeway::{Choice, Span, UNBOUNDED, explains, reach};
use super::model::Measure;
use super::outcomes::{GivenUp, Run};
use crate::flows::StepId;

pub(super) enum Verdict<'r> {
    Fits,
    /// The data fit if some work has ended in a failure that these tables record. The application may still take it up again.
    GivenUp(Vec<&'r str>),
    /// The data fit apart from these accepted differences.
    Accepted(Vec<Difference<'r>>),
    /// At least one difference. They have one cause.
    Differs(Vec<Difference<'r>>),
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

impl Run<'_> {
    /// `accepts` says whether the manifest accepts a difference.
    pub(super) fn verdict(&self, accepts: impl Fn(&Difference<'_>) -> bool) -> Verdict<'_> {
        self.verdict_beside(&self.given_up(), accepts)
    }

    /// The same, if only this work may have been given up.
    pub(super) fn verdict_beside<'s>(
        &'s self,
        given_up: &[GivenUp<'s>],
        accepts: impl Fn(&Difference<'_>) -> bool,
    ) -> Verdict<'s> {
        let (rest, mut right) = (&self.rest(), self.usual_choices());
        if explains(&Vec::from_iter(&right), rest) {
            return Verdict::Fits;
        }
        right.extend(given_up.iter().flat_map(|it| self.choices_of(it)));
        let right = &Vec::from_iter(&right);
        if explains(right, rest) {
            return Verdict::GivenUp(given_up.iter().map(|it| it.table).collect());
        }
        let debts = given_up.iter().flat_map(|it| self.debts(it));
        let all = debts.chain(self.halves(rest)).chain(self.amounts());
        let (mut accepted, others): (Vec<_>, Vec<_>) = all.partition(|it| accepts(&it.difference));
        accepted.extend(self.any_halves().filter(|it| accepts(&it.difference)));
        let allowed = &with(right, &accepted);
        if !explains(allowed, rest) {
            let found = self.differences(&others, allowed, rest);
            if !found.is_empty() {
                return Verdict::Differs(found);
            }
        }
        for position in (0..accepted.len()).rev() {
            let suspect = accepted.remove(position);
            if !explains(&with(right, &accepted), rest) {
                accepted.insert(position, suspect);
            }
        }
        Verdict::Accepted(accepted.into_iter().map(|it| it.difference).collect())
    }

    /// The suspects that best describe a rest which the allowed choices do not explain.
    fn differences<'s>(
        &self,
        suspects: &[Suspect<'s>],
        allowed: &[&Choice],
        rest: &[i128],
    ) -> Vec<Difference<'s>> {
        let is_enough = |it: &&Suspect| explains(&with(allowed, [*it]), rest);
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
                Span::up_to(effect.first) * kept.contains(&&it.quantity).into()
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
                    .map(|it| span * (it.quantity == *quantity).into());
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
            Span::of(effect.first.signum()).with(effect.first) * is_done.into()
        });
        Suspect { difference: Difference::Half { step, parts }, choice }
    }
}
