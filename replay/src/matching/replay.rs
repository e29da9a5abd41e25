use stormglass_simulator::{Deviation, Failure, FatalStep, Outcome, RequestNumber};

use crate::dynamic::runs::{Traced, Until};
use crate::dynamic::world::AnyWorld;
use crate::log::context::Context;
use crate::log::format::{Expected, FORMAT, Log};
use crate::log::inputs::made_by;
use crate::matching::adapter::{Adaptations, adapt};
use crate::matching::align::{Choice, Seeker, renamed};
use crate::matching::drift::Drift;
use crate::matching::verdict::{Verdict, verdict};
use crate::story::clues::Clues;
use crate::story::deviations::in_words;
use crate::story::lines::{self, Form};
use crate::story::timeline::Timeline;
use crate::text::escape::shown;
use crate::text::plural::counted;
use crate::trace::gravity::is_fault;
use crate::trace::steps::Steps;

/// Stands in a log that was written without another run. Logs contain it, so it is final.
const NO_STORY: &str = "There was no time for the story; `replay LOG --story` prints it.";

/// Most expensive runs in which a replay adapts a log. After a fix, the user waits for all of them.
const EXPENSIVE_RUNS: u64 = 8;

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

impl dyn AnyWorld + '_ {
    /// Replays a log and compares the run.
    ///
    /// If the log does not reproduce its violation as written, its deviations are moved to the
    /// steps and effects that they originally affected, or get a margin. Then the verdict is at best *drifted*.
    pub fn replay_log(&self, log: &Log) -> Comparison {
        self.adapt_if_absent(log, self.replay_as_written(log))
    }

    /// The first run of `replay_log`.
    #[doc(hidden)]
    pub fn replay_as_written(&self, log: &Log) -> Comparison {
        self.compare(log, log.seed, log.plan_for(self.scenario()), None)
    }

    /// Its further runs.
    #[doc(hidden)]
    pub fn adapt_if_absent(&self, log: &Log, as_written: Comparison) -> Comparison {
        if as_written.verdict != Verdict::Absent {
            return as_written;
        }
        let keep_going = |runs| runs < EXPENSIVE_RUNS || !self.scenario().hooks().is_expensive();
        let Adaptations { found, nearest, .. } = adapt(self, log, &keep_going, None);
        if let Some((seed, plan)) = found {
            return self.compare(log, seed, plan, None);
        }
        // The faults may reach their steps once they are moved. The run that survives them confirms a repair.
        let is_open = |it: &Comparison| it.timeline.inconclusive.is_some();
        let moved = nearest.filter(|plan| is_open(&as_written) && *plan != as_written.deviations);
        let moved = moved.map(|plan| self.compare(log, log.seed, plan, None));
        let decides = |it: &Comparison| {
            it.verdict != Verdict::Absent || !is_open(it) && it.outcome.failure.is_none()
        };
        moved.filter(decides).unwrap_or(as_written)
    }

    /// Makes the same further runs, and announces each with its seed and plan. So another process can find the one
    /// that never ends.
    #[doc(hidden)]
    pub fn announce_adaptations(&self, log: &Log, announce: &dyn Fn(u64, &[Deviation])) {
        adapt(self, log, &|_| true, Some(announce));
    }

    /// Replays a log as written, up to a fatal step that another process has found in its run.
    pub fn replay_log_up_to(&self, log: &Log, fatal: &FatalStep) -> Comparison {
        self.compare(log, log.seed, log.plan_for(self.scenario()), Some(fatal))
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
        let Traced { replayed, trace, steps, inputs } =
            self.trace(seed, &plan, Until::of(fatal), digests);
        let (outcome, story) = (replayed.outcome, lines::render(&trace, Form::default()));
        let mut verdict = verdict(&log.expected, &outcome);
        if verdict == Verdict::Exact && (seed, &plan) != (log.seed, &log.deviations) {
            verdict = Verdict::Drifted;
        }
        let matched = replayed.matched.iter().enumerate();
        let unmatched = matched.filter(|(_, matched)| !**matched).map(|(position, _)| position);
        let unmatched: Vec<_> = unmatched.collect();
        let mut timeline = Timeline::new(trace);
        if outcome.failure.is_none() {
            timeline.inconclusive = self.missed_faults(log, (&plan, &unmatched), &steps);
        }
        let mut drift = Drift::of(self, log, seed, &plan, &unmatched, steps);
        drift.compare_inputs(log, &inputs);
        let first_difference = match verdict {
            Verdict::Exact => None,
            _ if !is_story(&log.story) => None,
            _ => first_different_line(&log.story, &story),
        };
        Comparison {
            verdict,
            outcome,
            story,
            timeline,
            first_difference,
            unmatched,
            drift,
            seed,
            deviations: plan,
        }
    }

    /// Names the faults of a log that a run no longer puts to the test: they have no effect, or their steps are gone.
    fn missed_faults(
        &self,
        log: &Log,
        (plan, unmatched): (&[Deviation], &[usize]),
        steps: &Steps,
    ) -> Option<String> {
        let mut missed = Vec::from_iter(unmatched.iter().map(|position| &plan[*position]));
        if let Some(context) = log.places() {
            let renamed = &renamed(context, steps);
            let seeker = Seeker { steps, renamed, choice: Choice::default(), plan };
            let placed = log.deviations.iter().zip(&context.places);
            let gone = placed
                .filter(|(fault, place)| !seeker.reaches(fault, place) && !missed.contains(fault));
            missed.extend(Vec::from_iter(gone.map(|(fault, _)| fault)));
        }
        missed.retain(|it| is_fault(it));
        let first = *missed.first()?;
        let cause = log.cause_of(first).map(|it| format!(" at `{it}`")).unwrap_or_default();
        let first = shown(&(in_words(first, self) + &cause));
        Some(match missed.len() {
            1 => format!("the run no longer reaches the step of its fault: {first}"),
            count => format!(
                "the run no longer reaches the steps of {}, such as: {first}",
                counted(count, "fault")
            ),
        })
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
        Timeline::new(self.trace(seed, plan, Until::of(fatal), None).trace)
    }

    /// The log of a plan's run, up to a fatal step if there is one. `None` if the run does not
    /// fail.
    pub fn log_of(
        &self,
        seed: u64,
        mut plan: Vec<Deviation>,
        fatal: Option<&FatalStep>,
    ) -> Option<Log> {
        self.retain_existing(&mut plan);
        let traced = self.trace(seed, &plan, Until::of(fatal), None);
        self.log_of_traced(seed, plan, traced)
    }

    /// The log of a plan's run, and the clues for its shrinking from the same run.
    #[doc(hidden)]
    pub fn log_with_clues(&self, seed: u64, mut plan: Vec<Deviation>) -> Option<(Log, Clues)> {
        self.retain_existing(&mut plan);
        let (clues, traced) = Clues::with_trace(self, seed, &plan);
        Some((self.log_of_traced(seed, plan, traced)?, clues))
    }

    fn log_of_traced(&self, seed: u64, plan: Vec<Deviation>, traced: Traced) -> Option<Log> {
        let Traced { replayed, trace, steps, inputs } = traced;
        Some(Log {
            made_by: made_by(self.scenario(), &inputs),
            context: Some(Context::of(*self.scenario().nodes().start(), &plan, &steps)),
            story: lines::render(&trace, Form::default()),
            ..self.bare_log(seed, plan, replayed.outcome)?
        })
    }

    /// Removes the deviations of missing nodes. The world ignores them, but a log with them would be refused.
    fn retain_existing(&self, plan: &mut Vec<Deviation>) {
        let count = Deviation::cluster_size(plan).unwrap_or(*self.scenario().nodes().start());
        plan.retain(|one| one.last_node().is_none_or(|node| node.0 < count));
    }

    /// The log of a run whose outcome is known, without the story and the context, which would take another run.
    #[doc(hidden)]
    pub fn bare_log(&self, seed: u64, mut plan: Vec<Deviation>, outcome: Outcome) -> Option<Log> {
        self.retain_existing(&mut plan);
        let scenario = self.scenario();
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
            made_by: made_by(scenario, &self.inputs()),
            expected,
            deviations: plan,
            context: None,
            story: vec![NO_STORY.to_owned()],
        })
    }
}

/// False for the line that a log has in place of its story.
pub fn is_story(lines: &[String]) -> bool {
    lines != [NO_STORY]
}

fn first_different_line(then: &[String], now: &[String]) -> Option<(String, String)> {
    let end = "(nothing more)".to_owned();
    (0..then.len().max(now.len())).find_map(|line| {
        let (then, now) = (then.get(line).unwrap_or(&end), now.get(line).unwrap_or(&end));
        // The widths of columns depend on other lines.
        let differ = !then.split_whitespace().eq(now.split_whitespace());
        differ.then(|| (then.clone(), now.clone()))
    })
}
