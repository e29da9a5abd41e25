//! The searchers of a campaign's jobs. Each counts as a further job, whose seeds are the positions of its runs.
//!
//! So their runs are offered, leased and repeated like seeds. A new coordinator gives new searchers the recorded results.

use std::collections::BTreeMap;
use std::ops::Range;

use stormglass_campaign::internal::{Run, Searchers, SweepSize};
use stormglass_campaign::{Job, Options, Part, Registry, SeedSet};

use crate::ExchangeError;
use crate::protocol::Batch;
use crate::results::Results;

pub(crate) struct Searches {
    /// The searchers of each job, if it has any.
    of_jobs: Vec<Option<Searchers>>,
    /// The runs without a result, by the positions of their searchers among the jobs, and by their own.
    open: BTreeMap<(usize, u64), Run>,
}

impl Searches {
    pub(crate) fn new(
        (registry, jobs): (&Registry, &[Job]),
        options: &Options,
        sweep: SweepSize,
    ) -> Result<Searches, ExchangeError> {
        let of_job = |job: &Job| {
            let scenario =
                job.build(registry).map_err(|it| ExchangeError::Permanent(it.to_string()))?;
            let options = job.options(options);
            Ok(Searchers::of(scenario.tested(), &options, sweep).filter(|_| !job.canary))
        };
        Ok(Searches {
            of_jobs: jobs.iter().map(of_job).collect::<Result<_, _>>()?,
            open: BTreeMap::new(),
        })
    }

    /// Number of the further jobs for the searchers.
    pub(crate) fn count(&self) -> usize {
        self.of_jobs.len() * Searchers::COUNT
    }

    /// Gives the searchers the new results, and adds their next runs to the `wanted` seeds if there are any.
    pub(crate) fn advance(&mut self, results: &Results, mut wanted: Option<&mut [Range<u64>]>) {
        let jobs = self.of_jobs.len();
        let settled = Vec::from_iter((0..jobs + self.count()).map(|job| results.settled(job)));
        let has =
            |seeds: &SeedSet, position: &u64| seeds.ranges().iter().any(|it| it.contains(position));
        loop {
            for (job, searchers) in self.of_jobs.iter_mut().enumerate() {
                let Some((searchers, wanted)) = searchers.as_mut().zip(wanted.as_deref_mut())
                else {
                    continue;
                };
                while let Some(run) = searchers.take() {
                    let further = jobs * (1 + run.searcher) + job;
                    wanted[further].end = run.position + 1;
                    self.open.insert((further, run.position), run);
                }
            }
            let ended =
                self.open.extract_if(.., |(job, position), _| has(&settled[*job], position));
            let ended = Vec::from_iter(ended);
            if ended.is_empty() {
                return;
            }
            for ((further, _), run) in ended {
                let searchers = self.of_jobs[further % jobs].as_mut();
                searchers.into_iter().for_each(|it| it.add_from(&run, results.sum(further)));
            }
        }
    }

    /// Number of the jobs whose searchers have found a new failure.
    pub(crate) fn failing_jobs(&self) -> usize {
        self.of_jobs.iter().flatten().filter(|it| it.have_failed()).count()
    }

    /// True if a run of a job's searchers kills workers.
    pub(crate) fn is_deadly(&self, job: usize, results: &Results) -> bool {
        (1..=Searchers::COUNT).any(|nth| !results.deadly(self.of_jobs.len() * nth + job).is_empty())
    }

    /// The runs of a batch. One of seeds has none.
    pub(crate) fn runs(&self, Batch { job, start, end }: Batch) -> Vec<Run> {
        self.open.range((job, start)..(job, end)).map(|(_, run)| run.clone()).collect()
    }

    /// The result of a job's seeds, with that of its searchers.
    pub(crate) fn sum(&self, job: usize, results: &Results) -> Part {
        let seeds = results.sum(job).clone();
        match &self.of_jobs[job] {
            Some(searchers) => searchers.add_to(seeds),
            None => seeds,
        }
    }
}
