//! The decisive steps of a failing run: its causal chain without the steps that do not matter.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::abridge::abridged;
use crate::any::AnyWorld;
use crate::causes::Chain;
use crate::changed::changed;
use crate::judge::Judge;
use crate::log::Log;
use crate::runs::Until;
use crate::shown::shown;
use crate::trace::{Entry, EntryKind, Trace};

/// Maximum number of steps in the chain of an explanation.
const MOST_STEPS: usize = 16;
/// Number of steps that are judged for each one that may be listed.
const JUDGED_PER_STEP: usize = 6;
/// Maximum number of characters for a step, and for each part of the violating one.
const LONGEST_STEP: usize = 300;
const LONGEST_PART: usize = 190;

/// The requests, crashes and changes of nodes in a causal chain, each judged by a run without it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DecisiveSteps {
    /// The latest steps that the failure needs, or that cannot be left out, in order of time.
    pub steps: Vec<String>,
    /// Numbers of the steps that are left out: without one of them, the run fails in the same way.
    pub irrelevant: Vec<usize>,
}

impl dyn AnyWorld + '_ {
    /// The decisive steps of a log. `None` if it does not fail any more.
    pub fn decisive_steps(&self, log: &Log) -> Option<DecisiveSteps> {
        let traced = self.trace(log.seed, &log.deviations, Until::END, None);
        let mut judge = Judge::new(self, log, &traced.replayed.outcome)?;
        Some(DecisiveSteps::latest(&traced.trace, &mut judge))
    }
}

impl DecisiveSteps {
    /// Judges the chain from its end, until enough steps are decisive.
    pub(crate) fn latest(trace: &Trace, judge: &mut Judge<'_>) -> Self {
        let last = trace.violation.as_ref().and_then(|violation| violation.at);
        let (mut steps, mut irrelevant) = (Vec::new(), Vec::new());
        for number in candidates(trace, last).take(MOST_STEPS * JUDGED_PER_STEP) {
            let entry = trace.entry(number);
            if steps.len() == MOST_STEPS {
                break;
            } else if Some(number) == last {
                steps.push(format!("{} {}", number + 1, describe_in_full(trace, number)));
            } else if judge.is_irrelevant(trace, number) {
                irrelevant.push(number + 1);
            } else {
                steps.push(format!("{} {}", number + 1, describe(entry)));
            }
        }
        steps.reverse();
        irrelevant.reverse();
        DecisiveSteps { steps, irrelevant }
    }
}

/// The violating step, and the requests, crashes and changes of nodes in its chain, the latest first.
fn candidates(trace: &Trace, last: Option<usize>) -> impl Iterator<Item = usize> {
    let (chain, mut seen) = (Chain::of(trace), BTreeSet::new());
    let members = trace.numbers().rev().filter(move |number| chain.has(*number));
    members.filter(move |number| {
        let entry = trace.entry(*number);
        let matters = match entry.kind {
            EntryKind::Request => true,
            // One of several crashes at the same time is enough.
            EntryKind::Crash => seen.insert(entry.time.to_string()),
            EntryKind::Start if entry.cause.is_none() => false,
            // So is the last time of a timer that changes a node again and again.
            EntryKind::Timer if entry.becomes().is_none() => {
                entry.changes() && seen.insert(entry.name.clone())
            }
            _ => entry.changes() && entry.is_step(),
        };
        matters || Some(*number) == last
    })
}

/// A step with the change that it made, or else with its effects.
pub(crate) fn describe(entry: &Entry) -> String {
    let change = change(entry);
    let change = if change.is_empty() { entry.summary.join("; ") } else { change };
    let colon = if change.is_empty() { "" } else { ": " };
    abridged(&shown(&format!("{}{colon}{change}", entry.brief)), LONGEST_STEP)
}

/// A step with the values of its input, its change, and its effects. Timers come last, where a line may end.
pub(crate) fn describe_in_full(trace: &Trace, number: usize) -> String {
    let entry = trace.entry(number);
    let input = if entry.brief.ends_with("{…}") { &entry.text } else { &entry.brief };
    let mut effects = joined(&entry.effects);
    // The effects after a flush are listed with the step that has made them.
    if entry.kind == EntryKind::Continue
        && let Some(step) = trace.cause(number)
    {
        let all = &trace.entry(step).effects;
        effects = joined(all.rsplit(|effect| effect == "flushes").next().unwrap_or_default());
    }
    effects.sort_by_key(|effect| effect.starts_with("sets ") || effect.starts_with("cancels "));
    let mut text = abridged(input, LONGEST_PART);
    for (separator, part) in [(": ", change(entry)), (" → ", effects.join("; "))] {
        if !part.is_empty() {
            text = text + separator + &abridged(&part, LONGEST_PART);
        }
    }
    shown(&text)
}

/// The effects, with a message to several nodes as one.
fn joined(effects: &[String]) -> Vec<String> {
    let (mut all, mut latest) = (Vec::<String>::new(), None);
    for effect in effects {
        let sent = effect.strip_prefix("sends ").and_then(|sent| sent.rsplit_once(" to "));
        match (sent, all.last_mut()) {
            (Some((message, to)), Some(last)) if latest == Some(message) => last.extend([", ", to]),
            _ => all.push(effect.clone()),
        }
        latest = sent.map(|(message, _)| message);
    }
    all
}

fn change(entry: &Entry) -> String {
    match (&entry.before, &entry.after) {
        (Some(before), Some(after)) => changed(before, after),
        _ => String::new(),
    }
}
