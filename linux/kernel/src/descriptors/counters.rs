//! Event counters: eventfd(2).

use crate::{Errno, Readiness, Result};

/// The counter of `eventfd(2)`.
pub(crate) struct Counter {
    pub(crate) value: u64,
    /// A read takes 1, and not the whole value.
    pub(crate) is_semaphore: bool,
}

impl Counter {
    const MOST: u64 = u64::MAX - 1;

    pub(super) fn readiness(&self) -> Readiness {
        Readiness::IN.when(self.value > 0) | Readiness::OUT.when(self.value < Counter::MOST)
    }

    pub(super) fn read(&mut self, into: &mut [u8]) -> Result<usize> {
        let bytes = into.first_chunk_mut().ok_or(Errno::EINVAL)?;
        if self.value == 0 {
            return Err(Errno::EAGAIN);
        }
        let taken = if self.is_semaphore { 1 } else { self.value };
        self.value -= taken;
        *bytes = taken.to_ne_bytes();
        Ok(size_of::<u64>())
    }

    pub(super) fn write(&mut self, bytes: &[u8]) -> Result<usize> {
        let added = bytes.first_chunk().map(|bytes| u64::from_ne_bytes(*bytes));
        let added = added.filter(|added| *added <= Counter::MOST).ok_or(Errno::EINVAL)?;
        if added > Counter::MOST - self.value {
            return Err(Errno::EAGAIN);
        }
        self.value += added;
        Ok(size_of::<u64>())
    }
}
