//! Takes batches from an exchange and runs them, one on each thread.

use std::collections::BTreeSet;
use std::num::NonZeroUsize;
use std::process::Command;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use stormglass_campaign::internal::{Run, cancel};
use stormglass_campaign::{Job, Options, Part, Registry, Stopwatch, build_digest};

use crate::backoff::Backoff;
use crate::protocol::{Batch, Record, Task, decode, encode};
use crate::{CampaignId, Exchange, ExchangeError, Lease};

/// Number of heartbeats within a lease, and the shortest time between two.
const HEARTBEATS: u32 = 4;
const SHORTEST_HEARTBEAT: Duration = Duration::from_millis(50);

/// Runs the seeds of all campaigns of this build on an exchange.
#[derive(Clone, Copy)]
pub struct Worker<'w> {
    /// The exchange.
    pub exchange: &'w dyn Exchange,
    /// The scenarios of this program.
    pub registry: &'w Registry,
    /// The number of threads, progress, and the flag that stops it. The tasks have the other options.
    pub options: &'w Options,
}

impl Worker<'_> {
    /// Works until it is stopped, or until `quits` returns true for the time since it last had work. Returns the
    /// number of seeds that it ran.
    ///
    /// # Errors
    ///
    /// If the exchange refuses an operation, or if this machine computes other runs than the coordinator.
    pub fn run(self, quits: &(dyn Fn(Duration) -> bool + Sync)) -> Result<u64, ExchangeError> {
        let threads = Threads {
            worker: self,
            name: process_name(),
            quits,
            probed: Mutex::default(),
            busy: AtomicUsize::new(0),
            since_work: Mutex::new(Stopwatch::start()),
            seeds: AtomicU64::new(0),
            error: OnceLock::new(),
        };
        let limits = cancel::Scope::current();
        std::thread::scope(|scope| {
            for _ in 0..self.options.jobs.get() {
                scope.spawn(|| {
                    limits.run(|| threads.work().map_err(|error| threads.error.set(error)))
                });
            }
        });
        threads.error.into_inner().map_or(Ok(threads.seeds.into_inner()), Err)
    }

    pub(crate) fn is_stopped(&self) -> bool {
        self.options.stop.load(Ordering::Relaxed) || cancel::is_due()
    }

    /// Runs a batch on one thread: its seeds, or those of a searcher's `runs` that it has.
    pub(crate) fn search(
        &self,
        job: &Job,
        batch: Batch,
        runs: &[Run],
    ) -> Result<Part, ExchangeError> {
        let scenario = job.build(self.registry);
        let scenario = scenario.map_err(|unknown| ExchangeError::Permanent(unknown.to_string()))?;
        let (seeds, jobs, stop) = (batch.seeds(), NonZeroUsize::MIN, self.options.stop);
        let options = job.options(&Options::new(batch.seeds()));
        let options = &Options { seeds, jobs, stop, ..options };
        Ok(match runs {
            [] => Part::search(&*scenario, options),
            _ => Part::of_runs(
                &*scenario,
                options,
                &runs[..runs.partition_point(|it| it.position < batch.end)],
            ),
        })
    }
}

/// The shared state of the threads of a worker.
struct Threads<'w> {
    worker: Worker<'w>,
    name: String,
    quits: &'w (dyn Fn(Duration) -> bool + Sync),
    /// The jobs whose first seeds have the coordinator's run hashes.
    probed: Mutex<BTreeSet<(CampaignId, String)>>,
    /// Number of threads with a task.
    busy: AtomicUsize,
    since_work: Mutex<Stopwatch>,
    seeds: AtomicU64,
    /// The first error, which ends all threads.
    error: OnceLock<ExchangeError>,
}

