//! The decisive steps of a failing run: the violating ones, the faults, and the suspects that the failure needs.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::dynamic::runs::Until;
use crate::dynamic::world::AnyWorld;
use crate::log::format::Log;
use crate::story::changes::changed;
use crate::story::programs::analysis::Analysis;
use crate::story::similar_runs::SimilarRuns;
use crate::story::stored::numbered;
use crate::story::suspects::{causes, queued_inputs, source, suspects, violating};
use crate::story::{effects, hits, programs};
use crate::text::abridge::{abridged, unwrapped};
use crate::text::escape::shown;
use crate::trace::entries::{Entry, EntryKind, Snapshot, Trace};

/// Maximum number of steps in the chain of an explanation.
const MOST_STEPS: usize = 16;
/// Maximum number of steps of machines in a summary, without a violating step and with one, and that of faults.
const MOST_SUSPECTS: [usize; 2] = [8, 6];
const MOST_FAULTS: usize = 6;
/// Number of steps that are judged for each one that may be listed.
const JUDGED_PER_STEP: usize = 6;
/// Maximum number of characters for a step in few words, for a value, and for the change or the effects of a step.
const LONGEST_STEP: usize = 300;
const LONGEST_VALUE: usize = 400;
const LONGEST_PART: usize = 900;

/// The steps that lead to a violation, each judged by a run without it, and the faults with what they have hit.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DecisiveSteps {
    /// The steps that the failure needs, or that cannot be left out, in order. Each begins with its number and time.
    pub steps: Vec<String>,
    /// Numbers of the steps that are left out: without one of them, the run fails in the same way.
    pub irrelevant: Vec<usize>,
}

impl dyn AnyWorld + '_ {
    /// The decisive steps of a log. `None` if it does not fail any more.
    pub fn decisive_steps(&self, log: &Log) -> Option<DecisiveSteps> {
        let traced = self.trace(log.seed, &log.deviations, Until::END, None);
        let mut runs = SimilarRuns::new(self, log, &traced.replayed.outcome)?;
        let analysis = Analysis::of(&traced.trace);
        Some(DecisiveSteps::latest(&traced.trace, &analysis, &mut runs, MOST_STEPS))
    }
}

impl DecisiveSteps {
    /// Lists the violating steps, the latest faults and the suspects. Steps of the causal chain fill the list up to
    /// `least`.
    pub(crate) fn latest(
        trace: &Trace,
        analysis: &Analysis,
        runs: &mut SimilarRuns<'_>,
        least: usize,
    ) -> Self {
        DecisiveSteps::chosen(trace, analysis, least, &mut |number| {
            runs.is_irrelevant(trace, number)
        })
    }

    fn chosen(
        trace: &Trace,
        analysis: &Analysis,
        least: usize,
        is_irrelevant: &mut dyn FnMut(usize) -> bool,
    ) -> Self {
        let violating = violating(trace);
        let (mut steps, mut irrelevant) = (BTreeSet::from_iter(violating.clone()), BTreeSet::new());
        let senders = violating.iter().filter_map(|number| source(trace, *number));
        let queued = violating.iter().flat_map(|number| queued_inputs(trace, *number));
        let in_full = Vec::from_iter(senders.chain(queued).chain(violating.clone()));
        let causes = causes(trace, analysis).take(least * JUDGED_PER_STEP).collect();
        let most = MOST_SUSPECTS[usize::from(!violating.is_empty())];
        for (candidates, most) in [(suspects(trace, &violating), most.max(least)), (causes, least)]
        {
            for number in candidates {
                if steps.len() >= most {
                    break;
                } else if steps.contains(&number) || irrelevant.contains(&(number + 1)) {
                    continue;
                } else if !in_full.contains(&number) && is_irrelevant(number) {
                    irrelevant.insert(number + 1);
                } else {
                    steps.insert(number);
                }
            }
        }
        let is_listed = |fault: &usize| {
            hits::within_step(trace, *fault).is_some_and(|(step, _)| steps.contains(&step))
        };
        let faults = hits::faults(trace).take(MOST_FAULTS.max(least));
        let faults = Vec::from_iter(faults.filter(|fault| !is_listed(fault)));
        steps.extend(faults);
        let describe = |number: &usize| {
            let text = match trace.entry(*number).is_step() {
                _ if trace.of_programs => programs::words::describe(trace, *number),
                true if in_full.contains(number) => describe_in_full(trace, *number),
                true => describe_with(trace, *number, effects::by_name),
                false => shown(&unwrapped(&hits::describe(trace, *number))),
            };
            numbered(trace, *number, &text)
        };
        DecisiveSteps {
            steps: steps.iter().map(describe).collect(),
            irrelevant: Vec::from_iter(irrelevant),
        }
    }
}

/// A step with the change that it made, or else with its effects.
pub(crate) fn describe(entry: &Entry) -> String {
    let change = change(entry, entry);
    let change = if change.is_empty() { entry.summary.join("; ") } else { change };
    let colon = if change.is_empty() { "" } else { ": " };
    abridged(&shown(&format!("{}{colon}{change}", entry.brief)), LONGEST_STEP)
}

/// A step with the values of its input, its change, and its effects.
pub(crate) fn describe_in_full(trace: &Trace, number: usize) -> String {
    describe_with(trace, number, effects::in_full)
}

/// A step with the value of its input, its change, and its effects in this form.
fn describe_with(trace: &Trace, number: usize, form: effects::Wording) -> String {
    let entry = trace.entry(number);
    let effects = effects::listed(&entry.actions, &trace.names, form);
    // A restart is compared with the state before the crash.
    let crash = trace.cause(number).filter(|_| entry.kind == EntryKind::Start);
    let change = change(crash.map_or(entry, |crash| trace.entry(crash)), entry);
    let is_idle = effects.is_empty() && change.is_empty() && !entry.changes();
    // A step that panics has no known effects.
    let is_last = trace.violation.as_ref().is_some_and(|violation| violation.at == Some(number));
    let change = if is_idle && !is_last { "no effect".to_owned() } else { unwrapped(&change) };
    let mut text =
        abridged(&unwrapped(&input(trace, entry)), LONGEST_VALUE) + &hits::remark(trace, number);
    for (separator, part) in [(": ", change), (" → ", effects)] {
        if !part.is_empty() {
            text = text + separator + &abridged(&part, LONGEST_PART);
        }
    }
    shown(&text)
}

/// The input of a step, after its node and the state of that. A node that has only one state in the run lacks it.
fn input(trace: &Trace, step: &Entry) -> String {
    let Some(Snapshot { state, .. }) = &step.before else { return step.text.clone() };
    let entries = trace.numbers().map(|number| trace.entry(number));
    let mut states = entries
        .filter(|entry| entry.actor == step.actor)
        .flat_map(|entry| entry.before.iter().chain(&entry.after));
    match states.all(|other| other.state == *state) {
        true => format!("{} {}", step.subject, step.detail),
        false => step.text.clone(),
    }
}

/// The change of a node from before one entry to after another.
fn change(first: &Entry, last: &Entry) -> String {
    match (&first.before, &last.after) {
        (Some(before), Some(after)) => changed(before, after),
        _ => String::new(),
    }
}
