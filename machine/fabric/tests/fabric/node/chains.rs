//! Chains attest all commands, across restarts and snapshots.

use super::*;

#[test]
#[ignore = "slow"]
fn all_state_survives_a_blackout() {
    let mut nodes = cluster(3, Planted::default());
    until(&mut nodes, 10, "formed", |nodes| masters(nodes, 3, 0).len() == 3);
    nodes.run_for(Duration::from_secs(3));
    // Enough commands for several snapshots.
    for round in 0..60 {
        let roles = BTreeSet::from([NodeRole::Worker]);
        let (node_id, reason) = (id(round % 3), Reason::Operator);
        propose(&mut nodes, Command::Promote { node_id, roles: roles.clone(), reason });
        propose(&mut nodes, Command::Demote { node_id, roles_relinquished: roles, reason });
        nodes.run(50);
    }
    nodes.run_for(Duration::from_secs(2));
    assert!(nodes.node(0).raft().snapshot().is_some(), "there was a snapshot");
    let (shape, chains): (_, Vec<_>) = (
        nodes.node(0).shape().clone(),
        (0..3).map(|node| nodes.node(node).ledger().chain().clone()).collect(),
    );
    (0..3).for_each(|node| nodes.crash(node));
    (0..3).for_each(|node| _ = nodes.boot(node));
    for (node, before) in chains.iter().enumerate() {
        assert_eq!(nodes.node(node).ledger().chain(), before, "before anything else");
    }
    until(&mut nodes, 10, "led again", |nodes| {
        (0..3).all(|node| nodes.node(node).shape().last_applied >= shape.last_applied)
    });
    nodes.run_for(Duration::from_secs(3));
    for (node, before) in chains.iter().enumerate() {
        let chain = nodes.node(node).ledger().chain();
        assert!(chain.blocks().starts_with(before.blocks()), "a chain only grows");
        assert_eq!(nodes.node(node).shape().assignments, shape.assignments);
    }
    verify(&nodes);
    all_agree(&nodes);
}

#[test]
#[ignore = "slow"]
fn a_node_that_was_away_for_long_attests_the_installed_shape() {
    let mut nodes = cluster(4, Planted::default());
    until(&mut nodes, 10, "formed", |nodes| masters(nodes, 4, 0).len() == 3);
    nodes.run_for(Duration::from_secs(3));
    nodes.crash(3);
    nodes.run_for(Duration::from_secs(3));
    for _ in 0..60 {
        let (node_id, reason) = (id(3), Reason::Operator);
        propose(&mut nodes, Command::Quarantine { node_id, reason });
        nodes.run(20);
    }
    nodes.boot(3);
    until(&mut nodes, 10, "caught up", |nodes| {
        nodes.node(3).shape() == nodes.node(leader(nodes).unwrap_or(0)).shape()
    });
    nodes.run_for(Duration::from_secs(3));
    let blocks = nodes.node(3).ledger().chain().blocks();
    assert!(blocks.iter().any(|one| matches!(one.assignment, Attested::Base { .. })), "it says so");
    assert!(nodes.node(0).shape().has(id(3), NodeRole::Quarantined));
    verify(&nodes);
    all_agree(&nodes);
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
    let mut nodes = start(count, build);
    until(&mut nodes, 10, "formed", |nodes| masters(nodes, 3, 0).len() == 3);
    nodes.run_for(Duration::from_secs(2));
    let seal = nodes.node(0).ledger().seals().all()[0].clone();
    let signature = signer(77).sign(&seal.payload());
    let request = FabricRequest::Countersign { seal: 0, operator: signer(77).id(), signature };
    nodes.ask(0, request);
    nodes.restart(0);
    let seals = nodes.node(0).ledger().seals();
    assert_eq!(seals.all()[0].operator_signature, Some((signer(77).id(), signature)));
}

/// A chain that is behind the journal must not declare the missing commands blank.
#[test]
#[ignore = "slow"]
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
    let mut nodes = start(1, build);
    until(&mut nodes, 10, "led", |nodes| leader(nodes).is_some());
    for _ in 0..JOURNAL_MAX + 10 {
        nodes.ask(0, FabricRequest::Propose(Command::Restore { node_id: id(0) }));
    }
    let last = nodes.node(0).shape().last_applied.index;
    assert!(last > JOURNAL_MAX as u64);
    nodes.crash(0);
    nodes.processes[0].disk.retain(|record| !matches!(record, FabricRecord::Ledger(_)));
    nodes.boot(0);
    until(&mut nodes, 10, "applied", |nodes| nodes.node(0).shape().last_applied.index >= last);
    let chain = nodes.node(0).ledger().chain();
    let first = &chain.blocks()[0];
    assert!(matches!(first.assignment, Attested::Base { .. }), "{:?}", first.assignment);
    assert_eq!(first.raft_log_index, last);
    nodes.ask(0, FabricRequest::Propose(Command::Restore { node_id: id(0) }));
    verify(&nodes);
    let commands: Vec<_> = attested(&nodes, 0).into_keys().collect();
    assert_eq!(commands.len(), 1);
}

#[test]
fn a_single_voter_writes_the_log_before_the_chain() {
    let mut node = FabricNode::new(FabricOptions {
        voters: vec![NodeId(0)],
        ..options(0, 3, Planted::default())
    });
    let election = FabricTimer::Consensus(stormglass_raft::Timer::Election);
    let request = FabricRequest::Propose(submit(2));
    let asked = Input::Request { id: RequestId(1), request };
    let inputs = [Input::Start, Input::Timer(election), asked];
    let [.., effects] = inputs.map(|input| step_alone(&mut node, 0, 1, input));
    assert_eq!(node.raft().role(), Role::Leader);
    let place = |record: fn(&FabricRecord) -> bool| {
        let is_it = |effect: &_| matches!(effect, Effect::Write(written) if record(written));
        effects.iter().position(is_it).expect("it is written")
    };
    let log = place(|record| matches!(record, FabricRecord::Consensus(Record::Append { .. })));
    let chain = place(|record| matches!(record, FabricRecord::Ledger(_)));
    assert!(log < chain, "{effects:?}");
}

#[test]
#[ignore = "slow"]
fn snapshots_bound_the_chain() {
    let build = |node| FabricNode::new(options(node, 3, Planted::default())).with_kept_blocks(10);
    let mut nodes = start(3, build);
    until(&mut nodes, 10, "formed", |nodes| masters(nodes, 3, 0).len() == 3);
    for _ in 0..100 {
        propose(&mut nodes, Command::Restore { node_id: id(0) });
        nodes.run(100);
    }
    nodes.restart(0);
    nodes.run_for(Duration::from_secs(3));
    for chain in (0..3).map(|node| nodes.node(node).ledger().chain()) {
        // The kept blocks, those of a seal interval, and those since the last snapshot.
        assert!(
            chain.length() > 100 && chain.blocks().len() <= 10 + 10 + 20,
            "{:?}",
            chain.dropped()
        );
    }
    verify(&nodes);
}
