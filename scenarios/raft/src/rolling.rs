//! Rolling restarts: an operator repeatedly restarts one node after the other under load.

use std::time::Duration;

use stormglass_machine::{NodeId, Rng};
use stormglass_simulator::{Crash, Faults, Property, Settings};

use super::plan::{self, Plan, Replicated};

pub const PLAN: Plan = Plan {
    name: "raft-rolling-restart",
    about: "Repeated rolling restarts under load; commits continue.",
    nodes: 3..=5,
    settings,
    ask: plan::operations::<7>,
    restarts,
    sometimes,
    ..plan::PLAN
};

fn settings() -> Settings {
    let faults = Faults {
        delay: true,
        drop: true,
        late_timer: true,
        slow_flush: true,
        client_link: true,
        ..Faults::NONE
    };
    Settings { faults, flush: Duration::from_millis(1), ..plan::settings() }
}

/// Restarts one node after the other, with a pause after each.
fn restarts(count: u32, dice: &mut Rng) -> Vec<Crash> {
    let down = Duration::from_millis(dice.below(400));
    let pause = Duration::from_millis(1 + dice.below(600));
    let first = dice.below(count.into()) as u32;
    let mut at = Duration::from_millis(500 + dice.below(500));
    let mut restarts = Vec::new();
    for nth in 0.. {
        if at >= plan::FAULT_PHASE {
            break;
        }
        let nodes = vec![NodeId((first + nth) % count)];
        restarts.push(Crash { nodes, at, after_effects: None, down, lose: 0 });
        at += down + pause;
    }
    restarts
}

fn sometimes() -> Vec<Property<Replicated>> {
    vec![
        Property::sometimes("every node has been restarted", |world, _| {
            world.ids().all(|node| world.crashes(node) > 0)
        }),
        Property::sometimes("every node has been restarted, and all answer at once", |world, _| {
            world.ids().all(|node| world.crashes(node) > 0)
                && world.live().count() == world.count() as usize
                && world.ghost().tally().reads > 0
        }),
    ]
}
