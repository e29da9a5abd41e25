//! Replays that may never return, or differ from process to process: a worker traces them first.

use std::path::Path;

use stormglass_replay::internal::Printed;
use stormglass_replay::{
    AnyWorld, Comparison, Expected, Form, Log, LogError, Picture, RawLog, RunOf, Summary, Verdict,
};
use stormglass_simulator::internal::cancel::Scope;
use stormglass_simulator::{
    Deviation, Failure, FatalStep, NO_PANIC, Outcome, Recorded, STEP_RETURNS, panic_stack,
};

use super::examine::{Examined, examine_adaptations, listen};
use super::launch::{Launch, Task, step_limit_of};
use super::protocol::{Encoded, Subject};
use crate::clock::Stopwatch;
use crate::debugger;
use crate::progress::note;
use crate::tested::Tested;

/// A replay in this process, compared with the same run in another one.
pub(crate) struct Replayed {
    pub(crate) comparison: Comparison,
    /// The other process made another run of it.
    pub(crate) not_deterministic: bool,
}

/// Replays a log after it has been traced in another process, if one can be started. Under a debugger, only this
/// process replays it, without a limit.
///
/// # Errors
///
/// If the log says that its last step never returns, and there is no other process. If an adapted run never ends.
pub(crate) fn replay_log(
    scenario: Tested<'_>,
    world: &dyn AnyWorld,
    path: &Path,
    log: &Log,
    launch: Option<&Launch>,
) -> Result<Replayed, LogError> {
    if debugger::is_attached() {
        return Ok(Replayed { comparison: world.replay_log(log), not_deterministic: false });
    }
    let first = match without_worker(scenario, || world.replay_as_written(log)) {
        // The run hash of the log shows that another process has made the same run.
        Some(comparison) if comparison.verdict == Verdict::Exact => {
            return Ok(Replayed { comparison, not_deterministic: false });
        }
        other => other,
    };
    let replay =
        || world.adapt_if_absent(log, first.unwrap_or_else(|| world.replay_as_written(log)));
    // By its content: there may be another log at the path by now.
    let json = world.log_to_json(log).unwrap_or_default();
    let (examined, printed) = trace_printing(scenario, Subject::Log(json.clone()), launch);
    let with_lines = |mut comparison: Comparison| {
        // Otherwise the log was adapted, and the worker has made another run.
        let is_traced = (comparison.seed, &comparison.deviations) == (log.seed, &log.deviations);
        let printed = match is_traced || printed.is_empty() {
            true => printed,
            false => printed_in(scenario, world, (comparison.seed, &comparison.deviations), launch),
        };
        comparison.timeline.add_printed(printed);
        comparison.story.extend(comparison.timeline.printed_lines(Form::default()));
        comparison
    };
    let comparison = match examined {
        Examined::Fatal(fatal) => with_lines(world.replay_log_up_to(log, &fatal)),
        Examined::Ended(ended) => {
            if let Some(fatal) =
                fatal_adaptation(scenario, (&log.expected, &json), &ended.outcome, launch)
            {
                return Err(LogError::Unfinished { path: path.to_owned(), detail: fatal.detail });
            }
            let comparison = with_lines(replay());
            // Otherwise the log was read by its context, and the run is not the one that was traced.
            let is_as_written =
                (comparison.seed, &comparison.deviations) == (log.seed, &log.deviations);
            let is_same = ended.outcome.is_same_run(&comparison.outcome);
            let not_deterministic = is_as_written && !is_same;
            if let Some(isolation) = scenario.isolation().filter(|_| not_deterministic)
                && let Some(reason) = isolation.why_processes_differ()
            {
                note(&format!("{}: runs may differ since {reason}", scenario.name()));
            }
            return Ok(Replayed { comparison, not_deterministic });
        }
        Examined::Unknown if log.expected.property == STEP_RETURNS => {
            return Err(LogError::NeverReturns { path: path.to_owned() });
        }
        Examined::Unknown => replay(),
    };
    Ok(Replayed { comparison, not_deterministic: false })
}

/// Reads a log whose run is about to be repeated by this process.
///
/// # Errors
///
/// If the log makes no sense. If its last step never returns, unless that ends a process of the run's own.
pub(crate) fn read_repeatable(
    scenario: Tested<'_>,
    world: &dyn AnyWorld,
    raw: &RawLog,
    launch: Option<&Launch>,
) -> Result<Log, LogError> {
    let log = world.read(raw)?;
    let is_survived = || {
        let subject = Subject::Log(world.log_to_json(&log).unwrap_or_default());
        scenario.isolation().is_some()
            && matches!(trace(scenario, subject, launch), Examined::Ended(_))
    };
    match log.expected.property != STEP_RETURNS || is_survived() {
        true => Ok(log),
        false => Err(LogError::NeverReturns { path: raw.path().to_owned() }),
    }
}

