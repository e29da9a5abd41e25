//! Shrinks the failures of a campaign within its limits, in a worker if there is one, and keeps their logs.

use std::cell::Cell;
use std::time::Duration;

use stormglass_replay::internal::{Clues, KeptStart};
use stormglass_replay::{AnyWorld, Log};
use stormglass_shrinker::Budget;
use stormglass_simulator::internal::cancel;
use stormglass_simulator::{Deviation, Signature};

use super::anew::search_anew;
use super::context::Campaign;
use super::deadline::Deadline;
use crate::clock::Stopwatch;
use crate::limit::Limit;
use crate::progress::note;
use crate::report::Found;
use crate::shrink::{
    Effort, FailingRun, Forecast, Interim, LAST_RUNS, Method, Runs, ShrunkLog, ShrunkSize, Size,
    smallest_run,
};
use crate::worker::{Reduced, ShrinkEnd, Shrinker};

/// Limit of the cost of shrinking one failure of a campaign, some minutes: where machines flood
/// each other, a run may have a million events.
const MOST_COST: u64 = 2_000_000_000;

/// The beginning of the trouble of a failure whose shrinking a time limit has ended.
pub(crate) const OUT_OF_TIME: &str = "not shrunk to the end: the time limit";

/// A failing run that has been repeated exactly.
pub(crate) struct Confirmed {
    pub(crate) run: FailingRun,
    pub(crate) events: u64,
    /// The real time that it takes.
    pub(crate) run_time: Duration,
    /// It needs no shrinking.
    pub(crate) is_small: bool,
    /// The clues from its second run.
    pub(crate) clues: Option<Clues>,
}

impl Confirmed {
    /// A run that needs shrinking, without clues.
    pub(crate) fn new(run: FailingRun, events: u64, run_time: Duration) -> Confirmed {
        Confirmed { run, events, run_time, is_small: false, clues: None }
    }
}

/// Shrinks one failure after the other.
pub(crate) struct Reducer<'r> {
    campaign: &'r Campaign<'r>,
    /// The start of the latest failure, which its page needs, too. It ends first, since it has the shrinker's pipes.
    start: Option<KeptStart>,
    shrinker: Shrinker<'r>,
    only_removes: bool,
    /// The signs by which a report groups failures are worth their runs.
    compares: bool,
}

impl<'r> Reducer<'r> {
    pub(crate) fn new(campaign: &'r Campaign<'r>) -> Self {
        Reducer {
            campaign,
            shrinker: Shrinker::new(&campaign.processes),
            start: None,
            only_removes: false,
            compares: true,
        }
    }

    /// A reducer for a search with so many failures. It makes few runs if they are expensive.
    pub(crate) fn of_search(campaign: &'r Campaign<'r>, failures: usize) -> Self {
        let is_expensive = campaign.scenario.hooks().is_expensive();
        Reducer {
            only_removes: is_expensive,
            compares: failures > 1 || !is_expensive,
            ..Reducer::new(campaign)
        }
    }

    /// Shrinks a failing run within a limit, writes its log, and completes `found`. The `others` are further seeds of its failure.
    pub(crate) fn reduce(
        &mut self,
        world: &dyn AnyWorld,
        signature: &Signature,
        (Confirmed { run: first, events, run_time, is_small, clues }, others): (Confirmed, &[u64]),
        limit: Limit,
        found: &mut Found,
    ) {
        let Campaign { scenario, options, ref journal, deadline, .. } = *self.campaign;
        deadline.inspect(|deadline| deadline.start());
        let progress = (options.progress || deadline.is_some()) && !is_small;
        if progress {
            note(&format!("{}: shrinking: {}", scenario.name(), scenario.heading(signature)));
        }
        let forecast = (progress && self.only_removes)
            .then(|| Forecast::new(first.plan.len(), options.shrink_attempts, limit));
        scenario.begin_phase("shrinks the failure");
        self.keep_start(first.seed, &first.plan);
        let seed = found.seed;
        let save = |log: &Log| journal.improve(world, signature, seed, log).ok();
        let interim = Interim::new((scenario, world), first.plan.len(), progress, &save)
            .with_stories(!self.only_removes)
            .with_forecast(forecast);
        let reserve = |time: Duration| (run_time * LAST_RUNS).clamp(time / 5, time / 2);
        let (shrinking, is_late) = (limit.map(|time| time - reserve(time)), Cell::new(false));
        let keep_going = || {
            is_late.set(shrinking.is_reached() || deadline.is_some_and(Deadline::ends_shrinking));
            !is_late.get()
        };
        let before = Size { deviations: first.plan.len(), events };
        let attempts = if is_small { 0 } else { options.shrink_attempts };
        // All swept runs have one seed, and a later one may have written the first log.
        let is_final = |log: &Log| {
            log.seed == first.seed
                && if attempts == 0 { log.deviations == first.plan } else { !keep_going() }
        };
        let method = match self.only_removes {
            true => Method::Remove { clues: clues.map(Box::new) },
            false => Method::Simplify { others: others.to_vec() },
        };
        let written = journal.read(world, signature);
        let shrunk = match &written {
            Some(log) if is_final(log) => None,
            _ => cancel::catch(|| {
                self.shrink(world, (first, &method, before), (attempts, &keep_going), &interim)
            }),
        };
        let shrunk = shrunk.unwrap_or_else(|| Some((interim.best(written, before)?, None)));
        let Some((mut shrunk, mut trouble)) = shrunk else {
            cancel::check();
            found.log = journal.log(signature);
            return found.trouble = Some("its recording does not fail again".to_owned());
        };
        if self.only_removes && trouble.is_none() {
            let replace = || self.replace_if_stalled(world, &mut shrunk, &keep_going, &interim);
            trouble = cancel::catch(replace).flatten();
        }
        scenario.begin_phase("writes the summary");
        let explaining = limit.map(|time| time - reserve(time) / 2);
        let may_explain =
            || !explaining.is_reached() && !deadline.is_some_and(Deadline::ends_summary);
        let reasons = self.shrinker.reasons(
            scenario,
            world,
            &shrunk.log,
            (
                if self.campaign.explains(signature) { 0 } else { options.shrink_attempts },
                self.compares,
            ),
            &may_explain,
        );
        let is_late = (is_late.get() || !may_explain()) && !options.stopped() && !is_small;
        found.trouble = trouble.or_else(|| is_late.then(|| self.out_of_time(limit)));
        journal.finish(world, signature, (shrunk, reasons), found);
    }

