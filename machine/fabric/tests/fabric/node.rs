//! The composed node: a cluster forms, keeps its roles, places workloads, fetches their blobs, and
//! attests all of it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use stormglass_fabric::attestation::{Attested, Signer};
use stormglass_fabric::content::{
    ContentError, ContentHash, ContentRecord, ContentRequest, ContentResponse,
};
use stormglass_fabric::membership::{Capacity, NodeRecord};
use stormglass_fabric::node::{
    FabricMessage, FabricNode, FabricOptions, FabricRecord, FabricRequest, FabricResponse,
    FabricTimer,
};
use stormglass_fabric::placement::{Shortage, Unplaceable};
use stormglass_fabric::reconciliation::{Target, Topology};
use stormglass_fabric::roles::{Command, JOURNAL_MAX, NodeRole, Workload, WorkloadId};
use stormglass_fabric::strategy::{
    ConsensusKind, FabricStrategy, PlacementPolicy, ReconciliationCadence,
};
use stormglass_fabric::{Bug, MemberId, Planted};
use stormglass_machine::{
    AfterGap, Dice, Effect, Env, Gap, Input, Kind as _, Machine as _, NodeId, RequestId, Time,
};
use stormglass_raft::{Entry, Message, Payload, ReadError, Record, Response, Role};

use super::keys::signer;
use super::nodes::Nodes;

const VOTERS: u32 = 3;

fn key(node: u32) -> Signer {
    signer(node as u8 + 1)
}

fn id(node: u32) -> MemberId {
    key(node).id()
}

/// The home strategy with elections that are slow compared to 5 ms, and frequent snapshots.
fn strategy() -> FabricStrategy {
    let mut strategy = FabricStrategy::homelab();
    strategy.consensus.kind = ConsensusKind::OpenRaft {
        quorum_size: VOTERS,
        election_timeout_ms: 300,
        snapshot_interval_entries: 20,
    };
    strategy.placement = PlacementPolicy::ZoneAware { min_zones: 2 };
    strategy
}

pub fn options(node: u32, count: u32, planted: Planted) -> FabricOptions {
    let zone = if node.is_multiple_of(2) { "even" } else { "odd" };
    FabricOptions {
        strategy: strategy(),
        cluster: Arc::from("test"),
        signer: key(node),
        record: NodeRecord {
            node_id: id(node),
            gossip_addr: NodeId(node),
            raft_addr: Some(NodeId(node)),
            roles: BTreeSet::new(),
            capacity: Capacity { pods: 4, ..Capacity::default() },
            k8s_version: "1.34".into(),
            zone: Some(zone.into()),
            rack: None,
            p99_ms: None,
        },
        directory: (0..count).map(|node| (NodeId(node), id(node))).collect(),
        voters: (0..VOTERS).map(NodeId).collect(),
        seeds: vec![NodeId(0), NodeId(1)],
        operators: BTreeSet::new(),
        topology: Some(Topology::Quorum3m),
        target: None,
        entries_per_message: 64,
        blob_bytes_max: 1_000,
        grace: Duration::from_secs(60),
        planted,
    }
}

fn cluster(count: u32, planted: Planted) -> Nodes<FabricNode> {
    Nodes::new(count, move |node| FabricNode::new(options(node, count, planted)))
}

fn leader(nodes: &Nodes<FabricNode>, count: u32) -> Option<u32> {
    (0..count)
        .find(|node| nodes.is_running(*node) && nodes.node(*node).raft().role() == Role::Leader)
}

fn until(
    nodes: &mut Nodes<FabricNode>,
    seconds: u64,
    what: &str,
    so: impl Fn(&Nodes<FabricNode>) -> bool,
) {
    for _ in 0..seconds * 100 {
        if so(nodes) {
            return;
        }
        nodes.run(Duration::from_millis(10));
    }
    panic!("not within {seconds} s: {what}");
}

