//! Runs many seeds in one process, which is rewound after each.

use stormglass_simulator::internal::{Link, Snapshots};
use stormglass_simulator::{Outcome, Signature};

use crate::child::wire::{receive, send};
use crate::dynamic::totals::Totals;
use crate::dynamic::world::{AnyWorld, Simulate};

/// Number of processes that may end early before each further one must have made [`PAYING_RUNS`].
const FREE_STARTS: u64 = 3;
/// Number of runs after which such a process has cost less than a new one for each.
const PAYING_RUNS: u64 = 8;

/// That process, as the one that gives the seeds sees it.
pub(super) struct Rewound<'s> {
    scenario: &'s dyn Simulate,
    snapshots: &'s dyn Snapshots,
    beyond: bool,
    link: Option<Box<dyn Link>>,
    starts: u64,
    runs: u64,
}

impl<'s> Rewound<'s> {
    pub(super) fn new(scenario: &'s dyn Simulate, beyond: bool) -> Option<Self> {
        let snapshots = scenario.isolation()?.snapshots().filter(|it| it.rewinds())?;
        Some(Rewound { scenario, snapshots, beyond, link: None, starts: 0, runs: 0 })
    }

    /// Ends the process.
    pub(super) fn clear(&mut self) {
        self.link = None;
    }

    /// Runs a seed. Returns nothing if it needs a process of its own: its run may have ended this one. Only a new
    /// process learns the `known` failures.
    pub(super) fn search(&mut self, seed: u64, known: &[Signature]) -> Option<(Outcome, Totals)> {
        if self.link.is_none() && self.starts < FREE_STARTS + self.runs / PAYING_RUNS {
            self.starts += 1;
            self.link = self.start(known);
        }
        let link = self.link.as_deref_mut()?;
        send(&seed, link);
        let result = receive(link, |_| {}).next();
        match result {
            Some(_) => self.runs += 1,
            None => self.clear(),
        }
        result
    }

    fn start(&self, known: &[Signature]) -> Option<Box<dyn Link>> {
        let mut child = |link: &mut dyn Link| {
            // Never dropped: machines may run long destructors.
            let world: &dyn AnyWorld = Box::leak(self.scenario.world_here(self.beyond));
            world.continue_after(known);
            self.snapshots.repeat(&mut || {
                let Some(seed) = receive(&mut *link, |_| {}).next() else { return false };
                send(&(world.search(seed), world.totals()), link);
                true
            });
        };
        self.snapshots.start(&mut child).ok()
    }
}
