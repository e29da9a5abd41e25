//! Keeps the holds that a search draws within the [longest hold](super::Plan::longest_hold), alone and together.

use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_machine::Time;

use crate::ThreadId;

/// A thread earns the time of a hold back in so many times that time. So it is held for at most a tenth of a long run.
const REST: u32 = 9;

/// For each thread that was held, the time at which it can get the longest hold again.
#[derive(Default)]
pub(super) struct Budgets(BTreeMap<ThreadId, Time>);

impl Budgets {
    /// Takes a hold of so many milliseconds from the budget of a thread. A hold that exceeds the budget gets another length
    /// within it. `None` if the budget is used up.
    pub(super) fn take(
        &mut self,
        (thread, now): (ThreadId, Time),
        milliseconds: u64,
        longest: Duration,
    ) -> Option<u64> {
        let rested = self.0.get(&thread).map_or(now, |rested| now.max(*rested));
        let left = longest.saturating_sub(rested.since(now) / REST).as_millis() as u64;
        let milliseconds = 1 + milliseconds.saturating_sub(1).checked_rem(left)?;
        self.0.insert(thread, rested + Duration::from_millis(milliseconds) * (REST + 1));
        Some(milliseconds)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LONGEST: Duration = Duration::from_millis(5);

    fn at(thread: u32, milliseconds: u64) -> (ThreadId, Time) {
        (ThreadId(thread), Time::ZERO + Duration::from_millis(milliseconds))
    }

    #[test]
    fn long_holds_are_spread_below_the_bound() {
        let take = |drawn| Budgets::default().take(at(0, 0), drawn, LONGEST);
        assert_eq!([3, 501, 502, 1000].map(take), [3, 1, 2, 5].map(Some));
        assert_eq!(Budgets::default().take(at(0, 0), 1, Duration::ZERO), None);
    }

    #[test]
    fn the_holds_of_a_thread_share_the_bound() {
        let mut budgets = Budgets::default();
        let holds = [0, 2, 4, 5].map(|now| budgets.take(at(0, now), 2, LONGEST));
        assert_eq!(holds, [Some(2), Some(2), Some(1), None]);
        assert_eq!(budgets.take(at(1, 5), 5, LONGEST), Some(5));
        assert_eq!(budgets.take(at(0, 50), 5, LONGEST), Some(5));
    }
}
