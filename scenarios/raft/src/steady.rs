//! Constant load on a slightly unreliable network. Leaders batch proposals, and followers answer
//! reads.

use std::time::Duration;

use stormglass_raft::{Bug, Options, Role};
use stormglass_simulator::{Faults, Property};

use super::plan::{self, Plan, Replicated};

pub const PLAN: Plan = Plan {
    name: "raft-steady",
    about: "Constant client load while messages are lost, delayed and duplicated.",
    nodes: 5..=5,
    settings: || plan::under(FAULTS),
    configure,
    ask: plan::operations::<7>,
    sometimes,
    bugs: &[
        Bug::SameTimeout,
        Bug::MatchFalls,
        Bug::RefusalUnmatched,
        Bug::LossUndetected,
        Bug::BatchAnsweredAtOnce,
        Bug::RetryAppliedTwice,
        Bug::HigherTermUnanswered,
        Bug::CompactedIsConflict,
        Bug::OldSnapshotRewinds,
        Bug::FollowerServesReads,
        Bug::ReplyMixedUp,
    ],
    ..plan::PLAN
};

const FAULTS: Faults = Faults {
    delay: true,
    drop: true,
    duplicate: true,
    late_timer: true,
    client_link: true,
    slow_link: true,
    ..Faults::NONE
};

fn configure(options: Options, count: u32) -> Options {
    let batch_delay = Duration::from_millis(3);
    // Even a small lag requires a snapshot.
    let snapshot_threshold = 4;
    let options = (plan::PLAN.configure)(options, count);
    Options { batch_delay, snapshot_threshold, follower_reads: true, ..options }
}

fn sometimes() -> Vec<Property<Replicated>> {
    vec![
        Property::sometimes("another node than the first leads", |world, node| {
            node.0 > 0 && world.machine(node).role() == Role::Leader
        }),
        Property::sometimes("a follower installs a snapshot", |world, _| {
            world.ghost().tally().snapshots_installed > 0
        }),
    ]
}
