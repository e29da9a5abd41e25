//! Explains a violation by the shortest prefix of the history that is not linearizable.
//!
//! The search ends at a call that it cannot place, knowing all later results. But in the order of
//! events the wrong result may be a later one: if a read returns the value of a write that later
//! reports a failure, then the read was fine when it completed, and the report is wrong. So
//! prefixes of the history are checked, in which calls that have not completed yet are of unknown
//! outcome. If a prefix is not linearizable, neither is any longer prefix. So bisection finds the
//! shortest one, after a search nearly always at the first attempt.
//!
//! A monitor refutes histories whose dead ends no search can list. Such a violation gets one dead
//! end: that of the order which the monitor finds for the prefix before it.

use std::collections::BTreeSet;

use crate::call::CallId;
use crate::model::Model;

use super::bounds::{Bounds, Effort};
use super::dead_end::{self, MAX_DEAD_ENDS};
use super::key::{KeyCalls, KeyDecision};
use super::partition::Partition;
use super::search::{Ended, Next, Search};
use super::violation::{Violation, ViolationOf};

/// Limits the search that only lists the dead ends of a violation which a monitor has found.
const LISTING: Bounds = Bounds { steps: 200_000, bytes: 16 << 20 };

struct Explainer<'a, M: Model> {
    calls: KeyCalls<'a, M>,
    /// The calls of the key in a history that is not linearizable.
    whole: Partition,
    bounds: Bounds,
    effort: Effort,
}

/// Explains why the calls are not linearizable. `frontier` is that of their [`KeyDecision`].
pub(crate) fn explain<M: Model>(
    calls: KeyCalls<'_, M>,
    frontier: Option<usize>,
    bounds: Bounds,
) -> ViolationOf<M> {
    let whole = calls.partition(u32::MAX, None);
    let explainer = Explainer { calls, whole, bounds, effort: Effort::default() };
    match frontier {
        Some(frontier) => explainer.after_search(frontier),
        None => explainer.after_monitor(),
    }
}

impl<M: Model> Explainer<'_, M> {
    fn after_search(mut self, frontier: usize) -> ViolationOf<M> {
        let shortest = self.shortest(frontier);
        let shortest = shortest.map(|rank| self.violation_of_prefix(rank, self.bounds));
        // No dead ends: the search reached a bound before the first one.
        let shortest = shortest.filter(|violation| !violation.dead_ends.is_empty());
        // This costs as much as the original search did, so it stays within the bounds.
        shortest.unwrap_or_else(|| self.violation(&self.whole, frontier, false, self.bounds))
    }

    fn after_monitor(mut self) -> ViolationOf<M> {
        let rank = self.first_refuted();
        let end = rank.checked_sub(1).map_or(0, |before| self.completion(before).1 + 1);
        let (before, cost) = self.calls.decide(end, self.bounds);
        self.effort.add(cost);
        if let KeyDecision::NotLinearizable { frontier: Some(frontier) } = before {
            // The search has found an earlier violation, of a kind that the monitor does not decide.
            self.whole = self.calls.partition(end, None);
            return self.after_search(frontier);
        }
        let Bounds { steps, bytes } = self.bounds;
        let listing = Bounds { steps: steps.min(LISTING.steps), bytes: bytes.min(LISTING.bytes) };
        let mut violation = self.violation_of_prefix(rank, listing);
        if violation.dead_ends.is_empty() {
            violation.all_dead_ends = false;
            if let KeyDecision::Linearizable(order) = before {
                let (refused, event) = self.completion(rank);
                violation.dead_ends.push(dead_end::of_order(&self.calls, &order, refused, event));
                violation.prefix = order;
            } else {
                violation.shortest = false;
            }
        }
        violation
    }

    /// Finds a completion with which the monitor refutes the prefix, and before which it does not.
    /// Returns its place in the order of completions.
    fn first_refuted(&mut self) -> usize {
        let (mut low, mut high) = (0, self.whole.completions.len() - 1);
        while low < high {
            let probe = (low + high) / 2;
            let answer = self.calls.monitor(self.completion(probe).1 + 1, self.bounds);
            answer.iter().for_each(|(_, cost)| self.effort.add(*cost));
            match answer {
                Some((KeyDecision::NotLinearizable { .. }, _)) => high = probe,
                _ => low = probe + 1,
            }
        }
        high
    }

    /// The call that completes at this place in the order of completions, and its event.
    fn completion(&self, rank: usize) -> (CallId, u32) {
        let completion = &self.whole.completions[rank];
        (self.whole.completed[completion.index as usize].call, completion.event)
    }

    /// Finds the shortest prefix that is not linearizable, and returns the place of its last
    /// completion in the order of completions. `None` if a bound is reached.
    fn shortest(&mut self, frontier: usize) -> Option<usize> {
        // Prefixes that end before `low` are linearizable, those that include `high` are not.
        let mut low = frontier;
        let mut high = self.whole.completions.len() - 1;
        let mut stride = 1;
        let mut probe = low;
        while low < high {
            if self.is_linearizable(probe)? {
                low = probe + 1;
                stride *= 2;
                probe = (probe + stride).min((low + high) / 2);
            } else {
                high = probe;
                probe = (low + high) / 2;
            }
        }
        Some(high)
    }

    /// Checks the prefix up to and including this completion. `None` if a bound is reached.
    fn is_linearizable(&mut self, rank: usize) -> Option<bool> {
        let end = self.completion(rank).1 + 1;
        let (decided, cost) = self.calls.decide(end, self.bounds);
        self.effort.add(cost);
        match decided {
            KeyDecision::Linearizable(_) => Some(true),
            KeyDecision::NotLinearizable { .. } => Some(false),
            KeyDecision::GaveUp { .. } => None,
        }
    }

    /// The violation at this completion, with the dead ends of the prefix before it.
    fn violation_of_prefix(&self, rank: usize, bounds: Bounds) -> ViolationOf<M> {
        let (refused, event) = self.completion(rank);
        self.violation(&self.calls.partition(event, Some(refused)), rank, true, bounds)
    }

    /// The violation at the completion `frontier`, with the dead ends of a search of the partition.
    fn violation(
        &self,
        partition: &Partition,
        frontier: usize,
        shortest: bool,
        bounds: Bounds,
    ) -> ViolationOf<M> {
        let KeyCalls { model, history, key, .. } = self.calls;
        let (refused, _) = self.completion(frontier);
        let mut search = Search::new(model, history, partition, bounds);
        let mut known = BTreeSet::new();
        let mut dead_ends = Vec::new();
        let mut prefix = Vec::new();
        let ended = search.run(model.initial(key), &mut |search| {
            if search.current.frontier == frontier {
                let place = dead_end::place(search, refused);
                if known.is_empty() {
                    prefix = search.current.order().collect();
                }
                if known.insert(place.key()) && dead_ends.len() < MAX_DEAD_ENDS {
                    dead_ends.push(dead_end::dead_end(model, history, search, refused, &place));
                }
            }
            if known.len() > MAX_DEAD_ENDS { Next::Stop } else { Next::Continue }
        });
        let mut effort = self.effort;
        effort.add(search.effort);
        Violation {
            key: key.clone(),
            call: refused,
            shortest,
            prefix,
            all_dead_ends: ended == Ended::Exhausted,
            dead_ends,
            effort,
        }
    }
}
