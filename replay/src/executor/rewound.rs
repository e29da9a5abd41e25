//! Makes many runs in one process, which is rewound after each.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use stormglass_simulator::Signature;
use stormglass_simulator::internal::execution::{Observed, RunSpec};
use stormglass_simulator::internal::{Link, Snapshots};

use crate::child::wire::{receive, send};
use crate::dynamic::world::{AnyWorld, Simulate};
use crate::executor::fresh::execute_portably;
use crate::executor::interface::{Executed, Seen, View};
use crate::executor::protocol::Done;

/// Number of processes that may end early before each further one must have made [`PAYING_RUNS`].
const FREE_STARTS: u64 = 3;
/// Number of runs after which such a process has cost less than a new one for each.
const PAYING_RUNS: u64 = 8;

#[derive(Serialize, Deserialize)]
enum Job {
    /// Its answer has only an outcome and the totals, since a small test has thousands of seeds in a second.
    Seed(u64),
    /// The run of a searcher.
    Scheduled(Box<RunSpec>),
}

/// That process, as the one that gives the jobs sees it.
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

    /// Makes the run of a plain seed or of a schedule. Returns nothing for any other run, and for one that needs a process of its
    /// own: it may have ended this one. Only a new process learns the `known` failures.
    pub(super) fn make(
        &mut self,
        spec: &RunSpec,
        view: &View,
        known: &[Signature],
    ) -> Option<Done> {
        match view {
            View::Search if *spec == RunSpec::of_seed(spec.seed) => {
                let (outcome, totals) = self.ask(&Job::Seed(spec.seed), known)?;
                let executed = Executed { observed: Observed::of(outcome), seen: Seen::Nothing };
                Some(Done { executed, totals })
            }
            View::Outcome if *spec == RunSpec::new(spec.seed, spec.plan.clone()) => {
                spec.schedule()?;
                self.ask(&Job::Scheduled(spec.clone().into()), known)
            }
            _ => None,
        }
    }

    fn ask<T: DeserializeOwned>(&mut self, job: &Job, known: &[Signature]) -> Option<T> {
        if self.link.is_none() && self.starts < FREE_STARTS + self.runs / PAYING_RUNS {
            self.starts += 1;
            self.link = self.start(known);
        }
        let link = self.link.as_deref_mut()?;
        send(job, link);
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
                let Some(job) = receive(&mut *link, |_| {}).next() else { return false };
                match job {
                    Job::Seed(seed) => send(&(world.search(seed), world.totals()), link),
                    Job::Scheduled(spec) => send(&execute(world, &spec), link),
                }
                true
            });
        };
        self.snapshots.start(&mut child).ok()
    }
}

fn execute(world: &dyn AnyWorld, spec: &RunSpec) -> Done {
    let spec = spec.with_list(|json| world.numbered(json));
    let executed = execute_portably(world, &spec.borrowed(), &View::Outcome);
    Done { executed, totals: world.totals() }
}
