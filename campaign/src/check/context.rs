use std::ops::Range;
use std::path::PathBuf;
use std::time::Duration;

use super::running::Running;
use crate::options::Options;
use crate::search::{Campaign, Deadline, Journal, SweepSize};
use crate::tested::Tested;
use crate::worker::{Launch, Processes, Task};

/// A call of [`check`](crate::check()).
pub(super) struct Check<'s> {
    pub(super) scenario: Tested<'s>,
    /// The number of calls before it in the same test.
    pub(super) nth: u64,
    /// The arguments of `cargo test` that run only this test.
    pub(super) test: String,
    /// Starts worker processes, if that is possible.
    pub(super) launch: Option<Launch>,
    /// The folder for logs and pages.
    pub(super) out: PathBuf,
    /// Limit of the real time of a step.
    pub(super) limit: Duration,
    pub(super) deadline: Deadline,
    /// The user's limit of the runs of the sweep.
    pub(super) swept_runs: Option<u64>,
    /// Tells the next run of the test if this one ends its process.
    pub(super) running: Option<Running>,
}

impl Check<'_> {
    /// True if the last run of this test has ended its process.
    pub(super) fn has_died(&self) -> bool {
        self.running.as_ref().is_some_and(|running| running.has_died)
    }

    pub(super) fn options(&self, seeds: Range<u64>) -> Options {
        Options { out: self.out.clone(), ..Options::new(seeds) }
    }

    /// A campaign of this test. Without `workers`, its seeds are run in this process.
    pub(super) fn campaign<'c>(
        &'c self,
        options: &'c Options,
        workers: Option<&'c Launch>,
    ) -> Campaign<'c> {
        let Check { scenario, ref launch, limit, ref deadline, .. } = *self;
        let journal = Journal::of_logs(scenario, options);
        let processes = Processes::new(Task::of(scenario, false), workers, launch.as_ref(), limit);
        Campaign {
            deadline: Some(deadline),
            test: Some(&self.test),
            extras: SweepSize { runs: self.swept_runs, is_unreduced: false }.extras(options),
            ..Campaign::with_processes(scenario, options, journal, processes)
        }
    }
}
