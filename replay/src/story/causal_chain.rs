//! The causal chain of a violation, followed back to its roots.
//!
//! This is Lamport's happens-before, restricted to relevant causes. The first cause of a step is
//! the step that sent, set or asked its input. The second is the latest step that changed the same
//! node. Deviations belong to the chain even if nothing follows from them, because a lost message
//! is a cause, too: without it a shrunk run would not fail.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use crate::story::programs::analysis::Analysis;
use crate::story::rounds::rounds;
use crate::trace::entries::{Actor, EntryKind, Trace, Weight};

/// Maximum number of listed entries, after which no new path begins.
const MOST_ENTRIES: usize = 40;
/// Number of further entries for deviations that no path has reached.
const MOST_DEVIATING: usize = 24;
/// Number of listed parts at the end of a path. Of the earlier ones only the first part and
/// deviations are listed.
const LONGEST_END: usize = 12;

/// The entries that caused a violation.
pub(crate) struct CausalChain {
    /// The first ends in the violation.
    pub(crate) paths: Vec<Path>,
    /// The entries of all paths.
    members: BTreeSet<usize>,
    /// The members that are listed: all but repetitions and the middle of long paths.
    listed: BTreeSet<usize>,
    /// True if some causes are missing.
    pub(crate) cut_short: bool,
}

/// Entries, each of which is a cause of the next. Begins at a root or at an entry of an earlier
/// path.
pub(crate) struct Path {
    pub(crate) entries: Vec<usize>,
    pub(crate) hops: Vec<Hop>,
    pub(crate) leads_to: LeadsTo,
}

/// A listed part of a path.
pub(crate) enum Hop {
    Entry(usize),
    /// A sequence that recurs, on any nodes.
    Rounds {
        count: usize,
        /// The first entry of the first round.
        since: usize,
        /// The entries of the last round.
        last: Vec<usize>,
    },
    /// Number of entries that are not listed.
    LeftOut(usize),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LeadsTo {
    Violation,
    /// It led to the state that its node had in this entry.
    State(usize),
    /// The answer in this entry contradicts it.
    Contradiction(usize),
    /// It prints unusual lines with indentation, such as a traceback.
    Output,
    /// No listed entry follows from it.
    Nothing,
}

impl CausalChain {
    /// The chain of a run; empty if no property was violated.
    pub(crate) fn of(trace: &Trace, analysis: &Analysis) -> CausalChain {
        CausalChain::without(trace, analysis, &[])
    }

    /// The chain of a run without the changes that the steps with these numbers made to their nodes.
    pub(crate) fn without(trace: &Trace, analysis: &Analysis, irrelevant: &[usize]) -> CausalChain {
        let mut chain = CausalChain {
            paths: Vec::new(),
            members: BTreeSet::new(),
            listed: BTreeSet::new(),
            cut_short: trace.forgotten > 0,
        };
        let Some(violation) = &trace.violation else { return chain };
        let mut changes = changes(trace);
        for of_actor in changes.values_mut() {
            of_actor.retain(|number| !irrelevant.contains(&(number + 1)));
        }
        let latest = |actor: Actor, before: usize| -> Option<usize> {
            let of_actor = changes.get(&actor)?;
            let end = of_actor.partition_point(|number| *number < before);
            end.checked_sub(1).map(|last| of_actor[last])
        };
        let mut open = VecDeque::new();
        let end = trace.numbers().end;
        match violation.at {
            Some(number) => {
                open.push_back((number, LeadsTo::Violation));
                let others = violation.contradicts.iter().copied();
                open.extend(others.map(|other| (other, LeadsTo::Contradiction(number))));
            }
            // A liveness property was violated by the final states of the nodes.
            None => open
                .extend((0..trace.nodes).filter_map(|node| {
                    Some((latest(Actor::Node(node), end)?, LeadsTo::Violation))
                })),
        }
        open.extend(analysis.traceback.as_ref().map(|passage| (passage.step, LeadsTo::Output)));
        chain.follow(trace, &mut open, &latest, MOST_ENTRIES);
        let deviates = |number: &usize| trace.entry(*number).weight == Weight::Deviates;
        // Most deviations of a crowded run are no causes.
        let others = trace.numbers().filter(|it| deviates(it) && !trace.is_crowded());
        open.extend(others.map(|number| (number, LeadsTo::Nothing)));
        chain.follow(trace, &mut open, &latest, MOST_ENTRIES + MOST_DEVIATING);
        let is_fault = |number: &usize| {
            let entry = trace.entry(*number);
            entry.is_outage || entry.kind == EntryKind::Note && deviates(number)
        };
        // Paths to the violation come first, then those with deviations. A manifest's last requests cause nothing.
        chain.paths.sort_by_key(|path| match path.leads_to {
            LeadsTo::Violation => 0,
            LeadsTo::Contradiction(_) | LeadsTo::Output => 1,
            _ if trace.of_manifest && path.entries.iter().any(is_fault) => 2,
            _ if path.entries.iter().any(deviates) => 3,
            _ => 4,
        });
        chain
    }

