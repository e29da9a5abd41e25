//! Long cuts between two nodes, in one direction or both. A leader that sends but does not receive
//! gets a new request at every tick, and never answers.

use std::time::Duration;

use stormglass_machine::{NodeId, Rng};
use stormglass_replica::{Bug, Config, Request, Role, Storage};
use stormglass_simulator::{Asked, Faults, Property, Settings};

use super::asks::Asker;
use super::plan::{self, Plan, Replication};
use super::properties::name;

/// Longer than the 26 s after which the registry has 256 unanswered requests, at one for each tick.
const STORM: Duration = Duration::from_secs(80);

/// The plan.
pub const PLAN: Plan = Plan {
    names: ["replica-deaf-leader", "replica-deaf-leader-faithful"],
    about: [
        "Long one-way and two-way partitions between two hardened nodes.",
        "Long partitions between two nodes, without hardening; known defects are counted.",
    ],
    nodes: 2..=2,
    settings,
    configure,
    tuning: None,
    ask,
    sometimes,
    bugs: &[(Bug::RegistryUnbounded, name::BOUND)],
};

fn settings() -> Settings {
    let faults = Faults { cut: true, clock_offset: Duration::from_secs(1), ..Faults::NONE };
    plan::settings(STORM, Duration::from_secs(4), faults)
}

fn configure(config: Config, _: u32) -> Config {
    Config { storage: Storage::Heap, ..config }
}

fn ask(count: u32, dice: &mut Rng, asked: &mut Vec<Asked<Request>>) {
    let mut asker = Asker::new(count, dice, asked, STORM);
    asker.appends(5, 16);
    asker.operator();
}

fn sometimes() -> Vec<Property<Replication>> {
    vec![
        Property::sometimes("more than a hundred requests are unanswered", |world, node| {
            world.machine(node).outstanding().tokens().len() > 100
        }),
        Property::sometimes("both nodes lead", |world, _| {
            world.live().filter(|(_, machine)| machine.role() == Role::Leader).count() == 2
        }),
        Property::sometimes("the second node leads alone", |world, node| {
            let machine = world.machine(node);
            node == NodeId(1)
                && machine.role() == Role::Leader
                && world.ghost().leaderships.count() == 1
        }),
    ]
}
