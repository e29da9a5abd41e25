use std::num::NonZeroUsize;
use std::path::Path;
use std::thread::available_parallelism;
use std::time::Duration;

use stormglass_replay::internal::KeptStart;
use stormglass_replay::{
    AnyWorld, Comparison, Form, Log, LogError, Picture, RawLog, RepairedLog, Summary, Timeline,
    Verdict, write_whole,
};
use stormglass_shrinker::Budget;
use stormglass_simulator::internal::CounterKind;
use stormglass_simulator::internal::cancel;
use stormglass_simulator::internal::strategy::SeedPlan;
use stormglass_simulator::{Deviation, STEP_RETURNS, Scenario, Signature};

use super::answers::{Repair, Replay, Run, Shrink};
use crate::check::run_check;
use crate::explain::{Explanation, FailingLog};
use crate::options::Options;
use crate::report::Report;
use crate::search::{Extras, Journal, ResumeError, SweepSize, search_all, sweep_again};
use crate::shrink::{
    Effort, Interim, Measured, Proving, Runs, ShrunkLog, Size, measure, prove_plan, shrink_stored,
};
use crate::tested::Tested;
use crate::worker::{
    Explainer, Launch, Replayed, printed_in, read_finishing, read_repeatable, record_seed,
    replay_log, serve, stack_of, task,
};

/// A scenario without its types, with the operations of the command.
pub trait Runnable {
    /// The scenario, with the names under which it was built.
    #[doc(hidden)]
    fn tested(&self) -> Tested<'_>;

    /// The name of the scenario in its logs.
    fn scenario_name(&self) -> &str {
        self.tested().scenario().name()
    }

    /// Runs seeds for the process that started this one.
    #[doc(hidden)]
    fn serve(&self) {
        if let Some(task) = task() {
            serve(self.tested(), &task, run_check);
        }
    }

    /// Runs many seeds.
    fn campaign(&self, options: &Options) -> Report {
        search_all(self.tested(), options, SweepSize::default().extras(options))
    }

    /// [`campaign`](Runnable::campaign) as the command makes it.
    #[doc(hidden)]
    fn campaign_with(&self, options: &Options, extras: Extras) -> Report {
        search_all(self.tested(), options, extras)
    }

    /// Returns true if there is a checkpoint from which this campaign would continue.
    ///
    /// # Errors
    ///
    /// If there are only checkpoints of other campaigns of the scenario, or of other builds.
    fn can_resume(&self, options: &Options) -> Result<bool, ResumeError> {
        let options = Options { resume: true, ..options.clone() };
        Journal::open(self.tested(), &options).map(|journal| journal.is_resumed())
    }

    /// Removes the checkpoint of this campaign, if there is one.
    fn discard_checkpoint(&self, options: &Options) {
        if let Ok(journal) = Journal::open(self.tested(), options) {
            journal.discard();
        }
    }

    /// The plan of a seed of programs.
    #[doc(hidden)]
    fn seed_plan(&self, seed: u64) -> Option<SeedPlan> {
        Some(self.tested().hooks().strategy()?.plan(seed))
    }

    /// Runs one seed.
    fn run(&self, seed: u64, story: bool) -> Run {
        self.run_with_scope(seed, story).0
    }

    /// Runs one seed, and also returns the scope of its verdict.
    #[doc(hidden)]
    fn run_with_scope(&self, seed: u64, story: bool) -> (Run, crate::Scope) {
        let tested = self.tested();
        let world = &*tested.scenario().world(false);
        let _start = KeptStart::of_seed(tested.scenario(), seed);
        let (recorded, fatal, printed) = record_seed(tested, world, seed, Launch::of_command());
        let mut plan = recorded.deviations.clone();
        // The story of a known defect ends with that defect.
        if recorded.outcome.failure.as_ref().is_some_and(|it| it.violation.known) {
            plan.retain(|deviation| !matches!(deviation, Deviation::KnownFailure(_)));
        }
        let mut timeline = story.then(|| world.timeline_of(seed, &plan, fatal.as_ref()));
        if let Some(timeline) = &mut timeline {
            timeline.add_printed(printed);
        }
        let outcome = recorded.outcome;
        let failure = outcome.failure.as_ref();
        let run = Run {
            scenario: tested.name().to_owned(),
            seed,
            passed: failure.is_none(),
            signature: failure.map(|failure| failure.signature().to_string()),
            detail: failure.map(|failure| failure.violation.detail.clone()),
            known: failure.is_some_and(|failure| failure.violation.known),
            events: outcome.events,
            simulated_s: outcome.time.as_nanos() as f64 / 1e9,
            chain: format!("{:016x}", outcome.chain),
            deviations: recorded.deviations.len(),
            story: timeline.as_ref().map(usual_story).unwrap_or_default(),
            timeline,
        };
        let counters = world.totals().counters;
        (run, crate::Scope::of(counters.iter().map(|(name, _)| CounterKind::of(name))))
    }

