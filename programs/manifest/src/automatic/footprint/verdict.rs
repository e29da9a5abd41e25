//! Compares the data of a run with the sum of the footprints of its steps.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use serde::{Deserialize, Serialize};

use super::census::{Census, Column, Quantity};
use crate::flows::{Ledger, StepId};

/// Most choices among the unanswered steps that are tried. If there are more, the data count as whole.
const MOST_CHOICES: u32 = 100_000;

/// The footprints of all steps, by quantity.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Footprints {
    pub(super) measures: Vec<Measure>,
    /// The columns of states, each with all values that it has without faults.
    pub(super) states: Vec<(Column, BTreeSet<String>)>,
}

/// A quantity, and the changes that steps make to it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Measure {
    pub(super) quantity: Quantity,
    /// Its amount before the first request.
    pub(super) base: i128,
    pub(super) effects: Vec<Effect>,
    /// A failed step must make all of its change or none.
    pub(super) is_atomic: bool,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct Effect {
    pub(super) step: StepId,
    pub(super) first: i128,
    /// The change that a repetition of the same request makes.
    pub(super) again: i128,
}

/// A difference between the data and the footprints.
#[derive(Debug)]
pub(crate) enum Difference<'f> {
    /// No choice among the unanswered steps explains this quantity.
    Amount {
        quantity: &'f Quantity,
        found: i128,
        allowed: RangeInclusive<i128>,
        steps: Vec<StepId>,
    },
    /// Each quantity can be explained, but no choice explains all of them.
    Half { step: StepId, parts: Vec<Part<'f>> },
}

/// The change of a quantity that answered steps do not explain, and the change that a whole step makes.
#[derive(Debug)]
pub(crate) struct Part<'f> {
    pub(crate) quantity: &'f Quantity,
    pub(crate) found: i128,
    pub(crate) whole: i128,
}

impl Measure {
    fn of_answered(&self, ledger: &Ledger) -> i128 {
        self.effects.iter().map(|it| it.first * i128::from(ledger.of(it.step).answered)).sum()
    }

    /// The changes that the steps of a ledger may have made.
    pub(super) fn allowed(&self, ledger: &Ledger) -> RangeInclusive<i128> {
        let doubts = self.effects.iter().flat_map(|it| {
            let tally = ledger.of(it.step);
            [it.first * i128::from(tally.unanswered), it.again * i128::from(tally.repeated)]
        });
        let answered = self.of_answered(ledger);
        let (least, most) = doubts.fold((0, 0), |sum, it| (sum.0 + it.min(0), sum.1 + it.max(0)));
        answered + least..=answered + most
    }

    fn found(&self, census: &Census) -> i128 {
        census.amount(&self.quantity).wrapping_sub(self.base)
    }
}

impl Footprints {
    pub(crate) fn quantities(&self) -> impl Iterator<Item = &Quantity> {
        self.measures.iter().map(|it| &it.quantity)
    }

    pub(crate) fn retain(&mut self, keeps: impl Fn(&Quantity) -> bool) {
        self.measures.retain(|it| keeps(&it.quantity));
    }

    /// Takes the data before the first request from a run, whose seed data may be random.
    pub(super) fn begin_with(&mut self, census: &Census) {
        self.measures.iter_mut().for_each(|it| it.base = census.amount(&it.quantity));
        for (column, known) in &mut self.states {
            known.extend(census.words_of(column).into_iter().map(str::to_owned));
        }
    }

    /// Lets some steps be half done.
    pub(super) fn excuse(&mut self, is_excused: impl Fn(StepId) -> bool) {
        for measure in &mut self.measures {
            measure.is_atomic &= !measure.effects.iter().any(|it| is_excused(it.step));
        }
    }

