//! Linearizable reads, by rounds and by leases.

use stormglass_machine::{Effect, Input, Machine, NodeId};
use stormglass_raft::{
    AppendEntries, AppendOutcome, Message, Options, Raft, ReadError, Record, Request, Response,
    Role,
};

use super::cluster::step_alone;
use super::group::Group;
use super::list::List;

const READ: Request<u64, ()> = Request::Read(());

fn leased(options: Options) -> Options {
    let lease_duration = Some(options.lease_duration_max());
    Options { lease_duration, ..options }
}

fn leader_of(adjust: fn(Options) -> Options) -> (Group, usize) {
    Group::new(3, 3, 1, adjust).led(200)
}

#[test]
fn a_read_waits_for_a_round_that_starts_after_it() {
    let (mut group, leader) = leader_of(|options| options);
    let id = group.append(leader);
    group.answer(id);
    let read = group.ask(leader, READ);
    assert_eq!(group.response(read), None, "no quorum has confirmed anything yet");
    assert_eq!(group.answer(read), Response::Read { index: 2, response: (1, Some(id)) });
    group.assert_sound();
}

#[test]
fn simultaneous_reads_share_a_round() {
    let (mut group, leader) = leader_of(|options| options);
    let round = group.node(leader).leadership().round();
    let reads: Vec<u64> = (0..50).map(|_| group.ask(leader, READ)).collect();
    assert_eq!(group.node(leader).leadership().pending_reads(), 50);
    for read in reads {
        assert!(matches!(group.answer(read), Response::Read { .. }));
    }
    assert!(group.node(leader).leadership().round() <= round + 3);
    group.assert_sound();
}

#[test]
fn an_isolated_leader_refuses_reads() {
    let (mut group, leader) = leader_of(|options| options);
    group.cluster.cut_off(leader);
    let read = group.ask(leader, READ);
    group.run(700);
    let refused = Some(&Response::ReadRefused(ReadError::NotLeader { leader_hint: None }));
    assert_eq!(group.response(read), refused);
    group.assert_sound();
}

#[test]
fn a_lease_answers_reads_at_once_and_is_renewed_without_writes() {
    let (mut group, leader) = leader_of(leased);
    for _ in 0..20 {
        group.run(100);
        let read = group.ask(leader, READ);
        assert!(matches!(group.response(read), Some(Response::Read { .. })));
    }
    group.assert_sound();
}

#[test]
fn a_lease_ends_before_another_node_can_lead() {
    let (mut group, leader) = leader_of(leased);
    let end = group.node(leader).lease_expires_at().expect("it has a lease");
    group.cluster.cut_off(leader);
    group.until("another leads", |group| group.leader().is_some_and(|other| other != leader));
    assert!(group.cluster.clock(leader) > end);
    let read = group.ask(leader, READ);
    assert!(!matches!(group.response(read), Some(Response::Read { .. })));
    group.assert_sound();
}

#[test]
fn a_restarted_follower_still_respects_the_lease() {
    let (mut group, leader) = leader_of(leased);
    let (one, other) = ((leader + 1) % 3, (leader + 2) % 3);
    group.cluster.cut_off(leader);
    group.restart(one);
    group.restart(other);
    group.until("another leads", |group| group.leader().is_some_and(|node| node != leader));
    group.assert_sound();
}

#[test]
fn a_leadership_transfer_ends_the_lease() {
    let (mut group, leader) = leader_of(leased);
    group.cluster.lose.push(("TimeoutNow", usize::MAX));
    group.ask(leader, Request::TransferLeadership { to: None });
    group.run(1_000);
    assert_eq!(group.leader(), Some(leader), "the target was never told");
    assert_eq!(group.node(leader).lease_expires_at(), None);
    let read = group.ask(leader, READ);
    assert!(matches!(group.answer(read), Response::Read { .. }), "rounds confirm reads still");
    group.assert_sound();
}

#[test]
fn a_new_leader_answers_reads_after_its_first_commit() {
    let (mut group, leader) = leader_of(leased);
    let id = group.append(leader);
    group.answer(id);
    group.crash(leader);
    group.until("another leads", |group| group.leader().is_some());
    let new = group.leader().expect("it is there");
    let read = group.ask(new, READ);
    let Response::Read { index, response } = group.answer(read) else {
        panic!("the read is refused");
    };
    assert!(index >= 2 && response == (1, Some(id)));
    group.assert_sound();
}

#[test]
fn a_follower_refuses_reads_and_names_the_leader() {
    let (mut group, leader) = leader_of(|options| options);
    let read = group.ask((leader + 1) % 3, READ);
    let leader_hint = Some(NodeId(leader as u32));
    let refused = Response::ReadRefused(ReadError::NotLeader { leader_hint });
    assert_eq!(group.answer(read), refused);
}

#[test]
fn follower_reads_use_the_index_of_the_leader() {
    let (mut group, leader) = leader_of(|options| Options { follower_reads: true, ..options });
    let follower = (leader + 1) % 3;
    let id = group.append(leader);
    group.answer(id);
    let read = group.ask(follower, READ);
    assert_eq!(group.answer(read), Response::Read { index: 2, response: (1, Some(id)) });
    assert_eq!(group.node(follower).role(), Role::Follower);
    group.cluster.cut_off(follower);
    let lost = group.ask(follower, READ);
    assert!(matches!(group.answer(lost), Response::ReadRefused(_)));
    group.assert_sound();
}

/// A node that leads again in a later term starts with round one again. So a response to one of its
/// earlier terms must not confirm a round.
#[test]
fn a_response_to_an_earlier_term_confirms_no_round() {
    let mut raft = Raft::new(Options::new(NodeId(1), vec![NodeId(0), NodeId(1)]), List::default());
    raft.restore(Record::Ballot { term: 5, voted_for: Some(NodeId(0)) });
    let append = AppendEntries {
        term: 3,
        prev_log_index: 0,
        prev_log_term: 0,
        entries: [].into(),
        leader_commit: 0,
        round: 30,
    };
    let message = Message::AppendEntries(append);
    step_alone(&mut raft, 1, 7, Input::Start);
    let effects = step_alone(&mut raft, 1, 7, Input::Message { from: NodeId(0), message });
    let answer = effects.iter().find_map(|effect| match effect {
        Effect::Send { message: Message::AppendEntriesResponse(response), .. } => Some(response),
        _ => None,
    });
    let answer = answer.expect("an append is answered");
    assert_eq!((answer.term, answer.round, &answer.outcome), (5, 0, &AppendOutcome::Stale));
}
