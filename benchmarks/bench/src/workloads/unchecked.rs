use std::ops::RangeInclusive;

use stormglass_machine::{Machine, NodeId, Rng};
use stormglass_simulator::{Asked, Faults, Property, Scenario, Settings};

/// A scenario without its checks: the same machines in the same world, but no properties, ghost
/// state or counters.
pub struct Unchecked<S: Scenario> {
    scenario: S,
    settings: Settings,
}

impl<S: Scenario> Unchecked<S> {
    /// The scenario with its own faults.
    pub fn new(scenario: S) -> Self {
        let settings = scenario.settings();
        Unchecked { scenario, settings }
    }

    /// Replaces the faults.
    pub fn faults(self, faults: Faults) -> Self {
        let settings = Settings { faults, ..self.settings };
        Unchecked { settings, ..self }
    }
}

type Request<S> = <<S as Scenario>::Machine as Machine>::Request;

impl<S: Scenario> Scenario for Unchecked<S> {
    type Machine = S::Machine;
    type Ghost = ();

    fn name(&self) -> &str {
        self.scenario.name()
    }

    fn nodes(&self) -> RangeInclusive<u32> {
        self.scenario.nodes()
    }

    fn machine(&self, node: NodeId, count: u32) -> S::Machine {
        self.scenario.machine(node, count)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        Vec::new()
    }

    fn settings(&self) -> Settings {
        self.settings.clone()
    }

    fn requests(&self, count: u32, dice: &mut Rng, asked: &mut Vec<Asked<Request<S>>>) {
        self.scenario.requests(count, dice, asked);
    }
}
