//! Exact results for typical failures.

use stormglass_shrinker::Item;

use crate::entry::{Entry, Moment, entries, entry, has, shrunk, value};

/// Shrinks entries 0 to 99 of value 1000, and compares the ids and values of the result.
fn check(test: impl Fn(&[Entry]) -> bool, expected: &[(u64, u64)]) {
    let items = (0..100).map(|id| entry(id, 1000)).collect();
    let ids_and_values: Vec<(u64, u64)> =
        shrunk(items, test).items.iter().map(|entry| (entry.id, entry.value)).collect();
    assert_eq!(ids_and_values, expected);
}

#[test]
fn a_failure_that_needs_no_item_shrinks_to_the_empty_list() {
    check(|_| true, &[]);
}

#[test]
fn only_needed_items_remain() {
    check(|entries| has(entries, 0), &[(0, 0)]);
    check(|entries| has(entries, 99), &[(99, 0)]);
    check(|entries| [3, 50, 97].iter().all(|&id| has(entries, id)), &[(3, 0), (50, 0), (97, 0)]);
    check(|entries| (40..44).all(|id| has(entries, id)), &[(40, 0), (41, 0), (42, 0), (43, 0)]);
}

#[test]
fn nothing_is_removed_if_every_item_is_needed() {
    let all: Vec<(u64, u64)> = (0..100).map(|id| (id, 0)).collect();
    check(|entries| entries.len() == 100, &all);
}

#[test]
fn the_first_items_remain_if_only_the_count_matters() {
    check(|entries| entries.len() >= 3, &[(0, 0), (1, 0), (2, 0)]);
    check(|entries| entries.len() >= 7, &[(0, 0), (1, 0), (2, 0), (3, 0), (4, 0), (5, 0), (6, 0)]);
}

#[test]
fn values_shrink_exactly_to_their_boundaries() {
    check(|entries| value(entries, 7).is_some_and(|value| value >= 1000), &[(7, 1000)]);
    check(|entries| value(entries, 7).is_some_and(|value| value >= 613), &[(7, 613)]);
    check(|entries| value(entries, 7).is_some_and(|value| value >= 1), &[(7, 1)]);
    check(
        |entries| {
            value(entries, 20).is_some_and(|low| value(entries, 60).is_some_and(|high| low <= high))
        },
        &[(20, 0), (60, 0)],
    );
    check(
        |entries| {
            value(entries, 20).is_some_and(|high| {
                value(entries, 60).is_some_and(|low| high > low) || high == 1000
            })
        },
        &[(20, 1000)],
    );
}

#[test]
fn a_required_sum_is_reached_with_as_few_items_as_possible() {
    check(
        |entries| entries.iter().map(|entry| entry.value).sum::<u64>() >= 2500,
        &[(0, 500), (1, 1000), (2, 1000)],
    );
}

#[test]
fn an_item_keeps_the_one_that_it_depends_on() {
    // Each entry from 50 on counts only together with the one 50 below.
    let counts = |entries: &[Entry], id| has(entries, id) && has(entries, id - 50);
    check(|entries| counts(entries, 73), &[(23, 0), (73, 0)]);
    check(
        |entries| counts(entries, 73) && counts(entries, 80),
        &[(23, 0), (30, 0), (73, 0), (80, 0)],
    );
    // 23 can only be removed together with or after 73.
    check(|entries| has(entries, 5) && (has(entries, 23) || !has(entries, 73)), &[(5, 0)]);
}

#[test]
fn the_first_pass_chooses_between_alternative_causes() {
    // The single entry 90 would be smaller, but is removed first.
    check(|entries| has(entries, 10) && has(entries, 11) || has(entries, 90), &[(10, 0), (11, 0)]);
}

