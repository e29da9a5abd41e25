//! Slow disks: one that is given up for good after a few slow flushes in a row.

use std::time::Duration;

use stormglass_machine::{NodeId, Time};
use stormglass_simulator::ensure;

use crate::only::only_finds;
use crate::toy::{Behaviour, Input, MS, from_fn, toys, under};

/// After so many slow flushes in a row, the disk counts as broken.
const BROKEN: u64 = 6;

/// Writes a record every 50 ms, and counts the slow flushes in a row. A fast one makes it trust a
/// broken disk again; with the bug, it does not.
fn gauge(planted: bool) -> impl Behaviour {
    let mut begun = Time::ZERO;
    from_fn(move |slow_in_a_row, input, env| {
        if let Input::Timer("written") = input {
            let is_slow = env.now().since(begun) > 250 * MS;
            let is_given_up = planted && *slow_in_a_row >= BROKEN;
            *slow_in_a_row = if is_slow || is_given_up { *slow_in_a_row + 1 } else { 0 };
            env.set_timer("write", 50 * MS);
        } else {
            begun = env.now();
            env.persist(0);
            env.set_timer("written", Duration::ZERO);
        }
    })
}

#[test]
#[ignore = "slow"]
fn only_slow_disk_finds_a_disk_that_is_given_up_for_good() {
    only_finds("slow disk", 0..600, |faults, planted| {
        toys(1, under(faults), move || gauge(planted)).finally("the disk is trusted", |world| {
            ensure(world.machine(NodeId(0)).number() < BROKEN, || "it is taken to be broken")
        })
    });
}
