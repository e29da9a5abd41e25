//! Number of attempts. The bounds are close to today's numbers, so that a regression shows.

use crate::entry::{Entry, entries, entry, has, shrunk, value};

fn check(items: Vec<Entry>, test: impl Fn(&[Entry]) -> bool, ids: &[u64], attempts: u64) {
    let shrunk = shrunk(items, test);
    assert_eq!(shrunk.items.iter().map(|entry| entry.id).collect::<Vec<_>>(), ids);
    assert!(shrunk.attempts <= attempts, "{} attempts", shrunk.attempts);
}

/// Entries 0 up to `count`, assigned to the groups in turn, so that neighbours share no label.
fn grouped(count: u64, groups: u64) -> Vec<Entry> {
    (0..count).map(|id| Entry { group: id % groups, ..entry(id, 0) }).collect()
}

#[test]
fn a_list_that_always_fails_takes_two_attempts() {
    check(entries(5_000), |_| true, &[], 2);
    check(entries(0), |_| true, &[], 1);
}

#[test]
fn a_few_needed_items_among_thousands_are_found_in_logarithmic_time() {
    check(entries(4_096), |entries| has(entries, 1_234), &[1_234], 22);
    check(entries(5_000), |entries| has(entries, 0), &[0], 22);
    check(entries(5_000), |entries| has(entries, 4_999), &[4_999], 14);
    check(
        entries(5_000),
        |entries| [7, 1_000, 2_500, 4_990].iter().all(|&id| has(entries, id)),
        &[7, 1_000, 2_500, 4_990],
        110,
    );
}

#[test]
#[ignore = "slow"]
fn a_list_in_which_all_items_are_needed_is_tried_once_for_each_chunk_and_pair() {
    // Chunks of 512, 256, … 1, and 256 pairs.
    let all: Vec<u64> = (0..1_024).collect();
    check(entries(1_024), |entries| entries.len() == 1_024, &all, 2 + 2 * 1_024 + 256);
}

#[test]
fn labels_allow_removing_items_that_no_chunk_contains() {
    // Groups can only be removed as a whole, and their members are far apart.
    let whole_groups = |count: u64, groups: u64| {
        move |entries: &[Entry]| {
            let mut sizes = vec![0; groups as usize];
            entries.iter().for_each(|entry| sizes[(entry.id % groups) as usize] += 1);
            sizes[3] > 0 && sizes.iter().all(|&size| size == 0 || size == count / groups)
        }
    };
    let expected: Vec<u64> = (0..20).map(|n| 50 * n + 3).collect();
    check(grouped(1_000, 50), whole_groups(1_000, 50), &expected, 250);

    // Without common labels nothing can be removed.
    let unlabelled = shrunk(entries(1_000), whole_groups(1_000, 50));
    assert_eq!(unlabelled.items.len(), 1_000);
}

#[test]
fn several_groups_are_removed_in_one_attempt() {
    let needed = |entries: &[Entry]| has(entries, 777);
    check(grouped(5_000, 1_000), needed, &[777], 40);
}

#[test]
fn the_boundary_of_a_value_takes_attempts_quadratic_in_its_bits() {
    let shrunk = shrunk(vec![entry(0, u64::MAX)], |entries| {
        value(entries, 0).is_some_and(|value| value >= 123_456_789_012)
    });
    assert_eq!(shrunk.items, [entry(0, 123_456_789_012)]);
    assert!(shrunk.attempts <= 480, "{} attempts", shrunk.attempts);
}

#[test]
#[ignore = "slow"]
fn values_that_can_only_shrink_together_shrink_in_strides() {
    let near = |entries: &[Entry]| {
        let (one, other) = (value(entries, 0), value(entries, 1));
        one.zip(other).is_some_and(|(one, other)| one.abs_diff(other) <= 1 && one >= 1_000)
    };
    let shrunk = shrunk(vec![entry(0, 1_000_000), entry(1, 1_000_000)], near);
    assert_eq!(shrunk.items, [entry(0, 1_000), entry(1, 999)]);
    assert!(shrunk.attempts <= 3_000, "{} attempts", shrunk.attempts);
}

#[test]
fn each_value_reaches_its_boundary_before_the_next_is_simplified() {
    // No other pass runs in between.
    let items = (0..4).map(|id| entry(id, 1_000_000)).collect();
    let needed = |entries: &[Entry]| {
        (0..4).all(|id| value(entries, id).is_some_and(|value| value >= 300_000 + id))
    };
    check(items, needed, &[0, 1, 2, 3], 450);
}

#[test]
fn the_largest_group_is_removed_first() {
    // The pairs in groups 0 to 99 can only be removed after the large group 100.
    let pairs = (0..200).map(|id| Entry { group: id / 2, ..entry(id, 0) });
    let large = (200..1_000).map(|id| Entry { group: 100, ..entry(id, 0) });
    let needed = |entries: &[Entry]| {
        let large = entries.iter().filter(|entry| entry.group == 100).count();
        has(entries, 13) && (large == 0 || large == 800 && entries.len() == 1_000)
    };
    check(pairs.chain(large).collect(), needed, &[13], 22);
}
