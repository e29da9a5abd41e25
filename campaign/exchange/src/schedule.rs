//! Chooses the next batches.
//!
//! The job with the least time so far comes first. Batches become shorter towards the end, so that all workers
//! finish together (guided self-scheduling, Polychronopoulos and Kuck 1987). A batch whose lease has expired is
//! halved, which isolates a seed that kills workers.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use stormglass_campaign::SeedSet;

use crate::protocol::Batch;
use crate::results::Results;

/// A shorter batch would spend too much of its time on starting a process, in seconds.
const SHORTEST_S: f64 = 0.25;
/// Number of batches that wait for new workers, beyond one for each busy thread.
const SPARE: usize = 4;

/// The bounds of the duration of batches.
#[derive(Clone, Copy)]
#[doc(hidden)]
pub struct Horizon {
    pub longest: Duration,
    /// Time until the limit of the campaign.
    pub left: Option<Duration>,
}

/// The seeds of a job that are still to be offered.
struct Backlog {
    job: usize,
    seeds: SeedSet,
    /// Number of seeds that are done or queued.
    assigned: f64,
    seconds_per_seed: f64,
}

impl Backlog {
    fn new(job: usize, wanted: &Range<u64>, results: &Results, queued: &BTreeSet<Batch>) -> Self {
        let (assigned, sum) = (assigned(job, results, queued), results.sum(job));
        Backlog {
            job,
            seeds: SeedSet::from(wanted.clone()).without(&assigned),
            assigned: assigned.len() as f64,
            seconds_per_seed: match sum.seeds().len() {
                0 => SHORTEST_S,
                seeds => (sum.elapsed().as_secs_f64() / seeds as f64).max(1e-7),
            },
        }
    }

    fn spent_s(&self) -> f64 {
        self.assigned * self.seconds_per_seed
    }

    fn left_s(&self) -> f64 {
        self.seeds.len() as f64 * self.seconds_per_seed
    }

    /// Takes the first seeds, for about so many seconds.
    fn take(&mut self, seconds: f64, results: &Results) -> Batch {
        let Range { start, end } = self.seeds.ranges()[0];
        let count = ((seconds / self.seconds_per_seed) as u64).clamp(1, end - start);
        let halves =
            |(batch, _): (Batch, _)| [batch.start, batch.start.midpoint(batch.end), batch.end];
        let cuts = results.expired(self.job).flat_map(halves).filter(|cut| *cut > start);
        let batch = Batch { job: self.job, start, end: cuts.fold(start + count, u64::min) };
        self.seeds = self.seeds.without(&batch.seeds().into());
        self.assigned += batch.len() as f64;
        batch
    }
}

/// The seeds of a job that are done or queued.
pub(crate) fn assigned(job: usize, results: &Results, queued: &BTreeSet<Batch>) -> SeedSet {
    let queued = queued.iter().filter(|batch| batch.job == job);
    results.settled(job).union(&queued.map(|batch| batch.seeds()).collect())
}

/// The batches that fill the queue. `wanted` has the seeds of each job.
pub fn next_batches(
    wanted: &[Range<u64>],
    results: &Results,
    queued: &BTreeSet<Batch>,
    horizon: Horizon,
) -> Vec<Batch> {
    let running = results.running(queued);
    let depth = 2 * running + SPARE;
    let backlog = |(job, wanted)| Backlog::new(job, wanted, results, queued);
    let mut backlogs: Vec<_> = wanted.iter().enumerate().map(backlog).collect();
    let capacity_s =
        horizon.left.map_or(f64::MAX, |left| left.as_secs_f64() * running.max(1) as f64);
    let next = |_| {
        backlogs.retain(|backlog| !backlog.seeds.is_empty());
        let work_s: f64 = backlogs.iter().map(Backlog::left_s).sum();
        // Within a time limit, each job must get several turns.
        let turn_s = capacity_s / (2 * depth.max(backlogs.len())) as f64;
        let seconds = (work_s / (2 * depth) as f64).min(turn_s).min(horizon.longest.as_secs_f64());
        let least = backlogs.iter_mut().min_by(|a, b| a.spent_s().total_cmp(&b.spent_s()))?;
        Some(least.take(seconds.max(SHORTEST_S), results))
    };
    (queued.len()..depth).map_while(next).collect()
}
