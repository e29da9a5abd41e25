//! The first lines about a failure: the violation, the deviations that it takes, and the decisive steps.

use std::fmt;
use std::iter::repeat;

use serde::{Deserialize, Serialize};
use stormglass_simulator::Deviation;
use stormglass_simulator::internal::strategy::Damage;

use crate::dynamic::runs::Until;
use crate::dynamic::world::AnyWorld;
use crate::log::format::Log;
use crate::story::decisive::DecisiveSteps;
use crate::story::ending::{repeats, states, stops};
use crate::story::lines::Form;
use crate::story::needs::{self, closest_passing};
use crate::story::programs::analysis::Analysis;
use crate::story::programs::interleaving::Interleaving;
use crate::story::programs::{comparison, summary as programs};
use crate::story::similar_runs::SimilarRuns;
use crate::story::stored::{Below, Need, SummaryStep, Without};
use crate::text::escape::{shown, shown_line};
use crate::text::wrap::{hanging, shortened, wrap};
use crate::trace::gravity::is_fault;

/// Steps of the causal chain are added to the suspects up to this number.
const LEAST_STEPS: usize = 4;
/// Maximum number of characters for the violation or another item.
const LONGEST_ITEM: usize = 4_000;
/// Indentation of the further lines of an item.
const HANGING: usize = 4;

/// The shortest explanation of a failing run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Summary {
    /// The violated property, and the state that violates it.
    pub violated: String,
    /// The deviations of the run. The last items may count further ones, or say that none is a fault.
    pub needs: Vec<Need>,
    /// The decisive steps and the faults, in order. Each begins with its number and its time. If a
    /// program prints lines that it does not print without the faults, they are the further lines of an item.
    /// If there is only one fault, those of the last item compare the run with the one without it.
    /// If the failure consists of preemptions, those of another item show the threads side by side.
    pub steps: Vec<String>,
    /// Numbers of the steps without each of which the run fails in the same way.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub irrelevant: Vec<usize>,
    /// The timers and lost messages that are not retried before a liveness property is violated.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stops: Vec<String>,
    /// The steps that repeat until a liveness property is violated.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub repeats: Vec<String>,
    /// The final states of the nodes. For a manifest, the first item may say whether the system recovers later.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub states: Vec<String>,
}

impl Summary {
    /// The lines of the summary.
    pub fn lines(&self, form: Form) -> Vec<String> {
        let violated = wrap(&shortened(&self.violated, LONGEST_ITEM), room(form));
        let heads = ["VIOLATED: "].into_iter().chain(repeat(MARGIN));
        let lines = heads.zip(violated).map(|(head, line)| shown_line(&format!("{head}{line}")));
        lines.chain(self.reasons(form)).collect()
    }

    /// The lines without the violation.
    pub fn reasons(&self, form: Form) -> Vec<String> {
        let room = room(form);
        // Printed lines are not wrapped, so that a traceback looks as it does in a terminal.
        let printed = self.output().flat_map(|(step, lines)| {
            [format!("{step}:")].into_iter().chain(lines.lines().map(|line| format!("  {line}")))
        });
        let steps =
            Vec::from_iter(self.steps_without_output().map(|(step, rest)| format!("{step}{rest}")));
        let compared = self.comparison().into_iter().flat_map(|(step, lines)| {
            let lines = lines.lines().flat_map(|line| hanging(line, room - 2, HANGING + 2));
            [format!("{step}:")].into_iter().chain(lines.map(|line| format!("  {line}")))
        });
        let threads = self.threads().into_iter().flat_map(|(title, lines)| {
            [format!("{title}:")].into_iter().chain(lines.lines().map(|line| format!("  {line}")))
        });
        let parts = [
            named("threads", threads),
            named("printed", printed),
            part(
                if self.is_proven() { "it takes" } else { "run has" },
                &self.needs_in_columns(room),
                room,
            ),
            part("steps", &steps, room),
            named("compared", compared),
            part("stops", &self.stops, room),
            part("repeats", &self.repeats, room),
            part("ends as", &self.states, room),
        ];
        parts.concat()
    }

