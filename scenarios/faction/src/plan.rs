//! A scenario of the faction machine: a plan, and an optional planted bug.

use std::ops::RangeInclusive;

use stormglass_faction::{Bug, FactionNode, NodeConfig, Planted, Request};
use stormglass_machine::{NodeId, Rng};
use stormglass_simulator::{
    Asked, Cluster, Event, Facts, Faults, Knob, Knobs, MachineInfo, Property, Scenario, Settings,
    World,
};

use super::ghost::Ghost;
use super::oracle::{self, cells};
use super::{Bootstrap, Churn, Deadline, Options, bootstrap, churn, deadline, options, setup};

/// The definition of a scenario of the type `S`.
pub(crate) struct Plan<S: Scenario> {
    pub name: &'static str,
    /// One sentence about the scenario.
    pub about: &'static str,
    /// Possible numbers of nodes.
    pub nodes: RangeInclusive<u32>,
    pub faults: Faults,
    /// The configuration of a node, given the number of nodes.
    pub config: fn(NodeId, u32) -> NodeConfig,
    /// Draws the requests of operators.
    pub ask: fn(u32, &mut Rng, &mut Vec<Asked<Request>>),
    /// The properties besides the safety properties of all scenarios.
    pub properties: fn() -> Vec<Property<S>>,
    /// True if knobs vary every option, and each message and timer is checked.
    pub varies_options: bool,
    /// States and commands of the transition table that cannot occur.
    pub unreachable: &'static [&'static str],
    /// The bugs to be found in this scenario, each with the property that must find it.
    pub bugs: &'static [(Bug, &'static str)],
}

static PLANS: [Plan<Faction>; 4] =
    [bootstrap::plan(), churn::plan(), deadline::plan(), options::plan()];

/// Any scenario of this crate. A program that runs several of them as this one type compiles the
/// event loop only once.
#[derive(Clone, Copy)]
pub struct Faction {
    plan: &'static Plan<Faction>,
    planted: Option<Bug>,
}

impl Faction {
    /// All scenarios, without planted bugs.
    pub fn all() -> impl Iterator<Item = Faction> {
        PLANS.iter().map(|plan| Faction { plan, planted: None })
    }

    /// The scenario with this name, without a planted bug.
    pub fn named(name: &str) -> Option<Faction> {
        Faction::all().find(|faction| faction.plan.name == name)
    }

    /// Plants a bug, or none.
    #[must_use]
    pub fn with_bug(self, planted: Option<Bug>) -> Self {
        Faction { planted, ..self }
    }

    pub(crate) fn plan(&self) -> &'static Plan<Self> {
        self.plan
    }
}

/// Implements `Scenario` for a type with the field `planted`. Its plan is the result of a function,
/// or else of its own method `plan`.
macro_rules! scenario {
    ($scenario:ty, $plan:path) => {
        impl $scenario {
            fn plan(&self) -> &'static Plan<Self> {
                static PLAN: Plan<$scenario> = $plan();
                &PLAN
            }
        }

        scenario!($scenario);
    };
    ($scenario:ty) => {
        impl Scenario for $scenario {
            type Machine = FactionNode;
            type Ghost = Ghost;

            fn name(&self) -> &str {
                self.plan().name
            }

            fn nodes(&self) -> RangeInclusive<u32> {
                self.plan().nodes.clone()
            }

            fn machine(&self, node: NodeId, count: u32) -> FactionNode {
                new_node((self.plan().config)(node, count), self.planted)
            }

            fn knobs(&self) -> Vec<Knob> {
                if self.plan().varies_options { options::knobs() } else { Vec::new() }
            }

            fn tuned_machine(&self, node: NodeId, count: u32, knobs: &Knobs) -> FactionNode {
                match self.plan().varies_options {
                    true => new_node(options::tuned(node, count, knobs), self.planted),
                    false => self.machine(node, count),
                }
            }

            fn settings(&self) -> Settings {
                setup::settings(self.plan().faults.clone())
            }

            fn requests(&self, count: u32, rng: &mut Rng, asked: &mut Vec<Asked<Request>>) {
                (self.plan().ask)(count, rng, asked);
            }

            fn machine_info(&self) -> MachineInfo<Self> {
                setup::machine_info()
            }

            fn observe(
                &self,
                ghost: &mut Ghost,
                cluster: &Cluster<FactionNode>,
                event: Event<'_, FactionNode>,
            ) {
                ghost.observe(cluster, event);
                if let Event::Stepped { node, effects } = event
                    && self.plan().varies_options
                {
                    ghost.check_effects(cluster, node, effects);
                }
            }

            fn properties(&self) -> Vec<Property<Self>> {
                oracle::safety().into_iter().chain((self.plan().properties)()).collect()
            }

            fn facts(&self, world: &World<'_, Self>, facts: &mut Facts) {
                setup::facts(world, facts);
            }

            fn expected_facts(&self) -> Vec<String> {
                cells::expected(self.plan().unreachable)
            }

            fn planted(&self) -> Option<&str> {
                self.planted.map(Bug::name)
            }
        }
    };
}

scenario!(Faction);
scenario!(Bootstrap, bootstrap::plan);
scenario!(Churn, churn::plan);
scenario!(Deadline, deadline::plan);
scenario!(Options, options::plan);

fn new_node(config: NodeConfig, planted: Option<Bug>) -> FactionNode {
    FactionNode::with_planted(config, planted.map_or(Planted::default(), Planted::new))
}
