//! The membership changes under all faults, one node at a time and by joint consensus. Two
//! operators do not coordinate.

use stormglass_machine::{NodeId, Rng};
use stormglass_raft::{Bug, Options};
use stormglass_simulator::{Asked, Faults, Property};

use super::host::RaftRequest;
use super::plan::{self, Plan, Replicated};
use super::workload::Workload;

pub const PLAN: Plan = Plan {
    name: "raft-membership",
    about: "Membership changes under all faults; they complete, and never cause a split brain.",
    nodes: 3..=6,
    settings: || plan::under(Faults::ALL),
    configure,
    ask,
    sometimes,
    bugs: &[
        Bug::LearnerConfirms,
        Bug::TwoChangesAtOnce,
        Bug::ConfigurationWhenCommitted,
        Bug::RemovedLeaderCounts,
        Bug::OneMajorityInJoint,
        Bug::NoRollback,
        Bug::ConfigurationForgotten,
        Bug::LearnerNeverVotes,
        Bug::RemovedLeaderStays,
        Bug::QuorumNotRecounted,
    ],
    ..plan::PLAN
};

/// Only the first three nodes are initial voters.
fn configure(options: Options, count: u32) -> Options {
    let initial_voters = (0..3).map(NodeId).collect();
    Options { initial_voters, ..(plan::PLAN.configure)(options, count) }
}

fn ask(count: u32, dice: &mut Rng, asked: &mut Vec<Asked<RaftRequest>>) {
    let mut workload = Workload::new(count, dice, asked, plan::REQUESTS_END);
    workload.operations(5);
    workload.to = plan::FAULT_PHASE;
    workload.changes(12);
}

fn sometimes() -> Vec<Property<Replicated>> {
    vec![
        Property::sometimes("a configuration is joint", |world, _| world.ghost().tally().joint > 0),
        Property::sometimes("another node than the first three votes", |world, node| {
            node.0 > 2 && world.machine(node).configuration().is_voter(node)
        }),
        Property::sometimes("a single voter is left", |world, node| {
            let configuration = world.machine(node).configuration();
            configuration.voters() == [node] && !configuration.is_joint()
        }),
        Property::sometimes("there is a learner", |world, node| {
            !world.machine(node).configuration().learners().is_empty()
        }),
    ]
}
