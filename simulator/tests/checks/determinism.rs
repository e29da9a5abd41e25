//! A machine that goes through a map in the order of its hashes.

use std::collections::BTreeMap;

use stormglass_machine::NodeId;
use stormglass_simulator::{Faults, World, ensure, first_difference};

use crate::toy::{Behaviour, Input, Toys, from_fn, toys, under};

#[expect(clippy::disallowed_types, reason = "the planted bug is a map of the standard library")]
type Unordered = std::collections::HashMap<u32, u64>;

const NODES: u32 = 16;

/// Node 0 greets all others, in the order of their ids; with the bug, in that of a hash map.
fn greeter(planted: bool) -> impl Behaviour {
    from_fn(move |_, input, env| {
        let Input::Request { request, .. } = input else { return };
        if planted {
            let known: Unordered = (0..NODES).map(|id| (id, request)).collect();
            known.iter().for_each(|(to, greeting)| env.send(NodeId(*to), *greeting));
        } else {
            let known: BTreeMap<u32, u64> = (0..NODES).map(|id| (id, request)).collect();
            known.iter().for_each(|(to, greeting)| env.send(NodeId(*to), *greeting));
        }
    })
}

fn greeters(planted: bool) -> Toys {
    let scenario = toys(NODES, under(Faults::NONE), move || greeter(planted));
    scenario.ask_numbered(3, |nth, _| nth).finally("no node is harmed", |world| {
        ensure(world.live().all(|(_, node)| node.number() == 0), || "one is")
    })
}

#[test]
fn a_second_run_finds_a_hash_map_and_tells_the_step() {
    let scenario = greeters(true);
    let mut world = World::new(&scenario);
    assert!((0..100).all(|seed| world.search(seed).failure.is_none()), "one run finds nothing");
    let difference = first_difference(|| World::new(&scenario), 1, 2).expect("two runs do");
    // The starts of all nodes are alike, the first request is not.
    assert_eq!(difference.steps, NODES as usize);
    let (one, other) =
        (difference.one.clone().expect("a step"), difference.other.clone().expect("a step"));
    assert_eq!((&one.time, one.node, &one.input), (&other.time, other.node, &other.input));
    assert_ne!(one.effects, other.effects);
    let told = difference.in_words();
    assert_eq!(told[0], "the first 16 steps are alike, the next is not:");
    assert_eq!(told.len(), 1 + 2 * (2 + NODES as usize));
    let alike = greeters(false);
    assert_eq!(first_difference(|| World::new(&alike), 1, 8), None);
}
