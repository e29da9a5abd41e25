//! Searches for the smallest run of a failure, if its first seed stays large.
//!
//! Most deviations of a large 1-minimal list only keep the timing of its run. Without one of them, the run is
//! another one, which fails with some probability. So this search tries many such runs: those of other seeds of the
//! failure, and smaller worlds. It only removes deviations from each that fails, which takes few runs.

use std::cell::Cell;
use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use stormglass_machine::Rng;
use stormglass_replay::internal::Clues;
use stormglass_replay::most_events;
use stormglass_shrinker::Budget;
use stormglass_simulator::internal::strategy::{SiteKind, Strategy};
use stormglass_simulator::{Deviation, Outcome, Signature};

use super::candidates::Failing;
use super::observer::Observer;
use super::passes::shrink_plan;
use super::removal::remove_only;
use super::runs::Runs;
use super::shrunk::{ShrunkLog, ShrunkSize};
use super::thin::thin;
use crate::clock::Stopwatch;
use crate::needs::{any_forgets, forgets};
use crate::tested::Tested;

/// A failing run of at most so many deviations is small enough.
const SMALL: usize = 5;
/// Number of events after which a large list is no longer shrunk by itself, within these numbers of runs. The search
/// gets twice as many runs.
const PATIENCE_EVENTS: u64 = 3_000_000;
const LEAST_PATIENCE: u64 = 300;
const MOST_PATIENCE: u64 = 3_000;
/// Limit of the runs that remove deviations from a list, for each of them.
const REMOVALS: u64 = 4;

/// A failing run.
#[derive(Clone)]
pub(crate) struct FailingRun {
    /// The seed of the nodes' random numbers.
    pub(crate) seed: u64,
    pub(crate) plan: Vec<Deviation>,
}

/// A way to shrink a failure, with the knowledge of the search that it uses.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Method {
    /// Removes and simplifies deviations, also those of these further seeds of the failure.
    Simplify { others: Vec<u64> },
    /// [Only removes](super::removal) deviations. The clues of the failing run save a run.
    Remove { clues: Option<Box<Clues>> },
}

/// Shrinks a failing run, or a smaller one that fails in the same way.
///
/// Returns nothing if the run does not fail.
pub(crate) fn smallest_run(
    (scenario, runs): (Tested<'_>, &Runs<'_>),
    first: FailingRun,
    method: &Method,
    budget: Budget<'_>,
    observer: &dyn Observer,
) -> Option<ShrunkLog> {
    let (watch, world) = (Stopwatch::start(), runs.world());
    let shrink = |FailingRun { seed, plan }, budget: Budget<'_>, observer: &dyn Observer| {
        shrink_plan(scenario, runs, seed, plan, budget, observer)
    };
    // Even the first run may take so long that its worker is examined.
    observer.attempt(first.seed, &first.plan);
    let others = match method {
        Method::Simplify { others } => others,
        Method::Remove { clues } => {
            let run = (first.seed, first.plan);
            return remove_only((scenario, runs), run, clues.as_deref().cloned(), budget, observer);
        }
    };
    // Only a world beyond tolerance could record its other seeds, and a small budget is not worth dividing.
    if Deviation::goes_beyond(&first.plan) || !budget.half().allows(LEAST_PATIENCE) {
        return shrink(first, budget, observer);
    }
    let events = world.replay(first.seed, &first.plan, u64::MAX).outcome.events;
    if runs.affordable(events) / 2 <= LEAST_PATIENCE {
        return shrink(first, budget, observer);
    }
    let patience = (PATIENCE_EVENTS / events.max(1)).clamp(LEAST_PATIENCE, MOST_PATIENCE);
    let tally = Tally::new(observer, world.scenario().hooks().strategy(), &first.plan);
    let is_patient = || match tally.is_small() {
        true => budget.allows(0),
        false => runs.is_below(50) && budget.half().at_most(patience).allows(tally.attempts.get()),
    };
    let shrunk = shrink(first, budget.keep_going(&is_patient), &tally)?;
    let (ShrunkLog { log, size }, left) = (&shrunk, budget.less(shrunk.size.attempts));
    tally.better(log.seed, &log.deviations);
    if tally.is_small() && size.minimal || !left.allows(0) || !runs.is_below(100) {
        return Some(shrunk);
    }
    let may_search = || runs.is_below(75) && left.allows(0);
    let mut search = Search {
        runs,
        signature: log.signature(),
        tally: &tally,
        budget: left.half().at_most(2 * patience).keep_going(&may_search),
        attempts: 0,
        most_events: most_events(events),
    };
    let smallest = search.run(FailingRun { seed: log.seed, plan: log.deviations.clone() }, others);
    let last = shrink(smallest, left.less(search.attempts), &tally);
    let (before, attempts) = (size.before, size.attempts + search.attempts);
    let Some(ShrunkLog { log, size }) = last else { return Some(shrunk) };
    let (attempts, elapsed_s) = (attempts + size.attempts, watch.elapsed().as_secs_f64());
    Some(ShrunkLog { log, size: ShrunkSize { before, attempts, elapsed_s, ..size } })
}

/// Counts the attempts for all failing runs, and passes on only the smallest.
struct Tally<'o> {
    observer: &'o dyn Observer,
    attempts: Cell<u64>,
    strategy: Option<&'o Strategy>,
    /// Number of the deviations of the smallest run, and true if that run is small enough.
    fewest: Cell<(usize, bool)>,
}

