use stormglass_simulator::{Deviation, Failure, FatalStep, Outcome, RequestNumber};

use crate::dynamic::runs::{Traced, Until};
use crate::dynamic::world::AnyWorld;
use crate::log::context::Context;
use crate::log::format::{Expected, FORMAT, Log};
use crate::matching::adapter::{Reader, fitting};
use crate::matching::align;
use crate::matching::drift::Drift;
use crate::story::lines::{self, Form};
use crate::story::timeline::Timeline;

/// Result of replaying a log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The same violation in an identical run.
    Exact,
    /// The same violation in a different run, because the code has changed.
    Drifted,
    /// The violation does not happen.
    Absent,
}

impl Verdict {
    /// `"exact"`, `"drifted"` or `"absent"`.
    pub const fn name(self) -> &'static str {
        match self {
            Verdict::Exact => "exact",
            Verdict::Drifted => "drifted",
            Verdict::Absent => "absent",
        }
    }
}

/// A replay, compared with its log.
#[derive(Clone, Debug)]
pub struct Comparison<R = RequestNumber> {
    /// The verdict on the log.
    pub verdict: Verdict,
    /// Outcome of the run.
    pub outcome: Outcome,
    /// The story of the run.
    pub story: Vec<String>,
    /// The steps of the run.
    pub timeline: Timeline,
    /// The first line that differs from the story in the log: the line in the log, and the one now.
    pub first_difference: Option<(String, String)>,
    /// Positions of the deviations that had no effect.
    pub unmatched: Vec<usize>,
    /// The differences from the run of the log.
    pub drift: Drift,
    /// Seed of the nodes' random numbers. Differs from that of the log if the log had to be adapted
    /// to changed code.
    pub seed: u64,
    /// The deviations that were replayed. They differ from those of the log for the same reason.
    pub deviations: Vec<Deviation<R>>,
}

/// Factor and constant by which a run may be longer than the one it should reproduce.
const LONGER: u64 = 4;
const AND_THEN_SOME: u64 = 1_000;

/// Maximum number of events for a run that should fail like one with this many.
pub fn most_events(events: u64) -> u64 {
    events.saturating_mul(LONGER).saturating_add(AND_THEN_SOME)
}

impl dyn AnyWorld + '_ {
    /// Replays a log and compares the run.
    ///
    /// If the log does not reproduce its violation as written, its deviations are moved to the
    /// steps and effects that they originally affected. Then the verdict is at best *drifted*.
    pub fn replay_log(&self, log: &Log) -> Comparison {
        let as_written =
            self.compare(log, log.seed, fitting(self.scenario(), &log.deviations), None);
        if as_written.verdict != Verdict::Absent {
            return as_written;
        }
        match self.read_by_meaning(log, &|_| true) {
            (Some((seed, plan)), _) => self.compare(log, seed, plan, None),
            (None, _) => as_written,
        }
    }

    /// Replays a log as written, up to a fatal step that another process has found in its run.
    pub fn replay_log_up_to(&self, log: &Log, fatal: &FatalStep) -> Comparison {
        self.compare(log, log.seed, fitting(self.scenario(), &log.deviations), Some(fatal))
    }
}

/// Maximum number of runs after which no further reading of a log is tried.
const MOST_RUNS: u64 = 1_000;
/// Maximum total number of deviations in these runs. Limits the runs of long lists.
const MOST_WORK: u64 = 1_000_000;
/// Maximum total number of events in these runs, which take some seconds. Limits the number of long
/// runs.
const MOST_EVENTS: u64 = 50_000_000;
/// Number of runs that are allowed despite these limits.
const LEAST_RUNS: u64 = 8;

/// A seed for the nodes' random numbers, and a plan.
pub(crate) type Found = Option<(u64, Vec<Deviation>)>;