#[test]
fn two_items_that_cancel_each_other_are_removed_together() {
    let balanced = |entries: &[Entry], one, other| has(entries, one) == has(entries, other);
    check(|entries| has(entries, 50) && balanced(entries, 51, 52), &[(50, 0)]);
    // Only the last pass, which removes pairs, can shrink this: no chunk and no label contains just
    // an entry and its partner.
    let three_pairs = |entries: &[Entry]| {
        [0, 1, 2].iter().all(|&one| balanced(entries, one, one + 3)) && has(entries, 1)
    };
    assert_eq!(shrunk(entries(6), three_pairs).items, [entry(1, 0), entry(4, 0)]);
}

#[test]
fn an_even_count_shrinks_to_two() {
    check(|entries| has(entries, 30) && entries.len().is_multiple_of(2), &[(30, 0), (31, 0)]);
}

#[test]
fn an_item_is_removed_after_a_simpler_value_made_it_unnecessary() {
    // 60 is needed until the value of 40 is zero.
    check(
        |entries| match value(entries, 40) {
            None => false,
            Some(0) => true,
            Some(_) => has(entries, 60),
        },
        &[(40, 0)],
    );
    // 40 must keep its value until 60 is removed.
    check(
        |entries| value(entries, 40).is_some_and(|value| value == 1000 || !has(entries, 60)),
        &[(40, 0)],
    );
}

/// A number that can only be decremented.
#[derive(Clone, Debug, Hash, PartialEq, Eq, PartialOrd, Ord)]
struct Countdown(u64);

impl Item for Countdown {
    fn labels(&self, _labels: &mut Vec<u64>) {}

    fn simpler(&self) -> Vec<Countdown> {
        self.0.checked_sub(1).map(Countdown).into_iter().collect()
    }
}

#[test]
fn a_long_sequence_of_small_steps_takes_few_attempts() {
    let shrunk = shrunk(vec![Countdown(100_000)], |items| items.iter().any(|item| item.0 >= 77));
    assert_eq!(shrunk.items, [Countdown(77)]);
    assert!(shrunk.attempts < 52, "{} attempts", shrunk.attempts);
}

#[test]
fn moments_that_must_keep_their_distance_are_moved_together() {
    // If moved one by one, each could only move by one.
    let near = |one: &Moment, other: &Moment| one.0 >= 1_234 && other.0.wrapping_sub(one.0) <= 1;
    let chain = |moments: &[Moment]| {
        moments.len() > 2 && moments.windows(2).all(|pair| near(&pair[0], &pair[1]))
    };
    let shrunk = shrunk((0..5).map(|n| Moment(1_000_000_000 + n)).collect(), chain);
    assert_eq!(shrunk.items, [Moment(1_234), Moment(1_234), Moment(1_234)]);
    assert!(shrunk.attempts < 200, "{} attempts", shrunk.attempts);
}

/// An item with two different simplifications: another kind, or a smaller length.
#[derive(Clone, Debug, Hash, PartialEq, Eq, PartialOrd, Ord)]
enum Shape {
    Ring(u64),
    Split(u64),
    Isolate(u64),
}

impl Item for Shape {
    fn labels(&self, _labels: &mut Vec<u64>) {}

    fn simpler(&self) -> Vec<Shape> {
        let shorter = |length: u64, shape: fn(u64) -> Shape| length.checked_sub(1).map(shape);
        match *self {
            Shape::Ring(length) => [Some(Shape::Split(length)), shorter(length, Shape::Ring)],
            Shape::Split(length) => [Some(Shape::Isolate(length)), shorter(length, Shape::Split)],
            Shape::Isolate(length) => [None, shorter(length, Shape::Isolate)],
        }
        .into_iter()
        .flatten()
        .collect()
    }
}

#[test]
fn all_simplifications_of_an_item_are_tried() {
    let cuts = |shapes: &[Shape]| {
        shapes.iter().any(|shape| matches!(shape, Shape::Ring(5..) | Shape::Split(9..)))
    };
    assert_eq!(shrunk(vec![Shape::Ring(30), Shape::Isolate(8)], cuts).items, [Shape::Split(9)]);
    assert_eq!(shrunk(vec![Shape::Ring(8), Shape::Split(8)], cuts).items, [Shape::Ring(5)]);
}
