//! The items of these tests, and a checked call of the shrinker.

use std::collections::BTreeSet;

use stormglass_shrinker::{Budget, Item, Shrunk, is_one_minimal, shrink, smaller};

/// More attempts than any test needs.
pub const PLENTY: u64 = 1_000_000;

#[derive(Clone, Debug, Hash, PartialEq, Eq, PartialOrd, Ord)]
pub struct Entry {
    /// Unique in a list, and ascending.
    pub id: u64,
    /// The only label of the item.
    pub group: u64,
    pub value: u64,
}

impl Item for Entry {
    fn labels(&self, labels: &mut Vec<u64>) {
        labels.push(self.group);
    }

    fn simpler(&self) -> Vec<Entry> {
        smaller(self.value).map(|value| Entry { value, ..*self }).collect()
    }
}

/// An entry that shares its group with no other.
pub fn entry(id: u64, value: u64) -> Entry {
    Entry { id, group: id, value }
}

/// Entries 0 up to `count`, of value 0.
pub fn entries(count: u64) -> Vec<Entry> {
    (0..count).map(|id| entry(id, 0)).collect()
}

pub fn has(entries: &[Entry], id: u64) -> bool {
    entries.iter().any(|entry| entry.id == id)
}

/// Value of the entry with this id, if the list has one.
pub fn value(entries: &[Entry], id: u64) -> Option<u64> {
    entries.iter().find(|entry| entry.id == id).map(|entry| entry.value)
}

/// An item that has only a time.
#[derive(Clone, Debug, Hash, PartialEq, Eq, PartialOrd, Ord)]
pub struct Moment(pub u64);

impl Item for Moment {
    fn labels(&self, labels: &mut Vec<u64>) {
        labels.push(self.0 % 3);
    }

    fn simpler(&self) -> Vec<Moment> {
        smaller(self.0).map(Moment).collect()
    }

    fn at(&self) -> Option<u64> {
        Some(self.0)
    }

    fn moved_to(&self, at: u64) -> Moment {
        Moment(at)
    }
}

/// Shrinks a list without a practical limit. Checks that no list is tried twice, that all calls are
/// counted, and that the result is 1-minimal.
pub fn shrunk<T: Item + Ord + std::fmt::Debug>(
    items: Vec<T>,
    test: impl Fn(&[T]) -> bool,
) -> Shrunk<T> {
    let mut tried = BTreeSet::new();
    let shrunk = shrink(items, Budget::new(PLENTY), |items: &[T]| {
        assert!(tried.insert(items.to_vec()), "{items:?} was tried before");
        test(items)
    })
    .expect("the initial list fails");
    assert_eq!(shrunk.attempts, tried.len() as u64);
    assert!(shrunk.minimal, "the budget was not used up");
    assert!(is_one_minimal(&shrunk.items, &test), "not 1-minimal: {:?}", shrunk.items);
    shrunk
}