    /// The first difference, if the steps of the ledger cannot have left these data.
    pub(crate) fn difference(&self, ledger: &Ledger, census: &Census) -> Option<Difference<'_>> {
        let amount = self.measures.iter().find_map(|measure| {
            let (found, allowed) = (measure.found(census), measure.allowed(ledger));
            let may_exceed = measure.quantity.may_exceed();
            (found < *allowed.start() || found > *allowed.end() && !may_exceed).then(|| {
                let steps = measure.effects.iter().map(|it| it.step);
                let steps = steps.filter(|it| ledger.of(*it) != Default::default()).collect();
                Difference::Amount { quantity: &measure.quantity, found, allowed, steps }
            })
        });
        amount.or_else(|| self.half(ledger, census).filter(|_| !self.has_new_state(census)))
    }

    /// True if a row has a state that it never has without faults. The system has then noted that its step has failed.
    fn has_new_state(&self, census: &Census) -> bool {
        let is_new = |(column, known): &(Column, BTreeSet<String>)| {
            census.words_of(column).into_iter().any(|word| !known.contains(word))
        };
        self.states.iter().any(is_new)
    }

    fn half(&self, ledger: &Ledger, census: &Census) -> Option<Difference<'_>> {
        let exact = self.measures.iter().filter(|it| it.is_atomic);
        let exact = Vec::from_iter(exact);
        let found = |it: &Measure| it.found(census).min(*it.allowed(ledger).end());
        let rest = Vec::from_iter(exact.iter().map(|it| found(it) - it.of_answered(ledger)));
        let mut doubts = BTreeMap::<(bool, StepId), Doubt>::new();
        for (position, measure) in exact.iter().enumerate() {
            for &Effect { step, first, again } in &measure.effects {
                let tally = ledger.of(step);
                let both = [(false, first, tally.unanswered), (true, again, tally.repeated)];
                for (is_again, change, times) in both.into_iter().filter(|it| it.1 != 0 && it.2 > 0)
                {
                    let new = || Doubt { changes: vec![0; exact.len()], times };
                    doubts.entry((is_again, step)).or_insert_with(new).changes[position] = change;
                }
            }
        }
        // A failed step may leave the part that a repetition reuses, such as a parent row that is made on demand.
        let firsts = doubts.iter().filter(|((is_again, _), _)| !is_again);
        let reused = Vec::from_iter(firsts.filter_map(|((_, step), whole)| {
            let effects = exact.iter().map(|it| it.effects.iter().find(|it| it.step == *step));
            let changes = Vec::from_iter(effects.map(|it| it.map_or(0, |it| it.first - it.again)));
            let is_part = changes != whole.changes
                && changes.iter().any(|it| *it != 0)
                && changes.iter().zip(&whole.changes).all(|(it, all)| [0, *all].contains(it));
            is_part.then_some(Doubt { changes, times: whole.times })
        }));
        let all = Vec::from_iter(doubts.values().chain(&reused));
        if can_explain(&all, &rest, &mut { MOST_CHOICES }) {
            return None;
        }
        // The suspect is a step whose parts are out of proportion, or else one that has left anything.
        let innocence = |doubt: &Doubt| {
            let own = || doubt.changes.iter().zip(&rest).filter(|(change, _)| **change != 0);
            let is_even = own().all(|(change, found)| {
                own().all(|(other, its)| found.wrapping_mul(*other) == its.wrapping_mul(*change))
            });
            (is_even, own().all(|(_, found)| *found == 0))
        };
        let (&(_, step), doubt) = doubts.iter().min_by_key(|(_, doubt)| innocence(doubt))?;
        let parts = exact.iter().zip(rest.iter().zip(&doubt.changes));
        let parts =
            parts.map(|(it, (&found, &whole))| Part { quantity: &it.quantity, found, whole });
        Some(Difference::Half { step, parts: parts.filter(|it| it.whole != 0).collect() })
    }
}

/// Requests of one step that may have made these changes, each wholly or not at all.
struct Doubt {
    changes: Vec<i128>,
    times: u32,
}

/// True if a choice among the doubts makes all of the rest, or if the tries run out.
fn can_explain(doubts: &[&Doubt], rest: &[i128], tries: &mut u32) -> bool {
    let is_in_reach = |(position, amount): (usize, &i128)| {
        let totals = doubts.iter().map(|it| it.changes[position] * i128::from(it.times));
        let (least, most) = totals.fold((0, 0), |sum, it| (sum.0 + it.min(0), sum.1 + it.max(0)));
        (least..=most).contains(amount)
    };
    if !rest.iter().enumerate().all(is_in_reach) {
        return false;
    }
    let (Some((doubt, others)), Some(left)) = (doubts.split_first(), tries.checked_sub(1)) else {
        return true;
    };
    *tries = left;
    (0..=i128::from(doubt.times)).any(|times| {
        let without = rest.iter().zip(&doubt.changes).map(|(amount, it)| amount - it * times);
        can_explain(others, &Vec::from_iter(without), tries)
    })
}
