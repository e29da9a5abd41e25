//! The size of a state, and the number of steps that work on so many bytes counts as.

use std::hash::{Hash, Hasher};

use crate::model::Model;

/// Copying, hashing and comparing this many bytes takes about as long as a step on a small state.
const BYTES_PER_STEP: usize = 128;

/// Number of steps that are charged for work on this many bytes. Zero for a few.
pub(crate) fn steps_for(bytes: usize) -> u64 {
    (bytes / BYTES_PER_STEP) as u64
}

/// The memory of a state. Most models do not declare their heap bytes, but the `Hash` of a state
/// reads all its data.
pub(crate) fn state_bytes<M: Model>(model: &M, state: &M::State) -> usize {
    let mut hashed = ByteCounter(0);
    if std::mem::needs_drop::<M::State>() {
        state.hash(&mut hashed);
    }
    size_of::<M::State>() + model.heap_bytes(state).max(hashed.0)
}

/// A hasher that only counts its input.
struct ByteCounter(usize);

impl Hasher for ByteCounter {
    fn write(&mut self, bytes: &[u8]) {
        self.0 += bytes.len();
    }

    fn finish(&self) -> u64 {
        self.0 as u64
    }
}