/// [`read_repeatable`] for a log whose run is not known to finish with today's code.
///
/// # Errors
///
/// Also if the run now comes to a step that never returns. Then it does not show if the violation is gone.
pub(crate) fn read_finishing(
    scenario: Tested<'_>,
    world: &dyn AnyWorld,
    raw: &RawLog,
    launch: Option<&Launch>,
) -> Result<Log, LogError> {
    let log = read_repeatable(scenario, world, raw, launch)?;
    let replay = || world.replay_as_written(&log).verdict;
    if log.expected.property == STEP_RETURNS
        || without_worker(scenario, replay).is_some_and(|it| it != Verdict::Absent)
    {
        return Ok(log);
    }
    let json = world.log_to_json(&log).unwrap_or_default();
    let failure = match trace(scenario, Subject::Log(json.clone()), launch) {
        Examined::Fatal(fatal) => Some(fatal.failure(0)),
        Examined::Ended(ended) => {
            fatal_adaptation(scenario, (&log.expected, &json), &ended.outcome, launch)
                .map(|fatal| fatal.failure(0))
                .or(ended.outcome.failure)
        }
        // The run has a process of its own.
        Examined::Unknown if scenario.isolation().is_some() => {
            world.report(RunOf::Log(&log), &mut |_| {}).failure
        }
        Examined::Unknown => None,
    };
    match failure.filter(|failure| failure.property == STEP_RETURNS) {
        None => Ok(log),
        Some(Failure { violation, .. }) => {
            Err(LogError::Unfinished { path: raw.path().to_owned(), detail: violation.detail })
        }
    }
}

/// The step that never returns in an adapted run of a log, whose run as written has ended with this outcome.
pub(crate) fn fatal_adaptation(
    scenario: Tested<'_>,
    (expected, json): (&Expected, &str),
    outcome: &Outcome,
    launch: Option<&Launch>,
) -> Option<FatalStep> {
    let is_absent = outcome.failure.as_ref().is_none_or(|it| !expected.is_of(it));
    // A run in a process of its own has its own limit.
    let launch = launch.filter(|_| is_absent && scenario.isolation().is_none())?;
    examine_adaptations(launch, &Task::of(scenario, false), json, step_limit_of(scenario).ok()?)
}

/// Makes a run of an expensive scenario, whose process can be ended. Returns nothing for other scenarios, and if it takes so
/// long that a step may never return.
fn without_worker<T>(scenario: Tested<'_>, run: impl FnOnce() -> T) -> Option<T> {
    let limit = step_limit_of(scenario).ok().filter(|_| scenario.hooks().is_expensive())?;
    let watch = Stopwatch::start();
    Scope::current().until(move || watch.elapsed() >= limit).run(run)
}

/// Records a seed, up to a step that never returns. Also returns that step, and the lines that state machines print.
pub(crate) fn record_seed(
    scenario: Tested<'_>,
    world: &dyn AnyWorld,
    seed: u64,
    launch: Option<&Launch>,
) -> (Recorded, Option<FatalStep>, Printed) {
    scenario.hooks().profile();
    if let Some(recorded) = without_worker(scenario, || world.record(seed, None)) {
        return (recorded, None, Printed::default());
    }
    let (examined, printed) = trace_printing(scenario, Subject::Seed(seed), launch);
    let fatal = if let Examined::Fatal(fatal) = examined { Some(fatal) } else { None };
    (world.record(seed, fatal.as_ref()), fatal, printed)
}

/// Traces a run in another process, if one can be started.
pub(crate) fn trace(scenario: Tested<'_>, subject: Subject, launch: Option<&Launch>) -> Examined {
    trace_printing(scenario, subject, launch).0
}

/// The same, with the lines that state machines print in it.
pub(crate) fn trace_printing(
    scenario: Tested<'_>,
    subject: Subject,
    launch: Option<&Launch>,
) -> (Examined, Printed) {
    let (Some(launch), Ok(limit)) = (launch, step_limit_of(scenario)) else {
        return (Examined::Unknown, Printed::default());
    };
    let (examined, printed) = listen(launch, &Task::of(scenario, false), subject, limit);
    // The lines of a run in a further process do not keep their order with its events.
    (examined, if scenario.isolation().is_some() { Printed::default() } else { printed })
}

/// The lines that state machines print in the run of a plan. None if no other process can be started.
pub(crate) fn printed_in(
    scenario: Tested<'_>,
    world: &dyn AnyWorld,
    (seed, plan): (u64, &[Deviation]),
    launch: Option<&Launch>,
) -> Printed {
    let launch = launch.filter(|_| scenario.isolation().is_none());
    trace_printing(scenario, Subject::Plan(Encoded::new(world, seed, plan)), launch).1
}

/// The picture of a log whose summary is known.
///
/// # Errors
///
/// If the log cannot be read, or its run cannot be [repeated](read_repeatable).
pub(crate) fn picture_of(
    scenario: Tested<'_>,
    log: &Path,
    summary: Option<&Summary>,
    launch: Option<&Launch>,
) -> Result<Picture, LogError> {
    let world = &*scenario.scenario().world(false);
    let log = read_repeatable(scenario, world, &RawLog::open(log)?, launch)?;
    Ok(Picture::of_log(world, &log)
        .with_summary(summary.cloned())
        .with_printed(|run| printed_in(scenario, world, run, launch))
        .with_passing_run(world, &log))
}

/// The stack of the panic that ended a run, if there was one and `RUST_BACKTRACE` asks for it.
pub(crate) fn stack_of(
    world: &dyn AnyWorld,
    failure: Option<&Failure>,
    (seed, plan): (u64, &[Deviation]),
) -> Option<String> {
    let is_wanted = || std::env::var_os("RUST_BACKTRACE").is_some_and(|value| value != "0");
    failure.filter(|failure| failure.property == NO_PANIC && is_wanted())?;
    panic_stack(|| drop(world.replay(seed, plan, u64::MAX)))
}
