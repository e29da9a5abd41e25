//! An incident that is longer than the fault phase.

use std::time::Duration;

use stormglass_incident::tested::shorten;
use stormglass_machine::NodeId;
use stormglass_simulator::{Crash, Deviation};

fn crash(at: u64, down: u64) -> Deviation<()> {
    let (at, down) = (Duration::from_secs(at), Duration::from_secs(down));
    Deviation::Crash(Crash { nodes: vec![NodeId(0)], at, after_effects: None, down, lose: 0 })
}

#[test]
fn only_the_longest_pauses_become_shorter() {
    let all = || [crash(1, 1), crash(3_600, 2), crash(7_200, 1)];
    let mut short = all();
    shorten(&mut [], &mut short, Duration::from_secs(9_000));
    assert_eq!(short, all());
    shorten(&mut [], &mut short, Duration::from_secs(10));
    // Of nine seconds, the pauses of one second take three.
    assert_eq!(short, [crash(1, 1), crash(4, 2), crash(8, 1)]);
}
