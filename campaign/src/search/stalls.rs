use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use crate::debugger;

/// Time between two checks of the time limit, of stalled seeds and of progress.
pub(crate) const POLL_EVERY: Duration = Duration::from_millis(100);

/// No seed: the last one is smaller.
pub(crate) const NONE: u64 = u64::MAX;

/// Finds seeds that run for too long in this process.
///
/// Polls are counted, not measured: a computer that sleeps or is too busy to poll does not run the seeds
/// either.
pub(crate) struct Stalls<'s> {
    /// For each thread: its seed, the one at the last poll, and the polls since that seed began.
    threads: Vec<(&'s AtomicU64, u64, u32)>,
    /// A seed may take so many times the limit. Grows, so that each is reported a few times at most.
    patience: u32,
}

impl<'s> Stalls<'s> {
    pub(crate) fn new(under_way: &'s [AtomicU64]) -> Self {
        Stalls { threads: under_way.iter().map(|seed| (seed, NONE, 0)).collect(), patience: 1 }
    }

    /// Returns a seed that takes longer than the limit, unless a debugger is attached. `since` is the time since the last poll.
    pub(crate) fn poll(&mut self, since: Duration, limit: Duration) -> Option<u64> {
        for (under_way, last, polls) in &mut self.threads {
            let seed = under_way.load(Ordering::Relaxed);
            *polls = if seed == *last { *polls + 1 } else { 0 };
            *last = seed;
            if seed != NONE && since * *polls >= limit * self.patience {
                if debugger::is_attached_here_or_below() {
                    *polls = 0;
                    continue;
                }
                self.patience *= 2;
                return Some(seed);
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_seed_that_goes_on_for_long_is_reported() {
        let seeds = [7, NONE].map(AtomicU64::new);
        let mut stalls = Stalls::new(&seeds);
        let mut poll = || stalls.poll(Duration::from_secs(1), Duration::from_secs(3));
        assert_eq!([poll(), poll(), poll()], [None; 3]);
        seeds[0].store(8, Ordering::Relaxed);
        assert_eq!([poll(), poll(), poll(), poll()], [None, None, None, Some(8)]);
        assert_eq!([poll(), poll(), poll()], [None, None, Some(8)], "half as often each time");
    }
}
