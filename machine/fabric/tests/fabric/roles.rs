//! Commands, the shape that they lead to, and the state machine, alone and under the consensus.

use std::collections::BTreeSet;

use proptest::prelude::*;
use stormglass_fabric::roles::{
    Command, Fence, Fenced, FencingToken, JOURNAL_MAX, MeshShape, NodeRole, Outcome, Proposal,
    Reason, RoleMachine, RoleQuery, RoleResponse, Workload, WorkloadId,
};
use stormglass_fabric::{Bug, MemberId, Planted};
use stormglass_machine::NodeId;
use stormglass_raft::{CorruptSnapshot, Options, Raft, Request, Response, StateMachine, Timer};

use super::keys::{member, members};
use super::nodes::start;

fn roles(all: &[NodeRole]) -> BTreeSet<NodeRole> {
    all.iter().copied().collect()
}

pub fn promote(node: u8, all: &[NodeRole]) -> Command {
    Command::Promote { node_id: member(node), roles: roles(all), reason: Reason::Operator }
}

pub fn demote(node: u8, all: &[NodeRole]) -> Command {
    let (node_id, roles_relinquished) = (member(node), roles(all));
    Command::Demote { node_id, roles_relinquished, reason: Reason::Operator }
}

pub fn quarantine(node: u8) -> Command {
    Command::Quarantine { node_id: member(node), reason: Reason::Operator }
}

pub fn restore(node: u8) -> Command {
    Command::Restore { node_id: member(node) }
}

pub fn submit(id: u64, replicas: u32) -> Command {
    let workload = Workload { id: WorkloadId(id), replicas, content: BTreeSet::new() };
    Command::Submit { workload }
}

fn proposal(command: Command) -> Proposal {
    Proposal { command, expected: None, at_ms: 0 }
}

pub fn machine(planted: Planted, commands: impl IntoIterator<Item = Command>) -> RoleMachine {
    let mut machine = RoleMachine::new(planted);
    for (index, command) in (1..).zip(commands) {
        machine.apply_at(1, index, &proposal(command));
    }
    machine
}

/// The machine without bugs after these commands.
pub fn sound(commands: impl IntoIterator<Item = Command>) -> RoleMachine {
    machine(Planted::default(), commands)
}

/// The roles of all members.
fn assigned(machine: &RoleMachine) -> Vec<(MemberId, Vec<NodeRole>)> {
    let all = machine.shape().assignments.iter();
    all.map(|(member, assignment)| (*member, assignment.roles().collect())).collect()
}

use NodeRole::{ApiServer, Etcd, Quarantined, Worker};

#[test]
fn commands_match_the_table() {
    let begin = || vec![promote(1, &[ApiServer, Etcd]), promote(2, &[Worker])];
    type Row = (Command, Vec<(u8, Vec<NodeRole>)>);
    let table: [Row; 9] = [
        (promote(1, &[Worker]), vec![(1, vec![ApiServer, Etcd, Worker]), (2, vec![Worker])]),
        (promote(3, &[Etcd]), vec![(1, vec![ApiServer, Etcd]), (2, vec![Worker]), (3, vec![Etcd])]),
        (promote(3, &[]), vec![(1, vec![ApiServer, Etcd]), (2, vec![Worker])]),
        (demote(1, &[Etcd, Worker]), vec![(1, vec![ApiServer]), (2, vec![Worker])]),
        (demote(2, &[Worker]), vec![(1, vec![ApiServer, Etcd])]),
        (demote(9, &[Worker]), vec![(1, vec![ApiServer, Etcd]), (2, vec![Worker])]),
        (quarantine(2), vec![(1, vec![ApiServer, Etcd]), (2, vec![Worker, Quarantined])]),
        (
            quarantine(9),
            vec![(1, vec![ApiServer, Etcd]), (2, vec![Worker]), (9, vec![Quarantined])],
        ),
        (restore(9), vec![(1, vec![ApiServer, Etcd]), (2, vec![Worker])]),
    ];
    for (command, expected) in table {
        let machine = sound(begin().into_iter().chain([command.clone()]));
        let expected: Vec<_> = expected.into_iter().map(|(n, all)| (member(n), all)).collect();
        assert_eq!(assigned(&machine), expected, "{command:?}");
    }
}