    /// True if each listed deviation has been tried, and the failure needs any.
    pub(crate) fn is_proven(&self) -> bool {
        let is_needed = |it: &Need| it.without.is_some() && !it.has_outcome(Without::FailsAsWell);
        self.needs.is_empty()
            || self.needs.iter().any(is_needed) && !self.needs.iter().any(Need::is_untried)
    }

    fn read_steps(&self) -> impl Iterator<Item = SummaryStep<'_>> {
        self.steps.iter().map(|step| SummaryStep::read(step))
    }

    /// The steps in which programs print unusual lines, each with these lines. Indented output comes first.
    pub(crate) fn output(&self) -> impl Iterator<Item = (SummaryStep<'_>, &str)> {
        let mut all = Vec::from_iter(self.read_steps().filter_map(|step| match step.below {
            Below::Output(lines) => Some((step, lines)),
            _ => None,
        }));
        all.sort_by_key(|(_, lines)| !lines.contains("\n "));
        all.into_iter()
    }

    /// The step at which the run parts from the one without its only fault, and the steps that differ.
    pub(crate) fn comparison(&self) -> Option<(SummaryStep<'_>, &str)> {
        self.read_steps().find_map(|step| match step.below {
            Below::Comparison(lines) => Some((step, lines)),
            _ => None,
        })
    }

    /// The title of a race or a stall, and the actions of its threads.
    pub(crate) fn threads(&self) -> Option<(&str, &str)> {
        self.read_steps().find_map(|step| match step.below {
            Below::Threads(title, lines) => Some((title, lines)),
            _ => None,
        })
    }

    /// A few words on the race or the stall that it tells.
    #[doc(hidden)]
    pub fn title_of_threads(&self) -> Option<&str> {
        Some(self.threads()?.0)
    }

    /// The steps, each with a reference in place of its [output](Summary::output).
    pub(crate) fn steps_without_output(&self) -> impl Iterator<Item = (SummaryStep<'_>, &str)> {
        self.read_steps().filter_map(|step| match step.below {
            Below::Nothing => Some((step, "")),
            Below::Output(_) => Some((step, " (see above)")),
            Below::Comparison(_) | Below::Threads(..) => None,
        })
    }

    /// The deviations, each with the outcome without it. The outcomes are aligned as far as the lines have room.
    fn needs_in_columns(&self, room: usize) -> Vec<String> {
        if self.needs.is_empty() {
            return vec!["no fault and no request".to_owned()];
        }
        let outcome = |need: &Need| need.without.as_ref().map(|one| format!("  without it: {one}"));
        let fits = |need: &Need, width: usize| {
            outcome(need).is_some_and(|outcome| width + outcome.chars().count() <= room)
        };
        let widths = self.needs.iter().map(|need| (need, need.deviation.chars().count()));
        let widths = widths.filter(|(need, width)| fits(need, *width));
        let widest = widths.map(|(_, width)| width).max().unwrap_or_default();
        let line = |need: &Need| {
            let width = if fits(need, widest) { widest } else { 0 };
            let line = format!("{:width$}{}", need.deviation, outcome(need).unwrap_or_default());
            line.trim_end().to_owned()
        };
        self.needs.iter().map(line).collect()
    }
}

/// The lines in the usual width.
impl fmt::Display for Summary {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.lines(Form::default()).join("\n"))
    }
}

/// Width of the names of the parts.
const MARGIN: &str = "            ";

/// The space beside the names of the parts.
fn room(form: Form) -> usize {
    form.width.saturating_sub(MARGIN.len()).max(MARGIN.len())
}

/// The lines of a part, the first one with its name.
fn part(name: &str, items: &[String], room: usize) -> Vec<String> {
    let lines =
        items.iter().flat_map(|item| hanging(&shortened(item, LONGEST_ITEM), room, HANGING));
    named(name, lines)
}

