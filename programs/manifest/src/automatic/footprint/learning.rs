//! Finds the quantities whose footprints add up.
//!
//! Each trial without faults is a test of the footprints. A quantity that fails one is masked: it is a time, an id, a log,
//! or it depends on the order of the flows.

use std::collections::{BTreeMap, BTreeSet};

use super::census::{Census, Quantity};
use super::verdict::{Effect, Footprints, Measure};
use crate::flows::{Ledger, StepId};

/// Larger changes are no amounts of an application, and their sums could overflow.
const LARGEST_CHANGE: u128 = 1 << 90;

/// The changes of the data in the trials so far.
#[derive(Default)]
pub(crate) struct Trials {
    /// The change that each step has made when it ran alone for the first time.
    firsts: BTreeMap<StepId, Census>,
    /// The change that a repetition of its request has made.
    repetitions: BTreeMap<StepId, Census>,
    /// All further changes, each with the steps that have made it.
    tests: Vec<(Ledger, Census)>,
}

impl Trials {
    /// Adds the change that one answered step has made.
    pub(crate) fn add_step(&mut self, step: StepId, change: Census) {
        match self.firsts.contains_key(&step) {
            true => self.add(Ledger::of_answered([step]), change),
            false => drop(self.firsts.insert(step, change)),
        }
    }

    pub(crate) fn add_repetition(&mut self, step: StepId, change: Census) {
        self.repetitions.insert(step, change);
    }

    pub(crate) fn add(&mut self, steps: Ledger, change: Census) {
        self.tests.push((steps, change));
    }

    /// `base` describes the data before the first request.
    pub(crate) fn footprints(&self, base: &Census) -> Footprints {
        let own = || self.firsts.values();
        let counts =
            own().flat_map(Census::quantities).filter(|it| !matches!(it, Quantity::Sum(_)));
        // The numbers of new rows are often ids, durations or counts of attempts. Those of old rows are stocks and balances.
        let sums = own().flat_map(Census::updated_columns).cloned().map(Quantity::Sum);
        let measures = BTreeSet::from_iter(counts.cloned().chain(sums)).into_iter();
        let measures = measures.map(|quantity| self.measure(quantity, base));
        let measures = Vec::from_iter(measures.filter(|it| self.holds(it)));
        let columns = BTreeSet::from_iter(measures.iter().filter_map(|it| match &it.quantity {
            Quantity::Word(column, _) => Some(column),
            _ => None,
        }));
        let states = columns.into_iter().filter_map(|column| {
            let known = own().chain([base]).flat_map(|it| it.words_of(column));
            let known = BTreeSet::from_iter(known.map(str::to_owned));
            // A column of names gets new ones in each trial.
            let mut later = self.tests.iter().flat_map(|(_, change)| change.words_of(column));
            later.all(|word| known.contains(word)).then(|| (column.clone(), known))
        });
        Footprints { states: states.collect(), measures }
    }

    fn measure(&self, quantity: Quantity, base: &Census) -> Measure {
        let effects = self.firsts.iter().map(|(&step, change)| {
            let again = self.repetitions.get(&step).unwrap_or(change).amount(&quantity);
            Effect { step, first: change.amount(&quantity), again }
        });
        let effects = effects.filter(|it| (it.first, it.again) != (0, 0)).collect();
        Measure { base: base.amount(&quantity), is_atomic: quantity.is_atomic(), quantity, effects }
    }

    fn holds(&self, measure: &Measure) -> bool {
        let mut changes = measure.effects.iter().flat_map(|it| [it.first, it.again]);
        changes.all(|change| change.unsigned_abs() < LARGEST_CHANGE)
            && (self.tests.iter())
                .all(|(steps, it)| measure.allowed(steps).contains(&it.amount(&measure.quantity)))
    }
}
