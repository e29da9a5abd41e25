//! Incompatible releases are found, and shrunk to the upgrades that matter.

use std::time::Duration;

use stormglass_campaign::shrink;
use stormglass_machine::NodeId;
use stormglass_replay::{Log, Verdict, replay};
use stormglass_shrinker::Budget;
use stormglass_simulator::{
    Deviation, Plain, RequestOf, Scenario, Settings, Upgrade, World, ensure,
};
use stormglass_upgrades::{COMPATIBLE, compatible, versions};

use crate::releases::{
    FieldMore, FieldMoved, First, NODES, OtherRecords, OtherRule, Register, VariantMore, Write,
};

versions! {
    /// A register of the first release, or of one of several second ones.
    pub enum Node {
        First("1.0", Register<First>),
        FieldMore("1.1", Register<FieldMore>),
        FieldMoved("1.1", Register<FieldMoved>),
        VariantMore("1.1", Register<VariantMore>),
        OtherRecords("1.1", Register<OtherRecords>),
        OtherRule("1.1", Register<OtherRule>),
    }
}

impl Node {
    fn latest(&self) -> Write {
        match self {
            Node::First(register) => register.latest,
            Node::FieldMore(register) => register.latest,
            Node::FieldMoved(register) => register.latest,
            Node::VariantMore(register) => register.latest,
            Node::OtherRecords(register) => register.latest,
            Node::OtherRule(register) => register.latest,
        }
    }
}

const AGREE: &str = "all nodes agree";

/// Nodes of the first release and this one.
fn registers(second: fn(NodeId) -> Node) -> Plain<Node> {
    let first: fn(NodeId) -> Node = |_| Node::First(Register::default().into());
    let (storm, calm) = (Duration::from_secs(2), Duration::from_secs(1));
    Plain::new("registers", NODES, first)
        .versions(&["1.0", "1.1"], &[first, second])
        .settings(Settings { storm, calm, ..Settings::default() })
        .ask(5, |rng| rng.below(4))
        .property(compatible())
        .finally(AGREE, |world| {
            let known: Vec<_> = world.live().map(|(_, node)| node.latest()).collect();
            ensure(known.iter().all(|write| *write == known[0]), || format!("{known:?}"))
        })
}

/// The second release writes records that the first one cannot read.
pub fn with_other_records() -> Plain<Node> {
    registers(|_| Node::OtherRecords(Register::default().into()))
}

/// The shrunk log of the first seed that fails.
pub fn shrunk_failure<S: Scenario>(scenario: &S) -> Log<RequestOf<S>> {
    let mut world = World::new(scenario);
    let seed = (0..2_000).find(|seed| world.search(*seed).failure.is_some()).expect("it is found");
    let list = world.record(seed).deviations;
    shrink(scenario, seed, list, Budget::new(2_000)).expect("it fails").log
}

/// Finds and shrinks a failure. Besides requests, only changes to these versions are left, all of one
/// node, and the violation contains this text.
#[track_caller]
fn finds(scenario: &Plain<Node>, property: &str, versions: &[&str], text: &str) {
    let log = shrunk_failure(scenario);
    assert_eq!(replay(scenario, &log).verdict, Verdict::Exact);
    assert_eq!(log.expected.property, property);
    assert!(log.expected.detail.contains(text), "{}", log.expected.detail);

    let is_fault = |deviation: &&Deviation<u64>| !matches!(deviation, Deviation::Request { .. });
    let mut faults: Vec<_> = log.deviations.iter().filter(is_fault).collect();
    faults.sort_by_key(|fault| fault.at());
    let changes = faults.iter().map(|fault| match fault {
        Deviation::Upgrade(Upgrade { node, version, .. }) => (*node, version.as_str()),
        other => panic!("{other:?} does not matter"),
    });
    let (nodes, changed): (Vec<_>, Vec<_>) = changes.unzip();
    assert_eq!(changed, versions);
    assert!(nodes.iter().all(|node| *node == nodes[0]), "{nodes:?}");
    for version in versions {
        let words = format!("node {} changes to version {version}", nodes[0]);
        assert!(log.story.iter().any(|line| line.ends_with(&words)), "{:?}", log.story);
    }
}

#[test]
fn a_field_that_has_moved_is_found() {
    let scenario = registers(|_| Node::FieldMoved(Register::default().into()));
    finds(&scenario, COMPATIBLE, &["1.1"], "missing field `write`");
}

#[test]
fn one_more_variant_is_found() {
    let scenario = registers(|_| Node::VariantMore(Register::default().into()));
    finds(&scenario, COMPATIBLE, &["1.1"], "unknown variant `Erase`");
}

#[test]
fn a_record_that_the_old_version_cannot_read_is_found() {
    let text = "version 1.0 cannot read a record of version 1.1: missing field `nth`";
    finds(&with_other_records(), COMPATIBLE, &["1.1", "1.0"], text);
}

#[test]
fn another_rule_is_found() {
    let scenario = registers(|_| Node::OtherRule(Register::default().into()));
    finds(&scenario, AGREE, &["1.1"], "");
}

#[test]
#[ignore = "slow"]
fn a_compatible_release_passes() {
    let scenario = registers(|_| Node::FieldMore(Register::default().into()));
    let mut world = World::new(&scenario);
    for seed in 0..10_000 {
        assert_eq!(world.search(seed).failure, None, "seed {seed}");
    }
}
