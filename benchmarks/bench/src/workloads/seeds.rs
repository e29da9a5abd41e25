use std::ops::Range;

use stormglass_machine::Time;
use stormglass_simulator::{Scenario, World};

use super::unchecked::Unchecked;
use super::{Work, Workload};

/// Seeds of a scenario in one world.
pub struct Seeds<S: Scenario + 'static> {
    world: World<'static, S>,
    operations: Operations<S>,
}

/// Counts the completed operations of clients after a run.
type Operations<S> = fn(&World<'static, S>) -> u64;

impl<S: Scenario + 'static> Seeds<S> {
    /// A scenario whose operations are not counted.
    pub fn of(scenario: S) -> Box<dyn Workload> {
        Seeds::with_operations(scenario, |_| 0)
    }

    /// The same without its checks.
    pub fn unchecked(scenario: S) -> Box<dyn Workload> {
        Seeds::of(Unchecked::new(scenario))
    }

    /// Creates the world. The scenario is leaked, since it is needed until the program ends.
    pub fn with_operations(scenario: S, operations: Operations<S>) -> Box<dyn Workload> {
        Box::new(Seeds { world: World::new(Box::leak(Box::new(scenario))), operations })
    }
}

impl<S: Scenario> Workload for Seeds<S> {
    fn run(&mut self, seeds: Range<u64>) -> Work {
        let mut work = Work::default();
        for seed in seeds {
            let outcome = self.world.search(seed);
            // A failing run ends early, and would make the figures too small.
            if let Some(failure) = outcome.failure {
                let name = self.world.scenario().name();
                panic!("{name} fails with seed {seed}: {}", failure.signature());
            }
            let simulated = outcome.time.since(Time::ZERO);
            let operations = (self.operations)(&self.world);
            work += Work { events: outcome.events, simulated, operations };
        }
        work
    }
}
