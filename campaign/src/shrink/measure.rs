//! Compares the shrunk run of a failing seed with the smallest that exists.

use cpu_time::ThreadTime;
use serde::Serialize;
use stormglass_replay::{AnyWorld, most_events};
use stormglass_shrinker::{Budget, is_one_minimal};

use super::candidates::Failing;
use super::item::DeviationItem;
use super::passes::shrink_plan;
use super::proof::{Proof, Proving, prove_plan};
use super::runs::Runs;
use super::shrunk::{ShrunkLog, ShrunkSize, Size};
use crate::tested::Tested;

/// The shrunk run of a failing seed, compared with the smallest that exists.
#[derive(Clone, Debug, Serialize)]
pub struct Measured {
    /// The seed.
    pub seed: u64,
    /// The size before and after shrinking.
    pub shrunk: ShrunkSize,
    /// Processor time of shrinking, which uses one thread. Other work of the computer does not count.
    pub processor_s: f64,
    /// Nothing can be left out or made simpler. Checked one by one, by other code than the shrinker's.
    pub one_minimal: bool,
    /// The proof about smaller lists.
    pub proof: Proof,
    /// The size of the smallest known list.
    pub best: Size,
}

impl Measured {
    /// The smallest number of deviations with which the seed fails, if that is proven.
    pub fn fewest(&self) -> Option<usize> {
        (self.proof.none_below == self.best.deviations).then_some(self.best.deviations)
    }

    /// The number of deviations that are left, divided by the smallest one; 1 if that is zero.
    pub fn ratio(&self) -> Option<f64> {
        Some(match self.fewest()? {
            0 => 1.0,
            fewest => self.shrunk.after.deviations as f64 / fewest as f64,
        })
    }
}

/// Shrinks a seed and tries all smaller lists. Returns nothing if the seed does not violate this property.
pub(crate) fn measure(
    scenario: Tested<'_>,
    seed: u64,
    property: &str,
    budget: Budget<'_>,
    proving: Proving<'_>,
) -> Option<Measured> {
    let world = &*scenario.scenario().world(false);
    let recorded = world.record(seed, None);
    recorded.outcome.failure.filter(|failure| failure.property == property)?;
    let begun = ThreadTime::now();
    let shrunk =
        shrink_plan(scenario, &Runs::unlimited(world), seed, recorded.deviations, budget, &())?;
    let processor_s = begun.elapsed().as_secs_f64();
    let one_minimal = is_minimal(world, &shrunk);
    let (proof, smaller) = prove_plan(scenario, world, &shrunk, budget, proving);
    let best = smaller.map_or(shrunk.size.after, |smaller| smaller.size.after);
    Some(Measured { seed, shrunk: shrunk.size, processor_s, one_minimal, proof, best })
}

fn is_minimal(world: &dyn AnyWorld, ShrunkLog { log, size }: &ShrunkLog) -> bool {
    let (seed, signature) = (log.seed, log.signature());
    let runs = Runs::unlimited(world);
    let failing = Failing::new(&runs, (seed, &log.deviations), &signature, &());
    let items = log.deviations.iter().cloned().map(|deviation| DeviationItem { deviation, world });
    let most_events = most_events(size.before.events);
    is_one_minimal(&Vec::from_iter(items), |items: &[DeviationItem<'_>]| {
        let list: Vec<_> = items.iter().map(|item| item.deviation.clone()).collect();
        failing.verdict(&list, most_events, &mut std::iter::empty())
    })
}