fn running(nodes: &Nodes<FabricNode>, count: u32) -> Vec<u32> {
    (0..count).filter(|node| nodes.is_running(*node)).collect()
}

/// True if all nodes know these masters as the only holders of the control plane.
fn formed(nodes: &Nodes<FabricNode>, count: u32, masters: &[u32]) -> bool {
    let masters: BTreeSet<_> = masters.iter().map(|node| id(*node)).collect();
    running(nodes, count).into_iter().all(|node| {
        let shape = nodes.node(node).shape();
        NodeRole::CONTROL_PLANE.iter().all(|role| shape.holders(*role) == masters)
    })
}

/// The masters, by number, as a node knows them.
fn masters(nodes: &Nodes<FabricNode>, count: u32, node: u32) -> Vec<u32> {
    let holders = nodes.node(node).shape().holders(NodeRole::Etcd);
    (0..count).filter(|other| holders.contains(&id(*other))).collect()
}

/// Checks all chains by the knowledge of every other node.
fn verify(nodes: &Nodes<FabricNode>, count: u32) {
    for owner in running(nodes, count) {
        let ledger = nodes.node(owner).ledger();
        for judge in running(nodes, count) {
            let verdict = nodes.node(judge).verifier(id(owner)).verify(ledger.chain());
            assert_eq!(verdict, Ok(()), "node {judge} of the chain of {owner}");
        }
        assert_eq!(ledger.seals().verify(ledger.chain(), id(owner)), Ok(()));
    }
}

/// The commands in a chain by index, with their terms.
fn attested(nodes: &Nodes<FabricNode>, node: u32) -> BTreeMap<u64, (u64, Command)> {
    let blocks = nodes.node(node).ledger().chain().blocks().iter();
    let commands = blocks.filter_map(|block| match &block.assignment {
        Attested::Command(command) => {
            Some((block.raft_log_index, (block.raft_term, command.clone())))
        }
        _ => None,
    });
    commands.collect()
}

fn all_agree(nodes: &Nodes<FabricNode>, count: u32) {
    let chains: Vec<_> =
        running(nodes, count).into_iter().map(|node| attested(nodes, node)).collect();
    for chain in &chains {
        for (index, entry) in chain {
            assert!(chains.iter().all(|other| other.get(index).is_none_or(|one| one == entry)));
        }
    }
}

fn propose(nodes: &mut Nodes<FabricNode>, count: u32, command: Command) {
    let leader = leader(nodes, count).expect("there is a leader");
    nodes.ask(leader, FabricRequest::Propose(command));
}

fn submit(image: &[u8]) -> Command {
    let content = BTreeSet::from([ContentHash::of(image)]);
    Command::Submit { workload: Workload { id: WorkloadId(1), replicas: 2, content } }
}

#[test]
fn a_cluster_forms_and_settles() {
    let mut nodes = cluster(5, Planted::default());
    // The order of the keys differs from that of the numbers.
    until(&mut nodes, 10, "formed", |nodes| {
        let all = masters(nodes, 5, 0);
        all.len() == 3 && formed(nodes, 5, &all)
    });
    let leader = leader(&nodes, 5).expect("there is a leader");
    let commands = nodes.node(leader).shape().last_applied;
    nodes.run(Duration::from_secs(20));
    assert_eq!(nodes.node(leader).shape().last_applied, commands, "there is nothing left to do");
    verify(&nodes, 5);
    all_agree(&nodes, 5);
    let lengths: BTreeSet<_> = (0..5).map(|node| nodes.node(node).ledger().last_index()).collect();
    assert_eq!(lengths.len(), 1, "{lengths:?}");
    assert_eq!(nodes.node(0).raft().configuration().learners().len(), 2, "workers get the log");
}