    /// The property and the cause that a log expects.
    ///
    /// # Errors
    ///
    /// If the log makes no sense.
    fn expected(&self, log: &RawLog) -> Result<Signature, LogError> {
        Ok(self.tested().scenario().world(false).read(log)?.signature())
    }

    /// The known failures after which the run of a log continues.
    ///
    /// # Errors
    ///
    /// If the log makes no sense.
    fn known_failures(&self, log: &RawLog) -> Result<Vec<Signature>, LogError> {
        let deviations = self.tested().scenario().world(false).read(log)?.deviations;
        let known = deviations.into_iter().filter_map(|deviation| match deviation {
            Deviation::KnownFailure(known) => Some(known.0),
            _ => None,
        });
        Ok(known.collect())
    }

    /// Lets all runs that begin like a log share one start, until the result is dropped.
    #[doc(hidden)]
    fn keep_start(&self, log: &RawLog) -> Option<KeptStart> {
        let scenario = Some(self.tested().scenario()).filter(|it| it.hooks().is_expensive())?;
        KeptStart::of_log(scenario, &scenario.world(false).read(log).ok()?)
    }

    /// Replays a log.
    ///
    /// # Errors
    ///
    /// If the log makes no sense.
    fn replay(&self, log: &RawLog) -> Result<Replay, LogError> {
        let tested = self.tested();
        let world = &*tested.scenario().world(false);
        let read = world.read(log)?;
        let expected = read.signature().to_string();
        let Replayed { comparison, not_deterministic } =
            replay_log(tested, world, log.path(), &read, Launch::of_command())?;
        let Comparison {
            verdict,
            outcome,
            story,
            timeline,
            first_difference,
            drift,
            seed,
            deviations,
            ..
        } = comparison;
        let failure = outcome.failure.as_ref();
        Ok(Replay {
            verdict: verdict.name(),
            expected,
            property: failure.map(|failure| failure.property.clone()),
            signature: failure.map(|failure| failure.signature().to_string()),
            events: outcome.events,
            chain: format!("{:016x}", outcome.chain),
            first_difference,
            deviations: deviations.len(),
            drift,
            not_deterministic,
            stack: stack_of(world, failure, (seed, &deviations)),
            story,
            timeline,
        })
    }

    /// Shrinks a log on all cores and writes the result, meanwhile the best log so far. With `prove`, tries all
    /// smaller logs as well, and writes one that fails. Returns nothing, and writes nothing, if the log no longer
    /// fails as it says.
    ///
    /// # Errors
    ///
    /// If the log makes no sense, its replay does not finish, or the new one cannot be written.
    fn shrink(
        &self,
        log: &RawLog,
        budget: Budget<'_>,
        prove: Option<Proving<'_>>,
        out: &Path,
    ) -> Result<Option<Shrink>, LogError> {
        self.shrink_with_progress(log, budget, prove, out, false)
    }

    /// [`shrink`](Runnable::shrink), with lines of progress on standard error if they are wanted.
    ///
    /// # Errors
    ///
    /// The same.
    fn shrink_with_progress(
        &self,
        log: &RawLog,
        budget: Budget<'_>,
        prove: Option<Proving<'_>>,
        out: &Path,
        progress: bool,
    ) -> Result<Option<Shrink>, LogError> {
        self.shrink_on(None, log, (budget, prove), out, progress)
    }

