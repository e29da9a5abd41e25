//! Finds out whether a test will fail with printed lines, while it has no output yet.
//!
//! That takes a worker before the seeds are run here. Its test must not replace the files of this one, so it has a
//! working folder and a temporary folder of its own. A test that cannot be set up there has no rehearsal.

use std::fs;
use std::ops::Range;
use std::time::Duration;

use stormglass_simulator::Outcome;
use tempfile::TempDir;

use super::environment::{self, Chosen};
use super::running::Running;
use super::second_run::{first_seeds, run};
use crate::debugger;
use crate::progress::phase;
use crate::tested::Tested;
use crate::words::counted;
use crate::worker::{Launch, Polled, Shown, Task, Worker, step_limit_of};

/// A rehearsal ends at a seed that takes longer. Its step may never return, which the test itself reports.
const LONGEST_SEED: Duration = Duration::from_secs(1);
/// Number of seeds in one order.
const BATCH: u64 = 64;

/// A worker that has run the seeds of a test. Keep it until they have run here: then its test cleans up.
pub(super) struct Rehearsal {
    /// Machines print in the first seeds, and a seed fails.
    pub(super) fails_and_prints: bool,
    _worker: Worker,
    _folder: TempDir,
}

impl Rehearsal {
    /// Runs the first seeds of a test's first check. If they print, also the others, up to a failure.
    pub(super) fn of(
        scenario: Tested<'_>,
        test: &str,
        seeds: &Range<u64>,
        nth: u64,
    ) -> Option<Rehearsal> {
        let seeds = match environment::chosen().ok()? {
            None => seeds.clone(),
            Some(Chosen::Seed(seed)) => seed..seed + 1,
            Some(Chosen::Seeds(seeds)) => seeds,
            Some(Chosen::Log(_)) => return None,
        };
        let is_wanted = nth == 0 && !seeds.is_empty() && !debugger::is_attached();
        let (launch, limit) =
            (Launch::of_test(nth).filter(|_| is_wanted)?, step_limit_of(scenario).ok()?);
        let folder = TempDir::with_prefix("stormglass-rehearsal-").ok()?;
        let (launch, task) =
            (launch.in_folder(folder.path().to_owned()), Task::of(scenario, false));
        let mut worker = launch.start(&task, limit, Shown::Kept)?;
        let (of_setup, mut batch) = (worker.printed_lines(), first_seeds(seeds.clone()));
        let fails_and_prints = loop {
            let done = counted(batch.start - seeds.start, "seed");
            phase::begin(&format!("searches in another process first: {done}"));
            let outcomes = run(&mut worker, batch.clone(), limit.min(LONGEST_SEED), &|| true);
            if !batch.clone().eq(outcomes.keys().copied()) {
                if matches!(worker.poll(), Polled::End) {
                    // The same seed would end this process, too.
                    Running::begin(scenario.name(), test, &environment::out()).keep();
                }
                return None;
            }
            let (prints, fails) = (worker.printed_lines() > of_setup, outcomes.values().any(fails));
            if !prints || fails || batch.end == seeds.end {
                break prints && fails;
            }
            batch = batch.end..batch.end.saturating_add(BATCH).min(seeds.end);
        };
        // A step that never returns ends this process without destructors. Some systems keep the working folder
        // of a process that runs, so it is removed again when it is dropped.
        let _ = fs::remove_dir_all(&folder);
        Some(Rehearsal { fails_and_prints, _worker: worker, _folder: folder })
    }
}

fn fails(outcome: &Outcome) -> bool {
    outcome.failure.as_ref().is_some_and(|failure| !failure.violation.known)
}
