//! Linearizable reads by leases, by heartbeat rounds, and from followers.

use std::time::Duration;

use stormglass_machine::NodeId;
use stormglass_raft::{Bug, Options, ReadError, Role};
use stormglass_scenarios::raft::{Plan, Replicated};

use super::group::{A_MOMENT, A_WHILE, Group, PLAN, Response, patient};

/// Leaders answer reads by their lease.
static LEASES: Plan = Plan {
    configure: |options, _| {
        let longest = options.lease_duration_max();
        patient(options).with_lease_duration(Some(longest))
    },
    ..PLAN
};

/// Leaders confirm each read by a heartbeat round.
static ROUNDS: Plan = PLAN;

/// Followers answer reads after asking the leader for the index.
static FOLLOWERS: Plan =
    Plan { configure: |options, _| Options { follower_reads: true, ..patient(options) }, ..PLAN };

/// Clients wait for responses and retry. Their results are checked for linearizability at the end.
static CLIENTS: Plan = Plan { patience: Some(Duration::from_millis(400)), ..PLAN };

/// The refusal of a read by a node that knows this leader.
fn refused(leader_hint: Option<NodeId>) -> Response {
    Response::ReadRefused(ReadError::NotLeader { leader_hint })
}

/// True if the node considers its lease valid.
fn leased(group: &Group, node: NodeId) -> bool {
    group.machine(node).lease_is_valid(group.clock(node))
}

#[test]
fn leader_lease_validation() {
    let (mut group, leader) = Group::with_leader(&LEASES, 3);
    group.append_all(leader, [7]);
    assert!(leased(&group, leader));
    assert!(group.ids().filter(|node| leased(&group, *node)).eq([leader]), "nobody else");

    // With a lease, the leader answers at once without any message.
    let round = group.machine(leader).leadership().round();
    let asked = group.read(leader);
    assert!(group.answer(asked).is_some());
    assert_eq!(group.until_read(asked), [7]);
    assert_eq!(group.machine(leader).leadership().round(), round);

    // The lease is renewed as long as a quorum answers.
    group.run_for(A_WHILE);
    assert!(leased(&group, leader));
    group.finish();
}

#[test]
fn lease_expiration() {
    let (mut group, leader) = Group::with_leader(&LEASES, 3);
    group.append_all(leader, [7]);
    let ends = group.machine(leader).lease_expires_at().expect("it has a lease");

    // An isolated leader may still answer for a while: no other leader can have been elected.
    group.isolate(leader);
    let asked = group.read(leader);
    assert_eq!(group.until_read(asked), [7]);

    // Messages in flight still renew the lease, then it ends.
    group.run_until(|world| !world.machine(leader).lease_is_valid(world.clock(leader)));
    assert!(group.clock(leader) >= ends);
    assert_eq!(group.machine(leader).role(), Role::Leader, "it does not know yet");
    let others_lead =
        group.live().any(|(node, raft)| node != leader && raft.role() == Role::Leader);
    assert!(!others_lead, "no other leader before the lease has ended");
    let late = group.read(leader);
    assert_eq!(group.answer(late), None);
    assert_eq!(group.until_answered(late), refused(None));
    group.elect_other_than(Some(leader));
    group.finish();
}

#[test]
fn read_index_protocol() {
    let (mut group, leader) = Group::with_leader(&ROUNDS, 3);
    group.append_all(leader, [7]);
    let one = group.other_than(&[leader]);
    let other = group.other_than(&[leader, one]);

    // The read waits for a round that starts after its request.
    group.silence(&[one, other], leader);
    let (round, commit) = {
        let raft = group.machine(leader);
        (raft.leadership().round(), raft.commit_index())
    };
    let asked = group.read(leader);
    assert!(group.machine(leader).leadership().round() > round);
    group.run_for(A_MOMENT);
    assert_eq!(group.answer(asked), None);

    // One of two followers is enough for a quorum.
    group.let_go(&[one], leader);
    let answer = group.until_answered(asked);
    assert!(matches!(answer, Response::Read { index, .. } if index >= commit), "{answer:?}");
    assert!(group.machine(leader).leadership().confirmed_round() > round);
    group.let_go(&[other], leader);
    group.finish();
}

