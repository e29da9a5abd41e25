//! Snapshots: compaction on all nodes, and transfer in chunks.

use std::sync::Arc;

use stormglass_machine::NodeId;
use stormglass_raft::{
    Configuration, ConfigurationChange, InstallSnapshot, Message, Options, Request, Response,
    SnapshotMetadata,
};

use super::cluster::{MILLISECOND, Output};
use super::group::{Group, ids};

fn small(options: Options) -> Options {
    Options { snapshot_threshold: 5, snapshot_chunk_bytes: 16, ..options }
}

/// A group, its leader, and a stopped node that needs a snapshot.
fn with_a_node_behind(adjust: fn(Options) -> Options) -> (Group, usize, usize) {
    let mut group = Group::new(3, 3, 1, adjust);
    let leader = group.elect();
    let away = (leader + 1) % 3;
    group.crash(away);
    for _ in 0..23 {
        let id = group.append(leader);
        group.answer(id);
    }
    (group, leader, away)
}

#[test]
fn every_node_compacts_its_log() {
    let mut group = Group::new(3, 3, 1, small);
    let leader = group.elect();
    for _ in 0..100 {
        let id = group.append(leader);
        group.answer(id);
    }
    group.until("all have applied it", Group::has_converged);
    for node in 0..3 {
        let raft = group.node(node);
        let metadata = &raft.snapshot().expect("there is one").metadata;
        assert_eq!(metadata.last_included_index, raft.log().base());
        assert!(raft.log().entries().len() <= 5);
        assert!(group.cluster.records_on_disk(node) <= 10, "the disk is compacted, too");
    }
    group.assert_sound();
}

#[test]
fn a_follower_within_the_trailing_entries_needs_no_snapshot() {
    let keep = |options| Options { trailing_entries: 50, ..small(options) };
    let (mut group, _, away) = with_a_node_behind(keep);
    group.boot(away);
    group.until("it has caught up", Group::has_converged);
    assert_eq!(group.cluster.sent.get("InstallSnapshot"), None);
    group.restart(away);
    group.until("it has caught up again", Group::has_converged);
    group.assert_sound();
}

#[test]
fn a_follower_far_behind_gets_a_snapshot_in_chunks() {
    let (mut group, leader, away) = with_a_node_behind(small);
    group.boot(away);
    group.until("it has caught up", Group::has_converged);
    let bytes = group.node(leader).snapshot().expect("there is one").data.len() as u64;
    assert!(bytes > 3 * 16 && group.cluster.sent["InstallSnapshot"] >= bytes / 16);
    assert_eq!(group.elements(away), group.elements(leader));
    group.restart(away);
    assert!(!group.elements(away).is_empty(), "it is there at once");
    group.until("it has caught up again", Group::has_converged);
    group.assert_sound();
}

/// Number of snapshot bytes that a node has received.
fn arrived(group: &Group, node: usize) -> u64 {
    group.node(node).incoming_snapshot().map_or(0, |(_, bytes)| bytes)
}

#[test]
fn lost_chunks_and_responses_are_repeated() {
    let (mut group, _, away) = with_a_node_behind(small);
    group.cluster.lose.push(("InstallSnapshot", 3));
    group.boot(away);
    group.until("some is there", |group| arrived(group, away) > 16);
    group.cluster.lose.push(("InstallSnapshotResponse", 3));
    group.until("it has caught up", Group::has_converged);
    group.assert_sound();
}

/// The offsets of the chunks to a node until it has caught up.
fn offsets_until_caught_up(group: &mut Group, to: usize) -> Vec<u64> {
    let mut offsets = Vec::new();
    while !group.has_converged() {
        let until = group.cluster.now + 2_000 * MILLISECOND;
        let (node, outputs) = group.cluster.advance(until).expect("something goes on");
        group.check(node, &outputs);
        for one in outputs {
            if let Output::Sent { to: whom, message: Message::InstallSnapshot(chunk) } = one
                && whom.index() == to
            {
                offsets.push(chunk.offset);
            }
        }
    }
    offsets
}

#[test]
fn a_restarted_receiver_continues_the_transfer() {
    let (mut group, _, away) = with_a_node_behind(small);
    group.boot(away);
    group.until("half is there", |group| arrived(group, away) >= 64);
    let before = arrived(&group, away);
    // Unflushed chunks are lost, confirmed ones are not.
    group.restart(away);
    assert_eq!(arrived(&group, away), before);
    let offsets = offsets_until_caught_up(&mut group, away);
    assert!(!offsets.is_empty() && offsets.iter().all(|offset| *offset >= before - 16));
    assert_eq!(group.node(away).incoming_snapshot(), None, "it is put together");
    group.restart(away);
    assert_eq!(group.node(away).incoming_snapshot(), None, "and its pieces are forgotten");
    group.until("it has caught up again", Group::has_converged);
    group.assert_sound();
}