#[test]
fn a_dead_master_is_replaced_and_may_return() {
    let mut nodes = cluster(5, Planted::default());
    until(&mut nodes, 10, "formed", |nodes| masters(nodes, 5, 0).len() == 3);
    nodes.run(Duration::from_secs(2));
    let lost = masters(&nodes, 5, 0)[0];
    let watch = (0..5).find(|node| *node != lost).expect("there are others");
    nodes.crash(lost);
    until(&mut nodes, 10, "replaced", |nodes| {
        let now = masters(nodes, 5, watch);
        now.len() == 3 && !now.contains(&lost) && formed(nodes, 5, &now)
    });
    let after = masters(&nodes, 5, watch);
    nodes.boot(lost);
    nodes.run(Duration::from_secs(10));
    assert!(formed(&nodes, 5, &after), "who is back is welcome, and takes nothing from anybody");
    verify(&nodes, 5);
    all_agree(&nodes, 5);
}

#[test]
fn a_workload_runs_in_two_zones_with_its_blobs() {
    let mut nodes = cluster(4, Planted::default());
    until(&mut nodes, 10, "led", |nodes| leader(nodes, 4).is_some());
    nodes.run(Duration::from_secs(2));
    let image = b"an image";
    nodes.ask(3, FabricRequest::Content(ContentRequest::Put(Arc::from(&image[..]))));
    propose(&mut nodes, 4, submit(image));
    let has = |nodes: &Nodes<FabricNode>, node: u32| {
        nodes.node(node).content().blobs().get(ContentHash::of(image)).is_some()
    };
    let placed = |nodes: &Nodes<FabricNode>| -> Option<Vec<u32>> {
        let placement = nodes.node(0).shape().placements.get(&WorkloadId(1))?;
        let number = |member: &MemberId| (0..4).find(|node| id(*node) == *member);
        placement.nodes.iter().map(number).collect()
    };
    until(&mut nodes, 10, "placed and fetched", |nodes| {
        placed(nodes).is_some_and(|all| all.iter().all(|node| has(nodes, *node)))
    });
    let at = placed(&nodes).expect("it is placed");
    assert_ne!(at[0] % 2, at[1] % 2, "in two zones");
    verify(&nodes, 4);
    // After the workload has gone, the image goes, too, but later.
    propose(&mut nodes, 4, Command::Withdraw { workload: WorkloadId(1) });
    nodes.run(Duration::from_secs(59));
    assert!(at.iter().all(|node| has(&nodes, *node)));
    nodes.run(Duration::from_secs(3));
    assert!((0..4).all(|node| !has(&nodes, node)));
}

#[test]
fn a_blob_is_fetched_from_the_fastest_holder() {
    let mut nodes = Nodes::new(4, |node| {
        let mut options = options(node, 4, Planted::default());
        options.record.p99_ms = [Some(9), None, Some(2), Some(7)][node as usize];
        options.record.capacity.pods = u32::from(node == 3);
        options.strategy.placement = PlacementPolicy::None;
        FabricNode::new(options)
    });
    let image = b"an image";
    for node in 0..3 {
        nodes.ask(node, FabricRequest::Content(ContentRequest::Put(Arc::from(&image[..]))));
    }
    until(&mut nodes, 10, "led", |nodes| leader(nodes, 4).is_some());
    nodes.run(Duration::from_secs(2));
    let Command::Submit { workload } = submit(image) else { unreachable!() };
    propose(&mut nodes, 4, Command::Submit { workload: Workload { replicas: 1, ..workload } });
    until(&mut nodes, 10, "fetched", |nodes| !nodes.node(3).content().blobs().held().is_empty());
    let asked = nodes.sent.iter().filter(|(.., message)| message.kind() == "Want");
    assert_eq!(asked.map(|(from, to, _)| (*from, *to)).collect::<Vec<_>>(), [(3, 2)]);
}

