//! Tries all smaller lists of deviations, to prove that none of them fails in the same way. The search is
//! that of shrinking, with a budget of its own.

use std::rc::Rc;

use serde::Serialize;
use stormglass_replay::{AnyWorld, Log, TypedWorld};
use stormglass_shrinker::{Bound, Budget, Exhausted};
use stormglass_simulator::{Deviation, Scenario};

use super::candidates::{Candidates, Failing};
use super::exhaust::exhaust;
use super::passes::{Shrunk, shrink_plan, within_events};
use super::rank::rank_plan;
use super::runs::Runs;
use super::shrunk::{ShrunkLog, ShrunkSize};
use crate::clock::Stopwatch;
use crate::progress::Counting;
use crate::tested::Tested;

/// The result of trying the lists that are smaller than a given one.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Proof {
    /// No list of fewer candidates than this fails in the same way.
    pub none_below: usize,
    /// No list of that size fails after fewer events.
    pub none_sooner: bool,
    /// Number of lists that were run.
    pub candidates: u64,
    /// Number of different runs among them.
    pub runs: u64,
    /// Runs were cut off after so many events.
    pub within_events: u64,
    /// Real time.
    pub elapsed_s: f64,
}

/// The limits within which smaller lists are tried.
#[derive(Clone, Copy)]
pub struct Proving<'a> {
    /// Limit of the lists that are run.
    pub budget: Budget<'a>,
    /// Runs are cut off after so many events; by default after twice those of the list, and a hundred.
    pub within_events: Option<u64>,
    /// Continues until the budget ends. If false, stops before a size for which the budget is unlikely to
    /// suffice, and then tries shorter runs.
    pub to_the_end: bool,
    /// Show progress on standard error, if that is a terminal.
    pub progress: bool,
}

/// Tries all lists that are smaller than a shrunk one, the smallest first. If one of them fails in
/// the same way, it is shrunk in turn, within a budget of its own.
pub fn prove<S: Scenario>(
    scenario: &S,
    shrunk: &Shrunk<S>,
    budget: Budget<'_>,
    proving: Proving<'_>,
) -> (Proof, Option<Shrunk<S>>) {
    let world = Rc::new(TypedWorld::new(scenario));
    let shrunk = ShrunkLog { log: world.numbered(&shrunk.log), size: shrunk.size };
    let (proof, smaller) =
        prove_plan(Tested::new(scenario), &*world.any(), &shrunk, budget, proving);
    let typed = |ShrunkLog { log, size }| Shrunk { log: world.typed(log), size };
    (proof, smaller.map(typed))
}

/// [`prove`] without types.
pub(crate) fn prove_plan(
    scenario: Tested<'_>,
    world: &dyn AnyWorld,
    shrunk: &ShrunkLog,
    budget: Budget<'_>,
    proving: Proving<'_>,
) -> (Proof, Option<ShrunkLog>) {
    let watch = Stopwatch::start();
    let ShrunkLog { log, size } = shrunk;
    let (mut proof, mut found) = (None::<Proof>, None);
    let mut candidates = 0;
    for within_events in horizons(log.expected.event, proving) {
        let proving = Proving { budget: proving.budget.less(candidates), ..proving };
        let (known, smaller) = exhausted(world, shrunk, within_events, proving);
        candidates += known.candidates;
        // A result for longer runs is worth more.
        if proof.is_none_or(|before| known.none_below > before.none_below) {
            proof = Some(known);
        }
        found = smaller;
        if found.is_some() || known.none_below >= log.deviations.len() {
            break;
        }
    }
    let soonest = found.as_ref().map_or(log.expected.event, |(_, events)| *events);
    let smaller = found.and_then(|(deviations, _)| {
        let smaller =
            shrink_plan(scenario, &Runs::unlimited(world), log.seed, deviations, budget, &())?;
        let attempts = size.attempts + smaller.size.attempts;
        let elapsed_s = size.elapsed_s + smaller.size.elapsed_s;
        let size = ShrunkSize { before: size.before, attempts, elapsed_s, ..smaller.size };
        Some(ShrunkLog { size, ..smaller })
    });
    let rank = |log: &Log| rank_plan(world, &log.deviations, log.expected.event);
    let smaller = smaller.filter(|smaller| rank(&smaller.log) < rank(log));
    let mut proof = proof.expect("there is a horizon");
    // A list with a shorter outage is better than one that fails sooner.
    let best = smaller.as_ref().map_or(log, |smaller| &smaller.log);
    proof.none_sooner &= best.expected.event <= soonest;
    // The passes may find a list that is not made of candidates.
    if let Some(ShrunkLog { log, .. }) = &smaller {
        proof.none_sooner &= log.deviations.len() == proof.none_below;
        proof.none_below = proof.none_below.min(log.deviations.len());
    }
    (Proof { candidates, elapsed_s: watch.elapsed().as_secs_f64(), ..proof }, smaller)
}

/// The numbers of events after which runs are cut off, tried in this order until enough is known.
fn horizons(events: u64, proving: Proving<'_>) -> Vec<u64> {
    // A run as long as that of the list itself must not be cut off.
    let far =
        proving.within_events.map_or_else(|| within_events(events), |far| far.max(events + 1));
    let mut horizons = vec![far];
    if !proving.to_the_end {
        horizons.extend([events.saturating_mul(2), events + 1].into_iter().filter(|h| *h < far));
    }
    horizons
}

/// Tries the smaller lists in runs of so many events. Returns the result, and a list that fails with its number of events.
fn exhausted(
    world: &dyn AnyWorld,
    shrunk: &ShrunkLog,
    within_events: u64,
    proving: Proving<'_>,
) -> (Proof, Option<(Vec<Deviation>, u64)>) {
    let log = &shrunk.log;
    let (signature, deviations) = (log.signature(), &*log.deviations);
    let runs = Runs::unlimited(world);
    let failing = Failing::new(&runs, (log.seed, deviations), &signature, &());
    let mut candidates = Candidates::new(&failing, &[], within_events);
    candidates.show(Counting::new(proving.progress));
    let (items, to_the_end) = (deviations.len(), proving.to_the_end);
    let bound = Bound { items, cost: log.expected.event, to_the_end };
    let Exhausted { found, sizes, candidates, runs } =
        exhaust(bound, proving.budget, &mut candidates);
    let smallest = found.as_ref().map_or(items, |(parts, _)| parts.len());
    let proof = Proof {
        none_below: sizes.min(smallest),
        none_sooner: sizes > smallest,
        candidates,
        runs,
        within_events,
        elapsed_s: 0.0,
    };
    let found = found
        .map(|(parts, events)| (parts.into_iter().map(|part| part.deviation).collect(), events));
    (proof, found)
}
