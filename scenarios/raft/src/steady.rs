//! Constant load on a slightly unreliable network. Leaders batch proposals, and followers answer
//! reads.

use std::time::Duration;

use stormglass_machine::Dice;
use stormglass_raft::{Bug, Options, Role};
use stormglass_simulator::{Asked, Faults, Property, Settings};

use super::host::RaftRequest;
use super::plan::{self, Plan, Replicated};
use super::workload::Workload;

pub const PLAN: Plan = Plan {
    name: "raft-steady",
    about: "Constant client load while messages are lost, delayed and duplicated.",
    nodes: 5..=5,
    settings,
    configure,
    ask,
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

fn settings() -> Settings {
    let faults = Faults {
        delay: true,
        drop: true,
        duplicate: true,
        late_timer: true,
        client_link: true,
        slow_link: true,
        ..Faults::NONE
    };
    Settings { faults, ..plan::settings() }
}

fn configure(options: Options, count: u32) -> Options {
    let batch_delay = Duration::from_millis(3);
    // Even a small lag requires a snapshot.
    let snapshot_threshold = 4;
    let options = (plan::PLAN.configure)(options, count);
    Options { batch_delay, snapshot_threshold, follower_reads: true, ..options }
}

fn ask(count: u32, dice: &mut Dice, asked: &mut Vec<Asked<RaftRequest>>) {
    Workload::new(count, dice, asked, plan::REQUESTS_END).operations(7);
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
