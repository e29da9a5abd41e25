//! The further names under which the cause of a wrong amount shows.
//!
//! A finding has the name of its first wrong table. A job that is lost early lacks more tables than one that is lost late, so
//! one bug has a name for each of them.

use std::collections::BTreeMap;

use super::difference::Difference;
use crate::footprints::model::{Footprints, Measure};
use crate::steps::{StepId, Steps};
use crate::sums::Span;

/// The name for each table that has a difference of the same step as the first one.
pub(crate) fn of_tables(differences: &[Difference<'_>], names: &Steps) -> BTreeMap<String, String> {
    let mut all = BTreeMap::new();
    let [Difference::Amount { step: blamed, .. }, ..] = differences else { return all };
    for difference in differences {
        if let Difference::Amount { quantity, step, .. } = difference
            && step == blamed
        {
            all.entry(quantity.owner().to_owned()).or_insert_with(|| difference.name(names));
        }
    }
    all
}

impl Footprints {
    /// If a difference is lost background work: the name for each table that this work changes before, had it been lost, too.
    pub(crate) fn earlier_losses(
        &self,
        lost: &Difference<'_>,
        names: &Steps,
    ) -> BTreeMap<String, String> {
        let &Difference::Amount { quantity, is_surplus, step: Some(step), .. } = lost else {
            return BTreeMap::new();
        };
        let own =
            self.measures.iter().find(|it| it.quantity == *quantity).map(|it| it.effect(step));
        let own = own.filter(|it| it.first != 0 && is_surplus == (it.first < 0));
        let Some((own, work)) = own.zip(self.work(step)) else { return BTreeMap::new() };
        let is_earlier = |measure: &&Measure| {
            let effect = measure.effect(step);
            effect.first != 0 && (work.prompt_commits..own.stage).contains(&effect.stage)
        };
        let losses = self.measures.iter().filter(is_earlier).map(|it| loss(it, step));
        of_tables(&Vec::from_iter(losses), names)
    }
}

/// The difference if a step has not made its change.
fn loss(measure: &Measure, step: StepId) -> Difference<'_> {
    let whole = measure.effect(step).first;
    Difference::Amount {
        quantity: &measure.quantity,
        is_surplus: whole < 0,
        step: Some(step),
        steps: vec![step],
        found: 0,
        allowed: Span::of(whole),
    }
}
