//! A fault family that is declared outside of the simulator, and a bug that only it finds.

use std::time::Duration;

use stormglass_machine::{Env, FaultFamily, Input, NodeId};
use stormglass_replay::{log_of, script};
use stormglass_simulator::{Deviation, Faults, Plain, SiteFires, World, ensure};

use crate::support::{Node, TICK, exact_log, nodes, only, only_failure, run};

const SHORT_WRITE: FaultFamily<1> = FaultFamily::new("a write is short by {} bytes", [2..=99]);
const EVICTION: FaultFamily = FaultFamily::new("a cache entry is evicted", []).off_by_default();

/// Writes a frame each second. Its bug: it has room for only 16 unwritten bytes. Counts the lost ones.
fn writes(writer: &mut Node, _: Input<Node>, env: &mut Env<'_, Node>) {
    env.set_timer(TICK, Duration::from_secs(1));
    env.fault(&EVICTION);
    let unwritten = env.fault(&SHORT_WRITE).map_or(0, |[bytes]| bytes);
    writer.count += unwritten.saturating_sub(16);
}

fn writers(faults: Faults) -> Plain<Node> {
    nodes("writers", 1, writes).settings(only(faults)).always("no byte is lost", |world, node| {
        let lost = world.machine(node).count;
        ensure(lost == 0, || format!("{lost} are lost"))
    })
}

fn short_by(bytes: u64, nth: u32) -> Deviation<u64> {
    let site = format!("a write is short by {{{bytes}}} bytes");
    Deviation::Site(SiteFires { node: NodeId(0), site, nth })
}

#[test]
fn a_fault_is_found_counted_shrunk_described_and_replayed() {
    let (report, _out) = run(&writers(Faults::ALL), 0..100);
    let found = only_failure(&report);
    assert!(report.coverage.sites[SHORT_WRITE.name()].fired > 0, "{report}");
    let switched_off = writers(Faults::ALL).switch(SHORT_WRITE.off());
    let log = exact_log(&switched_off, found);
    assert_eq!(log.deviations, [short_by(17, 0)]);
    let story = log.story.join("\n");
    assert!(story.contains("node 0 has a fault: a write is short by 17 bytes"), "{story}");
    let needs = &found.summary.as_ref().expect("it was explained").needs;
    assert_eq!(needs[0].deviation, "a write is short by 17 bytes (node 0, 1st call)");
}

#[test]
fn switches_decide_which_families_seeds_and_the_shrinker_use() {
    let (evicted, short) = ("a cache entry is evicted", "a write is short by {2} bytes");
    for (scenario, allowed) in [
        (writers(Faults::ALL), vec![short]),
        (writers(Faults::ALL).switch(EVICTION.on()), vec![evicted, short]),
        (writers(Faults::ALL).switch(SHORT_WRITE.on()).switch(SHORT_WRITE.off()), vec![]),
        (writers(Faults::NONE), vec![]),
        (writers(Faults::NONE).switch(SHORT_WRITE.on()), vec![short]),
    ] {
        let mut world = World::new(&scenario);
        let failures = (0..100).filter_map(|seed| world.search(seed).failure).count();
        assert_eq!(failures > 0, allowed.contains(&short), "{allowed:?}");
        let runs = world.site_runs();
        assert_eq!(runs.len(), allowed.len(), "{runs:?}");
        assert!(runs.values().all(|runs| (1..50).contains(&runs.fired)), "{runs:?}");
        let candidates = world.candidates_of(0, &[], u64::MAX).deviations;
        let offered = candidates.iter().filter_map(|candidate| match candidate {
            Deviation::Site(SiteFires { site, nth: 0, .. }) => Some(site),
            _ => None,
        });
        assert_eq!(Vec::from_iter(offered), allowed);
    }
}

#[test]
fn a_parameter_out_of_range_has_no_effect() {
    let scenario = writers(Faults::NONE);
    let replayed = |bytes| World::new(&scenario).replay(0, &[short_by(bytes, 0)], u64::MAX);
    assert!(replayed(99).outcome.failure.is_some() && replayed(99).matched == [true]);
    assert!(replayed(100).outcome.failure.is_none() && replayed(100).matched == [false]);
}

#[test]
fn a_script_forces_faults_one_after_the_other() {
    let scenario = writers(Faults::NONE);
    let mut cluster = script(&scenario, 1);
    cluster.run_for(Duration::from_millis(500));
    cluster.fault_next(NodeId(0), &SHORT_WRITE, [16]);
    cluster.fault_next(NodeId(0), &SHORT_WRITE, [20]);
    assert_eq!(cluster.run_to_violation().violation.detail, "4 are lost");
    let log = log_of(&scenario, 0, cluster.deviations()).expect("it fails");
    assert_eq!(log.deviations, [short_by(16, 1), short_by(20, 2)]);
}

#[test]
fn the_page_of_faults_shows_lines_of_this_file() {
    let page = include_str!("../../docs/reference/rust.md");
    let (_, section) = page.split_once("## Your own fault family").expect("it has the section");
    let example = section.split("```").nth(1).expect("it has an example").lines().skip(1);
    for line in example.map(str::trim).filter(|line| !line.starts_with("//")) {
        assert!(include_str!("families.rs").contains(line), "{line}");
    }
}