#[test]
fn operators_can_list_unplaceable_workloads_and_missing_blobs() {
    let mut nodes = cluster(4, Planted::default());
    until(&mut nodes, 10, "led", |nodes| leader(nodes, 4).is_some());
    nodes.run(Duration::from_secs(2));
    let Command::Submit { workload } = submit(b"an image") else { unreachable!() };
    let (id, replicas) = (WorkloadId(2), 17);
    propose(
        &mut nodes,
        4,
        Command::Submit { workload: Workload { id, replicas, ..workload.clone() } },
    );
    propose(&mut nodes, 4, Command::Submit { workload });
    nodes.run(Duration::from_secs(3));
    let led = leader(&nodes, 4).expect("there is a leader");
    let mut ask = |node, request| {
        nodes.ask(node, request);
        nodes.answers.pop().expect("it answers")
    };
    // The other workload has taken two of sixteen slots.
    let why = Unplaceable { reason: Shortage::Slots, needed: 17, available: 14 };
    let expected = FabricResponse::Unplaceable(vec![(id, why)]);
    assert_eq!(ask(led, FabricRequest::Unplaceable), expected);
    let leader_hint = Some(NodeId(led));
    let refused = Response::ReadRefused(ReadError::NotLeader { leader_hint });
    let other = (led + 1) % 4;
    assert_eq!(ask(other, FabricRequest::Unplaceable), FabricResponse::Consensus(refused));
    let missing = ContentError::NoHolder { hash: ContentHash::of(b"an image") };
    let affected = (0..4).filter(|node| {
        let errors = FabricRequest::Content(ContentRequest::Errors);
        ask(*node, errors) == FabricResponse::Content(ContentResponse::Errors(vec![missing]))
    });
    assert_eq!(affected.count(), 2, "where it is placed");
}

/// Number of demotions by a leader that receives no gossip, although all nodes follow it.
fn mass_demotions(planted: Planted) -> usize {
    let mut nodes = cluster(5, planted);
    until(&mut nodes, 10, "formed", |nodes| masters(nodes, 5, 0).len() == 3);
    nodes.run(Duration::from_secs(2));
    let led = leader(&nodes, 5).expect("there is a leader");
    let before = nodes.node(led).shape().last_applied.index;
    nodes.is_up = Box::new(move |from, to, message: &FabricMessage| {
        message.plane() == "consensus" || (from == led) == (to == led)
    });
    nodes.run(Duration::from_secs(3));
    assert_eq!(leader(&nodes, 5), Some(led), "it still leads");
    attested(&nodes, led)
        .range(before + 1..)
        .filter(|(_, (_, command))| matches!(command, Command::Demote { .. }))
        .count()
}

#[test]
fn a_leader_without_gossip_demotes_no_member_unless_the_bug_is_planted() {
    assert_eq!(mass_demotions(Planted::default()), 0);
    assert!(mass_demotions(Planted::new(Bug::MinorityActs)) > 0);
}

#[test]
fn all_state_survives_a_blackout() {
    let mut nodes = cluster(3, Planted::default());
    until(&mut nodes, 10, "formed", |nodes| masters(nodes, 3, 0).len() == 3);
    nodes.run(Duration::from_secs(3));
    // Enough commands for several snapshots.
    for round in 0..60 {
        let roles = BTreeSet::from([NodeRole::Worker]);
        let (node_id, reason) = (id(round % 3), stormglass_fabric::roles::Reason::Operator);
        propose(&mut nodes, 3, Command::Promote { node_id, roles: roles.clone(), reason });
        propose(&mut nodes, 3, Command::Demote { node_id, roles_relinquished: roles, reason });
        nodes.run(Duration::from_millis(50));
    }
    nodes.run(Duration::from_secs(2));
    assert!(nodes.node(0).raft().snapshot().is_some(), "there was a snapshot");
    let (shape, chains): (_, Vec<_>) = (
        nodes.node(0).shape().clone(),
        (0..3).map(|node| nodes.node(node).ledger().chain().clone()).collect(),
    );
    (0..3).for_each(|node| nodes.crash(node));
    (0..3).for_each(|node| nodes.boot(node));
    for node in 0..3 {
        assert_eq!(
            nodes.node(node).ledger().chain(),
            &chains[node as usize],
            "before anything else"
        );
    }
    until(&mut nodes, 10, "led again", |nodes| {
        (0..3).all(|node| nodes.node(node).shape().last_applied >= shape.last_applied)
    });
    nodes.run(Duration::from_secs(3));
    for node in 0..3 {
        let chain = nodes.node(node).ledger().chain();
        assert!(chain.blocks().starts_with(chains[node as usize].blocks()), "a chain only grows");
        assert_eq!(nodes.node(node).shape().assignments, shape.assignments);
    }
    verify(&nodes, 3);
    all_agree(&nodes, 3);
}

