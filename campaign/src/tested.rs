use std::ops::Deref;

use stormglass_replay::internal::{KeptStart, heading};
use stormglass_replay::{AnyWorld, Log, Simulate};
use stormglass_simulator::internal::cancel;
use stormglass_simulator::internal::strategy::Baseline;
use stormglass_simulator::{Deviation, FatalStep, Outcome, Signature};

use crate::needs::{Need, without_need};
use crate::progress::{of_test, phase};

/// A scenario that is tested, with the names under which a registry has built it. The scenario itself may
/// not know them, and a worker has to build the same one.
#[derive(Clone, Copy)]
pub struct Tested<'s> {
    scenario: &'s dyn Simulate,
    /// Its name in the registry, if it is from one.
    pub(crate) entry: &'s str,
    /// The planted bug with which the registry has built it.
    pub(crate) built_with: Option<&'s str>,
    /// The planted bug.
    pub(crate) planted: Option<&'s str>,
}

impl<'s> Tested<'s> {
    /// A scenario that is from no registry.
    pub fn new(scenario: &'s dyn Simulate) -> Self {
        let planted = scenario.planted();
        Tested { scenario, entry: scenario.name(), built_with: planted, planted }
    }

    /// A scenario from a registry.
    pub(crate) fn from_registry(
        scenario: &'s dyn Simulate,
        entry: &'s str,
        built_with: Option<&'s str>,
    ) -> Self {
        let planted = built_with.or_else(|| scenario.planted());
        Tested { scenario, entry, built_with, planted }
    }

    /// The scenario itself, for as long as it lives.
    pub fn scenario(self) -> &'s dyn Simulate {
        self.scenario
    }

    /// The signature of a failure in the words of its users, without a need that is only suspected so far.
    pub(crate) fn heading(self, signature: &Signature) -> String {
        let signature = match Need::of(signature) {
            Some(Need::Forgotten) => &without_need(signature),
            _ => signature,
        };
        heading(&signature.to_string(), self.hooks().strategy().is_some_and(|it| it.learns))
    }

    /// Sets the [phase] of a test, or of a command whose runs are expensive. Returns false if it is not shown.
    pub(crate) fn begin_phase(self, words: &str) -> bool {
        (of_test::is_listening() || self.hooks().is_expensive()) && phase::begin(words)
    }

    /// The result of its fault-free run, which the first call makes. `None` if it has no such run, if that run is
    /// cancelled, or if the faults go beyond tolerance.
    pub(crate) fn baseline(self, beyond: bool) -> Option<&'s Baseline> {
        let run = || {
            self.begin_phase("makes the run without faults");
            KeptStart::run_baseline(self.scenario);
            self.scenario.hooks().baseline()
        };
        if beyond { None } else { cancel::catch(run)? }
    }

    /// The world for seeds within or beyond tolerance, whose runs continue after these failures.
    pub(crate) fn world_for_seeds(
        self,
        beyond: bool,
        known: &[Signature],
    ) -> Box<dyn AnyWorld + 's> {
        let world = self.scenario.world(beyond);
        world.continue_after(known);
        world
    }

    /// The log of the run that a plan makes.
    pub(crate) fn log_of(
        self,
        world: &dyn AnyWorld,
        seed: u64,
        plan: Vec<Deviation>,
        fatal: Option<&FatalStep>,
    ) -> Option<Log> {
        Some(self.named(world.log_of(seed, plan, fatal)?))
    }

    /// Adds the name of the planted bug to a log.
    pub(crate) fn named(self, log: Log) -> Log {
        Log { planted: self.planted.map(str::to_owned), ..log }
    }

    /// The log of a run that has had this outcome. If another run is cancelled, the log has no story.
    pub(crate) fn log_in_time(
        self,
        world: &dyn AnyWorld,
        (seed, plan, outcome): (u64, Vec<Deviation>, Outcome),
        fatal: Option<&FatalStep>,
    ) -> Option<Log> {
        let whole = cancel::catch(|| self.log_of(world, seed, plan.clone(), fatal));
        whole.unwrap_or_else(|| self.bare_log(world, (seed, plan, outcome)))
    }

    /// The log of such a run without its story.
    pub(crate) fn bare_log(
        self,
        world: &dyn AnyWorld,
        (seed, plan, outcome): (u64, Vec<Deviation>, Outcome),
    ) -> Option<Log> {
        Some(self.named(world.bare_log(seed, plan, outcome)?))
    }
}

impl<'s> Deref for Tested<'s> {
    type Target = dyn Simulate + 's;

    fn deref(&self) -> &Self::Target {
        self.scenario
    }
}
