//! Keeps the queue filled until each seed has a result.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use stormglass_campaign::internal::{SweepSize, cancel};
use stormglass_campaign::{
    Job, JobResult, Options, Part, Registry, SeedSet, Stopwatch, counted, say,
};

use crate::backoff::Backoff;
use crate::protocol::{Batch, Record, Task, encode};
use crate::results::{Results, queued};
use crate::schedule::{Horizon, assigned, next_batches};
use crate::searches::Searches;
use crate::{CampaignId, Exchange, ExchangeError, Worker};

/// Longest duration of a batch, in leases.
const BATCH: u32 = 2;
/// Time for which results are awaited after the time limit, in leases.
const GRACE: u32 = 4;
/// Time without a record after which the queue is taken to be stuck, in leases. It doubles each time.
const STUCK: u32 = 10;
/// Time between two lines of progress, and between two records of the elapsed time.
const REPORT_EVERY: Duration = Duration::from_secs(30);

/// Offers the seeds of a campaign on an exchange, and merges the results.
#[derive(Clone, Copy)]
pub struct Coordinator<'c> {
    /// The exchange.
    pub exchange: &'c dyn Exchange,
    /// The scenarios of this program.
    pub registry: &'c Registry,
    /// The jobs of the campaign.
    pub jobs: &'c [Job],
    /// The time limit of all jobs together, the number of threads, progress, and the flag that stops it.
    pub options: &'c Options,
    /// Time after its last heartbeat at which a worker counts as dead.
    pub lease: Duration,
    /// This process is a worker, too.
    pub works: bool,
}

/// The results of a campaign.
pub struct Collected {
    /// One for each job.
    pub jobs: Vec<JobResult>,
    /// Sentences on trouble with workers and records.
    pub warnings: Vec<String>,
}

impl Coordinator<'_> {
    /// Runs or continues the campaign. After new results, calls `merged` with the position and the sum of each
    /// job.
    ///
    /// # Errors
    ///
    /// If the exchange cannot be reached at the start, or refuses an operation.
    pub fn run(self, merged: &dyn Fn(usize, &Part)) -> Result<Collected, ExchangeError> {
        self.run_with_sweep(merged, SweepSize::default())
    }

    /// The same with another sweep for each job.
    #[doc(hidden)]
    pub fn run_with_sweep(
        self,
        merged: &dyn Fn(usize, &Part),
        sweep: SweepSize,
    ) -> Result<Collected, ExchangeError> {
        let mut state = State::start(self, sweep)?;
        let (is_over, limits) = (AtomicBool::new(false), cancel::Scope::current());
        std::thread::scope(|scope| {
            let work = || self.worker().run(&|_| is_over.load(Ordering::Relaxed));
            let worker = self.works.then(|| scope.spawn(move || limits.run(work).unwrap_or(Ok(0))));
            let has_failed = || worker.as_ref().is_some_and(|worker| worker.is_finished());
            let coordinated = state.run(merged, &|| self.worker().is_stopped() || has_failed());
            is_over.store(true, Ordering::Relaxed);
            let worked = worker.map(|worker| worker.join().expect("a worker does not panic"));
            coordinated.and(worked.transpose())
        })?;
        Ok(state.finish())
    }

    /// The time for which the results of workers are awaited after the time limit.
    #[doc(hidden)]
    pub fn grace(lease: Duration) -> Duration {
        lease * GRACE
    }

    fn worker(&self) -> Worker<'_> {
        Worker { exchange: self.exchange, registry: self.registry, options: self.options }
    }
}

/// A running coordinator.
struct State<'c> {
    coordinator: Coordinator<'c>,
    campaign: CampaignId,
    results: Results,
    queued: BTreeSet<Batch>,
    /// The seeds of each job and of each searcher. At the time limit, they end with the last one that was offered.
    wanted: Vec<Range<u64>>,
    searches: Searches,
    probes: Vec<Option<u64>>,
    /// Number of seeds that had a result at the start.
    resumed: u64,
    /// The time of earlier coordinators, and of this one.
    earlier: Duration,
    watch: Stopwatch,
    since_report: Stopwatch,
    since_news: Stopwatch,
    stuck_after: Duration,
    since_limit: Option<Stopwatch>,
}

