//! Membership changes, one server at a time and by joint consensus. None of them splits the group.

use stormglass_machine::{Machine as _, NodeId};
use stormglass_raft::{ClientError, ConfigError, ConfigurationChange, Options, Payload, Role};
use stormglass_scenarios::raft::Plan;

use super::group::{A_MOMENT, A_WHILE, Group, OPEN, PLAN, Response, leads};

use ConfigurationChange::{AddLearner, AddServer, RemoveServer, ReplaceVoters};

/// Nodes that are not initial voters.
const D: NodeId = NodeId(3);
const E: NodeId = NodeId(4);

/// The first three nodes are the initial voters, and snapshots are frequent.
static SMALL: Plan = Plan {
    configure: |options, count| Options {
        snapshot_threshold: 5,
        ..(OPEN.configure)(options, count)
    },
    ..PLAN
};

/// The initial voters except the leader.
fn followers(leader: NodeId) -> [NodeId; 2] {
    let mut others = (0..3).map(NodeId).filter(|node| *node != leader);
    [others.next(), others.next()].map(|node| node.expect("there are three voters"))
}

fn refused(error: ConfigError) -> Response {
    Response::ConfigRefused(error)
}

#[test]
fn add_server() {
    let (mut group, leader) = Group::with_leader(&OPEN, 4);
    group.append_all(leader, 1..=3);
    group.change_now(leader, AddServer(D));
    group.until_level(leader, &[D]);
    assert_eq!(group.list(D), [1, 2, 3]);
    assert!(group.ids().all(|node| group.configuration(node).voters().len() == 4));

    // Three of four are a majority, two are not.
    let [one, other] = followers(leader);
    group.silence(&[one, other], leader);
    let asked = group.append(leader, 4);
    group.run_for(A_MOMENT);
    assert_eq!(group.answer(asked), None, "the leader and the new node");
    group.let_go(&[one, other], leader);
    group.until_answered(asked);
    group.silence(&[one], leader);
    group.append_all(leader, [5]);
    group.let_go(&[one], leader);
    group.finish();
}

#[test]
fn remove_server() {
    let (mut group, leader) = Group::with_leader(&OPEN, 3);
    let [gone, stays] = followers(leader);
    group.change_now(leader, RemoveServer(gone));
    assert!(!group.configuration(leader).contains(gone));

    // It gets no messages any more, and starts no elections.
    group.run_for(A_MOMENT);
    let (term, last) = (group.machine(leader).current_term(), group.machine(gone).last_applied());
    group.append_all(leader, 1..=3);
    group.run_for(A_WHILE);
    assert_eq!(group.machine(gone).last_applied(), last);
    assert_eq!(group.machine(gone).current_term(), term);
    assert!(leads(group.machine(leader)) && group.machine(leader).current_term() == term);

    // Both remaining voters are needed.
    group.silence(&[stays], leader);
    let asked = group.append(leader, 4);
    group.run_for(A_MOMENT);
    assert_eq!(group.answer(asked), None);
    group.let_go(&[stays], leader);
    group.until_answered(asked);
    group.finish();
}

#[test]
fn a_replaced_disk_is_filled_again() {
    static LOSABLE: Plan = Plan { losable: |_| 1, ..PLAN };
    let (mut group, leader) = Group::with_leader(&LOSABLE, 3);
    group.append_all(leader, 1..=5);
    let [other, _] = followers(leader);
    group.until_level(leader, &[other]);

    // The leader has heard the node recently, and must forget the state of its old disk.
    group.change_now(leader, RemoveServer(other));
    group.replace_disk(other);
    let added = group.change(leader, AddServer(other));
    group.restart(other);
    let answer = group.until_answered(added);
    assert!(matches!(answer, Response::ConfigChanged { .. }), "{answer:?}");
    group.until_level(leader, &[other]);
    assert_eq!(group.list(other), [1, 2, 3, 4, 5]);
    group.finish();
}

/// Adds two learners to a group of three, which are to replace the leader's followers. Returns the
/// followers.
fn replacement(group: &mut Group, leader: NodeId) -> [NodeId; 2] {
    group.change_now(leader, AddLearner(D));
    group.change_now(leader, AddLearner(E));
    group.until_level(leader, &[D, E]);
    followers(leader)
}