#[test]
fn stale_read_prevention() {
    let (mut group, old) = Group::with_leader(&ROUNDS, 3);
    group.append_all(old, [1]);

    // The old leader does not know of the new one and its commits.
    group.isolate(old);
    let new = group.elect_other_than(Some(old));
    group.append_all(new, [2]);
    assert_eq!(group.list(old), [1]);
    let asked = group.read(old);
    assert_eq!(group.until_answered(asked), refused(None), "better no answer than an old one");
    let asked = group.read(new);
    assert_eq!(group.until_read(asked), [1, 2]);
    group.finish();
}

/// A node that answers reads from its own state is detected at the first stale result.
#[test]
#[should_panic(expected = "VIOLATED: fresh-read")]
fn stale_reads_are_found_out() {
    let scenario = Replicated::new(&ROUNDS).with_bug(Some(Bug::FollowerServesReads));
    let (mut group, leader) = Group::of(scenario, 3);
    let follower = group.other_than(&[leader]);
    group.hold("AppendEntries", leader, follower);
    let asked = group.append(leader, 7);
    group.until_answered(asked);
    group.read(follower);
}

#[test]
fn read_queuing() {
    let (mut group, leader) = Group::with_leader(&ROUNDS, 3);
    group.append_all(leader, [7]);
    let one = group.other_than(&[leader]);
    let other = group.other_than(&[leader, one]);

    // Reads during a round share the next one.
    group.silence(&[one, other], leader);
    let asked: Vec<_> = (0..5).map(|_| group.read(leader)).collect();
    assert_eq!(group.machine(leader).leadership().pending_reads(), 5);
    group.run_for(A_MOMENT);
    let begun = group.machine(leader).leadership().round();
    group.let_go(&[one, other], leader);
    for read in asked {
        assert_eq!(group.until_read(read), [7]);
    }
    assert_eq!(group.machine(leader).leadership().pending_reads(), 0);
    let rounds = group.machine(leader).leadership().round() - begun;
    assert!(rounds <= 3, "one for the four that came later, and perhaps heartbeats: {rounds}");

    // A leader that steps down refuses the waiting reads.
    group.isolate(leader);
    let late = group.read(leader);
    assert_eq!(group.machine(leader).leadership().pending_reads(), 1);
    assert_eq!(group.until_answered(late), refused(None));
    group.finish();
}

#[test]
fn linearizability_verification() {
    let (mut group, leader) = Group::with_leader(&CLIENTS, 3);

    // Writes and reads, while the leader is lost and another takes over.
    group.append(leader, 1);
    group.read(leader);
    group.run_for(A_WHILE);
    group.crash(leader);
    let next = group.elect_other_than(Some(leader));
    group.append(next, 2);
    group.read(next);
    group.run_for(A_WHILE);
    group.restart(leader);
    group.append(leader, 3);
    group.read(leader);
    group.run_for(A_WHILE);

    // At the end, the results of all clients must be linearizable, and all nodes must agree.
    let completed = group.history().calls().iter().filter(|call| call.result().is_some()).count();
    assert_eq!(completed, 6);
    group.finish();
    assert!(group.ids().all(|node| group.list(node) == [1, 2, 3]));
}

#[test]
fn follower_read_rejection() {
    let (mut group, leader) = Group::with_leader(&ROUNDS, 3);
    group.append_all(leader, [7]);
    let follower = group.other_than(&[leader]);
    group.until_level(leader, &[follower]);

    // The follower has the value, but only names the leader.
    assert_eq!(group.list(follower), [7]);
    let asked = group.read(follower);
    assert_eq!(group.answer(asked), Some(&refused(Some(leader))));
    group.finish();
}

/// A follower that answers reads first asks the leader for the index, since its own state may be
/// stale.
#[test]
fn a_follower_that_may_answer_catches_up_first() {
    let (mut group, leader) = Group::with_leader(&FOLLOWERS, 3);
    let follower = group.other_than(&[leader]);
    group.hold("AppendEntries", leader, follower);
    group.append_all(leader, [7]);
    assert_eq!(group.list(follower), [] as [u32; 0]);
    let asked = group.read(follower);
    group.run_for(A_MOMENT);
    assert_eq!(group.answer(asked), None, "it knows from where on it may answer, and waits");
    group.release("AppendEntries", leader, follower);
    assert_eq!(group.until_read(asked), [7]);
    group.run_for(Duration::from_millis(1));
    group.finish();
}