impl<'c> State<'c> {
    fn start(coordinator: Coordinator<'c>, sweep: SweepSize) -> Result<Self, ExchangeError> {
        let Coordinator { exchange, registry, jobs, options, lease, .. } = coordinator;
        let watch = Stopwatch::start();
        let searches = Searches::new((registry, jobs), options, sweep)?;
        let of_searchers = std::iter::repeat_n(0..0, searches.count());
        let mut state = State {
            coordinator,
            campaign: CampaignId::of(jobs).with_sweep(sweep),
            results: Results::default(),
            queued: BTreeSet::new(),
            wanted: jobs.iter().map(|job| job.seeds.clone()).chain(of_searchers).collect(),
            searches,
            probes: Vec::new(),
            resumed: 0,
            earlier: Duration::ZERO,
            watch,
            since_report: watch,
            since_news: watch,
            stuck_after: lease * STUCK,
            since_limit: None,
        };
        state.prepare()?;
        state.results.update(exchange, &state.campaign)?;
        state.earlier = state.results.elapsed;
        state.resumed = state.seeds_done();
        state.say(&match state.resumed {
            0 => "begins; Ctrl-C ends it, and the same command continues it".to_owned(),
            seeds => format!("continues after {}", counted(seeds, "seed")),
        });
        state.probes = (0..jobs.len()).map(|job| state.probe(job)).collect::<Result<_, _>>()?;
        state.searches.advance(&state.results, Some(&mut state.wanted));
        if let Some(ends) = options.time_limit.and_then(|limit| state.results.ends.remove(&limit)) {
            state.end_at(&ends);
        }
        Ok(state)
    }

    fn prepare(&self) -> Result<(), ExchangeError> {
        let Coordinator { exchange, jobs, lease, .. } = self.coordinator;
        exchange.prepare(&self.campaign, lease)?;
        self.append(&Record::Jobs(jobs.to_vec()))
    }

    fn append(&self, record: &Record) -> Result<(), ExchangeError> {
        self.coordinator.exchange.append(&self.campaign, &encode(record)?)
    }

    /// Runs the first seeds of a job in two processes. Returns their run hashes if they are equal.
    fn probe(&mut self, position: usize) -> Result<Option<u64>, ExchangeError> {
        let (worker, job) = (self.coordinator.worker(), &self.coordinator.jobs[position]);
        let batch = Batch::probe(position, job);
        let limits = cancel::Scope::current();
        let (first, second) = std::thread::scope(|scope| {
            let second = scope.spawn(|| limits.run(|| worker.search(job, batch, &[])));
            (worker.search(job, batch, &[]), second.join().expect("a search does not panic"))
        });
        let (first, second) = (first?, second.transpose()?.unwrap_or_default());
        let is_whole = first.seeds().len() == batch.len();
        let hashes =
            Some(first.run_hashes()).filter(|hashes| is_whole && *hashes == second.run_hashes());
        for part in [first, second] {
            let record = Record::Probed { batch, part: part.into() };
            Backoff::new(false).tolerate(self.append(&record))?;
            self.results.apply(record);
        }
        Ok(hashes)
    }

    fn run(
        &mut self,
        merged: &dyn Fn(usize, &Part),
        stopped: &dyn Fn() -> bool,
    ) -> Result<(), ExchangeError> {
        let mut backoff = Backoff::new(self.coordinator.options.progress);
        let mut has_failed = false;
        while !stopped() {
            // The exchange may have lost its data.
            let prepared = if has_failed { self.prepare() } else { Ok(()) };
            let polled = backoff.tolerate(prepared.and_then(|()| self.poll()))?;
            has_failed = polled.is_none();
            if polled == Some(true) {
                (0..self.coordinator.jobs.len())
                    .for_each(|job| merged(job, &self.searches.sum(job, &self.results)));
                backoff.reset();
            }
            Backoff::new(false).tolerate(self.apply_limits())?;
            if self.is_over() {
                break;
            }
            backoff.wait();
        }
        Ok(())
    }

    /// Reads new records and fills the queue. Returns true if there are news from workers.
    fn poll(&mut self) -> Result<bool, ExchangeError> {
        let Coordinator { exchange, jobs, lease, .. } = self.coordinator;
        if self.since_news.elapsed() > self.stuck_after {
            self.prepare()?;
            exchange.withdraw(&self.campaign)?;
            self.stuck_after *= 2;
        }
        // In this order: a worker appends its result before it removes the task.
        self.queued = queued(exchange, &self.campaign)?;
        let has_news = self.results.update(exchange, &self.campaign)?;
        if has_news {
            self.since_news = Stopwatch::start();
        }
        self.searches
            .advance(&self.results, self.since_limit.is_none().then_some(&mut self.wanted));
        let horizon = Horizon { longest: lease * BATCH, left: self.time_left() };
        for batch in next_batches(&self.wanted, &self.results, &self.queued, horizon) {
            let (job, probe) =
                (jobs[batch.job % jobs.len()].clone(), self.probes[batch.job % jobs.len()]);
            let (campaign, runs) = (self.campaign.clone(), self.searches.runs(batch));
            let task = Task { campaign, job, batch, probe, lease, runs };
            exchange.offer(&self.campaign, &batch.name(), &encode(&task)?)?;
            self.queued.insert(batch);
        }
        if self.since_report.elapsed() >= REPORT_EVERY {
            self.since_report = Stopwatch::start();
            self.report()?;
        }
        Ok(has_news)
    }