/// Checks that the joint configuration is in force, but not committed, until these nodes respond.
fn joint_waits_for(slow: impl Fn([NodeId; 2]) -> Vec<NodeId>) {
    let (mut group, leader) = Group::with_leader(&OPEN, 5);
    let old = replacement(&mut group, leader);
    let slow = slow(old);
    group.silence(&slow, leader);
    let asked = group.change(leader, ReplaceVoters(vec![leader, D, E]));
    group.run_for(A_MOMENT);
    let raft = group.machine(leader);
    assert!(raft.configuration().is_joint());
    assert!(raft.configuration_index() > raft.commit_index(), "one of two majorities is not there");
    assert_eq!(group.answer(asked), None);

    group.let_go(&slow, leader);
    let answer = group.until_answered(asked);
    assert!(matches!(answer, Response::ConfigChanged { .. }), "{answer:?}");
    let configuration = group.configuration(leader);
    assert!(!configuration.is_joint() && old.iter().all(|node| !configuration.contains(*node)));
    assert!(configuration.is_voter(D) && configuration.is_voter(E));

    // The old voters are not needed any more.
    old.iter().for_each(|node| group.crash(*node));
    group.append_all(leader, [7]);
    group.finish();
}

#[test]
fn joint_consensus_commit() {
    joint_waits_for(|old| old.to_vec());
    joint_waits_for(|_| vec![D, E]);
}

#[test]
fn configuration_log_entry() {
    let (mut group, old) = Group::with_leader(&OPEN, 4);

    // A configuration is in force as soon as it is in the log.
    group.isolate(old);
    let before = group.machine(old).configuration_index();
    let asked = group.change(old, AddLearner(D));
    let raft = group.machine(old);
    let last = raft.log().last_index();
    let entry = raft.log().entry(last).expect("it is the last");
    assert!(matches!(&entry.payload, Payload::Configuration(new) if new.learners() == [D]));
    assert_eq!((raft.configuration_index(), raft.configuration().learners()), (last, &[D][..]));
    assert!(raft.commit_index() < last);

    // It is rolled back when its entry is removed.
    let new = group.elect_other_than(Some(old));
    group.append_all(new, 1..=3);
    group.heal();
    group.run_until(|world| world.machine(old).role() == Role::Follower);
    group.until_level(new, &[old]);
    let raft = group.machine(old);
    assert_eq!(raft.configuration_index(), before);
    assert!(raft.configuration().learners().is_empty());
    assert_eq!(
        group.answer(asked),
        Some(&refused(ConfigError::OutcomeUnknown { leader_hint: None }))
    );
    group.finish();
}

#[test]
fn leader_removal() {
    let (mut group, leader) = Group::with_leader(&OPEN, 3);
    group.append_all(leader, [1]);

    // The leader completes its own removal, and then asks another node to take over.
    group.change_now(leader, RemoveServer(leader));
    assert_ne!(group.machine(leader).role(), Role::Leader);
    let successor = group.elect_other_than(Some(leader));
    group.append_all(successor, [2]);
    let [one, other] = followers(leader);
    assert!(group.configuration(successor).voters() == [one, other]);

    // It never starts an election, even if the other nodes fail.
    let term = group.machine(leader).current_term();
    group.run_for(A_WHILE);
    assert!(group.machine(leader).current_term() <= term + 1);
    assert_eq!(group.machine(leader).state(), "Learner");
    group.finish();
}

#[test]
fn concurrent_reconfig_prevention() {
    let (mut group, leader) = Group::with_leader(&OPEN, 5);
    let followers = followers(leader);
    group.silence(&followers, leader);
    let first = group.change(leader, AddServer(D));
    let second = group.change(leader, AddServer(E));
    let removal = group.change(leader, RemoveServer(followers[0]));
    for later in [second, removal] {
        let in_progress = refused(ConfigError::ConfigChangeInProgress);
        assert_eq!(group.answer(later), Some(&in_progress));
    }
    assert!(!group.configuration(leader).contains(E), "it has left no trace");

    // The pending change completes, then the next one can start.
    group.run_for(A_MOMENT);
    group.let_go(&followers, leader);
    let answer = group.until_answered(first);
    assert!(matches!(answer, Response::ConfigChanged { .. }), "{answer:?}");
    group.change_now(leader, AddServer(E));
    assert_eq!(group.configuration(leader).voters().len(), 5);
    group.finish();
}

#[test]
fn split_brain_prevention() {
    let (mut group, old) = Group::with_leader(&OPEN, 5);
    group.append_all(old, [1]);
    let others = followers(old);

    // With two new nodes, the old leader seems to have three of five voters.
    group.cut(stormglass_simulator::Shape::Split(sorted(&others)));
    let change = group.change(old, ReplaceVoters(vec![old, D, E]));
    let lost = group.append(old, 66);

    // The others have two of the three voters that count.
    let new = group.elect_other_than(Some(old));
    group.append_all(new, [2]);
    let unknown = ClientError::OutcomeUnknown { leader_hint: None };
    assert_eq!(group.until_answered(lost), Response::CommandRefused(unknown));
    let unknown = ConfigError::OutcomeUnknown { leader_hint: None };
    assert_eq!(group.until_answered(change), refused(unknown));

    // There is one history: uncommitted entries of the old leader are lost.
    group.heal();
    group.until_level(new, &[old]);
    assert_eq!(group.list(old), [1, 2]);
    assert_eq!(group.configuration(old), group.configuration(new));
    assert!(!group.configuration(old).is_joint());
    group.finish();
}