fn named(name: &str, lines: impl Iterator<Item = String>) -> Vec<String> {
    let names = [name].into_iter().chain(repeat(""));
    let width = MARGIN.len() - 2;
    names.zip(lines).map(|(name, line)| shown_line(&format!("  {name:width$}{line}"))).collect()
}

impl dyn AnyWorld + '_ {
    /// The summary of a log that fails. `None` if it does not fail any more.
    pub fn summary_of(&self, log: &Log) -> Option<Summary> {
        self.summary_while(log, &|| true)
    }

    /// The summary of a log from its own run alone, for machines that loop or abort in similar runs.
    pub fn unproven_summary_of(&self, log: &Log) -> Option<Summary> {
        self.summary_while(log, &|| false)
    }

    /// The summary of a log, with similar runs only while `keep_going` returns true. It is called before each.
    pub fn summary_while(&self, log: &Log, keep_going: &dyn Fn() -> bool) -> Option<Summary> {
        let plan = &log.deviations;
        let traced = self.trace(log.seed, plan, Until::END, None);
        let failure = traced.replayed.outcome.failure.as_ref()?;
        let mut runs =
            SimilarRuns::new(self, log, &traced.replayed.outcome)?.keep_going(keep_going);
        let violated = match failure.violation.detail.lines().next() {
            Some(detail) => format!("{}: {detail}", failure.signature()),
            None => failure.signature().to_string(),
        };
        let (trace, analysis) = (&traced.trace, &Analysis::of(&traced.trace));
        // These runs tell the most, so they come before a time limit can end the others.
        let is_kept = |position: usize| match &plan[position] {
            Deviation::Request { client, .. } => !trace.names.is_platform(*client),
            other => !is_fault(other),
        };
        let without_faults = trace.of_programs.then(|| runs.baseline(is_kept)).flatten();
        let later = without_faults.as_ref().and_then(|_| runs.with_more_time());
        let strategy = self.scenario().hooks().strategy();
        let threads = strategy
            .filter(|_| without_faults.is_some())
            .and_then(|it| Interleaving::of(trace, (plan, it), &mut runs));
        let needs = match trace.is_crowded() {
            true => needs::by_gravity(self, plan, (trace, &traced.replayed.matched)),
            false => needs::tried(self, plan, &mut runs),
        };
        let DecisiveSteps { steps, irrelevant } =
            DecisiveSteps::latest(trace, analysis, &mut runs, LEAST_STEPS);
        let violated = shown(&violated);
        if !trace.of_programs {
            let (stops, repeats, states) = (stops(trace), repeats(trace), states(trace));
            return Some(Summary { violated, needs, steps, irrelevant, stops, repeats, states });
        }
        let stops = without_faults.iter().flat_map(|it| programs::stops(trace, it)).collect();
        // The threads tell all that a comparison could, unless nodes talk.
        let has_one_fault = trace.gravities.iter().flatten().count() == 1
            && (threads.is_none() || !trace.messages.is_empty());
        let compared = without_faults
            .as_ref()
            .filter(|_| has_one_fault)
            .and_then(|it| comparison::item(trace, it));
        let baseline = without_faults.or_else(|| {
            let (needed, _) = closest_passing(self, plan, &needs)?;
            runs.baseline(|position| position != needed)
        });
        let damages = strategy.filter(|it| it.learns).map_or(&[][..], |it| &it.damages);
        let has_stuck_requests =
            damages.contains(&(&failure.property, Damage::Stuck)) && keep_going();
        let waiting = programs::waiting(trace, has_stuck_requests, || self.threads(log.seed, plan));
        Some(Summary {
            violated: programs::violated(trace, threads.as_ref()).unwrap_or(violated),
            steps: programs::steps(
                trace,
                analysis,
                baseline.as_ref(),
                (&irrelevant, threads.as_ref()),
            )
            .into_iter()
            .chain(compared)
            .collect(),
            repeats: programs::repeats(trace),
            states: later
                .into_iter()
                .chain(trace.dead_connections.iter().map(|it| shown(it)))
                .chain(waiting)
                .collect(),
            needs,
            irrelevant,
            stops,
        })
    }
}
