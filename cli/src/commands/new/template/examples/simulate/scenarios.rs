//! Scenarios: clusters, their clients, and the properties that must hold. Tests use them, too.

use new_project::{Gossip, Request};
use stormglass::clients::{Clients, Reply};
use stormglass::{NodeId, Plain, Verdict, World, ensure};

type Cluster<'w> = World<'w, Plain<Gossip>>;

/// Two clients propose five numbers to three nodes, while faults happen.
pub fn gossip() -> Plain<Gossip> {
    Plain::new("gossip", 3, |_| Gossip::new(3))
        .ask(5, |rng| Request::Propose(1 + rng.below(100)))
        .clients(2, Clients::new(|_, _| Reply::Done))
        .describe(|node| format!("knows {}", node.largest()))
        // After each step of a node.
        .always("a node writes only new numbers", writes_only_new_numbers)
        // Some time after the last fault.
        .finally("all nodes know the same number", all_agree)
        .finally("no accepted number is lost", nothing_is_lost)
        // In at least one seed. Without it, nodes that never answer would pass.
        .sometimes("a number is accepted", |world, _| accepted(world).is_some())
}

fn writes_only_new_numbers(world: &Cluster, node: NodeId) -> Verdict {
    let written = || world.records(node).map(|record| record.0);
    ensure(written().is_sorted_by(|earlier, later| earlier < later), || {
        format!("node {node} has written {:?}", written().collect::<Vec<_>>())
    })
}

fn all_agree(world: &Cluster) -> Verdict {
    let known: Vec<_> = world.live().map(|(_, node)| node.largest()).collect();
    ensure(known.iter().all(|number| *number == known[0]), || format!("they know {known:?}"))
}

fn nothing_is_lost(world: &Cluster) -> Verdict {
    let accepted = accepted(world).unwrap_or(0);
    let known = world.live().map(|(_, node)| node.largest()).max().unwrap_or(0);
    ensure(known >= accepted, || {
        format!("{accepted} was accepted, and no node knows more than {known}")
    })
}

/// The largest number for which a client has got an answer.
fn accepted(world: &Cluster) -> Option<u64> {
    world.history().calls().iter().filter_map(|call| Some(call.result()?.0)).max()
}
