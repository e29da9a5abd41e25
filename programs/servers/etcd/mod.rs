//! Three members of etcd are a linearizable store.

mod scenario;

use stormglass_replay::Simulate as _;

use self::scenario::etcd;
use crate::support::{assert_no_false_alarm, assert_repeats};

#[test]
#[ignore = "slow"]
fn runs_repeat() {
    assert_repeats(&etcd(), 4);
}

#[test]
#[ignore = "slow"]
fn is_linearizable() {
    assert_no_false_alarm(&etcd(), 6);
}

#[test]
#[ignore = "slow"]
fn a_seed_that_continues_from_a_ready_cluster_has_the_run_of_its_recording() {
    let etcd = etcd().seeds_per_start(2);
    let world = etcd.world(false);
    let [_, second] = [0, 1].map(|seed| world.search(seed));
    assert!(world.runs().skipped_events() > 0);
    assert_eq!(second, world.record(1, None).outcome);
}