#[test]
fn chunks_of_different_leaders_are_not_combined() {
    let (mut group, leader, away) = with_a_node_behind(small);
    group.boot(away);
    group.until("half is there", |group| arrived(group, away) >= 64);
    group.cluster.cut_off(away);
    group.restart(away);
    assert!(arrived(&group, away) >= 64);
    group.ask(leader, Request::TransferLeadership { to: None });
    group.until("another leads", |group| group.leader().is_some_and(|one| one != leader));
    group.cluster.cut.clear();
    let offsets = offsets_until_caught_up(&mut group, away);
    assert_eq!(offsets.first(), Some(&0), "from the beginning");
    group.assert_sound();
}

#[test]
fn newer_snapshots_do_not_interrupt_a_transfer() {
    let (mut group, leader, away) = with_a_node_behind(small);
    group.boot(away);
    for _ in 0..40 {
        group.run(3);
        group.append(leader);
    }
    group.until("it has caught up", Group::has_converged);
    group.assert_sound();
}

/// The waits for new chunks in two transfers to one follower. The second snapshot is a third longer.
fn two_transfers(keeps_order: bool) -> [Vec<u64>; 2] {
    let (mut group, leader, away) = with_a_node_behind(small);
    if keeps_order {
        group.cluster.delay_min = group.cluster.delay_max;
    }
    [(); 2].map(|()| {
        group.boot(away);
        group.until("it has begun", |group| arrived(group, away) > 0);
        let mut waits = Vec::new();
        while let (bytes @ 1.., began) = (arrived(&group, away), group.cluster.now) {
            group.until("more is there", |group| arrived(group, away) != bytes);
            waits.push(group.cluster.now - began);
        }
        group.until("it has caught up", Group::has_converged);
        group.assert_sound();
        group.crash(away);
        for _ in 0..7 {
            let id = group.append(leader);
            group.answer(id);
        }
        waits
    })
}

#[test]
fn a_second_snapshot_takes_fewer_round_trips() {
    let [first, second] = two_transfers(true).map(|waits| waits.iter().sum::<u64>());
    assert!(second < first / 2, "{second} ns after {first} ns");
}

#[test]
fn overtaken_chunks_of_a_second_snapshot_wait_for_no_heartbeat() {
    let [_, waits] = two_transfers(false);
    assert!(waits.len() > 1 && waits.iter().all(|wait| *wait < 20 * MILLISECOND), "{waits:?}");
}

#[test]
fn a_new_leader_restarts_the_transfer() {
    let (mut group, leader, away) = with_a_node_behind(small);
    group.boot(away);
    group.until("some is there", |group| arrived(group, away) > 16);
    group.ask(leader, Request::TransferLeadership { to: None });
    group.run(300);
    group.elect();
    group.until("it has caught up", Group::has_converged);
    group.assert_sound();
}

#[test]
fn snapshots_contain_membership_and_sessions() {
    let mut group = Group::new(4, 3, 1, small);
    let leader = group.elect();
    let client = stormglass_raft::ClientId(9);
    group.ask(leader, Request::Register { client });
    let once = group.append_once(leader, 9, 1, 2_000_000);
    let answer = group.answer(once);
    group.append_many(leader, 30);
    let add = group.ask(leader, Request::ConfigChange(ConfigurationChange::AddServer(NodeId(3))));
    assert!(matches!(group.answer(add), Response::ConfigChanged { .. }));
    group.append_many(leader, 30);
    group.until("the new node has caught up", Group::has_converged);
    group.restart(3);
    let raft = group.node(3);
    assert!(raft.configuration().is_voter(NodeId(3)));
    assert!(raft.sessions().get(client).is_some_and(|session| session.answer(1).is_some()));
    let leader = group.elect();
    let again = group.append_once(leader, 9, 1, 2_000_000);
    assert_eq!(group.answer(again), answer);
    group.assert_sound();
}

#[test]
fn an_unreadable_snapshot_changes_nothing_and_is_requested_again() {
    let mut group = Group::new(3, 3, 1, |options| options);
    (0..3).for_each(|node| group.cluster.cut_off(node));
    let mut offer = |data: &[u8]| {
        let metadata = SnapshotMetadata {
            last_included_index: 4,
            last_included_term: 1,
            configuration: Arc::new(Configuration::new(ids(0..3))),
            configuration_index: 0,
        };
        let chunk = InstallSnapshot {
            term: 1,
            metadata,
            offset: 0,
            data: Arc::from(data),
            done: Some(Arc::default()),
            round: 1,
        };
        let outputs = group.cluster.deliver(1, 0, Message::InstallSnapshot(chunk));
        let answer = outputs.into_iter().find_map(|one| match one {
            Output::Sent { message: Message::InstallSnapshotResponse(answer), .. } => {
                Some((answer.next_offset, answer.done))
            }
            _ => None,
        });
        (answer, group.node(0).last_applied(), group.elements(0).to_vec())
    };
    assert_eq!(offer(&[1, 2, 3]), (Some((0, false)), 0, vec![]));
    assert_eq!(offer(&7_u64.to_le_bytes()), (Some((0, true)), 4, vec![7]));
    assert_eq!(offer(&8_u64.to_le_bytes()), (Some((0, true)), 4, vec![7]), "nothing new");
}
