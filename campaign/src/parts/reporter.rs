//! Runs the seeds of a part, and makes the report of merged parts.

use std::time::Duration;

use stormglass_replay::internal::KeptStart;
use stormglass_searchers::Run;
use stormglass_simulator::Signature;

use crate::limit::Limit;
use crate::options::Options;
use crate::progress::note;
use crate::registry::Runnable;
use crate::report::{Found, Report};
use crate::results::{End, Part, Searched, SeedSet};
use crate::search::{Campaign, Extras, Journal, Searchers, make_runs, search, triage};
use crate::tested::Tested;

/// The property that a seed violates if it kills each worker that takes it.
pub const WORKER_SURVIVES: &str = "the worker survives";

impl Part {
    /// Runs seeds. Unlike a campaign, it shrinks nothing and writes no log.
    ///
    /// # Panics
    ///
    /// If it is to be resumed from a checkpoint that is not its own: see [`Runnable::can_resume`].
    pub fn search(scenario: &dyn Runnable, options: &Options) -> Part {
        Part::search_with(scenario, options, Extras::default())
    }

    /// The same with a share of the searchers' runs.
    #[doc(hidden)]
    pub fn search_with(scenario: &dyn Runnable, options: &Options, extras: Extras) -> Part {
        // The search need not leave time for shrinking.
        let options = &Options { shrink_time: Some(Duration::ZERO), ..options.clone() };
        let campaign = Campaign { extras, ..Campaign::open(scenario.tested(), options) };
        campaign.journal.write_no_logs();
        let keep = || KeptStart::of_sweep(campaign.scenario.scenario(), &options.known);
        let _start = (extras.swept_runs > 0).then(keep);
        search(&campaign, &(0..0), &|seed| campaign.note_stall(seed)).part
    }

    /// Makes runs of the searchers on one thread, for a coordinator. Their positions stand for seeds.
    #[doc(hidden)]
    pub fn of_runs(scenario: &dyn Runnable, options: &Options, runs: &[Run]) -> Part {
        make_runs(&Campaign::open(scenario.tested(), options), runs)
    }
}

/// The results of a job.
pub struct JobResult {
    /// The merged parts.
    pub part: Part,
    /// The seeds without a result.
    pub missing: SeedSet,
    /// The seeds that kill workers.
    pub deadly: SeedSet,
}

/// Writes the logs and the report of a campaign whose seeds other processes run.
pub struct Reporter<'r> {
    scenario: Tested<'r>,
    options: &'r Options,
    journal: Journal<'r>,
}

impl<'r> Reporter<'r> {
    /// With [`Options::checkpoint`], it takes over the logs of an earlier process of the same campaign.
    pub fn new(scenario: &'r dyn Runnable, options: &'r Options) -> Self {
        let scenario = scenario.tested();
        Reporter { scenario, options, journal: Journal::of_logs(scenario, options) }
    }

    /// Writes a log for each failure that has none yet, without shrinking it.
    pub fn write_logs(&self, part: &Part) {
        for (signature, hit) in &part.hits() {
            if !hit.is_known(signature, self.options)
                && let Some(line) = self.journal.found(signature, hit)
                && self.options.progress
            {
                note(&line);
            }
        }
    }

    /// Shrinks the failures and returns the report.
    pub fn report(self, result: JobResult) -> Report {
        let limit = Limit::new(self.options.stop, None);
        self.report_within(result, limit, Extras::default())
    }

    /// [`report`](Reporter::report) within a limit, and possibly with a page for each log.
    #[doc(hidden)]
    pub fn report_within(self, result: JobResult, limit: Limit, extras: Extras<'_>) -> Report {
        let JobResult { mut part, missing, deadly } = result;
        let Reporter { scenario, options, journal } = self;
        let end = match part.ends_early() {
            true => End::Early,
            false if options.stopped() && !missing.is_empty() => End::Interrupted,
            false => End::Whole,
        };
        let campaign = Campaign { limit, extras, ..Campaign::new(scenario, options, journal) };
        let recount = |swept| {
            Searchers::new(scenario, options, Extras::default(), swept, &Default::default())
        };
        part.swept = part.swept.take().and_then(recount).map(|it| it.results());
        let (mut failures, known) = triage(&campaign, &part.hits());
        campaign.pass_on_table(&part);
        failures.extend(deadly.ranges().first().map(|first| death(first.start, &deadly)));
        let searched = Searched { part, next: options.seeds.end, end: Some(end) };
        let report = Report::new(scenario, options, searched, failures, known);
        match end {
            End::Whole => Report { passed: report.passed && missing.is_empty(), missing, ..report },
            End::Early | End::Interrupted => report,
        }
    }
}

/// The failure of the seeds that kill workers.
fn death(first: u64, seeds: &SeedSet) -> Found {
    let signature = Signature { property: WORKER_SURVIVES.to_owned(), cause: String::new() };
    let detail = "two workers died while they ran this seed alone".to_owned();
    let trouble = format!("there is no log; run the seeds {seeds} and watch their memory");
    Found { trouble: Some(trouble), ..Found::new(&signature, detail, first, seeds.len()) }
}
