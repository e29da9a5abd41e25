//! Stress tests: runs that crowd a store with random requests, operators and faults.
//!
//! The restarts and the final checks of a store cost more than a swept fault, and a seed spreads its requests and operators so
//! widely that few of them meet. A stress test gathers them. Each kind of test is a searcher of its own, so its share of a campaign
//! does not depend on the cost of its runs.
//!
//! | module | job |
//! |---|---|
//! | `scenes` | short bursts in slow motion, so that faults land inside the work |
//! | `outages` | members that are away for longer than the timeouts of their cluster |
//! | `load` | thousands of requests beside repeated operators |
//! | `draft` | the parts of schedules that these kinds share |
//! | `store` | the facts that a run without faults shows |

mod draft;
mod load;
mod outages;
mod scenes;
mod store;
#[cfg(test)]
mod tests;

use stormglass_simulator::internal::execution::{Observed, Plan, RunSpec, Schedule};

use self::store::Store;
use super::roles::first_run;
use super::samples::{Samples, size_of_wave};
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

/// A kind of stress test.
struct Kind {
    /// Draws the schedule of the test with a number and a seed.
    draw: fn(&System, &Store, u64, u64) -> Schedule,
    /// It needs servers that talk with each other.
    needs_cluster: bool,
    /// See [`Searcher::share`].
    share: u64,
    /// A campaign makes one test for so many runs of the sweep.
    swept_runs: u64,
}

/// Most known bugs of stores need this kind.
const SCENES: Kind = Kind { draw: scenes::draw, needs_cluster: false, share: 800, swept_runs: 20 };
const OUTAGES: Kind = Kind { draw: outages::draw, needs_cluster: true, share: 300, swept_runs: 60 };
const LOAD: Kind = Kind { draw: load::draw, needs_cluster: false, share: 100, swept_runs: 100 };

struct Stress {
    system: System,
    kind: Kind,
    has_begun: bool,
    store: Option<Store>,
    samples: Samples,
    /// Number of the tests that are proposed, and of those that have a result.
    proposed: u64,
    made: u64,
}

pub(crate) fn of_scenes(system: &System) -> Option<Box<dyn Searcher>> {
    searcher(system, SCENES)
}

pub(crate) fn of_outages(system: &System) -> Option<Box<dyn Searcher>> {
    searcher(system, OUTAGES)
}

pub(crate) fn of_load(system: &System) -> Option<Box<dyn Searcher>> {
    searcher(system, LOAD)
}

fn searcher(system: &System, kind: Kind) -> Option<Box<dyn Searcher>> {
    (system.has_open_sweep() && system.types() > 0).then_some(())?;
    let (has_begun, store, samples, proposed, made) = Default::default();
    Some(Box::new(Stress {
        system: system.clone(),
        kind,
        has_begun,
        store,
        samples,
        proposed,
        made,
    }))
}

impl Searcher for Stress {
    fn propose(&mut self) -> Vec<Proposal> {
        if !std::mem::replace(&mut self.has_begun, true) {
            return vec![Proposal::sample(first_run(&self.system), None)];
        }
        let Some(store) = &self.store else { return Vec::new() };
        let (first, end) =
            (self.proposed, MOST_TESTS.min(self.proposed + size_of_wave(self.proposed)));
        self.proposed = end;
        let test = |nth| {
            let seed = FIRST_SEED + self.system.first_seed % CAMPAIGNS * DISTANCE + nth;
            RunSpec::new(seed, Plan::Scheduled((self.kind.draw)(&self.system, store, nth, seed)))
        };
        let tests = Vec::from_iter((first..end).map(test));
        let target = Targets::default().add("requests, operators and faults meet at random");
        self.samples.begin_wave(tests, target)
    }

    fn observe(&mut self, position: usize, observed: &mut Observed, has_failed: bool) {
        if self.store.is_some() {
            self.made += 1;
            return self.samples.observe(&self.system, position, &observed.outcome);
        }
        let fits = |it: &Store| !self.kind.needs_cluster || !it.roles.members.is_empty();
        self.store = Store::of(&self.system, observed).filter(|it| !has_failed && fits(it));
    }

    fn coverage(&self) -> Coverage {
        Coverage { stress_tests: self.made, ..Coverage::default() }
    }

    fn share(&self) -> u64 {
        self.kind.share
    }

    fn most_runs(&self, of_sweep: u64) -> u64 {
        of_sweep / self.kind.swept_runs
    }
}
