//! Exhaustive search, compared with a brute-force search of all subsets.

use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash, Hasher};

use proptest::collection::{btree_set, vec};
use proptest::prelude::*;
use stormglass_shrinker::{Bound, Budget, Exhausted, Run, Space, exhaust};

use crate::entry::{Entry, PLENTY, entry};

/// A space of entries 0 to 9, which can be combined freely.
#[derive(Clone, Debug)]
struct Subsets {
    /// Entries without an effect on the run.
    inert: BTreeSet<u64>,
    /// A list fails if it contains any of these sets. It costs the sum of its ids.
    failing: Vec<BTreeSet<u64>>,
    /// The lists that were run.
    tried: Vec<BTreeSet<u64>>,
    /// Number of calls of `offers`.
    offers: u64,
}

const COUNT: u64 = 10;

fn cost(ids: &BTreeSet<u64>) -> u64 {
    ids.iter().sum()
}

impl Subsets {
    fn new(failing: &[&[u64]]) -> Subsets {
        let failing = failing.iter().map(|ids| ids.iter().copied().collect()).collect();
        Subsets { inert: BTreeSet::new(), failing, tried: Vec::new(), offers: 0 }
    }

    /// The entries that determine the run.
    fn effective(&self, entries: &[Entry]) -> BTreeSet<u64> {
        let ids = entries.iter().map(|entry| entry.id);
        ids.filter(|id| !self.inert.contains(id)).collect()
    }

    fn fails(&self, ids: &BTreeSet<u64>) -> bool {
        self.failing.iter().any(|failing| failing.is_subset(ids))
    }

    /// Size and cost of the smallest failing set, and of these the cheapest.
    fn optimum(&self) -> Option<(usize, u64)> {
        let subsets = (0..1_u64 << COUNT)
            .map(|bits| (0..COUNT).filter(|id| bits >> id & 1 == 1).collect::<BTreeSet<u64>>());
        let fails = |ids: &BTreeSet<u64>| ids.is_disjoint(&self.inert) && self.fails(ids);
        subsets.filter(fails).map(|ids| (ids.len(), cost(&ids))).min()
    }
}

impl Space<Entry> for Subsets {
    fn run(&mut self, entries: &[Entry], below: u64) -> Run {
        let ids = self.effective(entries);
        self.tried.push(entries.iter().map(|entry| entry.id).collect());
        let mut hasher = DefaultHasher::new();
        ids.hash(&mut hasher);
        let cost = self.fails(&ids).then(|| cost(&ids)).filter(|cost| *cost < below);
        Run { which: hasher.finish(), cost }
    }

    fn offers(&mut self, _: &[Entry], _: u64) -> Vec<Entry> {
        self.offers += 1;
        (0..COUNT).map(|id| entry(id, 0)).collect()
    }
}

fn search(space: &mut Subsets, items: usize, cost: u64, attempts: u64) -> Exhausted<Entry> {
    exhaust(Bound { items, cost, to_the_end: true }, Budget::new(attempts), space)
}

fn found(exhausted: &Exhausted<Entry>) -> Option<(Vec<u64>, u64)> {
    let (entries, cost) = exhausted.found.as_ref()?;
    Some((entries.iter().map(|entry| entry.id).collect(), *cost))
}

#[test]
fn finds_the_cheapest_of_the_smallest_failing_sets() {
    let mut space = Subsets::new(&[&[1, 2, 3], &[7, 8], &[5, 6], &[4, 9]]);
    let exhausted = search(&mut space, 4, 0, PLENTY);
    assert_eq!(found(&exhausted), Some((vec![5, 6], 11)));
    // The empty set, single entries, and all pairs.
    assert_eq!((exhausted.sizes, exhausted.candidates), (3, 1 + 10 + 45));
}

#[test]
fn a_failure_at_the_bound_is_not_reported() {
    let mut space = Subsets::new(&[&[5, 6], &[1, 2, 3]]);
    assert_eq!(found(&search(&mut space, 2, 11, PLENTY)), None);
    assert_eq!(found(&search(&mut space, 2, 12, PLENTY)), Some((vec![5, 6], 11)));
    assert_eq!(found(&search(&mut space, 1, 12, PLENTY)), None);
}

