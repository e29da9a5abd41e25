//! Snapshots: creation, restart and transfer.

use stormglass_machine::NodeId;
use stormglass_raft::{CorruptSnapshot, LogIndex, Options, Request, StateMachine as _};
use stormglass_scenarios::raft::{Command, Plan, Store};

use super::group::{Group, PLAN, patient, snapshot_index};

/// A snapshot every five entries, and chunks of 32 bytes.
static SMALL: Plan = Plan {
    configure: |options, _| Options {
        snapshot_threshold: 5,
        snapshot_chunk_bytes: 32,
        ..patient(options)
    },
    ..PLAN
};

/// A group of three with its leader, and a stopped node that needs a snapshot.
fn one_behind() -> (Group, NodeId, NodeId) {
    let (mut group, leader) = Group::with_leader(&SMALL, 3);
    let behind = group.other_than(&[leader]);
    group.crash(behind);
    group.append_all(leader, 1..=12);
    (group, leader, behind)
}

#[test]
fn snapshot_creation() {
    let (mut group, leader) = Group::with_leader(&SMALL, 3);
    assert!(group.live().all(|(_, raft)| raft.snapshot().is_none()), "nothing to save yet");

    // The no-op of the term and four values are five entries.
    group.append_all(leader, 1..=4);
    group.run_until(|world| world.live().all(|(_, raft)| snapshot_index(raft) == 5));

    // Each node has created its own snapshot, and all are equal.
    assert_eq!(group.ghost().tally().snapshots_installed, 0);
    let first = group.machine(leader).snapshot().expect("it was there a moment ago").clone();
    assert_eq!(first.metadata.last_included_term, group.machine(leader).current_term());
    assert_eq!(*first.metadata.configuration, *group.configuration(leader));
    assert!(group.live().all(|(_, raft)| raft.snapshot() == Some(&first)));
    group.finish();
}

#[test]
fn snapshot_restore() {
    let (mut group, leader) = Group::with_leader(&SMALL, 3);
    let follower = group.other_than(&[leader]);
    group.append_all(leader, 1..=6);
    group.until_level(leader, &[follower]);

    // A restarted node has the content of its snapshot at once, and learns of later commits from
    // the leader.
    group.crash(follower);
    group.restart(follower);
    assert_eq!(group.machine(follower).last_applied(), 5);
    assert_eq!(group.list(follower), [1, 2, 3, 4]);
    group.until_level(leader, &[follower]);
    assert_eq!(group.list(follower), [1, 2, 3, 4, 5, 6]);
    group.finish();
}

#[test]
fn install_snapshot_rpc() {
    let (mut group, leader, behind) = one_behind();
    let base = group.machine(leader).log().base();
    assert!(base >= 10, "what it needs is compacted away");

    group.restart(behind);
    assert_eq!(group.snapshot_of(behind), 0);
    group.run_until(|world| world.machine(behind).log().base() >= base);
    assert_eq!(group.ghost().tally().snapshots_installed, 1);
    assert_eq!(group.machine(behind).snapshot(), group.machine(leader).snapshot());
    group.until_level(leader, &[behind]);
    assert_eq!(group.list(behind), group.list(leader));
    group.finish();
}

#[test]
fn log_compaction() {
    let (mut group, leader) = Group::with_leader(&SMALL, 3);
    let idle = group.other_than(&[leader]);

    // The log stays short, although one node is down for half of the time.
    for value in 1..=40 {
        if value == 20 {
            group.crash(idle);
        }
        group.append_all(leader, [value]);
        for (node, raft) in group.live() {
            let length = raft.log().entries().len();
            assert!(length <= 5 + 1, "node {node} has {length} entries in its log");
        }
    }
    assert!(group.machine(leader).log().base() >= 40 - 5);
    let records: Vec<usize> = group.live().map(|(node, _)| group.records(node).len()).collect();
    assert!(records.iter().all(|records| *records <= 20), "disks are compacted, too: {records:?}");
    group.finish();
}

#[test]
fn catch_up_via_snapshot() {
    let (mut group, leader, behind) = one_behind();
    group.append_all(leader, 13..=30);

    // The time does not depend on the number of missed entries.
    group.restart(behind);
    let soon = std::time::Duration::from_millis(400);
    group.run_until_within(soon, |world| {
        world.machine(behind).last_applied() == world.machine(leader).last_applied()
    });
    assert_eq!(group.list(behind), (1..=30).collect::<Vec<u32>>());
    assert!(group.machine(behind).log().base() >= 25);

    // It gets later entries from the log again.
    let installed = group.ghost().tally().snapshots_installed;
    group.append_all(leader, [31]);
    group.until_level(leader, &[behind]);
    assert_eq!(group.ghost().tally().snapshots_installed, installed);
    group.finish();
}

#[test]
fn snapshot_transfer_chunking() {
    let (mut group, leader, behind) = one_behind();
    let whole = group.machine(leader).snapshot().expect("there is one").data.len() as u64;
    assert!(whole > 3 * 32, "it takes more than three pieces: {whole}");

    // The first chunk is lost and sent again. Then the receiver restarts during the transfer.
    let arrived = |node: NodeId, group: &Group| -> Option<(LogIndex, u64)> {
        group.machine(node).incoming_snapshot()
    };
    group.drop_next("InstallSnapshot", leader, behind);
    group.restart(behind);
    group.run_until(|world| {
        world.machine(behind).incoming_snapshot().is_some_and(|(_, bytes)| bytes >= 64)
    });
    let before = arrived(behind, &group).expect("it was there a moment ago");
    assert!(before.1 < whole);
    assert_eq!(group.machine(behind).last_applied(), 0, "half a snapshot is none");

    // The transfer continues.
    group.crash(behind);
    group.restart(behind);
    assert_eq!(arrived(behind, &group), Some(before));
    group.until_level(leader, &[behind]);
    assert_eq!(arrived(behind, &group), None);
    assert_eq!(group.list(behind), group.list(leader));
    group.finish();
}

#[test]
fn state_machine_serialization() {
    let (mut group, leader) = Group::with_leader(&SMALL, 3);
    let behind = group.other_than(&[leader]);
    group.crash(behind);
    let commands = [
        Command::Append { key: 3, value: 7 },
        Command::Add { key: 1, amount: 40 },
        Command::CompareAndSet { key: 2, expected: 0, new: 5 },
        Command::Add { key: 1, amount: 2 },
    ];
    for command in commands {
        let asked = group.ask(leader, Request::ClientCommand { command, session: None });
        group.until_answered(asked);
    }

    // The snapshot contains the whole state, and only a complete snapshot can be restored.
    let raft = group.machine(leader);
    assert_eq!(snapshot_index(raft), raft.last_applied());
    let bytes = &raft.snapshot().expect("it is there").data;
    let mut store = Store::default();
    assert_eq!(store.restore(&bytes[1..]), Err(CorruptSnapshot));
    assert_eq!(store, Store::default(), "nothing has changed");
    assert_eq!(store.restore(bytes), Ok(()));
    assert_eq!(store, *raft.state_machine());

    // So a node that has applied none of the commands reaches the same state.
    group.restart(behind);
    group.until_level(leader, &[behind]);
    assert_eq!(group.machine(behind).state_machine(), group.machine(leader).state_machine());
    assert_eq!(group.ghost().tally().snapshots_installed, 1);
    group.finish();
}
