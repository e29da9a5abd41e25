//! Clusters of three to nine nodes under all faults.

use stormglass_raft::Role;
use stormglass_simulator::{Faults, Property};

use super::plan::{self, Plan, Replicated};

pub const PLAN: Plan = Plan {
    name: "raft-sizes",
    about: "Three to nine nodes under all faults, some of which never heal.",
    nodes: 3..=9,
    settings: || plan::under(Faults::ALL),
    ask: plan::operations::<6>,
    sometimes,
    ..plan::PLAN
};

fn sometimes() -> Vec<Property<Replicated>> {
    vec![Property::sometimes("one of nine leads", |world, node| {
        world.count() == 9 && world.machine(node).role() == Role::Leader
    })]
}
