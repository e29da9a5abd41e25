//! Properties of the final state, after the recovery phase.

pub mod agreement;
pub mod convergence;
pub mod losses;

use stormglass_machine::NodeId;
use stormglass_replica::{Replica, Role};
use stormglass_simulator::World;

use super::Replication;

/// The open nodes that are in their own replica set and in that of the others.
pub fn participants<'w>(
    world: &'w World<'_, Replication>,
) -> impl Iterator<Item = (NodeId, &'w Replica)> {
    world.live().filter(|(node, machine)| is_member(world, *node) && !machine.is_closed())
}

/// The participants that lead.
fn leaders<'w>(world: &'w World<'_, Replication>) -> impl Iterator<Item = (NodeId, &'w Replica)> {
    participants(world).filter(|(_, machine)| machine.role() == Role::Leader)
}

/// True if this node is in its own replica set and in that of the first node, on its channel.
pub fn is_member(world: &World<'_, Replication>, node: NodeId) -> bool {
    let lists = |lister: NodeId| {
        world.get(lister).is_none_or(|machine| machine.config().replica_set.contains(&node))
    };
    let channel = |node| world.get(node).map(|machine| machine.config().channel);
    lists(node)
        && lists(NodeId(0))
        && channel(NodeId(0)).is_none_or(|first| channel(node) == Some(first))
}