    /// Ends the jobs whose seeds do not end, and at the time limit all.
    fn apply_limits(&mut self) -> Result<(), ExchangeError> {
        for (job, wanted) in self.wanted.iter_mut().enumerate() {
            if self.results.sum(job).ends_early() {
                wanted.end = wanted.start;
            }
        }
        let is_due = |_: &_| self.since_limit.is_none() && self.time_left() == Some(Duration::ZERO);
        let Some(limit) = self.coordinator.options.time_limit.filter(is_due) else { return Ok(()) };
        let end = |(position, wanted): (usize, &Range<u64>)| {
            let assigned = assigned(position, &self.results, &self.queued);
            match self.coordinator.jobs.get(position) {
                Some(job) => {
                    assigned.ranges().last().filter(|_| !job.canary).unwrap_or(&job.seeds).end
                }
                None => assigned.ranges().last().map_or(wanted.start, |it| it.end),
            }
        };
        let ends: Vec<_> = self.wanted.iter().enumerate().map(end).collect();
        self.end_at(&ends);
        // So that a later coordinator misses the same seeds.
        self.append(&Record::Limit { limit, ends })
    }

    fn end_at(&mut self, ends: &[u64]) {
        self.wanted
            .iter_mut()
            .zip(ends)
            .for_each(|(wanted, end)| wanted.end = wanted.end.min(*end));
        self.since_limit = Some(Stopwatch::start());
    }

    fn is_over(&self) -> bool {
        let grace = Coordinator::grace(self.coordinator.lease);
        self.since_limit.is_some_and(|since| since.elapsed() > grace)
            || (0..self.wanted.len()).all(|job| self.missing(job).is_empty())
    }

    fn missing(&self, job: usize) -> SeedSet {
        SeedSet::from(self.wanted[job].clone()).without(&self.results.settled(job))
    }

    fn elapsed(&self) -> Duration {
        self.earlier.saturating_add(self.watch.elapsed())
    }

    fn time_left(&self) -> Option<Duration> {
        let Coordinator { jobs, options, .. } = self.coordinator;
        let new_failures = |(position, job): (usize, &Job)| {
            let failures = self.results.sum(position).failures(job.strict);
            failures.filter(|(signature, ..)| !job.canary && !job.known.contains(signature)).count()
        };
        let of_seeds: usize = jobs.iter().enumerate().map(new_failures).sum();
        let time = options.search_time(of_seeds + self.searches.failing_jobs());
        time.map(|limit| limit.saturating_sub(self.elapsed()))
    }

    fn seeds_done(&self) -> u64 {
        let seeds = (0..self.coordinator.jobs.len()).map(|job| self.results.sum(job).seeds().len());
        seeds.fold(0, u64::saturating_add)
    }

    fn report(&self) -> Result<(), ExchangeError> {
        let seeds = counted(self.seeds_done(), "seed");
        self.say(&match self.results.running(&self.queued) {
            0 => format!("{seeds}, no worker is busy; start workers from a copy of this program"),
            threads => format!("{seeds}, {} busy", counted(threads as u64, "thread")),
        });
        self.append(&Record::Elapsed(self.elapsed()))
    }

    fn say(&self, line: &str) {
        if self.coordinator.options.progress {
            say(&format!("campaign {}: {line}", self.campaign));
        }
    }

    /// Empties the queue, and reads the last results.
    fn finish(mut self) -> Collected {
        let exchange = self.coordinator.exchange;
        let closed = exchange
            .withdraw(&self.campaign)
            .and_then(|()| self.append(&Record::Elapsed(self.elapsed())))
            .and_then(|()| self.results.update(exchange, &self.campaign));
        let mut warnings = self.results.warnings();
        if self.resumed > 0 {
            warnings.push(format!(
                "includes {} of an earlier run of this command",
                counted(self.resumed, "seed")
            ));
        }
        warnings.extend(closed.err().map(|error| error.to_string()));
        self.searches.advance(&self.results, None);
        let result = |job| JobResult {
            part: self.searches.sum(job, &self.results),
            missing: self.missing(job),
            deadly: match self.results.deadly(job) {
                seeds if seeds.is_empty() && self.searches.is_deadly(job, &self.results) => {
                    warnings.push(
                        "a run of the sweep kills its workers, and counts as seed 0".to_owned(),
                    );
                    SeedSet::from(0..1)
                }
                seeds => seeds,
            },
        };
        Collected { jobs: (0..self.coordinator.jobs.len()).map(result).collect(), warnings }
    }
}
