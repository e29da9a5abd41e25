//! The decisive steps of a failing run: its causal chain without the steps that do not matter.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::dynamic::runs::Until;
use crate::dynamic::world::AnyWorld;
use crate::log::format::Log;
use crate::story::causal_chain::CausalChain;
use crate::story::changes::changed;
use crate::story::judge::Judge;
use crate::text::abridge::abridged;
use crate::text::escape::shown;
use crate::trace::entries::{Entry, EntryKind, Trace};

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
        Some(DecisiveSteps::latest(&traced.trace, &mut judge, MOST_STEPS))
    }
}

impl DecisiveSteps {
    /// Judges the chain from its end, until enough steps are decisive. Lists `most` of them: those of a stuck node,
    /// then the latest.
    pub(crate) fn latest(trace: &Trace, judge: &mut Judge<'_>, most: usize) -> Self {
        let violating = trace.violation.as_ref().and_then(|violation| violation.at);
        let last = [violating, violating.map(|number| trace.step_of(number))];
        let (mut steps, mut irrelevant) = (Vec::new(), Vec::new());
        for number in candidates(trace, last).take(MOST_STEPS * JUDGED_PER_STEP) {
            if steps.len() == MOST_STEPS {
                break;
            } else if !last.contains(&Some(number)) && judge.is_irrelevant(trace, number) {
                irrelevant.push(number + 1);
            } else {
                steps.push(number);
            }
        }
        steps.truncate(most);
        steps.sort_unstable();
        irrelevant.sort_unstable();
        let describe = |number: usize| {
            let entry = trace.entry(number);
            let is_special = matches!(entry.kind, EntryKind::Crash | EntryKind::Start);
            match is_special || last.contains(&Some(number)) {
                true => format!("{} {}", number + 1, describe_in_full(trace, number)),
                false => format!("{} {}", number + 1, describe(entry)),
            }
        };
        DecisiveSteps { steps: steps.into_iter().map(describe).collect(), irrelevant }
    }
}

/// The violating step, and the requests, crashes, restarts and changes of nodes in its chain: those of a stuck node
/// first, each from the end.
fn candidates(trace: &Trace, last: [Option<usize>; 2]) -> impl Iterator<Item = usize> {
    let (chain, mut seen) = (CausalChain::of(trace), BTreeSet::new());
    let stuck = trace.stuck_node();
    let is_of_stuck = move |number: &usize| Some(trace.entry(*number).actor) == stuck;
    let others =
        trace.numbers().rev().filter(move |number| chain.has(*number) && !is_of_stuck(number));
    trace.numbers().rev().filter(is_of_stuck).chain(others).filter(move |number| {
        let entry = trace.entry(*number);
        let matters = match entry.kind {
            // A stuck node may refuse requests without end.
            EntryKind::Request => !is_of_stuck(number) || entry.changes(),
            // One of several crashes or restarts at the same time is enough.
            EntryKind::Crash => seen.insert(format!("crash {}", entry.time)),
            EntryKind::Start => {
                entry.cause.is_some() && seen.insert(format!("start {}", entry.time))
            }
            // So is the last time of an input that changes a node again and again.
            EntryKind::Timer if entry.becomes().is_none() => {
                entry.changes() && seen.insert(entry.name.clone())
            }
            _ if is_of_stuck(number) => {
                entry.changes() && entry.is_step() && seen.insert(entry.name.clone())
            }
            _ => entry.changes() && entry.is_step(),
        };
        matters || last.contains(&Some(*number))
    })
}

/// A step with the change that it made, or else with its effects.
pub(crate) fn describe(entry: &Entry) -> String {
    let change = change(entry, entry);
    let change = if change.is_empty() { entry.summary.join("; ") } else { change };
    let colon = if change.is_empty() { "" } else { ": " };
    abridged(&shown(&format!("{}{colon}{change}", entry.brief)), LONGEST_STEP)
}

/// A step with the values of its input, its change, and its effects. Timers come last, where a line may end.
pub(crate) fn describe_in_full(trace: &Trace, number: usize) -> String {
    let entry = trace.entry(number);
    let input = if entry.brief.ends_with("{…}") { &entry.text } else { &entry.brief };
    let mut effects = joined(effects_of(trace, number));
    effects.sort_by_key(|effect| effect.starts_with("sets ") || effect.starts_with("cancels "));
    let mut text = abridged(input, LONGEST_PART);
    let change = match entry.kind {
        EntryKind::Crash => std::mem::take(&mut effects).join("; "),
        // A restart is compared with the state before the crash.
        EntryKind::Start => {
            change(trace.cause(number).map_or(entry, |crash| trace.entry(crash)), entry)
        }
        _ => change(entry, entry),
    };
    for (separator, part) in [(": ", change), (" → ", effects.join("; "))] {
        if !part.is_empty() {
            text = text + separator + &abridged(&part, LONGEST_PART);
        }
    }
    shown(&text)
}

/// The effects of a step, those after its flush, or those that have happened before a crash.
fn effects_of(trace: &Trace, number: usize) -> &[String] {
    let of_step = |number| trace.get(trace.step_of(number)).map_or(&[][..], |step| &step.effects);
    match trace.entry(number) {
        Entry { interrupts: Some((step, happened)), .. } => {
            of_step(*step).get(..*happened).unwrap_or_default()
        }
        Entry { kind: EntryKind::Continue, .. } => {
            of_step(number).rsplit(|effect| effect == "flushes").next().unwrap_or_default()
        }
        entry => &entry.effects,
    }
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

/// The change of a node from before one entry to after another.
fn change(first: &Entry, last: &Entry) -> String {
    match (&first.before, &last.after) {
        (Some(before), Some(after)) => changed(before, after),
        _ => String::new(),
    }
}
