//! Stress tests: runs that crowd a store with random requests, operators and faults.
//!
//! The restarts and the final checks of a store cost more than a swept fault, and a seed spreads its requests and operators so
//! widely that few of them meet. A stress test gathers them in a few short [scenes], and slows the threads down so that
//! faults land inside the work. One such run tries dozens of overlaps, in states that no single request prepares.
//! Some tests are [dense] instead, and much longer.

mod dense;
mod scenes;
mod store;
#[cfg(test)]
mod tests;

use stormglass_simulator::internal::execution::{Observed, Plan, RunSpec};

use self::store::Store;
use super::roles::first_run;
use super::waves::Targets;
use crate::{Coverage, Proposal, Searcher, System};

/// The seed of the first test. Successive seeds share their start, and each start has its own settings.
const FIRST_SEED: u64 = 480_000_000;
/// The results of a search stay in its ledger, so it must end.
const MOST_TESTS: u64 = 10_000;
/// Campaigns whose first seeds differ by less than this have different tests. It keeps the seeds of the tests from overflowing.
const CAMPAIGNS: u64 = 1 << 32;
/// The distance of the first tests of two campaigns. It exceeds their number, and divides by the usual numbers of seeds per start.
const DISTANCE: u64 = 10_080;
/// One in so many tests is dense. A dense test costs as much as two or three others.
const DENSE: u64 = 5;
/// The seeds of the dense tests follow those of all other tests of a campaign.
const FIRST_DENSE: u64 = DISTANCE / DENSE * (DENSE - 1);
/// Number of the tests of a wave.
const WAVE: u64 = 64;
/// A campaign makes one test of scenes for so many runs of the sweep. The dense tests come in addition.
const SWEPT_RUNS: u64 = 20;

struct Stress {
    system: System,
    has_begun: bool,
    store: Option<Store>,
    /// Number of the tests that are proposed, and of those that have a result.
    proposed: u64,
    made: u64,
}

pub(crate) fn searcher(system: &System) -> Option<Box<dyn Searcher>> {
    (system.has_open_sweep() && system.types() > 0).then_some(())?;
    let (has_begun, store, proposed, made) = Default::default();
    Some(Box::new(Stress { system: system.clone(), has_begun, store, proposed, made }))
}

impl Searcher for Stress {
    fn propose(&mut self) -> Vec<Proposal> {
        if !std::mem::replace(&mut self.has_begun, true) {
            return vec![Proposal::sample(first_run(&self.system), None)];
        }
        let Some(store) = &self.store else { return Vec::new() };
        let (first, end) = (self.proposed, MOST_TESTS.min(self.proposed + WAVE));
        self.proposed = end;
        let target = Targets::default().add("requests, operators and faults meet at random");
        let test = |nth: u64| {
            let (earlier_dense, is_dense) = (nth / DENSE, nth % DENSE == DENSE - 1);
            let number = if is_dense { FIRST_DENSE + earlier_dense } else { nth - earlier_dense };
            let seed = FIRST_SEED + self.system.first_seed % CAMPAIGNS * DISTANCE + number;
            let schedule = match is_dense {
                true => dense::draw(&self.system, store, (earlier_dense, seed)),
                false => scenes::draw(&self.system, store, seed),
            };
            RunSpec::new(seed, Plan::Scheduled(schedule))
        };
        (first..end).map(|nth| Proposal::sample(test(nth), target.clone())).collect()
    }

    fn observe(&mut self, _position: usize, observed: &mut Observed, has_failed: bool) {
        match self.store {
            Some(_) => self.made += 1,
            None => self.store = Store::of(&self.system, observed).filter(|_| !has_failed),
        }
    }

    fn coverage(&self) -> Coverage {
        Coverage { stress_tests: self.made, ..Coverage::default() }
    }

    fn share(&self) -> u64 {
        800
    }

    fn most_runs(&self, of_sweep: u64) -> u64 {
        of_sweep / SWEPT_RUNS * DENSE / (DENSE - 1)
    }
}