#[test]
fn members_without_roles_have_no_entry_unless_the_bug_is_planted() {
    let commands = || vec![promote(1, &[]), quarantine(2), restore(2)];
    assert_eq!(assigned(&sound(commands())), []);
    let kept = machine(Planted::new(Bug::EmptyEntriesKept), commands());
    assert_eq!(assigned(&kept), [(member(1), vec![]), (member(2), vec![])]);
}

#[test]
fn a_quarantine_keeps_the_roles_and_ends_only_by_command() {
    let machine =
        sound([promote(1, &[Etcd]), quarantine(1), demote(1, &[Etcd]), promote(1, &[Worker])]);
    assert_eq!(assigned(&machine), [(member(1), vec![Worker, Quarantined])]);
    assert_eq!(machine.shape().holders(Quarantined), BTreeSet::from([member(1)]));
}

#[test]
fn later_grants_have_greater_tokens() {
    let token = |machine: &RoleMachine, node, role| {
        machine.shape().assignment(member(node)).and_then(|one| one.token(role))
    };
    let at = |index| Some(FencingToken { term: 1, index });
    let machine = sound([
        promote(1, &[ApiServer]),
        promote(1, &[ApiServer, Etcd]),
        demote(1, &[ApiServer]),
        promote(2, &[ApiServer]),
        promote(1, &[ApiServer]),
    ]);
    assert_eq!(token(&machine, 1, Etcd), at(2));
    assert_eq!(token(&machine, 2, ApiServer), at(4));
    assert_eq!(token(&machine, 1, ApiServer), at(5));
    assert!(FencingToken { term: 2, index: 1 } > FencingToken { term: 1, index: 9 });
}

#[test]
fn a_fence_refuses_former_holders_of_a_role() {
    let token = |term, index| FencingToken { term, index };
    let mut fence = Fence::default();
    assert_eq!(fence.admit(ApiServer, token(1, 5)), Ok(()));
    assert_eq!(fence.admit(ApiServer, token(1, 5)), Ok(()));
    assert_eq!(fence.admit(ApiServer, token(2, 6)), Ok(()));
    assert_eq!(fence.admit(ApiServer, token(1, 5)), Err(Fenced { greatest: token(2, 6) }));
    assert_eq!(fence.admit(Etcd, token(1, 1)), Ok(()), "each role by itself");
    let mut open = Fence::new(Planted::new(Bug::AdmitsLesser));
    assert_eq!(open.admit(ApiServer, token(2, 6)), Ok(()));
    assert_eq!(open.admit(ApiServer, token(1, 5)), Ok(()));
}

#[test]
fn a_proposal_for_another_shape_has_no_effect() {
    let mut machine = sound([promote(1, &[Etcd])]);
    let late = Proposal { command: demote(1, &[Etcd]), expected: Some(0), at_ms: 5 };
    let outcome = machine.apply_at(1, 2, &late);
    let superseded = Outcome::Superseded { expected: 0, actual: 1 };
    assert_eq!(outcome, RoleResponse::Outcome(superseded));
    assert_eq!(machine.shape().last_applied.index, 1);
    let timely = Proposal { expected: Some(1), ..late };
    let outcome = machine.apply_at(2, 3, &timely);
    let token = FencingToken { term: 2, index: 3 };
    assert_eq!(outcome, RoleResponse::Outcome(Outcome::Applied(token)));
    assert_eq!(assigned(&machine), []);
}

#[test]
fn the_replicated_clock_never_decreases() {
    let mut machine = RoleMachine::default();
    let mut dates = Vec::new();
    for (index, at_ms) in (1..).zip([50, 20, 70]) {
        machine.apply_at(1, index, &Proposal { command: restore(1), expected: None, at_ms });
        dates.push(machine.shape().clock_ms);
    }
    assert_eq!(dates, [50, 50, 70]);
    let journal: Vec<_> = machine.applied_after(1).map(|one| (one.index, one.at_ms)).collect();
    assert_eq!(journal, [(2, 50), (3, 70)]);
}