    /// [`shrink_with_progress`](Runnable::shrink_with_progress) on so many threads, by default one per core.
    #[doc(hidden)]
    fn shrink_on(
        &self,
        threads: Option<NonZeroUsize>,
        log: &RawLog,
        (budget, prove): (Budget<'_>, Option<Proving<'_>>),
        out: &Path,
        progress: bool,
    ) -> Result<Option<Shrink>, LogError> {
        let tested = self.tested();
        let world = &*tested.scenario().world(false);
        let read = read_finishing(tested, world, log, Launch::of_command())?;
        // The deviations that make the run of the log with the code of today.
        let Comparison { verdict, seed, deviations, outcome, .. } = world.replay_log(&read);
        let before = Size { deviations: deviations.len(), events: outcome.events };
        if verdict == Verdict::Absent {
            return Ok(None);
        }
        let save = |log: &Log| write(world, out, log).ok().map(|()| out.to_owned());
        let interim = Interim::new((tested, world), deviations.len(), progress, &save);
        let effort = Effort {
            ends_soon: false,
            cost: u64::MAX,
            threads: threads.or_else(|| available_parallelism().ok()).map_or(1, usize::from),
        };
        let shrunk = Runs::with((tested, world), effort, |runs| {
            cancel::catch(|| shrink_stored((tested, runs), (seed, deviations), budget, &interim))
        });
        let shrunk = shrunk.unwrap_or_else(|| interim.best(Some(read), before));
        let Some(mut shrunk) = shrunk else { return Ok(None) };
        // First, since a proof may take hours.
        write(world, out, &shrunk.log)?;
        let mut proof = None;
        if let Some(proving) = prove
            && let Some((known, smaller)) =
                cancel::catch(|| prove_plan(tested, world, &shrunk, budget, proving))
        {
            proof = Some(known);
            if let Some(smaller) = smaller {
                write(world, out, &smaller.log)?;
                shrunk = smaller;
            }
        }
        let ShrunkLog { log, size } = shrunk;
        Ok(Some(Shrink { size, proof, story: log.story }))
    }

    /// The summary of a log's run with the code of today. Returns nothing if it no longer fails as it says.
    ///
    /// # Errors
    ///
    /// If the log makes no sense.
    fn summary(&self, log: &RawLog) -> Result<Option<Summary>, LogError> {
        let tested = self.tested();
        let world = &*tested.scenario().world(false);
        let read = read_repeatable(tested, world, log, Launch::of_command());
        let log = match read.map(|log| failing(world, &log)) {
            Ok(Some(log)) => log,
            Ok(None) | Err(LogError::NeverReturns { .. }) => return Ok(None),
            Err(error) => return Err(error),
        };
        Ok(Explainer::of_command(tested).summary(&FailingLog::new(tested, world, &log, &|| true)))
    }

    /// Explains the run of a log with the code of today. Returns nothing if it no longer fails as it says. If
    /// `keep_going` returns false, the explanation has only what is known by then.
    ///
    /// # Errors
    ///
    /// If the log makes no sense, or its last step never returns.
    fn explain(
        &self,
        log: &RawLog,
        keep_going: &(dyn Fn() -> bool + Sync),
    ) -> Result<Option<Explanation>, LogError> {
        self.explain_in_parts(log, keep_going, &|_| {}, Duration::MAX)
    }

    /// [`explain`](Runnable::explain), which gives `begins` the description of each part as it begins. It leaves out
    /// the curve if the other parts take longer than `patience`.
    #[doc(hidden)]
    fn explain_in_parts(
        &self,
        log: &RawLog,
        keep_going: &(dyn Fn() -> bool + Sync),
        begins: &dyn Fn(String),
        patience: Duration,
    ) -> Result<Option<Explanation>, LogError> {
        let tested = self.tested();
        let world = &*tested.scenario().world(false);
        let log = failing(world, &read_finishing(tested, world, log, Launch::of_command())?);
        let mut explainer = Explainer::of_command(tested);
        let explain = |log| {
            explainer.explain(&FailingLog::new(tested, world, &log, keep_going), begins, patience)
        };
        Ok(log.and_then(explain))
    }

    /// Shrinks a seed, and tries all lists that are smaller than the shrunk one. Returns nothing if the seed
    /// does not violate this property.
    fn measure(
        &self,
        seed: u64,
        property: &str,
        budget: Budget<'_>,
        proving: Proving<'_>,
    ) -> Option<Measured> {
        measure(self.tested(), seed, property, budget, proving)
    }