    /// True if an entry is part of the chain.
    pub(crate) fn has(&self, number: usize) -> bool {
        self.members.contains(&number)
    }

    /// True if an entry is part of the chain and is listed.
    pub(crate) fn lists(&self, number: usize) -> bool {
        self.listed.contains(&number)
    }

    /// Follows the causes of each open entry. The latest change of each node on the way becomes an
    /// open entry as well.
    fn follow(
        &mut self,
        trace: &Trace,
        open: &mut VecDeque<(usize, LeadsTo)>,
        latest: &impl Fn(Actor, usize) -> Option<usize>,
        most: usize,
    ) {
        while let Some((number, leads_to)) = open.pop_front() {
            if self.members.contains(&number) {
                continue;
            }
            if self.listed.len() >= most {
                self.cut_short = true;
                continue;
            }
            let entries = self.back_from(trace, number);
            let tells = |number: &usize| !trace.is_plumbing(*number) && !trace.is_poll(*number);
            let hops = hops(trace, &Vec::from_iter(entries.iter().copied().filter(tells)));
            if hops.is_empty() {
                continue;
            }
            let listed = hops.iter().flat_map(|hop| match hop {
                Hop::Entry(number) => std::slice::from_ref(number),
                Hop::Rounds { last, .. } => last,
                Hop::LeftOut(_) => &[],
            });
            for number in listed.rev() {
                self.listed.insert(*number);
                let actor = trace.entry(*number).actor;
                if let Some(before) =
                    latest(actor, *number).filter(|_| depends_on_state(trace, *number))
                {
                    open.push_back((before, LeadsTo::State(*number)));
                }
            }
            self.paths.push(Path { entries, hops, leads_to });
        }
    }

    /// The path from a root, or from an entry that is in the chain already, to this entry. Of the
    /// attempts of a client it contains only the last.
    fn back_from(&mut self, trace: &Trace, number: usize) -> Vec<usize> {
        let mut path = VecDeque::new();
        let mut next = Some(number);
        while let Some(number) = next {
            path.push_front(number);
            if !self.members.insert(number) {
                break;
            }
            let begun = trace.entry(number).retries.filter(|begun| trace.get(*begun).is_some());
            next = begun.or_else(|| trace.cause(number));
        }
        path.into()
    }
}

/// Folds repetitions in a path, and leaves out the middle of a long one.
fn hops(trace: &Trace, entries: &[usize]) -> Vec<Hop> {
    let kinds: Vec<_> = entries.iter().map(|number| &trace.entry(*number).predicate).collect();
    let mut hops: Vec<Hop> = Vec::new();
    for part in rounds(&kinds) {
        let last = &entries[part.last];
        match part.count {
            1 => hops.extend(last.iter().copied().map(Hop::Entry)),
            count => {
                let (since, last) = (entries[part.all.start], last.to_vec());
                hops.push(Hop::Rounds { count, since, last });
            }
        }
    }
    let deviates = |number: &usize| trace.entry(*number).weight == Weight::Deviates;
    let (mut listed, mut left) = (Vec::new(), LONGEST_END);
    let first = hops.len().saturating_sub(1);
    for (from_end, hop) in hops.into_iter().rev().enumerate() {
        let (length, matters) = match &hop {
            Hop::Entry(number) => (1, deviates(number)),
            Hop::Rounds { count, last, .. } => (count * last.len(), last.iter().any(deviates)),
            Hop::LeftOut(count) => (*count, false),
        };
        match listed.last_mut() {
            _ if left > 0 || matters || from_end == first => listed.push(hop),
            Some(Hop::LeftOut(count)) => *count += length,
            _ => listed.push(Hop::LeftOut(length)),
        }
        left = left.saturating_sub(1);
    }
    listed.reverse();
    listed
}

/// True if the entry depends on the state of its node.
fn depends_on_state(trace: &Trace, number: usize) -> bool {
    let entry = trace.entry(number);
    // All that is known of the state of a manifest's node is its last output.
    !trace.of_manifest
        && (entry.is_step() || matches!(entry.kind, EntryKind::Crash | EntryKind::Continue))
}

/// For each node, the entries that changed it.
fn changes(trace: &Trace) -> BTreeMap<Actor, Vec<usize>> {
    let mut changes: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for number in trace.numbers() {
        let entry = trace.entry(number);
        if entry.changes() {
            changes.entry(entry.actor).or_default().push(number);
        }
    }
    changes
}