/// True for a list that is small enough. The preemptions of many threads at one place count once.
fn is_small(list: &[Deviation], strategy: Option<&Strategy>) -> bool {
    let place_of = |deviation| match strategy?.site_kind(deviation)? {
        SiteKind::Preemption(place) => Some(place),
        _ => None,
    };
    let places = Vec::from_iter(list.iter().filter_map(place_of));
    list.len() - places.len() + BTreeSet::from_iter(places).len() <= SMALL
}

impl<'o> Tally<'o> {
    fn new(
        observer: &'o dyn Observer,
        strategy: Option<&'o Strategy>,
        first: &[Deviation],
    ) -> Self {
        let fewest = Cell::new((first.len(), is_small(first, strategy)));
        Tally { observer, attempts: Cell::new(0), strategy, fewest }
    }

    fn is_small(&self) -> bool {
        self.fewest.get().1
    }
}

impl Observer for Tally<'_> {
    fn attempt(&self, seed: u64, deviations: &[Deviation]) {
        self.attempts.update(|attempts| attempts + 1);
        self.observer.attempt(seed, deviations);
    }

    fn fails(&self, seed: u64, deviations: &[Deviation], outcome: &Outcome) {
        self.observer.fails(seed, deviations, outcome);
    }

    fn better(&self, seed: u64, deviations: &[Deviation]) {
        if deviations.len() <= self.fewest.get().0 {
            self.fewest.set((deviations.len(), is_small(deviations, self.strategy)));
            self.observer.better(seed, deviations);
        }
    }
}

struct Search<'s> {
    runs: &'s Runs<'s>,
    signature: Signature,
    tally: &'s Tally<'s>,
    budget: Budget<'s>,
    attempts: u64,
    most_events: u64,
}

impl Search<'_> {
    /// Returns the failing run with the fewest deviations: the first one, unless another has fewer.
    fn run(&mut self, first: FailingRun, others: &[u64]) -> FailingRun {
        let mut found = vec![first.clone()];
        for &seed in others {
            if self.tally.is_small() || !self.budget.half().allows(self.attempts) {
                break;
            }
            let world = self.runs.world();
            let mut recorded = world.record(seed, None);
            if !any_forgets(world, &first.plan) {
                recorded.deviations.retain(|deviation| !forgets(world, deviation));
            }
            self.runs.count(recorded.outcome.events);
            self.most_events = self.most_events.max(most_events(recorded.outcome.events));
            found.extend(self.thinned(FailingRun { seed, plan: recorded.deviations }));
        }
        let mut rng = Rng::new(first.seed, "witness", 0);
        while !self.tally.is_small() && self.budget.allows(self.attempts) {
            found.sort_by_key(|run| run.plan.len());
            // Each gets half as many runs as the next smaller one.
            let place = rng.next_u32().trailing_zeros() as usize % found.len();
            if let Some(smaller) = self.thinned(smaller_world(&found[place], &mut rng)) {
                found[place] = smaller;
            }
        }
        found.retain(|run| run.plan.len() < first.plan.len());
        found.into_iter().min_by_key(|run| run.plan.len()).unwrap_or(first)
    }

    /// Removes deviations from a run. Returns nothing if it does not fail in the same way.
    fn thinned(&mut self, FailingRun { seed, plan }: FailingRun) -> Option<FailingRun> {
        let Search { runs, ref signature, tally, most_events, .. } = *self;
        let failing = Failing::new(runs, (seed, &plan), signature, tally);
        let budget = self.budget.less(self.attempts).at_most(1 + REMOVALS * plan.len() as u64);
        let plan = thin(&failing, budget, most_events, &mut self.attempts)?;
        tally.better(seed, &plan);
        Some(FailingRun { seed, plan })
    }
}

/// A run with a part of the deviations of a failing run, at other times or with other random numbers.
///
/// Like the shrinker, it only removes faults and moves them earlier. So the scenario still tolerates them.
fn smaller_world(run: &FailingRun, rng: &mut Rng) -> FailingRun {
    let mut plan = run.plan.clone();
    let chosen = plan.remove(rng.below(plan.len() as u64) as usize);
    match rng.below(4) {
        // Without a fault family, or without requests, or with fewer nodes.
        0 => plan.retain(|other| other.variant() != chosen.variant()),
        1 => plan.retain(|other| other.variant() != chosen.variant() || rng.below(2) == 0),
        2 => plan.retain(|_| rng.below(4) != 0),
        _ => {}
    }
    let is_reseeded = rng.below(3) != 0;
    if !is_reseeded || rng.below(2) == 0 {
        shorten(&mut plan, rng);
    }
    FailingRun { seed: if is_reseeded { rng.below(1_000_000) } else { run.seed }, plan }
}

/// Shortens the fault phase: cuts out a part of the time between two successive deviations.
fn shorten(plan: &mut [Deviation], rng: &mut Rng) {
    let times: Vec<_> = plan.iter().filter_map(Deviation::at).collect();
    if times.is_empty() {
        return;
    }
    let from = *rng.pick(&times);
    let before = times.into_iter().filter(|at| *at < from).max().unwrap_or_default();
    let by = (from - before) / 1_000 * rng.within(1..=1_000) as u32;
    let later = plan.iter_mut().filter_map(Deviation::at_mut).filter(|at| **at >= from);
    later.for_each(|at| *at -= by);
}
