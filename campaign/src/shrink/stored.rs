//! Shrinks a stored log, which no campaign may have shrunk before.

use stormglass_replay::internal::Clues;
use stormglass_shrinker::Budget;
use stormglass_simulator::Deviation;

use super::observer::Observer;
use super::passes::shrink_plan;
use super::removal::{FEW, remove_only};
use super::runs::Runs;
use super::shrunk::{ShrunkLog, ShrunkSize};
use crate::tested::Tested;

/// A long list of an expensive run first gets the [removals](super::removal) of a campaign. They know the times of the
/// deviations, so they need a fraction of the runs. Returns nothing if the run does not fail.
pub(crate) fn shrink_stored(
    (scenario, runs): (Tested<'_>, &Runs<'_>),
    (seed, plan): (u64, Vec<Deviation>),
    budget: Budget<'_>,
    observer: &dyn Observer,
) -> Option<ShrunkLog> {
    if !scenario.hooks().is_expensive() {
        return shrink_plan(scenario, runs, seed, plan, budget, observer);
    }
    if plan.len() <= FEW {
        runs.keep(Clues::of(runs.world(), seed, &plan).symptom);
        return shrink_plan(scenario, runs, seed, plan, budget, observer);
    }
    let removed = remove_only((scenario, runs), (seed, plan), None, budget, observer)?;
    let (first, rest) = (removed.size, removed.log.deviations.clone());
    let left = Some(budget.less(first.attempts)).filter(|it| it.allows(0));
    let last = left.and_then(|left| shrink_plan(scenario, runs, seed, rest, left, observer));
    let Some(ShrunkLog { log, size }) = last else { return Some(removed) };
    let (attempts, elapsed_s) = (first.attempts + size.attempts, first.elapsed_s + size.elapsed_s);
    Some(ShrunkLog { log, size: ShrunkSize { before: first.before, attempts, elapsed_s, ..size } })
}
