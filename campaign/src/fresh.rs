//! Searches fresh seeds for the failure of a log that no longer reproduces.

use std::collections::BTreeMap;
use std::path::Path;

use serde::Serialize;
use stormglass_replay::{Log, LogError, RawLog, write_whole};
use stormglass_simulator::{Counters, Deviation, Failure, Signature, Violation};

use crate::limit::Limit;
use crate::needs::without_need;
use crate::options::Options;
use crate::registry::{Repair, Runnable};
use crate::results::{Hit, Part};
use crate::search::{Campaign, triage};

/// Number of seeds that must pass before a bug is called fixed: those of a usual campaign.
const ENOUGH: u64 = 1_000;

/// The result of the search.
#[derive(Clone, Copy, Debug, Default, Serialize)]
pub struct FreshSeeds {
    /// Number of seeds that were run.
    pub run: u64,
    /// Number of those with another failure that is no known defect. All count if a checker has seen nothing.
    pub other_failures: u64,
    /// A seed that fails like the log.
    pub failing_seed: Option<u64>,
    /// Enough seeds were run, and all have passed.
    pub probably_fixed: bool,
}

impl FreshSeeds {
    /// Runs the seeds of the options until one fails like the log. Then shrinks that, writes its log to `out`, and
    /// completes `repair`. `progress` gets the number of seeds so far.
    ///
    /// # Errors
    ///
    /// If the log makes no sense, or the new one cannot be written.
    pub fn search(
        scenario: &dyn Runnable,
        (raw, out): (&RawLog, &Path),
        options: &Options,
        repair: &mut Repair,
        progress: &dyn Fn(u64),
    ) -> Result<FreshSeeds, LogError> {
        let world = &*scenario.tested().scenario().world(false);
        let log = world.read(raw)?;
        let folder = tempfile::tempdir()
            .map_err(|source| LogError::File { path: std::env::temp_dir(), source })?;
        let options = &Options {
            strict: true,
            beyond: Deviation::goes_beyond(&log.deviations),
            known: scenario.known_failures(raw)?,
            out: folder.path().to_owned(),
            ..options.clone()
        };
        let (campaign, mut fresh) =
            (Campaign::open(scenario.tested(), options), FreshSeeds::default());
        let Some((signature, hit)) = fresh.find(scenario, &log, options, campaign.limit, progress)
        else {
            fresh.probably_fixed = fresh.run >= ENOUGH && fresh.other_failures == 0;
            return Ok(fresh);
        };
        fresh.failing_seed = Some(hit.seed);
        campaign.journal.found(&signature, &hit);
        triage(&campaign, &BTreeMap::from([(signature.clone(), hit)]));
        if let Some(log) = campaign.journal.read(world, &signature) {
            write_whole(out, &world.encode(out, &log)?)?;
            (repair.repaired, repair.deviations, repair.story) =
                (true, Some(log.deviations.len()), log.story);
        }
        Ok(fresh)
    }

    /// Runs batches that double, so that a frequent failure takes few seeds.
    fn find(
        &mut self,
        scenario: &dyn Runnable,
        log: &Log,
        options: &Options,
        limit: Limit,
        progress: &dyn Fn(u64),
    ) -> Option<(Signature, Hit)> {
        let (mut start, mut counters) = (options.seeds.start, Counters::default());
        while start < options.seeds.end && !limit.is_reached() {
            let end = start.saturating_add(self.run.max(8)).min(options.seeds.end);
            let batch = Options { seeds: start..end, time_limit: limit.left(), ..options.clone() };
            let share = Part::search(scenario, &batch).share;
            self.run += share.seeds;
            counters.merge(&share.facts);
            progress(self.run);
            for (signature, hit) in share.hits {
                let violation =
                    Violation::new(hit.detail.clone()).because(without_need(&signature).cause);
                if log.expected.is_of(&Failure {
                    property: signature.property.clone(),
                    violation,
                    event: 0,
                }) {
                    return Some((signature, hit));
                }
                if !hit.known && !options.known.contains(&signature) {
                    self.other_failures += hit.count;
                }
            }
            if share.seeds < end - start {
                break;
            }
            start = end;
        }
        if self.other_failures == 0 && !options.beyond && !counters.unjudged(self.run).is_empty() {
            self.other_failures = self.run;
        }
        None
    }
}