    /// [Searches anew](super::anew) with as many runs as the removals have had, and shrinks the result. Returns the reason if
    /// the log is replaced by one whose worker has ended early.
    fn replace_if_stalled(
        &mut self,
        world: &dyn AnyWorld,
        shrunk: &mut ShrunkLog,
        keep_going: &dyn Fn() -> bool,
        interim: &Interim<'_>,
    ) -> Option<String> {
        let (results, size) =
            (self.campaign.journal.searched().part.swept?.results, &mut shrunk.size);
        let most = size.attempts.saturating_mul(2).min(self.campaign.options.shrink_attempts);
        let mut may_run = || {
            let may = size.attempts < most && keep_going();
            size.attempts += u64::from(may);
            may
        };
        let run = search_anew(world, &shrunk.log, results, &mut may_run)?;
        let left = self.campaign.options.shrink_attempts - size.attempts;
        let method = &Method::Remove { clues: None };
        let new = cancel::catch(|| {
            self.shrink(world, (run, method, size.before), (left, keep_going), interim)
        });
        let (new, trouble) =
            new.unwrap_or_else(|| Some((interim.best(None, size.before)?, None)))?;
        (size.attempts, size.elapsed_s) =
            (size.attempts + new.size.attempts.min(left), size.elapsed_s + new.size.elapsed_s);
        if new.size.after.deviations >= size.after.deviations {
            return None;
        }
        (size.after, size.minimal, shrunk.log) = (new.size.after, new.size.minimal, new.log);
        trouble
    }

    fn keep_start(&mut self, seed: u64, plan: &[Deviation]) {
        let new = KeptStart::of_plan(self.campaign.scenario.scenario(), seed, plan);
        self.start = new.or(self.start.take());
    }

    /// Returns the shrunk run, and the reason if a worker has ended early. Returns nothing if the run does not fail.
    fn shrink(
        &mut self,
        world: &dyn AnyWorld,
        (first, method, before): (FailingRun, &Method, Size),
        (attempts, keep_going): (u64, &dyn Fn() -> bool),
        interim: &Interim<'_>,
    ) -> Option<(ShrunkLog, Option<String>)> {
        let Campaign { scenario, options, deadline, .. } = *self.campaign;
        let effort = Effort {
            cost: deadline.map_or(MOST_COST, Deadline::cost),
            threads: options.jobs.get(),
            ends_soon: deadline.is_some_and(|deadline| !deadline.is_chosen),
        };
        let watch = Stopwatch::start();
        let reduced =
            self.shrinker.shrink(world, (&first, method), (attempts, effort), keep_going, interim);
        reduced.and_then(|reduced| self.log_of(world, reduced, before, watch.elapsed())).or_else(
            || {
                let budget = Budget::new(attempts).keep_going(keep_going);
                let shrunk = Runs::with((scenario, world), effort, |runs| {
                    smallest_run((scenario, runs), first, method, budget, interim)
                });
                Some((shrunk?, None))
            },
        )
    }

    /// The log of a worker's result, and the reason if the worker has ended early. Returns nothing if the run does not
    /// fail here as it does there.
    fn log_of(
        &mut self,
        world: &dyn AnyWorld,
        Reduced { best, attempts, end }: Reduced,
        before: Size,
        elapsed: Duration,
    ) -> Option<(ShrunkLog, Option<String>)> {
        // The shrinker may have removed a wrong clock or a setting.
        self.keep_start(best.seed, &best.plan);
        let log = self.campaign.scenario.log_of(world, best.seed, best.plan, None)?;
        let reason = match end {
            ShrinkEnd::Whole(size) => return Some((ShrunkLog { log, size }, None)),
            ShrinkEnd::Stopped => None,
            ShrinkEnd::Lost(symptom) => Some(format!("the process was lost ({symptom})")),
            ShrinkEnd::Fatal(FailingRun { seed, plan }, fatal) => {
                let log = self.campaign.journal.fatal(world, seed, plan, &fatal);
                let log = log.map(|log| format!("; {}", log.display())).unwrap_or_default();
                Some(format!("with other faults, {}{log}", fatal.detail))
            }
        };
        let after = Size::of(&log);
        let elapsed_s = elapsed.as_secs_f64();
        let size = ShrunkSize { before, after, attempts, elapsed_s, minimal: false };
        Some((
            ShrunkLog { log, size },
            reason.map(|reason| format!("not shrunk to the end: {reason}")),
        ))
    }

    fn out_of_time(&self, limit: Limit) -> String {
        let Campaign { options, deadline, .. } = *self.campaign;
        let own =
            options.shrink_time.filter(|time| [Some(*time), Some(*time / 2)].contains(&limit.time));
        let time = deadline.map(|deadline| deadline.limit).or(own);
        let time = time
            .map_or("the campaign".to_owned(), |time| humantime::format_duration(time).to_string());
        format!("{OUT_OF_TIME} of {time} was reached")
    }
}
