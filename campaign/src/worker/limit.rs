use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use crate::clock::millis;

/// Limit of the real time that a worker takes for a seed. Grows with the seeds of a campaign, and is shared
/// by its threads.
#[derive(Debug)]
pub(crate) struct SeedLimit(AtomicU64);

impl SeedLimit {
    /// Begins with the limit of a step.
    pub(crate) fn new(step: Duration) -> SeedLimit {
        SeedLimit(millis(step).into())
    }

    pub(crate) fn get(&self) -> Duration {
        Duration::from_millis(self.0.load(Ordering::Relaxed))
    }

    /// Raises the limit after a seed that took longer, and came to an end. Returns the new limit.
    pub(crate) fn raise(&self, exceeded: Duration) -> Duration {
        self.0.fetch_max(millis(exceeded.saturating_mul(2)), Ordering::Relaxed);
        self.get()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn threads_that_exceed_the_same_limit_double_it_once() {
        let second = Duration::from_secs(1);
        let limit = SeedLimit::new(second);
        assert_eq!([limit.raise(second), limit.raise(second)], [2 * second; 2]);
        assert_eq!(limit.raise(2 * second), 4 * second);
    }
}