#[test]
fn a_node_that_was_away_for_long_attests_the_installed_shape() {
    let mut nodes = cluster(4, Planted::default());
    until(&mut nodes, 10, "formed", |nodes| masters(nodes, 4, 0).len() == 3);
    nodes.run(Duration::from_secs(3));
    nodes.crash(3);
    nodes.run(Duration::from_secs(3));
    for _ in 0..60 {
        let (node_id, reason) = (id(3), stormglass_fabric::roles::Reason::Operator);
        propose(&mut nodes, 4, Command::Quarantine { node_id, reason });
        nodes.run(Duration::from_millis(20));
    }
    nodes.boot(3);
    until(&mut nodes, 10, "caught up", |nodes| {
        nodes.node(3).shape() == nodes.node(leader(nodes, 4).unwrap_or(0)).shape()
    });
    nodes.run(Duration::from_secs(3));
    let blocks = nodes.node(3).ledger().chain().blocks();
    assert!(blocks.iter().any(|one| matches!(one.assignment, Attested::Base { .. })), "it says so");
    assert!(nodes.node(0).shape().has(id(3), NodeRole::Quarantined));
    verify(&nodes, 4);
    all_agree(&nodes, 4);
}

#[test]
fn operators_can_sign_seals_at_any_time() {
    let count = 3;
    let build = move |node| {
        let mut options = options(node, count, Planted::default());
        options.strategy.attestation.require_operator_signature = true;
        options.operators = BTreeSet::from([signer(77).id()]);
        FabricNode::new(options)
    };
    let mut nodes = Nodes::new(count, build);
    until(&mut nodes, 10, "formed", |nodes| masters(nodes, 3, 0).len() == 3);
    nodes.run(Duration::from_secs(2));
    let seal = nodes.node(0).ledger().seals().all()[0].clone();
    let signature = signer(77).sign(&seal.payload());
    let request = FabricRequest::Countersign { seal: 0, operator: signer(77).id(), signature };
    nodes.ask(0, request);
    nodes.crash(0);
    nodes.boot(0);
    let seals = nodes.node(0).ledger().seals();
    assert_eq!(seals.all()[0].operator_signature, Some((signer(77).id(), signature)));
}

/// A key and a record are not enough to become a member.
#[test]
fn a_node_outside_the_directory_is_ignored() {
    // The directory lacks the fourth node.
    let mut nodes = Nodes::new(4, |node| FabricNode::new(options(node, 3, Planted::default())));
    until(&mut nodes, 10, "formed", |nodes| formed(nodes, 3, &[0, 1, 2]));
    nodes.run(Duration::from_secs(3));
    assert_eq!(nodes.node(3).membership().view().len(), 4, "it has made itself heard");
    for node in 0..3 {
        let known = nodes.node(node).membership().table().peers().keys();
        let known: BTreeSet<_> = known.map(|one| one.member).collect();
        assert_eq!(known, (0..3).filter(|other| *other != node).map(id).collect());
    }
}

/// Each member reports its own address on the consensus plane.
#[test]
fn no_node_is_admitted_on_the_record_of_another_member() {
    let mut nodes = Nodes::new(5, |node| {
        let mut options = options(node, 5, Planted::default());
        if node == 4 {
            options.record.raft_addr = Some(NodeId(3));
        }
        FabricNode::new(options)
    });
    nodes.crash(3);
    let sees = |nodes: &Nodes<FabricNode>| nodes.node(0).membership().view().len() == 4;
    until(&mut nodes, 10, "seen", sees);
    nodes.run(Duration::from_secs(5));
    let takes_in =
        |nodes: &Nodes<FabricNode>| nodes.node(0).raft().configuration().contains(NodeId(3));
    assert!(!takes_in(&nodes));
    nodes.boot(3);
    until(&mut nodes, 10, "taken in", takes_in);
}

