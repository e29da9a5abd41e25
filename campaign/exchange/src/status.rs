//! The progress of the campaigns on an exchange, for people and programs.

use std::fmt;

use serde::Serialize;
use stormglass_campaign::{Job, SeedSet, WORKER_SURVIVES, counted, title};
use stormglass_replay::write_line;

use crate::results::{Activity, Results, queued};
use crate::{CampaignId, Exchange, ExchangeError};

/// The progress of a campaign.
#[derive(Clone, Debug, Serialize)]
pub struct Status {
    /// Its name.
    pub campaign: CampaignId,
    /// Number of batches that are waiting or running.
    pub queued: usize,
    /// Its jobs.
    pub scenarios: Vec<JobStatus>,
    /// The processes that have taken part.
    pub workers: Vec<WorkerStatus>,
    /// Sentences on trouble with workers and records.
    pub warnings: Vec<String>,
}

/// The progress of a job.
#[derive(Clone, Debug, Serialize)]
pub struct JobStatus {
    /// The scenario.
    pub scenario: String,
    /// The planted bug.
    pub planted: Option<String>,
    /// Number of seeds with a result.
    pub seeds_run: u64,
    /// The seeds without a result. If there is no last seed, only those below one with a result.
    pub missing: SeedSet,
    /// The distinct failures.
    pub failures: Vec<FailureStatus>,
}

/// A distinct failure of a running campaign.
#[derive(Clone, Debug, Serialize)]
pub struct FailureStatus {
    /// Property and cause.
    pub signature: String,
    /// The lowest seed that fails so.
    pub seed: u64,
    /// Number of seeds that fail so.
    pub count: u64,
}

/// A worker process.
#[derive(Clone, Debug, Serialize)]
pub struct WorkerStatus {
    /// Host name and process id.
    pub name: String,
    /// `busy`, `idle` (also after it has exited), `died`, or `differs` if it computed other runs.
    pub state: &'static str,
    /// Number of seeds that it has run.
    pub seeds_run: u64,
}

impl Status {
    /// Reads the status of a campaign. It may belong to another build.
    ///
    /// # Errors
    ///
    /// If the exchange cannot be read.
    pub fn read(exchange: &dyn Exchange, campaign: CampaignId) -> Result<Status, ExchangeError> {
        let (queued, mut results) = (queued(exchange, &campaign)?, Results::default());
        results.update(exchange, &campaign)?;
        let worker = |(name, worker): (&String, &Activity)| WorkerStatus {
            name: name.clone(),
            state: match worker {
                _ if worker.differs => "differs",
                _ if results.has_died(worker) => "died",
                _ if worker.open.is_disjoint(&queued) => "idle",
                _ => "busy",
            },
            seeds_run: worker.seeds,
        };
        let jobs = results.jobs.iter().enumerate();
        Ok(Status {
            campaign,
            queued: queued.len(),
            scenarios: jobs
                .map(|(position, job)| JobStatus::new(position, job, &results))
                .collect(),
            workers: results.workers.iter().map(worker).collect(),
            warnings: results.warnings(),
        })
    }
}

impl JobStatus {
    fn new(position: usize, job: &Job, results: &Results) -> JobStatus {
        let (sum, deadly) = (results.sum(position), results.deadly(position));
        let missing = SeedSet::from(job.seeds.clone()).without(&results.settled(position));
        let violations = sum
            .failures(job.strict)
            .map(|(signature, seed, count)| (signature.to_string(), seed, count));
        let deaths = deadly
            .ranges()
            .first()
            .map(|first| (WORKER_SURVIVES.to_owned(), first.start, deadly.len()));
        let failure = |(signature, seed, count)| FailureStatus { signature, seed, count };
        JobStatus {
            scenario: job.scenario.clone(),
            planted: job.planted.clone(),
            seeds_run: sum.seeds().len(),
            missing: missing
                .ranges()
                .iter()
                .filter(|seeds| seeds.end < u64::MAX)
                .cloned()
                .collect(),
            failures: violations.chain(deaths).map(failure).collect(),
        }
    }
}

impl fmt::Display for Status {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(
            out,
            "campaign {}: {} in the queue",
            self.campaign,
            counted(self.queued as u64, "range")
        )?;
        for JobStatus { scenario, planted, seeds_run, missing, failures } in &self.scenarios {
            write!(
                out,
                "  {}: {}",
                title(scenario, planted.as_deref()),
                counted(*seeds_run, "seed")
            )?;
            match missing.is_empty() {
                true => writeln!(out)?,
                false => writeln!(out, "; missing {missing}")?,
            }
            for FailureStatus { signature, seed, count } in failures {
                write_line!(
                    out,
                    "    VIOLATED in {} (first {seed}): {signature}",
                    counted(*count, "seed")
                )?;
            }
        }
        for WorkerStatus { name, state, seeds_run } in &self.workers {
            write_line!(out, "  worker {name}: {state}, {}", counted(*seeds_run, "seed"))?;
        }
        self.warnings.iter().try_for_each(|warning| write_line!(out, "  {warning}"))
    }
}