#[test]
fn each_set_is_run_once_regardless_of_its_order() {
    let mut space = Subsets::new(&[]);
    let exhausted = search(&mut space, 3, 0, PLENTY);
    assert_eq!((exhausted.sizes, exhausted.candidates), (4, 1 + 10 + 45 + 120));
    let different: BTreeSet<_> = space.tried.iter().collect();
    assert_eq!(different.len(), space.tried.len());
}

#[test]
fn sets_with_inert_items_are_not_extended() {
    let mut space = Subsets { inert: (2..COUNT).collect(), ..Subsets::new(&[]) };
    let exhausted = search(&mut space, 9, 0, PLENTY);
    // The subsets of {0, 1} make four runs, and only these are extended.
    assert_eq!((exhausted.runs, space.offers), (4, 4));
    assert_eq!(exhausted.sizes, 10);
    assert!(exhausted.candidates < 1 + 10 + 20 + 10, "{}", exhausted.candidates);
}

#[test]
fn sizes_counts_only_those_that_were_searched_completely() {
    let check = |attempts, sizes| {
        let exhausted = search(&mut Subsets::new(&[&[1, 2, 3]]), 5, 0, attempts);
        assert_eq!((exhausted.sizes, exhausted.candidates), (sizes, attempts));
    };
    check(0, 0);
    check(1, 1);
    check(10, 1);
    check(11, 2);
    check(55, 2);
    check(56, 3);
    let stopped = Budget::new(PLENTY).keep_going(&|| false);
    let bound = Bound { items: 5, cost: 0, to_the_end: true };
    assert_eq!(exhaust(bound, stopped, &mut Subsets::new(&[])).candidates, 0);
}

#[test]
fn a_size_that_exceeds_the_budget_is_not_started() {
    let search = |attempts| {
        let bound = Bound { items: 5, cost: 0, to_the_end: false };
        let exhausted = exhaust(bound, Budget::new(attempts), &mut Subsets::new(&[]));
        (exhausted.sizes, exhausted.candidates)
    };
    assert_eq!(search(10), (1, 1));
    assert_eq!(search(50), (2, 11));
    assert_eq!(search(100), (3, 56));
}

proptest! {
    #[test]
    fn finds_the_same_optimum_as_a_brute_force_search(
        failing in vec(btree_set(0..COUNT, 1..5), 0..6),
        inert in btree_set(0..COUNT, 0..4),
        bound in (0..6_usize, 0..40_u64),
    ) {
        let mut space = Subsets { failing, inert, tried: Vec::new(), offers: 0 };
        let exhausted = search(&mut space, bound.0, bound.1, PLENTY);
        let expected = space.optimum().filter(|optimum| *optimum < bound);
        let size_and_cost = exhausted.found.as_ref().map(|(entries, cost)| (entries.len(), *cost));
        prop_assert_eq!(size_and_cost, expected);
        prop_assert_eq!(exhausted.sizes, expected.map_or(bound.0, |(size, _)| size) + 1);
    }
}

/// A space of entries 0 to 3, each of which is offered only after its predecessor.
struct Chain;

impl Space<Entry> for Chain {
    fn run(&mut self, entries: &[Entry], _: u64) -> Run {
        let last = entries.iter().map(|entry| entry.id).max();
        Run { which: last.map_or(0, |last| last + 1), cost: (last == Some(3)).then_some(0) }
    }

    fn offers(&mut self, entries: &[Entry], _: u64) -> Vec<Entry> {
        let next = entries.iter().map(|entry| entry.id + 1).max().unwrap_or(0);
        Vec::from_iter((next <= 3).then(|| entry(next, 0)))
    }
}

#[test]
fn reaches_items_that_only_a_longer_list_offers() {
    let bound = Bound { items: 9, cost: 0, to_the_end: true };
    let exhausted = exhaust(bound, Budget::new(PLENTY), &mut Chain);
    assert_eq!(found(&exhausted), Some((vec![0, 1, 2, 3], 0)));
    assert_eq!(exhausted.candidates, 5);
}
