//! Predicts the loop in which a thread will wait, from the earlier threads of its process.

use std::collections::BTreeMap;

/// The addresses from which threads of a process have run into a loop, as after each start of a thread in MySQL.
#[derive(Default)]
pub(crate) struct Approaches(BTreeMap<u64, Approach>);

struct Approach {
    /// Number of instructions of the loop.
    pub(crate) length: usize,
    /// Number of further predictions, unless one of them comes true.
    tries: u32,
}

impl Approaches {
    pub(crate) fn note(&mut self, address: u64, length: usize) {
        self.0.insert(address, Approach { length, tries: 8 });
    }

    /// The length of the loop into which a thread will probably run from an address.
    pub(crate) fn predict(&mut self, address: u64) -> Option<usize> {
        let approach = self.0.get_mut(&address)?;
        approach.tries = approach.tries.checked_sub(1)?;
        Some(approach.length)
    }
}
