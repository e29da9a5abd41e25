use std::time::Duration;

use stormglass_replay::{AnyWorld, Log};
use stormglass_simulator::FatalStep;

use super::examine::{Examined, examine};
use super::explainer::Explainer;
use super::launch::{Launch, Task};
use super::process::{Polled, Shown, Worker};
use super::protocol::{Answer, Encoded, Order, Subject};
use super::setup::Processes;
use crate::clock::Stopwatch;
use crate::explain::{FailingLog, Reasons};
use crate::limit::LAST_RUN;
use crate::shrink::{Effort, FailingRun, Interim, Method, Observer as _, ShrunkSize};
use crate::tested::Tested;

/// Shrinks failing runs in a worker: a machine may loop or abort with one of the many lists of
/// deviations that are tried.
pub(crate) struct Shrinker<'p> {
    launch: Option<&'p Launch>,
    task: Task,
    step_limit: Duration,
    limit: Duration,
    /// Kept from one failure to the next.
    worker: Option<Worker>,
}

/// The result of a worker.
pub(crate) struct Reduced {
    pub(crate) best: FailingRun,
    /// Number of lists that were tried.
    pub(crate) attempts: u64,
    pub(crate) end: ShrinkEnd,
}

/// The end of the work of a shrinker.
pub(crate) enum ShrinkEnd {
    Whole(ShrunkSize),
    /// A step never returns in this run.
    Fatal(FailingRun, FatalStep),
    /// The worker was asked to stop, and has not finished its run in time.
    Stopped,
    /// The worker was lost for another reason.
    Lost(String),
}

impl<'p> Shrinker<'p> {
    pub(crate) fn new(processes: &Processes<'p>) -> Self {
        let (step_limit, limit) = (processes.limit, processes.seed_limit.get());
        let task = processes.task.clone();
        Shrinker { launch: processes.shrinker, task, step_limit, limit, worker: None }
    }

    /// Returns nothing if there is no worker, or if the run does not fail there.
    pub(crate) fn shrink(
        &mut self,
        world: &dyn AnyWorld,
        (first, method): (&FailingRun, &Method),
        (attempts, mut effort): (u64, Effort),
        keep_going: &dyn Fn() -> bool,
        interim: &Interim<'_>,
    ) -> Option<Reduced> {
        let launch = self.launch?;
        let original = Encoded::new(world, first.seed, &first.plan);
        // If an attempt ends the worker, a second one reports each attempt, and so finds it. It makes no runs
        // ahead, since one of those may have been the cause.
        let (mut reported_from, threads) = (u64::MAX, effort.threads);
        loop {
            let start = || launch.start(&self.task, self.limit, Shown::Nothing);
            let worker = self.worker.take().or_else(start)?;
            let (run, method) = (original.clone(), Box::new(method.clone()));
            let order = Order::Shrink { run, method, attempts, effort, reported_from };
            let Attempts { count, last, best, symptom } =
                match self.attempts(worker, &order, keep_going, (world, interim)) {
                    Ok(shrunk) => {
                        let (best, size) = shrunk?;
                        let (best, end) = (best.read(world)?, ShrinkEnd::Whole(size));
                        return Some(Reduced { best, attempts: size.attempts, end });
                    }
                    Err(lost) => lost,
                };
            if last.is_none() && reported_from == u64::MAX && keep_going() {
                (reported_from, effort.threads) = (count, 1);
                continue;
            }
            let examined =
                |subject| examine(launch, &self.task, subject, self.step_limit, keep_going);
            let is_stopped = symptom.is_none() && !keep_going();
            let end = match last.clone().filter(|_| !is_stopped).map(Subject::Plan).map(examined) {
                _ if is_stopped => ShrinkEnd::Stopped,
                Some(Examined::Fatal(fatal)) => ShrinkEnd::Fatal(last?.read(world)?, fatal),
                // The attempt takes long, and comes to an end. From the beginning, since the result must
                // not depend on the speed of the computer.
                Some(Examined::Ended(_)) if symptom.is_none() => {
                    self.limit *= 2;
                    (reported_from, effort.threads) = (u64::MAX, threads);
                    continue;
                }
                _ => ShrinkEnd::Lost(symptom.unwrap_or_else(|| "no answer".to_owned())),
            };
            let best = best.unwrap_or(original).read(world)?;
            return Some(Reduced { best, attempts: count, end });
        }
    }

    /// The reasons of a failure that was shrunk, from at most so many similar runs. Finds them in this process if there is no worker.
    pub(crate) fn reasons(
        &mut self,
        scenario: Tested<'_>,
        world: &dyn AnyWorld,
        log: &Log,
        (runs, compares): (u64, bool),
        keep_going: &(dyn Fn() -> bool + Sync),
    ) -> Reasons {
        let (task, worker) = (self.task.clone(), self.worker.take());
        let mut explainer =
            Explainer { launch: self.launch, task, limit: self.step_limit, worker, runs };
        let reasons =
            explainer.reasons(&FailingLog::new(scenario, world, log, keep_going), compares);
        self.worker = explainer.worker;
        reasons
    }

    /// Returns the result of the worker, or the attempts up to its loss.
    fn attempts(
        &mut self,
        mut worker: Worker,
        order: &Order,
        keep_going: &dyn Fn() -> bool,
        (world, interim): (&dyn AnyWorld, &Interim<'_>),
    ) -> Result<Option<(Encoded, ShrunkSize)>, Attempts> {
        worker.order(order);
        let (mut count, mut last, mut best, mut stopped) = (0, None, None, None);
        let symptom = loop {
            if stopped.is_none() && !keep_going() {
                worker.order(&Order::Stop);
                stopped = Some(Stopwatch::start());
            }
            if stopped.is_none() {
                interim.advance(count);
            }
            match worker.poll() {
                Polled::Answer(Answer::Attempts(so_far)) => count = so_far,
                Polled::Answer(Answer::Attempt(so_far, run)) => (count, last) = (so_far, Some(run)),
                Polled::Answer(Answer::Better(run)) => {
                    if let Some(FailingRun { seed, plan }) = run.read(world) {
                        interim.better(seed, &plan);
                    }
                    best = Some(run);
                }
                Polled::Answer(Answer::Fails(run, outcome)) => {
                    if let Some(FailingRun { seed, plan }) = run.read(world) {
                        interim.fails(seed, &plan, &outcome);
                    }
                }
                Polled::Answer(Answer::Shrunk(shrunk)) => {
                    // A worker that was stopped takes no further orders.
                    self.worker = stopped.is_none().then_some(worker);
                    return Ok(shrunk);
                }
                // The end of the order before.
                Polled::Answer(_) => {}
                Polled::Nothing if stopped.is_some_and(|since| since.elapsed() >= LAST_RUN) => {
                    worker.kill();
                    break None;
                }
                Polled::Nothing if !worker.is_silent(self.limit) => {}
                Polled::Nothing => break None,
                Polled::End => break Some(worker.end()),
            }
        };
        Err(Attempts { count, last, best, symptom })
    }
}

/// The attempts of a worker that was lost.
struct Attempts {
    count: u64,
    /// Nothing if the attempts were not reported.
    last: Option<Encoded>,
    best: Option<Encoded>,
    /// The end of its process, if it has ended.
    symptom: Option<String>,
}
