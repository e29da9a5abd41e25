//! The state of a campaign, computed from its records. The order of different writers does not matter.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use stormglass_campaign::{Job, MergeError, Merged, Part, SeedSet, counted};

use crate::protocol::{Batch, Record, decode};
use crate::{CampaignId, Cursor, Exchange, ExchangeError};

/// A single seed whose lease has expired so often kills its workers.
const DEADLY: usize = 2;

#[derive(Default)]
#[doc(hidden)]
pub struct Results {
    cursor: Cursor,
    pub(crate) jobs: Vec<Job>,
    pub(crate) elapsed: Duration,
    /// The ends of the jobs' seeds for each time limit that was reached.
    pub(crate) ends: BTreeMap<Duration, Vec<u64>>,
    merged: BTreeMap<usize, Merged>,
    /// The result of a job without records.
    empty: Part,
    /// The expired leases of each batch.
    expired: BTreeMap<Batch, BTreeSet<String>>,
    pub(crate) workers: BTreeMap<String, Activity>,
    /// The first seeds of each job whose two results differ.
    not_deterministic: BTreeMap<usize, MergeError>,
    damaged: u64,
}

/// The work of one worker process.
#[derive(Default)]
pub(crate) struct Activity {
    pub(crate) seeds: u64,
    /// The batches that it has begun and not finished.
    pub(crate) open: BTreeSet<Batch>,
    /// Its run hashes differ from the coordinator's.
    pub(crate) differs: bool,
}

impl Results {
    /// Reads the new records. Returns true if a worker has written one of them.
    pub(crate) fn update(
        &mut self,
        exchange: &dyn Exchange,
        campaign: &CampaignId,
    ) -> Result<bool, ExchangeError> {
        let (mut cursor, mut has_news) = (std::mem::take(&mut self.cursor), false);
        let read = exchange.read(campaign, &mut cursor, &mut |bytes| match decode(bytes) {
            Some(record) => {
                has_news |= !matches!(record, Record::Elapsed(_) | Record::Jobs(_));
                self.apply(record);
            }
            None => self.damaged += 1,
        });
        self.cursor = cursor;
        read.map(|()| has_news)
    }

    #[doc(hidden)]
    pub fn apply(&mut self, record: Record) {
        match record {
            Record::Jobs(jobs) => self.jobs = jobs,
            Record::Elapsed(elapsed) => self.elapsed = self.elapsed.max(elapsed),
            Record::Limit { limit, ends } => drop(self.ends.insert(limit, ends)),
            Record::Probed { batch, part } => self.add(batch, *part),
            Record::Began { worker, batch } => {
                self.workers.entry(worker).or_default().open.insert(batch);
            }
            Record::Done { worker, batch, part } => {
                let worker = self.workers.entry(worker).or_default();
                if worker.open.remove(&batch) && batch.job < self.jobs.len().max(1) {
                    worker.seeds = worker.seeds.saturating_add(part.seeds().len());
                }
                self.add(batch, *part);
            }
            Record::Expired { receipt, batch } => {
                self.expired.entry(batch).or_default().insert(receipt);
            }
            Record::Differs { worker } => {
                let worker = self.workers.entry(worker).or_default();
                worker.open.clear();
                worker.differs = true;
            }
        }
    }

    fn add(&mut self, batch: Batch, part: Part) {
        let added = match part.seeds().without(&batch.seeds().into()).is_empty() {
            true => self.merged.entry(batch.job).or_default().add(part),
            false => Err(MergeError::Damaged),
        };
        match added {
            // A worker that seemed dead has finished after all. The rest of its seeds are offered again.
            Ok(()) | Err(MergeError::Overlap(_)) => {}
            Err(error @ MergeError::OtherRuns(_)) => {
                self.not_deterministic.entry(batch.job).or_insert(error);
            }
            Err(_) => self.damaged += 1,
        }
    }

    /// The merged result of a job.
    pub(crate) fn sum(&self, job: usize) -> &Part {
        self.merged.get(&job).map_or(&self.empty, Merged::sum)
    }

    /// The batches of a job whose leases have expired, each with the number of times.
    pub(crate) fn expired(&self, job: usize) -> impl Iterator<Item = (Batch, usize)> {
        let all = self.expired.range(Batch { job, start: 0, end: 0 }..);
        all.take_while(move |(batch, _)| batch.job == job)
            .map(|(batch, leases)| (*batch, leases.len()))
    }

    /// The seeds of a job that kill workers.
    pub(crate) fn deadly(&self, job: usize) -> SeedSet {
        let deadly =
            self.expired(job).filter(|(batch, times)| batch.len() == 1 && *times >= DEADLY);
        SeedSet::from_iter(deadly.map(|(batch, _)| batch.seeds())).without(self.sum(job).seeds())
    }

    /// The seeds of a job that need not be run again.
    pub(crate) fn settled(&self, job: usize) -> SeedSet {
        self.sum(job).seeds().union(&self.deadly(job))
    }

    /// True if a lease of a worker has expired, and its result has not come since.
    pub(crate) fn has_died(&self, worker: &Activity) -> bool {
        worker.open.iter().any(|batch| self.expired.contains_key(batch))
    }

    /// Number of queued batches that are being run.
    pub(crate) fn running(&self, queued: &BTreeSet<Batch>) -> usize {
        let open = self.workers.values().flat_map(|worker| &worker.open);
        open.filter(|batch| queued.contains(batch)).count()
    }

    /// A sentence on each kind of trouble with workers and records.
    pub(crate) fn warnings(&self) -> Vec<String> {
        let workers = |has: &dyn Fn(&Activity) -> bool, trouble: &str| {
            let all = self.workers.iter().filter(|(_, worker)| has(worker));
            let mut names: Vec<_> = all.map(|(name, _)| name.as_str()).collect();
            let count = counted(names.len() as u64, "worker");
            if names.len() > 5 {
                names.splice(5.., ["…"]);
            }
            (!names.is_empty()).then(|| format!("{count} {trouble}: {}", names.join(", ")))
        };
        let mut warnings = Vec::new();
        warnings.extend(workers(&|worker| self.has_died(worker), "died"));
        warnings.extend(workers(&|worker| worker.differs, "computed other run hashes and stopped"));
        for (job, error) in &self.not_deterministic {
            let title = self.jobs.get(*job).map(Job::title).unwrap_or_default();
            warnings.push(format!("{title}: {error}; run it with --twice"));
        }
        if self.damaged > 0 {
            warnings.push(format!("ignored {}", counted(self.damaged, "damaged record")));
        }
        warnings
    }
}

/// The batches in the queue of a campaign.
pub(crate) fn queued(
    exchange: &dyn Exchange,
    campaign: &CampaignId,
) -> Result<BTreeSet<Batch>, ExchangeError> {
    Ok(exchange.queued(campaign)?.iter().filter_map(|name| Batch::named(name)).collect())
}