#[test]
fn only_submitted_workloads_can_be_placed() {
    let place = |id| Command::Place { workload: WorkloadId(id), nodes: members([1, 2]) };
    let machine = sound([submit(7, 2), place(7), place(8)]);
    let placements: Vec<_> = machine.shape().placements.keys().copied().collect();
    assert_eq!(placements, [WorkloadId(7)]);
    let RoleResponse::Placement(Some(placement)) =
        machine.query(&RoleQuery::Placement(WorkloadId(7)))
    else {
        panic!("it is placed");
    };
    assert_eq!((placement.nodes, placement.token.index), (members([1, 2]), 2));
    let mut gone = machine.clone();
    let withdraw = Command::Withdraw { workload: WorkloadId(7) };
    gone.apply(&proposal(withdraw));
    assert_eq!(gone.shape().last_applied.index, 4);
    assert!(gone.shape().workloads.is_empty() && gone.shape().placements.is_empty());
}

#[test]
fn the_journal_is_bounded_and_keeps_the_latest() {
    let many = JOURNAL_MAX as u64 + 10;
    let machine = sound((0..many).map(|_| restore(1)));
    let kept: Vec<_> = machine.applied_after(0).map(|one| one.index).collect();
    assert_eq!((kept.len(), kept.first(), kept.last()), (JOURNAL_MAX, Some(&11), Some(&many)));
}

pub fn any_command() -> impl Strategy<Value = Command> {
    let node = || 0..5_u8;
    let some = || {
        let all = [ApiServer, Etcd, NodeRole::Scheduler, NodeRole::ControllerManager, Worker];
        proptest::sample::subsequence(all.to_vec(), 0..=5)
    };
    prop_oneof![
        3 => (node(), some()).prop_map(|(node, all)| promote(node, &all)),
        3 => (node(), some()).prop_map(|(node, all)| demote(node, &all)),
        1 => node().prop_map(quarantine),
        1 => node().prop_map(restore),
        1 => (0..3_u64, 0..4_u32).prop_map(|(id, replicas)| submit(id, replicas)),
        1 => (0..3_u64).prop_map(|id| Command::Withdraw { workload: WorkloadId(id) }),
        1 => (0..3_u64, proptest::collection::vec(node(), 0..4)).prop_map(|(id, nodes)| {
            Command::Place { workload: WorkloadId(id), nodes: members(nodes) }
        }),
    ]
}

proptest! {
    #[test]
    fn a_snapshot_is_the_whole_state(commands in proptest::collection::vec(any_command(), 0..30), cut in 0..30_usize) {
        let whole = sound(commands.clone());
        let cut = cut.min(commands.len());
        let early = sound(commands[..cut].to_vec());
        let mut late = RoleMachine::default();
        late.restore(&early.snapshot()).expect("it is a snapshot");
        prop_assert_eq!(late.snapshot(), early.snapshot(), "what is installed can be told on");
        for (index, command) in (1..).zip(&commands).skip(cut) {
            late.apply_at(1, index, &proposal(command.clone()));
        }
        prop_assert_eq!(late.shape(), whole.shape());
        prop_assert_eq!(late.shape_hash(), whole.shape_hash());
        prop_assert!(whole.shape().assignments.values().all(|one| !one.is_empty()));
    }
}

#[test]
fn an_invalid_snapshot_changes_nothing() {
    let mut machine = sound([promote(1, &[Etcd])]);
    let before = machine.shape().clone();
    for nonsense in [&b""[..], b"{}", b"[]", b"\xff"] {
        assert_eq!(machine.restore(nonsense), Err(CorruptSnapshot));
        assert_eq!(machine.shape(), &before);
    }
}

#[test]
fn a_snapshot_with_a_duplicate_member_is_refused() {
    let full = sound([promote(1, &[Etcd])]).snapshot();
    let text = String::from_utf8(full).expect("it is JSON");
    let begin = text.find("[[").expect("a list of pairs") + 1;
    let end = text.find("]],").expect("the end of the list") + 1;
    let pair = &text[begin..end];
    let twice = text.replace(pair, &format!("{pair},{pair}"));
    assert_eq!(RoleMachine::default().restore(twice.as_bytes()), Err(CorruptSnapshot));
    assert_eq!(RoleMachine::default().restore(text.as_bytes()), Ok(()));
}

