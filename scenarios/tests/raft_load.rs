//! Long runs under load: the operations that are done, and the memory of the judges.

use std::time::Duration;

use allocation_counter::measure;
use stormglass_scenarios::raft::load::{Load, operations};
use stormglass_simulator::World;

/// The peak memory of a run with this duration, and the number of its operations.
fn peak_memory(seconds: u64) -> (u64, u64) {
    let load = Load::new(Duration::from_secs(seconds));
    let mut done = 0;
    let info = measure(|| {
        let mut world = World::new(&load);
        assert_eq!(world.search(0).failure, None);
        done = operations(&world);
    });
    (info.bytes_max, done)
}

#[test]
#[ignore = "slow"]
fn memory_does_not_grow_with_the_run() {
    let (few_bytes, few) = peak_memory(120);
    let (many_bytes, many) = peak_memory(360);
    assert!(many > 2 * few, "{many} operations, and {few}");
    assert!(
        many_bytes < few_bytes + few_bytes / 10,
        "{many_bytes} bytes for {many} operations, and {few_bytes} for {few}"
    );
}

#[test]
fn the_load_is_carried_and_every_operation_was_committed() {
    let load = Load::new(Duration::from_secs(20));
    let mut world = World::new(&load);
    for seed in 0..4 {
        assert_eq!(world.search(seed).failure, None);
        let (done, tally) = (operations(&world), world.ghost().tally());
        assert!(done > 1_000, "{done} operations");
        // Sessions and the first entries of leaders are committed as well, and some operations
        // may be incomplete.
        assert!((done..done + 100).contains(&tally.commits), "{done} of {tally:?}");
        assert!(tally.snapshots_taken > 0, "{tally:?}");
    }
}
