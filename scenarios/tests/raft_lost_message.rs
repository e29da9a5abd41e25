//! The loss of any single message violates nothing and prevents no progress. This is no random
//! search: the test drops every message of a fault-free run in turn.

use stormglass_machine::NodeId;
use stormglass_raft::Bug;
use stormglass_scenarios::raft::{PLANS, Plan, Replicated};
use stormglass_simulator::{Deviation, Failure, Fate, MessageFault, Scenario, World};

const KINDS: [&str; 12] = [
    "PreVoteRequest",
    "PreVoteResponse",
    "RequestVote",
    "RequestVoteResponse",
    "Heartbeat",
    "AppendEntries",
    "AppendEntriesResponse",
    "InstallSnapshot",
    "InstallSnapshotResponse",
    "TimeoutNow",
    "ReadIndexRequest",
    "ReadIndexResponse",
];
/// Number of seeds from which the one with the most requests is selected.
const SEEDS: u64 = 20;

type Requested =
    Deviation<<<Replicated as Scenario>::Machine as stormglass_machine::Machine>::Request>;

/// The seed and its requests, with the size of the cluster.
fn requests(world: &mut World<'_, Replicated>) -> (u64, Vec<Requested>) {
    let of = |seed| {
        let mut requests = world.record(seed).deviations;
        requests.retain(|one| matches!(one, Deviation::Nodes { .. } | Deviation::Request { .. }));
        (seed, requests)
    };
    (0..SEEDS).map(of).max_by_key(|(_, requests)| requests.len()).expect("there are seeds")
}

/// Drops one message after the other. Returns their number, and the first one whose loss causes a
/// failure.
fn lose_each(scenario: &Replicated) -> (usize, Option<(MessageFault, Failure)>) {
    let mut world = World::new(scenario);
    let (seed, mut requests) = requests(&mut world);
    let none_lost = world.replay(seed, &requests, u64::MAX).outcome;
    assert_eq!(none_lost.failure, None, "{} without faults", scenario.name());
    let count = Deviation::cluster_size(&requests).unwrap_or(*scenario.nodes().start());
    let mut lost = 0;
    for from in (0..count).map(NodeId) {
        for to in (0..count).map(NodeId) {
            for kind in KINDS.map(str::to_owned) {
                for nth in 0.. {
                    let (kind, fate) = (kind.clone(), Fate::Dropped);
                    let message = MessageFault { from, to, kind, nth, fate };
                    requests.push(Deviation::Message(message.clone()));
                    let replayed = world.replay(seed, &requests, u64::MAX);
                    requests.pop();
                    if let Some(failure) = replayed.outcome.failure {
                        return (lost, Some((message, failure)));
                    }
                    if replayed.matched.last() != Some(&true) {
                        break;
                    }
                    lost += 1;
                }
            }
        }
    }
    (lost, None)
}

#[test]
#[ignore = "slow"]
fn the_loss_of_any_single_message_is_harmless() {
    for name in ["raft-partitions", "raft-snapshots", "raft-membership", "raft-transfers"] {
        let (lost, failed) = lose_each(&Replicated::new(plan(name)));
        assert!(failed.is_none(), "{name}: {failed:?}");
        assert!(lost > 300, "{name} has only {lost} messages");
    }
}

fn plan(name: &str) -> &'static Plan {
    PLANS.into_iter().find(|plan| plan.name == name).expect("a plan of this name")
}

/// Checks that the bug is detected only if a message is lost.
fn is_detected_by_a_loss(bug: Bug, name: &str) {
    let (lost, failed) = lose_each(&Replicated::new(plan(name)).with_bug(Some(bug)));
    let (_, failure) = failed.unwrap_or_else(|| panic!("{lost} losses, and nothing comes of them"));
    assert_eq!(failure.property, bug.expected());
}

#[test]
fn a_chunk_that_is_not_repeated_is_detected() {
    is_detected_by_a_loss(Bug::ChunkNotRepeated, "raft-membership");
}

#[test]
fn a_transfer_that_never_ends_is_detected() {
    is_detected_by_a_loss(Bug::TransferNeverEnds, "raft-transfers");
}