    /// Searches near a log for one that fails today in the same way, and writes it. Before each run,
    /// `keep_going` is called with the number of runs so far; if it returns false, the search ends.
    ///
    /// # Errors
    ///
    /// If the log makes no sense, its replay does not finish, or the new one cannot be written.
    fn repair(
        &self,
        log: &RawLog,
        keep_going: &dyn Fn(u64) -> bool,
        out: &Path,
    ) -> Result<Repair, LogError> {
        let tested = self.tested();
        let world = &*tested.scenario().world(false);
        let log = read_finishing(tested, world, log, Launch::of_command())?;
        let RepairedLog { verdict, tried, exhausted, log: mut found } =
            world.repair_after(&log, keep_going, &|may_run| {
                sweep_again(world, &log, may_run).map(|it| (it.seed, it.plan))
            });
        if let Some(found) = &mut found {
            found.planted = tested.planted.map(str::to_owned);
            write(world, out, found)?;
        }
        Ok(Repair {
            verdict: verdict.name(),
            repaired: found.is_some(),
            tried,
            exhausted,
            deviations: found.as_ref().map(|found| found.deviations.len()),
            story: found.map(|found| found.story).unwrap_or_default(),
        })
    }

    /// The position of the first deviation without which the log still fails in the same way, if there is
    /// one.
    ///
    /// # Errors
    ///
    /// If the log makes no sense.
    fn superfluous(&self, log: &RawLog) -> Result<Option<usize>, LogError> {
        let tested = self.tested();
        let world = &*tested.scenario().world(false);
        let log = read_repeatable(tested, world, log, Launch::of_command())?;
        let still_fails = |left_out: usize| {
            let mut fewer = log.deviations.clone();
            fewer.remove(left_out);
            let outcome = world.replay(log.seed, &fewer, u64::MAX).outcome;
            outcome.failure.is_some_and(|failure| log.expected.is_of(&failure))
        };
        Ok((0..log.deviations.len()).find(|left_out| still_fails(*left_out)))
    }

    /// Writes a log in the format that the file name asks for. If it still replays exactly, its story is
    /// rendered anew.
    ///
    /// # Errors
    ///
    /// If the log makes no sense, or cannot be written.
    fn convert(&self, log: &RawLog, out: &Path) -> Result<(), LogError> {
        let world = &*self.tested().scenario().world(false);
        let mut log = world.read(log)?;
        // Today's code adds the context that old logs lack, and renders the story in today's words.
        if log.expected.property != STEP_RETURNS
            && world.replay_log(&log).verdict == Verdict::Exact
            && let Some(again) = world.log_of(log.seed, log.deviations.clone(), None)
        {
            (log.deviations, log.context, log.story) =
                (again.deviations, again.context, again.story);
        }
        write(world, out, &log)
    }

    /// The story in a log.
    ///
    /// # Errors
    ///
    /// If the log makes no sense.
    fn story(&self, log: &RawLog) -> Result<Vec<String>, LogError> {
        Ok(self.tested().scenario().world(false).read(log)?.story)
    }

    /// The picture of a log, run with the code of today.
    ///
    /// # Errors
    ///
    /// If the log makes no sense, or its replay does not finish.
    fn picture(&self, log: &RawLog) -> Result<Picture, LogError> {
        let tested = self.tested();
        let world = &*tested.scenario().world(false);
        let read = read_finishing(tested, world, log, Launch::of_command())?;
        Ok(Picture::of_log(world, &read)
            .with_summary(self.summary(log)?)
            .with_printed(|run| printed_in(tested, world, run, Launch::of_command()))
            .with_passing_run(world, &read))
    }
}

impl<S: Scenario> Runnable for S {
    fn tested(&self) -> Tested<'_> {
        Tested::new(self)
    }
}

/// The log of today's run of a log; nothing if it no longer fails as it says.
fn failing(world: &dyn AnyWorld, log: &Log) -> Option<Log> {
    let Comparison { verdict, seed, deviations, .. } = world.replay_log(log);
    (verdict != Verdict::Absent).then(|| world.log_of(seed, deviations, None)).flatten()
}

/// The story of a run in the form of the stories in logs.
fn usual_story(timeline: &Timeline) -> Vec<String> {
    timeline.story(Form::default())
}

fn write(world: &dyn AnyWorld, out: &Path, log: &Log) -> Result<(), LogError> {
    write_whole(out, &world.encode(out, log)?)
}
