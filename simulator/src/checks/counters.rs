use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::counter_kind::CounterKind;

/// Most messages of tolerated panics that are counted for one place.
const MOST_MESSAGES: usize = 64;

/// Counters of a scenario's runs, by name. They are reported, not checked.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counters {
    counts: BTreeMap<String, Tally>,
}

/// A counter.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tally {
    /// Number of runs with a value.
    pub runs: u64,
    /// Sum over all runs; zero if only the highest value counts.
    pub total: u64,
    /// Highest value of a run.
    pub most: u64,
}

impl Counters {
    /// Adds the value of one run. Ignores zero.
    pub fn add(&mut self, name: &str, amount: u64) {
        if amount > 0 {
            self.merge_one(name, Tally { runs: 1, total: amount, most: amount });
        }
    }

    /// Records the highest value of one run, such as a longest duration, for which a sum makes no
    /// sense. Ignores zero.
    pub fn highest(&mut self, name: &str, most: u64) {
        if most > 0 {
            self.merge_one(name, Tally { runs: 1, total: 0, most });
        }
    }

    /// Counts a run for a counter of a special kind.
    #[doc(hidden)]
    pub fn raise(&mut self, kind: CounterKind<'_>) {
        self.add(&kind.to_string(), 1);
    }

    /// Adds the tolerated panics of a run. The value of a message is the seed, so that a report can name one.
    pub(crate) fn add_tolerated(&mut self, name: &str, count: u64, seed: u64) {
        match CounterKind::of(name) {
            CounterKind::LastWords { .. } => {
                self.merge_one(name, Tally { runs: 1, total: 0, most: seed })
            }
            _ => self.add(name, count),
        }
    }

    /// Adds all counters of others.
    pub fn merge(&mut self, others: &Counters) {
        for (name, tally) in &others.counts {
            self.merge_one(name, *tally);
        }
    }

    fn merge_one(&mut self, name: &str, more: Tally) {
        if let Some(tally) = self.counts.get_mut(name) {
            tally.runs += more.runs;
            tally.total = tally.total.saturating_add(more.total);
            tally.most = match CounterKind::of(name) {
                CounterKind::EdgeSet { .. } => tally.most | more.most,
                _ => tally.most.max(more.most),
            };
        } else {
            self.counts.insert(name.to_owned(), more);
            if let CounterKind::LastWords { place, .. } = CounterKind::of(name) {
                self.limit_messages(place);
            }
        }
    }

    /// Keeps the messages of a place that sort first, so that the order of merges does not matter.
    fn limit_messages(&mut self, place: &str) {
        let head = CounterKind::LastWords { place, message: "" }.to_string();
        let excess = self.counts.range(head.clone()..).nth(MOST_MESSAGES).map(|(name, _)| name);
        if let Some(excess) = excess.filter(|name| name.starts_with(&head)).cloned() {
            self.counts.remove(&excess);
        }
    }

    /// The counter with a name.
    pub fn get(&self, name: &str) -> Tally {
        self.counts.get(name).copied().unwrap_or_default()
    }

    /// All counters, in the order of their names.
    pub fn iter(&self) -> impl Iterator<Item = (&str, Tally)> {
        self.counts.iter().map(|(name, tally)| (name.as_str(), *tally))
    }
}
