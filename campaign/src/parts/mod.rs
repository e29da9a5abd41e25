//! Campaigns in parts: any process runs some seeds of a [`Job`], and one merges the results.
//!
//! A [`Part`] has sums, histograms and the lowest seed of each failure, so the order of a merge does not matter.
//! It has no logs: the process that merges runs the failing seeds again, and so must be the same build.

mod file;
mod job;
mod merged;
mod seed_set;

use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_simulator::Signature;

pub use file::{PartError, PartFile};
pub use job::Job;
pub use merged::{MergeError, Merged};
pub use seed_set::SeedSet;

use crate::journal::{Journal, Searched};
use crate::search::{End, search, with_processes};
use crate::share::Share;
use crate::tested::Tested;
use crate::triage::triage_all;
use crate::{Found, Options, Report, Runnable, say};

/// The property that a seed violates if it kills each worker that takes it.
pub const WORKER_SURVIVES: &str = "the worker survives";

/// The results of some seeds of a campaign.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Part {
    elapsed: Duration,
    share: Share,
}

impl Part {
    /// Runs seeds. Unlike a campaign, it shrinks nothing and writes no log.
    ///
    /// # Panics
    ///
    /// If it is to be resumed from a checkpoint that is not its own: see [`Runnable::can_resume`].
    pub fn search(scenario: &dyn Runnable, options: &Options) -> Part {
        let scenario = scenario.tested();
        let journal = Journal::open(scenario, options).unwrap_or_else(|error| panic!("{error}"));
        let journal = journal.without_logs();
        journal.keep_earlier();
        let Searched { share, elapsed, .. } = with_processes(scenario, options, |processes| {
            search(scenario, options, &journal, processes, &(0..0))
        });
        Part { elapsed, share }
    }

    /// The seeds that were run.
    pub fn seeds(&self) -> &SeedSet {
        &self.share.covered
    }

    /// Real time of the search. Of merged parts, the sum.
    pub fn elapsed(&self) -> Duration {
        self.elapsed
    }

    /// The digest of the run hashes: see [`with_chain`](crate::with_chain).
    pub fn run_hashes(&self) -> u64 {
        self.share.chains
    }

    /// The distinct failures, each with its lowest seed and its number of seeds. Leaves out known defects unless
    /// `strict`.
    pub fn failures(&self, strict: bool) -> impl Iterator<Item = (&Signature, u64, u64)> {
        let hits = self.share.hits.iter().filter(move |(_, hit)| strict || !hit.known);
        hits.map(|(signature, hit)| (signature, hit.seed, hit.count))
    }

    /// True if so many seeds do not end that the search ends early.
    pub fn ends_early(&self) -> bool {
        crate::progress::runs_away(self.share.runaways, self.share.seeds)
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
        Reporter { scenario, options, journal: Journal::of_parts(scenario, options) }
    }

    /// Writes a log for each failure that has none yet, without shrinking it.
    pub fn write_logs(&self, part: &Part) {
        for (signature, hit) in &part.share.hits {
            if !self.options.tolerates(signature, hit)
                && let Some(line) = self.journal.found(self.scenario, signature, hit)
                && self.options.progress
            {
                say(&stormglass_replay::shown_line(&line));
            }
        }
    }

    /// Shrinks the failures and returns the report.
    pub fn report(self, JobResult { part, missing, deadly }: JobResult) -> Report {
        let Reporter { scenario, options, journal } = self;
        let end = match part.ends_early() {
            true => End::Early,
            false if options.stopped() && !missing.is_empty() => End::Interrupted,
            false => End::Whole,
        };
        let Part { mut share, elapsed } = part;
        let hits = std::mem::take(&mut share.hits);
        let (mut failures, known) = with_processes(scenario, options, |processes| {
            triage_all(scenario, options, &journal, processes, hits)
        });
        failures.extend(deadly.ranges().first().map(|first| death(first.start, &deadly)));
        let searched = Searched { next: options.seeds.end, share, elapsed, end: Some(end) };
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
