//! Nodes that never heal: a change that waits for all where a majority must do.

use std::collections::BTreeSet;

use stormglass_machine::NodeId;
use stormglass_simulator::{Faults, Settings, ensure};

use crate::only::only_finds;
use crate::toy::{Behaviour, Env, Input, MS, Named, SECOND, from_fn, toys, under};

const NODES: u32 = 3;
const MAJORITY: u32 = NODES / 2 + 1;

/// A node proposes each request to all, again and again, until a majority has taken it; with the
/// bug, until all have. Its number says how many it still waits for.
fn proposer(planted: bool) -> impl Behaviour<Named> {
    let needed = u64::from(if planted { NODES } else { MAJORITY });
    let (mut proposal, mut taken) = (0, BTreeSet::new());
    let propose = |proposal, env: &mut Env<Named>| {
        (0..NODES).for_each(|to| env.send(NodeId(to), Named("Propose", proposal)));
        env.set_timer("tick", 50 * MS);
    };
    from_fn(move |missing, input, env| match input {
        Input::Request { request, .. } => {
            (proposal, taken, *missing) = (request, BTreeSet::new(), needed);
            propose(proposal, env);
        }
        Input::Message { from, message: Named("Propose", value) } => {
            env.send(from, Named("Taken", value));
        }
        Input::Message { from, message: Named("Taken", value) } if value == proposal => {
            *missing = missing.saturating_sub(u64::from(taken.insert(from)));
        }
        Input::Timer(_) if *missing > 0 => propose(proposal, env),
        _ => {}
    })
}

#[test]
fn only_a_core_finds_a_change_that_waits_for_all() {
    only_finds("core", 0..200, |faults, planted| {
        // A node that is partly broken may be missing in the same way.
        let faults = Faults { gray_failure: false, ..faults };
        toys(NODES, Settings { storm: 200 * MS, ..under(faults) }, move || proposer(planted))
            .ask(20, |rng| rng.below(1_000))
            .core(MAJORITY)
            .eventually("the core decides", SECOND, |world| {
                let waits = world.core().find(|node| world.machine(*node).number() > 0);
                ensure(waits.is_none(), || format!("node {waits:?} still proposes"))
            })
    });
}
