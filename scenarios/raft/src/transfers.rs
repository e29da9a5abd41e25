//! Frequent leadership transfers to random nodes, under load and network faults.

use stormglass_machine::Rng;
use stormglass_raft::Bug;
use stormglass_simulator::{Asked, Faults, Property};

use super::host::RaftRequest;
use super::plan::{self, Plan, Replicated};
use super::workload::Workload;

pub const PLAN: Plan = Plan {
    name: "raft-transfers",
    about: "Frequent leadership transfers; each succeeds or times out, and commits continue.",
    nodes: 3..=5,
    settings: || plan::under(FAULTS),
    ask,
    sometimes,
    bugs: &[Bug::VotesInsideLease, Bug::TransferToLagging, Bug::TransferNeverEnds],
    ..plan::PLAN
};

const FAULTS: Faults = Faults {
    delay: true,
    drop: true,
    duplicate: true,
    cut: true,
    crash: true,
    pause: true,
    late_timer: true,
    client_link: true,
    core: true,
    gray_failure: true,
    ..Faults::NONE
};

fn ask(count: u32, dice: &mut Rng, asked: &mut Vec<Asked<RaftRequest>>) {
    let mut workload = Workload::new(count, dice, asked, plan::REQUESTS_END);
    workload.operations(6);
    workload.transfers(24);
}

fn sometimes() -> Vec<Property<Replicated>> {
    vec![
        Property::sometimes("a leader asks another to stand", |world, _| {
            world.ghost().tally().transfers > 0
        }),
        Property::sometimes("the target of a transfer is elected", |world, _| {
            world.ghost().tally().takeovers > 0
        }),
        Property::sometimes("a leader waits for another to take over", |world, node| {
            world.machine(node).leadership().transfer_target().is_some()
        }),
    ]
}
