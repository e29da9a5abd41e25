//! The time that a test takes after its first failure.

use std::sync::OnceLock;
use std::time::Duration;

use crate::clock::Stopwatch;

/// The default limit. The rest of a minute is left for the log and its page.
const USUAL_LIMIT: Duration = Duration::from_secs(50);

/// The cost that shrinking may have for each second of the limit, in events of a state machine.
const COST_PER_SECOND: u64 = 2_000_000;

/// Divides a time limit among the phases after the first failure.
#[derive(Debug)]
pub(crate) struct Deadline {
    pub(crate) limit: Duration,
    /// The user has set the limit.
    pub(crate) is_chosen: bool,
    since_failure: OnceLock<Stopwatch>,
}

impl Deadline {
    /// Has the user's limit, or else the default one.
    pub(crate) fn new(chosen: Option<Duration>) -> Deadline {
        let limit = chosen.unwrap_or(USUAL_LIMIT);
        Deadline { limit, is_chosen: chosen.is_some(), since_failure: OnceLock::new() }
    }

    /// Starts the clock, unless an earlier failure has.
    pub(crate) fn start(&self) {
        self.since_failure.get_or_init(Stopwatch::start);
    }

    /// Limit of the cost of shrinking one failure. A shorter time limit does not lower it, so that it changes no log
    /// without saying so.
    pub(crate) fn cost(&self) -> u64 {
        self.limit.max(USUAL_LIMIT).as_secs().saturating_mul(COST_PER_SECOND)
    }

    /// True once no more seeds are run.
    pub(crate) fn ends_search(&self) -> bool {
        self.has_passed(self.limit / 5)
    }

    /// True once nothing more is shrunk.
    pub(crate) fn ends_shrinking(&self) -> bool {
        self.has_passed(self.limit / 5 * 4)
    }

    /// True once no more runs are made for a summary.
    pub(crate) fn ends_summary(&self) -> bool {
        self.has_passed(self.limit)
    }

    fn has_passed(&self, time: Duration) -> bool {
        self.since_failure.get().is_some_and(|watch| watch.elapsed() >= time)
    }
}
