//! Tests strategies as clusters, whatever the checks of their settings say, for the table in
//! docs/machines/fabric.md.

use std::path::Path;

use stormglass_campaign::Options;
use stormglass_fabric::strategy::{
    ConsensusKind, FabricStrategy, PhiThreshold, PlacementPolicy, ReconciliationCadence,
};
use stormglass_scenarios::fabric::{Proof, prove};

/// Number of seeds under crashes alone, and again under all faults.
const SEEDS: u64 = 12;

fn proof(change: impl FnOnce(&mut FabricStrategy)) -> Proof {
    let mut strategy = FabricStrategy::homelab();
    change(&mut strategy);
    let out = Path::new(env!("CARGO_TARGET_TMPDIR")).join("fabric-prove");
    let options = Options { out, shrink_attempts: 20, ..Options::new(0..SEEDS) };
    prove(&strategy, &options).expect("so few voters are simulated")
}

fn consensus(
    quorum_size: u32,
    election_timeout_ms: u32,
    snapshot_interval_entries: u32,
) -> ConsensusKind {
    ConsensusKind::OpenRaft { quorum_size, election_timeout_ms, snapshot_interval_entries }
}

type Change = fn(&mut FabricStrategy);

fn suspicion(strategy: &mut FabricStrategy, threshold: f64) {
    strategy.membership.phi_threshold = PhiThreshold::try_from(threshold).expect("it is finite");
}

const CHANGES: &[(&str, Change)] = &[
    ("nothing", |_| {}),
    ("election timeout 60 s", |one| one.consensus.kind = consensus(3, 60_000, 1_000)),
    ("election timeout 1 ms", |one| one.consensus.kind = consensus(3, 1, 1_000)),
    ("threshold of suspicion 1e300", |one| suspicion(one, 1e300)),
    ("threshold of suspicion 1", |one| suspicion(one, 1.0)),
    ("gossip every 10 s", |one| one.membership.gossip_cadence_ms = 10_000),
    ("gossip at a cadence of zero", |one| one.membership.gossip_cadence_ms = 0),
    ("failsafe 0 ms", |one| one.membership.failure_detector_timeout_ms = 0),
    ("a snapshot after every entry", |one| one.consensus.kind = consensus(3, 150, 1)),
    ("blobs kept for 50 ms", |one| one.content.gc_retention_ms = 50),
    ("five zones of two", |one| one.placement = PlacementPolicy::ZoneAware { min_zones: 5 }),
    ("operators sign as well", |one| {
        one.attestation.require_operator_signature = true;
    }),
    ("ticks of 2 ms, failsafe 1 ms", |one| {
        one.reconciliation = ReconciliationCadence::new(2).expect("it is not zero");
        one.membership.failure_detector_timeout_ms = 1;
    }),
    ("failsafe as long as a tick", |one| one.membership.failure_detector_timeout_ms = 500),
    ("one voter", |one| one.consensus.kind = consensus(1, 150, 1_000)),
    ("two voters", |one| one.consensus.kind = consensus(2, 150, 1_000)),
    ("four voters", |one| one.consensus.kind = consensus(4, 150, 1_000)),
];

const HEAD: &str = "| changed | check of four numbers | strict check | run as a cluster |";

fn row(changed: &str, proof: &Proof) -> String {
    let check = proof.refused.as_deref().map_or("passes".to_owned(), |why| why.to_owned());
    let strict = match proof.incoherent.is_empty() {
        true => "passes".to_owned(),
        false => proof.incoherent.join("; "),
    };
    let guarantees = [&proof.never_split_brain, &proof.always_resolves];
    let violated = guarantees.into_iter().flatten().flat_map(|one| one.violated.clone());
    let violated = Vec::from_iter(violated);
    let ran = match (&proof.unrunnable, proof.kept) {
        (Some(why), _) => format!("not run: {why}"),
        (None, true) => "good".to_owned(),
        (None, false) => format!("bad: {}", violated.join(", ")),
    };
    format!("| {changed} | {check} | {strict} | {ran} |")
}

#[test]
#[ignore = "slow"]
fn the_table_of_strategies_is_up_to_date() {
    let rows: Vec<_> =
        CHANGES.iter().map(|(changed, change)| row(changed, &proof(change))).collect();
    let table = format!("{HEAD}\n|---|---|---|---|\n{}\n", rows.join("\n"));
    let document = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/machines/fabric.md");
    stormglass_generated::check_section(document, "strategies", &table);
}

#[test]
fn the_home_strategy_keeps_both_guarantees_and_is_measured() {
    let proof = proof(|_| {});
    assert!(proof.kept && proof.incoherent.is_empty(), "{proof:?}");
    assert_eq!(proof.verdict(), "accepted, and good");
    assert!(proof.times.len() >= 6, "{:?}", proof.times);
    for one in &proof.times {
        assert!(one.count > 0 && one.usual_s <= one.most_s, "{one:?}");
    }
}

#[test]
fn a_bad_strategy_fails_with_a_log() {
    let slow = proof(|one| one.consensus.kind = consensus(3, 60_000, 1_000));
    let held = [&slow.never_split_brain, &slow.always_resolves]
        .map(|guarantee| guarantee.as_ref().map(|guarantee| guarantee.held));
    assert_eq!(held, [Some(true), Some(false)], "{slow:?}");
    assert!(slow.failures.iter().any(|found| found.log.is_some()), "{:?}", slow.failures);
}

#[test]
fn strategies_that_no_cluster_can_run_are_refused() {
    let still = proof(|strategy| strategy.membership.gossip_cadence_ms = 0);
    assert!(!still.kept && still.seeds_run == 0 && still.always_resolves.is_none());
    assert_eq!(still.verdict(), "accepted, and no cluster can run it");
    assert!(still.unrunnable.is_some_and(|why| why.contains("gossip_cadence_ms")));
    let nobody = proof(|one| one.consensus.kind = consensus(0, 150, 1_000));
    assert!(nobody.unrunnable.is_some_and(|why| why.contains("quorum_size")));
}