impl Threads<'_> {
    fn work(&self) -> Result<(), ExchangeError> {
        let exchange = self.worker.exchange;
        let mut backoff = Backoff::new(self.worker.options.progress);
        while !self.ends(self.idle()) {
            let Some(lease) = backoff.tolerate(exchange.take(build_digest()))?.flatten() else {
                backoff.wait();
                continue;
            };
            self.busy.fetch_add(1, Ordering::Relaxed);
            // The coordinator offers the seeds of a damaged task again.
            let task = decode::<Task>(&lease.task).filter(|task| task.batch.len() > 0);
            let done = task.map_or(Ok(()), |task| self.carry_out(&task, &lease));
            done.and(self.retry(&|| exchange.finish(&lease)))?;
            *lock(&self.since_work) = Stopwatch::start();
            self.busy.fetch_sub(1, Ordering::Relaxed);
            backoff.reset();
        }
        Ok(())
    }

    fn idle(&self) -> Duration {
        match self.busy.load(Ordering::Relaxed) {
            0 => lock(&self.since_work).elapsed(),
            _ => Duration::ZERO,
        }
    }

    fn ends(&self, idle: Duration) -> bool {
        self.worker.is_stopped() || self.error.get().is_some() || (self.quits)(idle)
    }

    /// Repeats an operation after transient errors, for as long as the worker would wait for work.
    fn retry(
        &self,
        operation: &dyn Fn() -> Result<(), ExchangeError>,
    ) -> Result<(), ExchangeError> {
        let (mut backoff, watch) = (Backoff::new(self.worker.options.progress), Stopwatch::start());
        while backoff.tolerate(operation())?.is_none() && !self.ends(watch.elapsed()) {
            backoff.wait();
        }
        Ok(())
    }

    fn append(&self, task: &Task, record: &[u8]) -> Result<(), ExchangeError> {
        self.retry(&|| self.worker.exchange.append(&task.campaign, record))
    }

    /// Runs a task, with heartbeats from another thread. A step that never returns cannot keep the lease for
    /// ever: the search ends it after the step limit.
    fn carry_out(&self, task: &Task, lease: &Lease) -> Result<(), ExchangeError> {
        let batch = task.batch;
        if lease.redelivered {
            // It may kill this worker, too. The coordinator offers its halves.
            let receipt = lease.receipt.clone();
            return self.append(task, &encode(&Record::Expired { receipt, batch })?);
        }
        let interval = SHORTEST_HEARTBEAT.max(task.lease / HEARTBEATS);
        std::thread::scope(|scope| {
            let (_running, ended) = mpsc::channel::<()>();
            scope.spawn(move || {
                while ended.recv_timeout(interval) == Err(RecvTimeoutError::Timeout) {
                    // If the lease expires, another worker repeats the work.
                    let _ = self.worker.exchange.renew(lease);
                }
            });
            self.append(task, &encode(&Record::Began { worker: self.name.clone(), batch })?)?;
            self.probe(task)?;
            self.append(task, &self.result(task)?)
        })
    }

    /// Runs a batch and returns its record. If that is too large for a message, runs fewer seeds.
    fn result(&self, task: &Task) -> Result<Vec<u8>, ExchangeError> {
        let mut run = task.batch;
        loop {
            let part = Box::new(self.worker.search(&task.job, run, &task.runs)?);
            let seeds = if task.runs.is_empty() { part.seeds().len() } else { 0 };
            let record =
                encode(&Record::Done { worker: self.name.clone(), batch: task.batch, part });
            if record.is_ok() || run.len() == 1 {
                self.seeds.fetch_add(seeds, Ordering::Relaxed);
                return record;
            }
            run.end = run.start.midpoint(run.end);
        }
    }

    /// Compares the first seeds of a job with the coordinator's, once.
    fn probe(&self, task: &Task) -> Result<(), ExchangeError> {
        let key = (task.campaign.clone(), task.job.title());
        let Some(expected) = task.probe.filter(|_| !lock(&self.probed).contains(&key)) else {
            return Ok(());
        };
        let batch = Batch::probe(task.batch.job, &task.job);
        if self.worker.search(&task.job, batch, &[])?.run_hashes() == expected
            || self.worker.is_stopped()
        {
            lock(&self.probed).insert(key);
            return Ok(());
        }
        self.append(task, &encode(&Record::Differs { worker: self.name.clone() })?)?;
        Err(ExchangeError::Permanent(format!(
            "{}: the seeds {:?} have other run hashes here than on the coordinator; look for variables and \
             files that the scenario reads, for a container that refuses programs the call `personality`, \
             or for faulty hardware",
            task.job.title(),
            batch.seeds()
        )))
    }
}

fn lock<T>(shared: &Mutex<T>) -> MutexGuard<'_, T> {
    shared.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The name of this machine and the id of this process.
fn process_name() -> String {
    let command = || String::from_utf8(Command::new("hostname").output().ok()?.stdout).ok();
    let host = std::fs::read_to_string("/proc/sys/kernel/hostname").ok().or_else(command);
    format!("{}:{}", host.as_deref().unwrap_or("worker").trim(), std::process::id())
}