/// A chain that is behind the journal must not declare the missing commands blank.
#[test]
fn commands_dropped_from_the_journal_are_not_attested_as_blank() {
    let build = |node| {
        let mut options = options(node, 1, Planted::default());
        options.strategy.consensus.kind = ConsensusKind::OpenRaft {
            quorum_size: 1,
            election_timeout_ms: 300,
            snapshot_interval_entries: 1_000_000,
        };
        options.voters = vec![NodeId(0)];
        options.seeds = Vec::new();
        FabricNode::new(options)
    };
    let mut nodes = Nodes::new(1, build);
    until(&mut nodes, 10, "led", |nodes| leader(nodes, 1).is_some());
    for _ in 0..JOURNAL_MAX + 10 {
        nodes.ask(0, FabricRequest::Propose(Command::Restore { node_id: id(0) }));
    }
    let last = nodes.node(0).shape().last_applied.index;
    assert!(last > JOURNAL_MAX as u64);
    nodes.crash(0);
    nodes.keep(0, |record| !matches!(record, FabricRecord::Ledger(_)));
    nodes.boot(0);
    until(&mut nodes, 10, "applied", |nodes| nodes.node(0).shape().last_applied.index >= last);
    let chain = nodes.node(0).ledger().chain();
    let first = &chain.blocks()[0];
    assert!(matches!(first.assignment, Attested::Base { .. }), "{:?}", first.assignment);
    assert_eq!(first.raft_log_index, last);
    nodes.ask(0, FabricRequest::Propose(Command::Restore { node_id: id(0) }));
    verify(&nodes, 1);
    let commands: Vec<_> = attested(&nodes, 0).into_keys().collect();
    assert_eq!(commands.len(), 1);
}

#[test]
fn bugs_of_the_consensus_are_planted_in_raft() {
    let planted = |bug| options(0, 3, Planted::new(bug)).consensus().planted;
    let table = [
        (Bug::VoteNotDurable, stormglass_raft::Bug::VoteNotDurable),
        (Bug::HalfCommits, stormglass_raft::Bug::HalfIsMajority),
        (Bug::CommitsOldTerms, stormglass_raft::Bug::CommitsOldTerms),
        (Bug::OldSnapshotRewinds, stormglass_raft::Bug::OldSnapshotRewinds),
        (Bug::AdmitsTogether, stormglass_raft::Bug::TwoChangesAtOnce),
        (Bug::NeverStepsDown, stormglass_raft::Bug::NoCheckQuorum),
        (Bug::KeepsItsOwn, stormglass_raft::Bug::NeverTruncates),
    ];
    let compatible = options(0, 3, Planted::compatible()).consensus().planted;
    for (bug, below) in table {
        assert!(planted(bug).has(below), "{}", bug.name());
        assert_eq!(compatible.has(below), bug.is_organic(), "{}", bug.name());
    }
    assert!(planted(Bug::StaleHave).is_sound());
    assert!(options(0, 3, Planted::default()).consensus().planted.is_sound());
}

#[test]
fn a_cadence_of_zero_reaches_the_timer_only_with_the_bug() {
    let shortest = |planted| {
        let (mut dice, mut effects) = (Dice::new(1, "node", 0), Vec::new());
        let mut env = Env::new(NodeId(0), Time::ZERO, Time::ZERO, &mut dice, &mut effects);
        let mut options = options(0, 3, planted);
        options.strategy.membership.gossip_cadence_ms = 0;
        options.strategy.content.sync_cadence_ms = 0;
        options.strategy.attestation.seal_interval_ms = 0;
        FabricNode::new(options).step(Input::Start, &mut env);
        let after = |effect: &Effect<FabricNode>| match effect {
            Effect::SetTimer { after, .. } => Some(*after),
            _ => None,
        };
        effects.iter().filter_map(after).min()
    };
    assert_eq!(shortest(Planted::default()), Some(Duration::from_millis(1)));
    assert_eq!(shortest(Planted::new(Bug::ZeroCadence)), Some(Duration::ZERO));
}

