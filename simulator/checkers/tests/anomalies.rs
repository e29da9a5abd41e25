//! For each anomaly a faulty store, with a workload in which no other anomaly shows its fault.

use std::collections::BTreeSet;

use stormglass_checkers::Level::{self, *};
use stormglass_checkers::{Step, Transactions};
use stormglass_machine::{NodeId, Rng};
use stormglass_simulator::{Faults, Settings, Violation, World};

use crate::transactions::{Bug, Database, Transaction};

const TIMES: u32 = 64;

/// Draws one of these transactions. `ax` appends to the key x, `wx` writes it, and `rx` reads it. `-` takes time.
/// Transactions after the faults read x or y.
fn draw(shapes: &[&str], number: u64, rng: &mut Rng) -> Transaction {
    let shape =
        if number > TIMES.into() { ["rx", "ry"][number as usize % 2] } else { rng.pick(shapes) };
    let step = |(word, value): (&str, u64)| match (&word[..1], u64::from(word.ends_with('y'))) {
        ("a", key) => Step::Append(key, value),
        ("w", key) => Step::Write(key, value),
        ("r", key) => Step::Read(key),
        _ => Step::Read(2),
    };
    Transaction(shape.split(' ').zip(number * 10..).map(step).collect())
}

/// Asserts that the cycle of a violation is the first one in its description.
fn assert_cycle_fits(Violation { detail, cycle, .. }: &Violation) {
    let heading = detail.lines().position(|line| line.contains("no order of these"));
    assert_eq!(cycle.as_ref().map(|cycle| cycle.first_line - 1), heading, "{detail}");
    let Some(cycle) = cycle else { return };
    let edges = cycle.transactions.iter().zip(cycle.transactions.iter().cycle().skip(1));
    for ((from, to), line) in edges.zip(detail.lines().skip(cycle.first_line)).take(12) {
        assert!(line.starts_with(&format!("  #{from} before #{to}:")), "{detail}");
    }
}

/// The names of all anomalies that the first seeds report.
fn anomalies(
    store: fn(NodeId) -> Database,
    promised: Level,
    faults: Faults,
    draw: fn(u64, &mut Rng) -> Transaction,
) -> BTreeSet<String> {
    let scenario = Transactions::scenario("database", 1, store, promised)
        .settings(Settings { faults, ..Settings::default() })
        .ask_numbered(TIMES, draw)
        .bursts(16);
    let (mut world, mut names) = (World::new(&scenario), BTreeSet::new());
    for failure in (0..100).filter_map(|seed| world.search(seed).failure) {
        assert_cycle_fits(&failure.violation);
        let first_lines = failure.violation.detail.lines().filter(|line| !line.starts_with(' '));
        names.extend(first_lines.filter_map(|line| Some(line.split_once(':')?.0.to_owned())));
    }
    names
}

/// Asserts that a store of a level, with a bug, shows only this anomaly at the promised level.
macro_rules! assert_only {
    ($name:literal: $level:ident, $bug:ident, $promised:ident, $shapes:expr) => {
        let store = |_| Database::new($level, Bug::$bug);
        let needs_crash = matches!(Bug::$bug, Bug::Hasty | Bug::ReplaysTwice | Bug::Damages);
        let faults = if needs_crash { Faults::ALL } else { Faults::NONE };
        let found = anomalies(store, $promised, faults, |number, rng| draw(&$shapes, number, rng));
        assert_eq!(Vec::from_iter(found), [$name]);
    };
}

#[test]
#[ignore = "slow"]
fn each_anomaly_of_reads_finds_a_bug_that_no_other_finds() {
    assert_only!("garbage-read": ReadCommitted, Damages, ReadUncommitted, ["ax"]);
    assert_only!("duplicate-element": ReadCommitted, ReplaysTwice, ReadUncommitted, ["ax"]);
    assert_only!("future-read": ReadCommitted, EarlyOwnWrites, ReadUncommitted, ["rx wx"]);
    assert_only!("G1a": ReadCommitted, LateValidation, ReadCommitted, ["ax", "rx"]);
    assert_only!("G1b": ReadCommitted, DirtyWrites, ReadCommitted, ["wx wx", "rx"]);
    assert_only!("internal": ReadCommitted, HiddenOwnWrites, ReadCommitted, ["ax rx"]);
    assert_only!("incompatible-order": ReadCommitted, Hasty, ReadCommitted, ["ax", "rx"]);
    assert_only!("non-repeatable-read": ReadCommitted, None, SnapshotIsolation, ["wx", "rx rx"]);
    assert_only!("lost-update": ReadCommitted, None, SnapshotIsolation, ["rx wx"]);
}

#[test]
#[ignore = "slow"]
fn a_cycle_keeps_its_lines_after_another_anomaly() {
    let store = |_| Database::new(ReadCommitted, Bug::None);
    let mixed = |number, rng: &mut Rng| draw(&["ax ay", "rx ry", "rx rx"], number, rng);
    let found = anomalies(store, SnapshotIsolation, Faults::NONE, mixed);
    assert!(found.contains("non-repeatable-read") && found.contains("G-single"), "{found:?}");
}

#[test]
#[ignore = "slow"]
fn each_cycle_finds_a_bug_that_no_other_finds() {
    assert_only!("G0": ReadCommitted, DirtyWrites, ReadUncommitted, ["ax ay", "ay ax"]);
    assert_only!("G1c": ReadCommitted, DirtyWrites, ReadCommitted, ["wx ry", "wy rx"]);
    assert_only!("G-single": ReadCommitted, None, SnapshotIsolation, ["ax ay", "rx ry"]);
    assert_only!("G-nonadjacent": SnapshotIsolation, Forks, SnapshotIsolation, ["ax", "ay", "rx ry"]);
    assert_only!("G2-item": SnapshotIsolation, None, Serializable, ["rx ay", "ry ax"]);
}

#[test]
#[ignore = "slow"]
fn each_real_time_cycle_finds_a_bug_that_no_other_finds() {
    assert_only!("G0-realtime": ReadCommitted, DirtyWrites, StrictSerializable, ["ax", "ay", "ax - - - - ay"]);
    assert_only!("G1c-realtime": ReadCommitted, DirtyWrites, StrictSerializable, ["ax", "ay", "ax - - - - ry"]);
    assert_only!("G-single-realtime": Serializable, None, StrictSerializable, ["ax", "rx"]);
    assert_only!("G2-item-realtime": SnapshotIsolation, None, StrictSerializable, ["ax", "ry", "rx - - - - ay"]);
    assert_only!(
        "G-nonadjacent-realtime": ReadCommitted, None, StrictSerializable,
        ["ax", "ry", "- - - - - - - ay", "rx - - - - - - ry"]
    );
}