impl dyn AnyWorld + '_ {
    /// Adapts a log to the current code by its context. Returns the first plan that fails like the
    /// log, if there is one, and the number of runs. `keep_going` gets the number of runs so far
    /// before each run.
    pub(crate) fn read_by_meaning(
        &self,
        log: &Log,
        keep_going: &dyn Fn(u64) -> bool,
    ) -> (Found, u64) {
        let Some(context) = log.places() else { return (None, 0) };
        let most_runs = (MOST_WORK / (1 + log.deviations.len() as u64))
            .min(MOST_EVENTS / most_events(log.expected.event))
            .clamp(LEAST_RUNS, MOST_RUNS);
        let mut reader = Reader::new(self, log, context, keep_going);
        for reading in align::readings(context, *self.scenario().nodes().start()) {
            let read = reader.read(reading);
            if read.fails {
                return (Some((read.seed, read.deviations)), reader.runs);
            }
            if reader.runs > most_runs || !keep_going(reader.runs) {
                break;
            }
        }
        (None, reader.runs)
    }

    /// Runs the plan of a log, or one adapted from it, and compares the run with the log.
    fn compare(
        &self,
        log: &Log,
        seed: u64,
        plan: Vec<Deviation>,
        fatal: Option<&FatalStep>,
    ) -> Comparison {
        let digests = log.context.as_ref().map(|context| &*context.steps);
        let Traced { replayed, trace, steps } = self.trace(seed, &plan, until(fatal), digests);
        let (outcome, story) = (replayed.outcome, lines::render(&trace, Form::default()));
        let mut verdict = verdict(&log.expected, &outcome);
        if verdict == Verdict::Exact && (seed, &plan) != (log.seed, &log.deviations) {
            verdict = Verdict::Drifted;
        }
        let matched = replayed.matched.iter().enumerate();
        let unmatched = matched.filter(|(_, matched)| !**matched).map(|(position, _)| position);
        let unmatched: Vec<_> = unmatched.collect();
        let drift = Drift::of(self, log, seed, &plan, &unmatched, steps);
        let first_difference = match verdict {
            Verdict::Exact => None,
            _ => first_difference(&log.story, &story),
        };
        Comparison {
            verdict,
            outcome,
            story,
            timeline: Timeline::new(trace),
            first_difference,
            unmatched,
            drift,
            seed,
            deviations: plan,
        }
    }

    /// The story of a plan's run, up to a fatal step if there is one.
    pub fn story_of(
        &self,
        seed: u64,
        plan: &[Deviation],
        fatal: Option<&FatalStep>,
    ) -> Vec<String> {
        self.timeline_of(seed, plan, fatal).story(Form::default())
    }

    /// The steps of a plan's run, up to a fatal step if there is one.
    pub fn timeline_of(
        &self,
        seed: u64,
        plan: &[Deviation],
        fatal: Option<&FatalStep>,
    ) -> Timeline {
        Timeline::new(self.trace(seed, plan, until(fatal), None).trace)
    }

    /// The log of a plan's run, up to a fatal step if there is one. `None` if the run does not
    /// fail.
    pub fn log_of(
        &self,
        seed: u64,
        mut plan: Vec<Deviation>,
        fatal: Option<&FatalStep>,
    ) -> Option<Log> {
        // The world ignores deviations of missing nodes, but a log with them would be refused.
        let scenario = self.scenario();
        let fewest = *scenario.nodes().start();
        let count = Deviation::cluster_size(&plan).unwrap_or(fewest);
        plan.retain(|one| one.last_node().is_none_or(|node| node.0 < count));
        let Traced { replayed, trace, steps } = self.trace(seed, &plan, until(fatal), None);
        let outcome = replayed.outcome;
        let context = Context::of(fewest, &plan, &steps);
        let Failure { property, violation, event } = outcome.failure?;
        let expected = Expected {
            property,
            cause: violation.cause,
            detail: violation.detail,
            event,
            chain: outcome.chain,
        };
        Some(Log {
            format: FORMAT,
            scenario: scenario.name().to_owned(),
            planted: scenario.planted().map(str::to_owned),
            seed,
            made_by: concat!("stormglass ", env!("CARGO_PKG_VERSION")).to_owned(),
            expected,
            deviations: plan,
            context: Some(context),
            story: lines::render(&trace, Form::default()),
        })
    }
}

/// The end of a run with this fatal step, if there is one.
fn until(fatal: Option<&FatalStep>) -> Until<'_> {
    fatal.map_or(Until::END, Until::Fatal)
}

pub(crate) fn verdict(expected: &Expected, outcome: &Outcome) -> Verdict {
    match &outcome.failure {
        Some(failure) if expected.is_of(failure) => {
            let same_run = outcome.chain == expected.chain && failure.event == expected.event;
            if same_run { Verdict::Exact } else { Verdict::Drifted }
        }
        _ => Verdict::Absent,
    }
}

fn first_difference(then: &[String], now: &[String]) -> Option<(String, String)> {
    let end = "(nothing more)".to_owned();
    (0..then.len().max(now.len())).find_map(|line| {
        let (then, now) = (then.get(line).unwrap_or(&end), now.get(line).unwrap_or(&end));
        // The widths of columns depend on other lines.
        let differ = !then.split_whitespace().eq(now.split_whitespace());
        differ.then(|| (then.clone(), now.clone()))
    })
}
