//! Shrinks the failures of a campaign within its limits, in a worker if there is one, and keeps their logs.

use std::cell::Cell;
use std::time::Duration;

use stormglass_replay::{AnyWorld, Log};
use stormglass_shrinker::Budget;
use stormglass_simulator::Signature;

use super::context::Campaign;
use super::deadline::Deadline;
use crate::clock::Stopwatch;
use crate::progress::note;
use crate::report::Found;
use crate::shrink::{Effort, FailingRun, Interim, Runs, ShrunkLog, ShrunkSize, Size, smallest_run};
use crate::worker::{Reduced, ShrinkEnd, Shrinker};

/// Limit of the cost of shrinking one failure of a campaign, some minutes: where machines flood
/// each other, a run may have a million events.
const MOST_COST: u64 = 2_000_000_000;

/// The beginning of the trouble of a failure whose shrinking a time limit has ended.
pub(crate) const OUT_OF_TIME: &str = "not shrunk to the end: the time limit";

/// Shrinks one failure after the other.
pub(crate) struct Reducer<'r> {
    campaign: &'r Campaign<'r>,
    shrinker: Shrinker<'r>,
}

impl<'r> Reducer<'r> {
    pub(crate) fn new(campaign: &'r Campaign<'r>) -> Self {
        Reducer { campaign, shrinker: Shrinker::new(&campaign.processes) }
    }

    /// Shrinks a failing run of so many events, writes its log, and completes `found`. `others` are further seeds of
    /// the failure.
    pub(crate) fn reduce(
        &mut self,
        world: &dyn AnyWorld,
        signature: &Signature,
        (first, events): (FailingRun, u64),
        others: &[u64],
        found: &mut Found,
    ) {
        let Campaign { scenario, options, ref journal, deadline, .. } = *self.campaign;
        deadline.inspect(|deadline| deadline.start());
        let progress = options.progress || deadline.is_some();
        if progress {
            note(&format!("{}: shrinking: {signature}", scenario.name()));
        }
        let seed = found.seed;
        let save = |log: &Log| journal.improve(world, signature, seed, log).ok();
        let interim = Interim::new((scenario, world), first.plan.len(), progress, &save);
        let (watch, is_late) = (Stopwatch::start(), Cell::new(false));
        let keep_going = || {
            let is_over = options.shrink_time.is_some_and(|limit| watch.elapsed() >= limit);
            is_late.set(is_over || deadline.is_some_and(Deadline::ends_shrinking));
            !options.stopped() && !is_late.get()
        };
        let before = Size { deviations: first.plan.len(), events };
        let shrunk = self.shrink(world, (first, others, before), &keep_going, &interim);
        let Some((shrunk, trouble)) = shrunk else {
            return found.trouble = Some("its recording does not fail again".to_owned());
        };
        let may_explain = || !deadline.is_some_and(Deadline::ends_summary);
        let reasons = self.shrinker.reasons(scenario, world, &shrunk.log, &may_explain);
        let is_late = is_late.get() || !may_explain();
        found.trouble = trouble.or_else(|| is_late.then(|| self.out_of_time()));
        journal.finish(world, signature, (shrunk, reasons), found);
    }

    /// Returns the shrunk run, and the reason if a worker has ended early. Returns nothing if the run does not fail.
    fn shrink(
        &mut self,
        world: &dyn AnyWorld,
        (first, others, before): (FailingRun, &[u64], Size),
        keep_going: &dyn Fn() -> bool,
        interim: &Interim<'_>,
    ) -> Option<(ShrunkLog, Option<String>)> {
        let Campaign { scenario, options, deadline, .. } = *self.campaign;
        let cost = deadline.map_or(MOST_COST, Deadline::cost);
        let effort = Effort { cost, threads: options.jobs.get() };
        let (attempts, watch) = (options.shrink_attempts, Stopwatch::start());
        let reduced =
            self.shrinker.shrink(world, (&first, others), (attempts, effort), keep_going, interim);
        reduced.and_then(|reduced| self.log_of(world, reduced, before, watch.elapsed())).or_else(
            || {
                let budget = Budget::new(attempts).keep_going(keep_going);
                let shrunk = Runs::with((scenario, world), effort, |runs| {
                    smallest_run((scenario, runs), first, others, budget, interim)
                });
                Some((shrunk?, None))
            },
        )
    }

    /// The log of a worker's result, and the reason if the worker has ended early. Returns nothing if the run does not
    /// fail here as it does there.
    fn log_of(
        &self,
        world: &dyn AnyWorld,
        Reduced { best, attempts, end }: Reduced,
        before: Size,
        elapsed: Duration,
    ) -> Option<(ShrunkLog, Option<String>)> {
        let log = self.campaign.scenario.log_of(world, best.seed, best.plan, None)?;
        let reason = match end {
            ShrinkEnd::Whole(size) => return Some((ShrunkLog { log, size }, None)),
            ShrinkEnd::Lost(symptom) => format!("the process was lost ({symptom})"),
            ShrinkEnd::Fatal(FailingRun { seed, plan }, fatal) => {
                let log = self.campaign.journal.fatal(world, seed, plan, &fatal);
                let log = log.map(|log| format!("; {}", log.display())).unwrap_or_default();
                format!("with other faults, {}{log}", fatal.detail)
            }
        };
        let after = Size::of(&log);
        let elapsed_s = elapsed.as_secs_f64();
        let size = ShrunkSize { before, after, attempts, elapsed_s, minimal: false };
        Some((ShrunkLog { log, size }, Some(format!("not shrunk to the end: {reason}"))))
    }

    fn out_of_time(&self) -> String {
        // A test prints its own command.
        let (limit, advice) = match self.campaign.deadline {
            Some(deadline) => (deadline.limit, ""),
            None => {
                (self.campaign.options.shrink_time.unwrap_or_default(), "; `shrink LOG` continues")
            }
        };
        let limit = humantime::format_duration(limit);
        format!("{OUT_OF_TIME} of {limit} was reached, so the log depends on this computer{advice}")
    }
}
