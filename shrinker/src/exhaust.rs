//! Exhaustive search: tries all sets of items, the small ones first. Finds the smallest that fails,
//! or proves that none does.

use std::collections::{BTreeMap, BTreeSet};

use crate::fingerprint::Fingerprint;
use crate::search::Ended;
use crate::{Budget, Item};

/// The search space: runs lists of items, and names the items that can extend a list.
pub trait Space<T> {
    /// Runs a list. Reports a failure only if it costs less than `below`.
    fn run(&mut self, items: &[T], below: u64) -> Run;

    /// Candidates for the next item of a list, such that it may fail at a cost less than `below`.
    ///
    /// Called for each list that led to a new run, in the order in which the lists were run. Items
    /// that are already in the list are skipped.
    fn offers(&mut self, items: &[T], below: u64) -> Vec<T>;
}

/// The run of a list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Run {
    /// Identifies the run: lists with the same number lead to the same run.
    pub which: u64,
    /// Cost of the failure, if the run fails. Less is better.
    pub cost: Option<u64>,
}

/// The result of [`exhaust`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exhausted<T> {
    /// The smallest failing list and its cost. Among lists of that size it is the cheapest, and
    /// among these the first. `None` if there was none below the bound.
    pub found: Option<(Vec<T>, u64)>,
    /// Number of sizes that were searched completely, from zero on: no list with fewer items than
    /// this fails, except for the one found. Zero if not even the empty list was tried.
    pub sizes: usize,
    /// Number of lists that were run.
    pub candidates: u64,
    /// Number of different runs among them.
    pub runs: u64,
}

/// The upper end of the search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bound {
    /// Maximum number of items.
    pub items: usize,
    /// A list with the maximum number of items must cost less than this.
    pub cost: u64,
    /// Continues until the budget ends. If false, the search ends before a size for which the
    /// budget is unlikely to suffice.
    pub to_the_end: bool,
}

/// Tries all sets of items below a bound.
///
/// Sets grow one item at a time: [`Space::offers`] names the next item for the list of the earlier
/// ones. Each set is tried once, even if it can be built in several orders. It is extended only if
/// it leads to a new run, since an item without an effect leads nowhere.
///
/// The search completes a size even after it has found a failure, so the result is the cheapest of
/// its size.
pub fn exhaust<T: Item>(
    bound: Bound,
    budget: Budget<'_>,
    space: &mut impl Space<T>,
) -> Exhausted<T> {
    let mut search = Search {
        space,
        bound,
        budget,
        items: Vec::new(),
        numbers: BTreeMap::new(),
        tried: BTreeSet::new(),
        runs: BTreeSet::new(),
        result: Exhausted { found: None, sizes: 0, candidates: 0, runs: 0 },
    };
    // The result says how far the search came.
    let (Ok(()) | Err(Ended)) = search.run();
    search.result
}

/// The search through all sets of one size.
struct Level {
    size: usize,
    /// A failure must cost less than this.
    below: u64,
    /// Larger sets are within the bound.
    is_extended: bool,
}

/// The item numbers of a set, in the order in which they were added.
type Set = Vec<u32>;

struct Search<'a, T, S> {
    space: &'a mut S,
    bound: Bound,
    budget: Budget<'a>,
    /// All items offered so far. Their indices are the numbers in a [`Set`].
    items: Vec<T>,
    numbers: BTreeMap<Fingerprint, u32>,
    tried: BTreeSet<Fingerprint>,
    /// The different runs so far, see [`Run::which`].
    runs: BTreeSet<u64>,
    result: Exhausted<T>,
}

impl<T: Item, S: Space<T>> Search<'_, T, S> {
    fn run(&mut self) -> Result<(), Ended> {
        let mut level = self.level(0);
        let mut frontier = Vec::from_iter(self.try_set(&[], &mut level)?.then(Vec::new));
        loop {
            self.result.sizes += 1;
            if self.result.found.is_some() || !level.is_extended {
                return Ok(());
            }
            level = self.level(level.size + 1);
            frontier = self.extend_all(&frontier, &mut level)?;
        }
    }

    fn level(&self, size: usize) -> Level {
        let is_extended = size < self.bound.items;
        let below = if is_extended { u64::MAX } else { self.bound.cost };
        Level { size, below, is_extended }
    }

    fn number(&mut self, item: T) -> u32 {
        let fingerprint = Fingerprint::new(&item);
        *self.numbers.entry(fingerprint).or_insert_with(|| {
            self.items.push(item);
            u32::try_from(self.items.len() - 1).expect("fewer than 2^32 items fit into memory")
        })
    }

    fn list(&self, set: &[u32]) -> Vec<T> {
        set.iter().map(|number| self.items[*number as usize].clone()).collect()
    }

    /// Tries all sets that have one item more than these. Returns those to extend further.
    fn extend_all(&mut self, sets: &[Set], level: &mut Level) -> Result<Vec<Set>, Ended> {
        let mut next = Vec::new();
        for set in sets {
            let offers = self.space.offers(&self.list(set), level.below);
            if !self.bound.to_the_end && next.is_empty() {
                // Most sets are offered once for each of their items.
                let sets = (sets.len() as u64).saturating_mul(offers.len() as u64);
                let expected = sets / level.size as u64;
                if !self.budget.allows(self.result.candidates.saturating_add(expected)) {
                    return Err(Ended);
                }
            }
            for offer in offers {
                let number = self.number(offer);
                if set.contains(&number) {
                    continue;
                }
                let mut larger = set.clone();
                larger.push(number);
                if self.is_new(&larger) && self.try_set(&larger, level)? && level.is_extended {
                    next.push(larger);
                }
            }
        }
        Ok(next)
    }

    /// Returns true at the first call for a set, regardless of the order of its items.
    fn is_new(&mut self, set: &[u32]) -> bool {
        let mut sorted = set.to_vec();
        sorted.sort_unstable();
        self.tried.insert(Fingerprint::new(&sorted))
    }

    /// Runs a set. Returns true if it is worth extending: the run is new and does not fail.
    fn try_set(&mut self, set: &[u32], level: &mut Level) -> Result<bool, Ended> {
        if !self.budget.allows(self.result.candidates) {
            return Err(Ended);
        }
        self.result.candidates += 1;
        let list = self.list(set);
        let Run { which, cost } = self.space.run(&list, level.below);
        let is_new = self.runs.insert(which);
        self.result.runs += u64::from(is_new);
        if let Some(cost) = cost.filter(|cost| *cost < level.below) {
            level.below = cost;
            self.result.found = Some((list, cost));
        }
        Ok(is_new && cost.is_none())
    }
}
