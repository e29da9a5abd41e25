use std::num::NonZeroUsize;
use std::ops::Range;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use stormglass_replay::AnyWorld;
use stormglass_simulator::Signature;

use crate::tested::Tested;

/// Default limit of the runs that shrink one failure.
pub const SHRINK_ATTEMPTS: u64 = 100_000;

/// The time that a search leaves for a new failure, unless the options have one.
const TIME_FOR_NEW: Duration = Duration::from_secs(300);
/// The time that it leaves for the page of a known failure.
const TIME_FOR_KNOWN: Duration = Duration::from_secs(15);

/// A campaign of so many seeds also breaks the steps that only seeds reach.
pub(crate) const MANY_SEEDS: u64 = 100;

/// The seeds of a campaign that makes at least so many runs at such steps.
pub(crate) fn seeds_to_discover(runs: u64) -> u64 {
    runs.saturating_mul(MANY_SEEDS)
}

/// The size of a campaign, and the treatment of its failures.
#[derive(Clone, Debug)]
pub struct Options {
    /// The seeds to run.
    pub seeds: Range<u64>,
    /// Ends after this much real time even if there are seeds left. It includes shrinking: after a failure, the search
    /// leaves up to a quarter of it for that.
    pub time_limit: Option<Duration>,
    /// Number of threads, for seeds and for shrinking.
    pub jobs: NonZeroUsize,
    /// Known defects are failures, too.
    pub strict: bool,
    /// Each seed is run twice, in two worlds, and has to be the same run. A command runs them in two
    /// processes: see [`serve`](crate::serve).
    pub twice: bool,
    /// Faults and clocks go beyond what scenarios tolerate, and only `always` properties are checked.
    pub beyond: bool,
    /// The folder for the logs of failures.
    pub out: PathBuf,
    /// Limit of the runs that shrink one failure, and of the similar runs for its summary.
    pub shrink_attempts: u64,
    /// Limit of the real time that shrinks and summarises one failure. If it is reached, the log depends on the speed of the
    /// computer, and [`Found::trouble`](crate::Found::trouble) says so.
    pub shrink_time: Option<Duration>,
    /// Show progress on standard error: with the feature `progress`, as a bar if that is a terminal.
    pub progress: bool,
    /// Interval of checkpoints, which are written to `out`: from one, the campaign can be resumed after its
    /// process was killed. Without an interval there are none.
    pub checkpoint: Option<Duration>,
    /// Continue from the checkpoint of the same campaign, if there is one.
    pub resume: bool,
    /// Ends the campaign early once it is true. The report covers the seeds that were run.
    pub stop: &'static AtomicBool,
    /// The search ends at the first failure, which is still shrunk. On several threads, the failure
    /// that is met first may differ from one campaign to the next.
    pub fail_fast: bool,
    /// Failures that are counted and not shrunk. Runs continue after them, except after a panic.
    pub known: Vec<Signature>,
}

static NEVER: AtomicBool = AtomicBool::new(false);

impl Options {
    /// A campaign over these seeds: all cores, no time limit, known defects tolerated, faults within
    /// tolerance, logs in `stormglass-logs`, no progress shown, no checkpoints.
    pub fn new(seeds: Range<u64>) -> Self {
        Options {
            seeds,
            time_limit: None,
            jobs: std::thread::available_parallelism().unwrap_or(NonZeroUsize::MIN),
            strict: false,
            twice: false,
            beyond: false,
            out: PathBuf::from("stormglass-logs"),
            shrink_attempts: SHRINK_ATTEMPTS,
            shrink_time: None,
            progress: false,
            checkpoint: None,
            resume: false,
            stop: &NEVER,
            fail_fast: false,
            known: Vec::new(),
        }
    }

    /// The world in which the seeds are run.
    pub(crate) fn world<'s>(&self, scenario: Tested<'s>) -> Box<dyn AnyWorld + 's> {
        scenario.world_for_seeds(self.beyond, &self.known)
    }

    /// The part of the time limit that a search may take once it has found so many distinct failures.
    #[doc(hidden)]
    pub fn search_time(&self, failures: usize) -> Option<Duration> {
        self.search_time_leaving(failures, Duration::ZERO)
    }

    /// The same for a search that leaves a `further` time.
    pub(crate) fn search_time_leaving(
        &self,
        failures: usize,
        further: Duration,
    ) -> Option<Duration> {
        let new = self.shrink_time.unwrap_or(TIME_FOR_NEW).saturating_mul(failures as u32);
        let reserve = new.saturating_add(TIME_FOR_KNOWN * self.known.len() as u32);
        self.time_limit.map(|limit| limit - reserve.saturating_add(further).min(limit / 4))
    }

    pub(crate) fn stopped(&self) -> bool {
        self.stop.load(Ordering::Relaxed)
    }
}

/// A text that is no range of seeds.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SeedsError {
    /// It has another form.
    #[error("{0:?} is no range of seeds like 0..2000")]
    Form(String),
    /// It has no seeds.
    #[error("{0:?} is empty: the end of a range is not in it, and must be larger than its start")]
    Empty(String),
}

/// Reads a range of seeds: `0..2000`.
///
/// # Errors
///
/// If it has another form, or is empty or reversed.
pub fn parse_seeds(text: &str) -> Result<Range<u64>, SeedsError> {
    let parts = text.split_once("..");
    let seeds = parts.and_then(|(start, end)| Some(parse_seed(start)?..parse_seed(end)?));
    match seeds {
        None => Err(SeedsError::Form(text.to_owned())),
        Some(seeds) if seeds.is_empty() => Err(SeedsError::Empty(text.to_owned())),
        Some(seeds) => Ok(seeds),
    }
}

/// A number like `7` or `1_000`.
pub(crate) fn parse_seed(text: &str) -> Option<u64> {
    text.trim().replace('_', "").parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_are_read_and_others_are_refused() {
        assert_eq!(parse_seeds("0..2_000"), Ok(0..2_000));
        assert_eq!(parse_seeds("7..18446744073709551615"), Ok(7..u64::MAX));
        for form in ["", "7", "..", "0..", "a..b", "0..=7", "-1..7", "0..18446744073709551616"] {
            assert_eq!(parse_seeds(form), Err(SeedsError::Form(form.to_owned())));
        }
        for empty in ["0..0", "7..3"] {
            assert_eq!(parse_seeds(empty), Err(SeedsError::Empty(empty.to_owned())));
        }
    }
}