#[test]
fn commands_have_a_stable_json_format() {
    let id = serde_json::to_string(&member(1)).expect("it can be written");
    let reasons = [
        (Reason::ReplacingFailed, "replacing_failed"),
        (Reason::ScalingUp, "scaling_up"),
        (Reason::ScalingDown, "scaling_down"),
        (Reason::HealthDegraded, "health_degraded"),
        (Reason::Operator, "operator"),
        (Reason::Rebalance, "rebalance"),
    ];
    let quarantines = reasons.map(|(reason, name)| {
        let text = format!(r#"{{"kind":"quarantine","node_id":{id},"reason":"{name}"}}"#);
        (Command::Quarantine { node_id: member(1), reason }, text)
    });
    let every = [ApiServer, Etcd, NodeRole::Scheduler, NodeRole::ControllerManager, Worker];
    let every = [&every[..], &[Quarantined, NodeRole::Observer]].concat();
    let names = r#"["api_server","etcd","scheduler","controller_manager","worker","quarantined","observer"]"#;
    let table = [
        (
            promote(1, &every),
            format!(r#"{{"kind":"promote","node_id":{id},"roles":{names},"reason":"operator"}}"#),
        ),
        (
            demote(1, &every),
            format!(
                r#"{{"kind":"demote","node_id":{id},"roles_relinquished":{names},"reason":"operator"}}"#
            ),
        ),
        (restore(1), format!(r#"{{"kind":"restore","node_id":{id}}}"#)),
    ];
    for (command, text) in table.into_iter().chain(quarantines) {
        assert_eq!(serde_json::to_string(&command).expect("it can be written"), text);
        assert_eq!(serde_json::from_str::<Command>(&text).expect("it can be read"), command);
    }
}

#[test]
fn snapshots_with_a_bug_lose_the_shape() {
    let lossy = Planted::new(Bug::SnapshotLossy);
    let empty = machine(lossy, []);
    assert!(RoleMachine::default().restore(&empty.snapshot()).is_ok(), "nobody has a role yet");
    let full = machine(lossy, [promote(1, &[Etcd])]);
    assert_eq!(RoleMachine::default().restore(&full.snapshot()), Err(CorruptSnapshot));

    let dropping = Planted::new(Bug::InstalledSnapshotDropped);
    let mut second = RoleMachine::new(dropping);
    second.restore(&machine(dropping, [promote(1, &[Etcd])]).snapshot()).expect("a snapshot");
    assert_eq!(second.shape().holders(Etcd).len(), 1);
    let mut third = RoleMachine::new(dropping);
    third.restore(&second.snapshot()).expect("a snapshot");
    assert_eq!(third.shape(), &MeshShape::default());
}

/// A group with a single voter assigns terms and indices, and survives a snapshot.
#[test]
fn the_consensus_assigns_positions_to_commands() {
    let options = Options { snapshot_threshold: 3, ..Options::new(NodeId(0), vec![NodeId(0)]) };
    let mut nodes = start(1, move |_| Raft::new(options.clone(), RoleMachine::default()));
    nodes.fire(0, Timer::Election);
    let responses = [1, 2, 3, 4].map(|node| {
        let command = proposal(promote(node, &[Etcd]));
        nodes.call(0, Request::ClientCommand { command, session: None })
    });
    let applied = |index| {
        let outcome = Outcome::Applied(FencingToken { term: 1, index });
        Response::Applied { index, response: RoleResponse::Outcome(outcome) }
    };
    // The first entry of a term is blank.
    assert_eq!(responses, [2, 3, 4, 5].map(applied));
    let (raft, again) = (nodes.node(0), nodes.restored(0));
    assert!(raft.snapshot().is_some(), "the threshold was reached");
    let kept = again.snapshot().expect("it is on disk").metadata.last_included_index;
    assert_eq!(again.state_machine().shape().last_applied.index, kept);
    assert_eq!(raft.last_applied(), 5, "blank entries count as applied");
}