fn sorted(nodes: &[NodeId]) -> Vec<NodeId> {
    let mut nodes = nodes.to_vec();
    nodes.sort_unstable();
    nodes
}

#[test]
fn new_member_catch_up() {
    let (mut group, leader) = Group::with_leader(&SMALL, 4);
    group.append_all(leader, 1..=20);

    // As long as the new node does not respond, it stays a learner, and no commit waits for it.
    group.hold("InstallSnapshotResponse", D, leader);
    let asked = group.change(leader, AddServer(D));
    group.run_for(A_MOMENT);
    group.append_all(leader, 21..=25);
    assert_eq!(group.configuration(leader).joining(), [D]);
    assert!(!group.configuration(leader).is_voter(D));
    assert_eq!(group.answer(asked), None);

    // It becomes a voter once it has the committed entries from a snapshot and the log.
    group.release("InstallSnapshotResponse", D, leader);
    group.run_until(|world| world.machine(leader).configuration().is_voter(D));
    let matched = group.machine(leader).leadership().match_index(D).expect("a follower");
    assert!(matched >= 26, "the no-op and twenty-five values: {matched}");
    assert!(group.machine(D).log().base() > 0);
    group.until_answered(asked);
    group.until_level(leader, &[D]);
    assert_eq!(group.list(D), (1..=25).collect::<Vec<u32>>());
    group.finish();
}

#[test]
fn self_removal_edge_case() {
    // A leader that removes itself does not count itself.
    let (mut group, leader) = Group::with_leader(&OPEN, 3);
    let [one, other] = followers(leader);
    group.until_level(leader, &[one, other]);
    group.silence(&[other], leader);
    let asked = group.change(leader, RemoveServer(leader));
    group.run_for(A_MOMENT);
    let raft = group.machine(leader);
    assert_eq!(raft.leadership().match_index(one), Some(raft.configuration_index()));
    assert!(raft.commit_index() < raft.configuration_index(), "one of the two voters is missing");
    assert_eq!(group.answer(asked), None);
    group.let_go(&[other], leader);
    group.until_answered(asked);
    group.elect_other_than(Some(leader));
    group.finish();

    // The last voter cannot be removed.
    let (mut group, only) = Group::with_leader(&PLAN, 1);
    let asked = group.change(only, RemoveServer(only));
    assert_eq!(group.answer(asked), Some(&refused(ConfigError::CannotRemoveLastNode)));
    group.append_all(only, [1]);
    group.finish();
}

#[test]
fn multiple_sequential_reconfigs() {
    let (mut group, leader) = Group::with_leader(&SMALL, 6);
    let [one, other] = followers(leader);
    let last = NodeId(5);
    let changes = [
        AddServer(D),
        RemoveServer(one),
        AddServer(E),
        AddLearner(last),
        RemoveServer(other),
        ReplaceVoters(vec![leader, E, last]),
        AddServer(other),
        RemoveServer(E),
    ];
    for (value, change) in (1..).zip(changes) {
        group.change_now(leader, change);
        group.append_all(leader, [value]);
    }
    let voters = sorted(&[leader, last, other]);
    group.until_level(leader, &voters);
    for node in &voters {
        assert_eq!(group.configuration(*node).voters(), voters);
        assert_eq!(group.list(*node), (1..=8).collect::<Vec<u32>>());
    }

    // The removed nodes are not needed.
    group.crash(one);
    group.crash(E);
    group.crash(D);
    group.append_all(leader, [9]);
    group.finish();
}

#[test]
fn a_group_of_even_size_needs_more_than_half() {
    let (mut group, leader) = Group::with_leader(&PLAN, 4);
    let side: Vec<NodeId> = group.ids().filter(|node| *node != leader).take(2).collect();
    group.cut(stormglass_simulator::Shape::Split(sorted(&side)));
    let asked = group.append(leader, 1);
    group.run_for(A_WHILE);
    assert!(!matches!(group.answer(asked), Some(Response::Applied { .. })));
    assert!(group.live().all(|(_, raft)| !leads(raft)), "no half elects a leader");
    group.heal();
    group.elect();
    group.finish();
}