/// The last record may have held the number of a life.
#[test]
fn a_node_with_an_unreadable_last_record_draws_an_unused_life() {
    let begun = |seed: u64| {
        let (mut dice, mut effects) = (Dice::new(seed, "node", 0), Vec::new());
        let mut env = Env::new(NodeId(0), Time::ZERO, Time::ZERO, &mut dice, &mut effects);
        let mut node = FabricNode::new(options(0, 3, Planted::default()));
        let inside = Gap { records: 1, at_end: false };
        assert_eq!(node.clone().restore_gap(inside), AfterGap::Refuse);
        assert_eq!(node.restore_gap(Gap { at_end: true, ..inside }), AfterGap::Continue);
        node.step(Input::Start, &mut env);
        let lives = effects.iter().filter_map(|effect| match effect {
            Effect::Write(FabricRecord::Membership(record)) => Some(record.incarnation),
            Effect::Write(FabricRecord::Content(ContentRecord::Life(life))) => Some(*life),
            _ => None,
        });
        lives.collect::<Vec<_>>()
    };
    let lives: BTreeSet<_> = (0..8).flat_map(begun).collect();
    assert_eq!(lives.len(), 8, "both planes have the same number: {lives:?}");
}

#[test]
fn a_single_voter_writes_the_log_before_the_chain() {
    let (mut dice, mut effects) = (Dice::new(1, "node", 0), Vec::new());
    let mut node = FabricNode::new(FabricOptions {
        voters: vec![NodeId(0)],
        ..options(0, 3, Planted::default())
    });
    let election = FabricTimer::Consensus(stormglass_raft::Timer::Election);
    let request = FabricRequest::Propose(submit(b"an image"));
    let asked = Input::Request { id: RequestId(1), request };
    for input in [Input::Start, Input::Timer(election), asked] {
        effects.clear();
        let mut env = Env::new(NodeId(0), Time::ZERO, Time::ZERO, &mut dice, &mut effects);
        node.step(input, &mut env);
    }
    assert_eq!(node.raft().role(), Role::Leader);
    let place = |record: fn(&FabricRecord) -> bool| {
        let is_it = |effect: &_| matches!(effect, Effect::Write(written) if record(written));
        effects.iter().position(is_it).expect("it is written")
    };
    let log = place(|record| matches!(record, FabricRecord::Consensus(Record::Append { .. })));
    let chain = place(|record| matches!(record, FabricRecord::Ledger(_)));
    assert!(log < chain, "{effects:?}");
}

/// Removes all commands on their way to followers, but keeps the heartbeats.
fn without_commands(message: FabricMessage) -> FabricMessage {
    let FabricMessage::Consensus(Message::AppendEntries(mut request)) = message else {
        return message;
    };
    let is_command = |entry: &Entry<_>| matches!(entry.payload, Payload::Command { .. });
    if request.entries.iter().any(is_command) {
        request.entries = Arc::from([]);
    }
    FabricMessage::Consensus(Message::AppendEntries(request))
}

/// An outcome after the deadline belongs to an abandoned plan.
#[test]
fn a_late_outcome_does_not_advance_the_next_plan() {
    let mut nodes = Nodes::new(3, |node| {
        let (topology, target) = (None, Some(Target::HOMELAB));
        FabricNode::new(FabricOptions { topology, target, ..options(node, 3, Planted::default()) })
    });
    nodes.tamper = Box::new(without_commands);
    until(&mut nodes, 10, "planned twice", |nodes| {
        let plan = leader(nodes, 3).and_then(|led| nodes.node(led).controller().last_plan());
        plan.is_some_and(|plan| plan.number == 2)
    });
    nodes.tamper = Box::new(|message| message);
    // Shorter than the time until the next tick.
    nodes.run(Duration::from_millis(300));
    let led = leader(&nodes, 3).expect("it still leads");
    let applied = attested(&nodes, led);
    assert_eq!(applied.len(), 1, "the second one was overtaken by the first: {applied:?}");
}

