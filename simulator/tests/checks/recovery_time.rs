//! A back-off that has become slower, and still keeps within its bound.

use std::time::Duration;

use stormglass_machine::NodeId;
use stormglass_simulator::{Distribution, Faults, Settings, World, ensure};

use super::CUTS;
use crate::toy::{Behaviour, Input, MS, SECOND, from_fn, toys, under};

/// Node 0 tells node 1 the latest request until that is acknowledged: every 50 ms; with the bug,
/// every 500 ms.
fn teller(planted: bool) -> impl Behaviour {
    let every = if planted { 500 * MS } else { 50 * MS };
    from_fn(move |unacknowledged, input, env| {
        match input {
            Input::Request { request, .. } if env.node() == NodeId(0) => *unacknowledged = request,
            Input::Message { from, message } if env.node() == NodeId(1) => env.send(from, message),
            Input::Message { message, .. } if message == *unacknowledged => *unacknowledged = 0,
            Input::Timer(_) => {}
            _ => return,
        }
        if *unacknowledged != 0 {
            env.send(NodeId(1), *unacknowledged);
            env.set_timer("tick", every);
        }
    })
}

fn recovery(planted: bool, faults: Faults) -> Distribution {
    let scenario =
        toys(2, Settings { storm: 2 * SECOND, ..under(faults) }, move || teller(planted))
            .ask_numbered(20, |nth, _| nth)
            .eventually("all is acknowledged", 2 * SECOND, |world| {
                ensure(world.machine(NodeId(0)).number() == 0, || "it is not")
            });
    let mut world = World::new(&scenario);
    // Nothing is violated, with the bug or without it.
    assert!((0..400).all(|seed| world.search(seed).failure.is_none()));
    let (_, spans) = world.recoveries().next().expect("something must come true");
    assert_eq!(spans.count(), 400);
    spans.clone()
}

#[test]
fn recovery_has_become_slower_though_nothing_fails() {
    let (usual, slow) = (recovery(false, CUTS), recovery(true, CUTS));
    let [usual, slow] = [usual, slow].map(|spans| spans.percentile(99));
    assert!(slow > usual * 2, "{usual:?} {slow:?}");
    assert_eq!(
        recovery(true, Faults::NONE).percentile(50),
        Duration::ZERO,
        "nothing to recover from"
    );
}
