//! Guesses when calls took effect, from the order in which their values were observed later.

use std::collections::{BTreeMap, VecDeque};

use crate::call::Call;

/// The values of an object in the order in which they were observed.
pub(super) struct Observed<'a, V> {
    /// The places of each value in that order, ascending.
    places: BTreeMap<&'a V, VecDeque<usize>>,
}

impl<'a, V: Ord> Observed<'a, V> {
    pub(super) fn new(values: impl IntoIterator<Item = &'a V>) -> Self {
        let mut places: BTreeMap<&V, VecDeque<usize>> = BTreeMap::new();
        for (place, value) in values.into_iter().enumerate() {
            places.entry(value).or_default().push_back(place);
        }
        Observed { places }
    }

    /// Guesses that the calls which added the values took effect in the order of observation, each
    /// as early as possible. Values that were never observed are guessed to be added last.
    ///
    /// `added` returns the value that an operation adds. A call of unknown outcome gets a guess
    /// only if its value was observed and no other call can have added it: it must have taken
    /// effect.
    pub(super) fn guess<O, R>(
        mut self,
        calls: &[&Call<O, R>],
        guesses: &mut [Option<u64>],
        added: impl Fn(&O) -> Option<&V>,
    ) {
        let mut order = Vec::new();
        // Attribute observed values to completed calls first.
        let completed = |index: &usize| calls[*index].completion().is_some();
        let (completed, others): (Vec<_>, Vec<_>) = (0..calls.len()).partition(completed);
        for index in completed.into_iter().chain(others) {
            let Some(value) = added(&calls[index].operation) else { continue };
            let place = self.places.get_mut(value).and_then(VecDeque::pop_front);
            match (place, calls[index].completion()) {
                (Some(place), _) if calls[index].may_have_happened() => order.push((place, index)),
                (None, Some((completed, _))) => {
                    guesses[index] = Some(2 * u64::from(completed.event))
                }
                _ => {}
            }
        }
        order.sort_unstable();
        let mut latest = 0;
        for (_, index) in order {
            latest = (latest + 1).max(2 * u64::from(calls[index].invoked.event));
            guesses[index] = Some(latest);
        }
    }
}
