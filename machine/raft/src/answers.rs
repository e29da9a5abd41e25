//! The responses that a session remembers.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::LogIndex;

/// Index and response of each applied command, by its number.
///
/// A session usually has only one, so they are in a sorted list. It is hashed, printed and
/// serialized like a `BTreeMap`.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct Answers<R>(Vec<(u64, (LogIndex, R))>);

impl<R> Answers<R> {
    pub(crate) fn new() -> Self {
        Answers(Vec::new())
    }

    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    pub(crate) fn get(&self, sequence: u64) -> Option<&(LogIndex, R)> {
        self.iter().find(|(number, _)| *number == sequence).map(|(_, answer)| answer)
    }

    pub(crate) fn insert(&mut self, sequence: u64, answer: (LogIndex, R)) {
        match self.0.iter().position(|(number, _)| *number >= sequence) {
            None => self.0.push((sequence, answer)),
            Some(position) if self.0[position].0 == sequence => self.0[position].1 = answer,
            Some(position) => self.0.insert(position, (sequence, answer)),
        }
    }

    /// Removes the responses to all commands up to this number.
    pub(crate) fn remove_up_to(&mut self, sequence: u64) {
        self.0.retain(|(number, _)| *number > sequence);
    }

    fn iter(&self) -> impl Iterator<Item = (u64, &(LogIndex, R))> {
        self.0.iter().map(|(number, answer)| (*number, answer))
    }
}

impl<R: fmt::Debug> fmt::Debug for Answers<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

impl<R: Serialize> Serialize for Answers<R> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.iter())
    }
}

impl<'de, R: Deserialize<'de>> Deserialize<'de> for Answers<R> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        BTreeMap::deserialize(deserializer).map(|map| Answers(map.into_iter().collect()))
    }
}

#[cfg(test)]
mod tests {
    use alloc::format;
    use core::hash::{BuildHasher, BuildHasherDefault};
    use std::hash::DefaultHasher;

    use super::*;

    #[test]
    fn answers_are_hashed_and_printed_like_a_map() {
        let (mut answers, mut map) = (Answers::new(), BTreeMap::new());
        for (index, sequence) in (1..).zip([4, 1, 6, 4, 2, 5]) {
            answers.insert(sequence, (index, 7_u8));
            map.insert(sequence, (index, 7_u8));
        }
        answers.remove_up_to(1);
        map.remove(&1);
        let hasher = BuildHasherDefault::<DefaultHasher>::default();
        assert_eq!(hasher.hash_one(&answers), hasher.hash_one(&map));
        assert_eq!(format!("{answers:?}"), format!("{map:?}"));
        assert_eq!((answers.get(4), answers.get(3)), (Some(&(4, 7)), None));
    }
}