/// A node that is cut off from the consensus for longer than the retention keeps the blobs of its
/// workloads, even across a restart.
#[test]
fn a_node_keeps_its_blobs_until_it_knows_the_new_references() {
    let mut nodes = cluster(4, Planted::default());
    until(&mut nodes, 10, "led", |nodes| leader(nodes, 4).is_some());
    nodes.run(Duration::from_secs(2));
    let image = b"an image";
    nodes.ask(3, FabricRequest::Content(ContentRequest::Put(Arc::from(&image[..]))));
    propose(&mut nodes, 4, submit(image));
    nodes.run(Duration::from_secs(5));
    let has = |nodes: &Nodes<FabricNode>, node: u32| {
        nodes.node(node).content().blobs().get(ContentHash::of(image)).is_some()
    };
    let runs = |nodes: &Nodes<FabricNode>, node: u32| {
        nodes.node(0).shape().placements[&WorkloadId(1)].nodes.contains(&id(node))
    };
    let node = (0..4).find(|node| runs(&nodes, *node)).expect("it runs somewhere");
    assert!(has(&nodes, node));
    nodes.is_up = Box::new(move |from, to, _| (from == node) == (to == node));
    nodes.crash(node);
    nodes.boot(node);
    nodes.run(Duration::from_secs(90));
    assert!(has(&nodes, node));
}

#[test]
fn snapshots_bound_the_chain() {
    let build = |node| FabricNode::new(options(node, 3, Planted::default())).with_kept_blocks(10);
    let mut nodes = Nodes::new(3, build);
    until(&mut nodes, 10, "formed", |nodes| masters(nodes, 3, 0).len() == 3);
    for _ in 0..100 {
        propose(&mut nodes, 3, Command::Restore { node_id: id(0) });
        nodes.run(Duration::from_millis(100));
    }
    nodes.crash(0);
    nodes.boot(0);
    nodes.run(Duration::from_secs(3));
    for chain in (0..3).map(|node| nodes.node(node).ledger().chain()) {
        // The kept blocks, those of a seal interval, and those since the last snapshot.
        assert!(
            chain.length() > 100 && chain.blocks().len() <= 10 + 10 + 20,
            "{:?}",
            chain.dropped()
        );
    }
    verify(&nodes, 3);
}

#[test]
fn learners_join_without_a_tick_and_without_a_live_seed() {
    let mut nodes = Nodes::new(7, |node| {
        let mut options = options(node, 7, Planted::default());
        options.strategy.reconciliation = ReconciliationCadence::new(60_000).expect("not zero");
        options.seeds = vec![NodeId(1)];
        FabricNode::new(options)
    });
    nodes.crash(1);
    until(&mut nodes, 2, "all follow", |nodes| {
        running(nodes, 7).into_iter().all(|node| nodes.node(node).raft().current_leader().is_some())
    });
}

#[test]
fn advertisements_count_again_after_a_disk_was_replaced() {
    let mut nodes = cluster(4, Planted::default());
    nodes.run(Duration::from_secs(10));
    nodes.crash(3);
    nodes.wipe(3);
    nodes.boot(3);
    nodes.ask(3, FabricRequest::Content(ContentRequest::Put(Arc::from(&b"new"[..]))));
    until(&mut nodes, 2, "advertised", |nodes| {
        let known = nodes.node(0).content().wants().advertised(NodeId(3));
        known.is_some_and(|hashes| hashes.contains(&ContentHash::of(b"new")))
    });
}
