//! The end of a failing run: the steps that repeat without progress, and the states of the nodes.

use std::collections::BTreeMap;

use crate::decisive::describe_in_full;
use crate::repetition::without_node;
use crate::shown::shown;
use crate::trace::{Entry, Place, Trace};
use crate::wrap::shortened;

/// Number of final steps in which repetitions are looked for.
const LAST_STEPS: usize = 400;
/// A kind of step repeats if it occurs so often among them.
const OFTEN: usize = 3;
/// Maximum number of repeating steps, and of different states, that are described.
const MOST_REPEATS: usize = 2;
const MOST_STATES: usize = 5;
/// Maximum number of nodes that are named for a state, and of characters for it.
const MOST_NAMED: usize = 5;
const LONGEST_STATE: usize = 600;

/// The steps that repeat at the end of a run that has missed a liveness property.
///
/// Those that began to repeat last come first: heartbeats have been there from the start.
pub(crate) fn repeats(trace: &Trace) -> Vec<String> {
    if trace.violation.as_ref().is_none_or(|violation| violation.at.is_some()) {
        return Vec::new();
    }
    let mut kinds = BTreeMap::<_, Vec<usize>>::new();
    for number in trace.numbers().filter(|number| trace.entry(*number).is_step()) {
        kinds.entry(shape(trace.entry(number))).or_default().push(number);
    }
    let end = trace.numbers().end;
    let recent = end - LAST_STEPS.min(end / 2);
    let mut kinds = Vec::from_iter(kinds.into_values());
    kinds.retain(|steps| steps.iter().filter(|number| **number >= recent).count() >= OFTEN);
    kinds.sort_unstable();
    let describe = |steps: &Vec<usize>| {
        format!("{} × {}", steps.len(), describe_in_full(trace, steps[steps.len() - 1]))
    };
    kinds.iter().rev().take(MOST_REPEATS).map(describe).collect()
}

/// The input of a step without its numbers, and the kinds of its effects.
fn shape(entry: &Entry) -> String {
    let input = without_node(&entry.text).chars().filter(|letter| letter.is_alphabetic());
    input.chain(entry.effect_kinds.iter().flat_map(|(_, kind)| kind.chars())).collect()
}

/// The different final states with their nodes: that of the violating node first, then the rarest.
pub(crate) fn states(trace: &Trace) -> Vec<String> {
    let mut states = BTreeMap::<_, Vec<u32>>::new();
    for (node, last) in (0..).zip(&trace.last) {
        let state = last.as_ref().map_or(["down", ""], |last| [&last.state, &last.description]);
        states.entry(state).or_default().push(node);
    }
    let mut states = Vec::from_iter(states);
    if let [([_, ""], _)] = states[..] {
        return Vec::new();
    }
    let violating =
        trace.violation.as_ref().and_then(|violation| Some(trace.get(violation.at?)?.place));
    let is_other = |node: &u32| Some(Place::Node(*node)) != violating;
    states.sort_by_key(|(_, nodes)| (nodes.iter().all(is_other), nodes.len(), nodes[0]));
    let describe = |([state, description], nodes): ([&str; 2], Vec<u32>)| {
        let nodes = match nodes.len() {
            1 => format!("node {}", nodes[0]),
            count if count > MOST_NAMED => format!("{count} nodes"),
            _ => format!("nodes {}", Vec::from_iter(nodes.iter().map(u32::to_string)).join(", ")),
        };
        shortened(shown(&format!("{nodes} [{state}] {description}")).trim_end(), LONGEST_STATE)
    };
    states.into_iter().take(MOST_STATES).map(describe).collect()
}
