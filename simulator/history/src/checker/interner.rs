//! A table that stores equal values once and gives them the same number.

use std::hash::{BuildHasher, Hash};

use foldhash::fast::FixedState;
use hashbrown::HashTable;

/// Numbers values from zero, in the order of their first appearance.
///
/// The hasher has no random seed, and the table is never iterated. So the numbers depend only on
/// the order of the values.
pub(crate) struct Interner<T> {
    values: Vec<T>,
    numbers: HashTable<u32>,
}

impl<T: Eq + Hash> Interner<T> {
    pub(crate) fn new() -> Self {
        Interner { values: Vec::new(), numbers: HashTable::new() }
    }

    /// Returns the number of the value, and true if the value is new.
    pub(crate) fn intern(&mut self, value: T) -> (u32, bool) {
        let hash = FixedState::default().hash_one(&value);
        let values = &self.values;
        if let Some(&number) = self.numbers.find(hash, |&it| values[it as usize] == value) {
            return (number, false);
        }
        (self.add(hash, value), true)
    }

    fn add(&mut self, hash: u64, value: T) -> u32 {
        let number = self.values.len() as u32;
        self.values.push(value);
        let values = &self.values;
        let rehash = |&it: &u32| FixedState::default().hash_one(&values[it as usize]);
        self.numbers.insert_unique(hash, number, rehash);
        number
    }

    pub(crate) fn get(&self, number: u32) -> &T {
        &self.values[number as usize]
    }
}

impl<T: Copy + Eq + Hash> Interner<Box<[T]>> {
    /// Like [`intern`](Interner::intern), but allocates only for a new slice.
    pub(crate) fn intern_slice(&mut self, slice: &[T]) -> (u32, bool) {
        let hash = FixedState::default().hash_one(slice);
        let values = &self.values;
        if let Some(&number) = self.numbers.find(hash, |&it| *values[it as usize] == *slice) {
            return (number, false);
        }
        (self.add(hash, slice.into()), true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slices_and_boxes_with_equal_values_have_the_same_number() {
        let mut interner: Interner<Box<[u32]>> = Interner::new();
        assert_eq!(interner.intern_slice(&[1, 2]), (0, true));
        assert_eq!(interner.intern(Box::new([1, 2])), (0, false));
        assert_eq!(interner.intern(Box::new([])), (1, true));
        assert_eq!(interner.intern_slice(&[]), (1, false));
        for n in 0..1_000 {
            assert_eq!(interner.intern_slice(&[7, n]), (n + 2, true));
        }
        assert_eq!(**interner.get(501), [7, 499]);
    }
}
