//! Conditions for the recovery of a group.

use stormglass_machine::NodeId;
use stormglass_raft::Role;
use stormglass_simulator::World;

use super::group::{Surroundings as _, quorum};
use super::host::Host as _;
use super::liveness::{Judged, has_pre_votes};

/// True if the nodes that heal, have not refused their disks and may vote are a quorum of all
/// configurations that may come into force. If all nodes heal, they can found a new group. Without
/// pre-votes, a partly broken node can depose every leader.
pub fn is_possible<S: Judged>(world: &World<'_, S>) -> bool {
    let heals = |node: NodeId| world.core().any(|core| core == node) && !world.refused(node);
    let is_quiet = has_pre_votes(world, 0) || !world.is_disturbed();
    is_quiet
        && world.ghost().groups.iter().all(|group| {
            let is_new = group.witnesses.iter().all(|witness| witness.disk.term == 0);
            let can_found = is_new && world.ids().all(heals);
            let heals = |node| heals(node) && (can_found || !group.of(node).has_no_vote());
            let committed = group.history.configurations().newest();
            let open =
                world.core().flat_map(|node| group.of(node).configurations.after(committed.0));
            quorum(&committed.1, heals) && { open }
                .all(|configuration| quorum(configuration, heals))
        })
}

/// True if an operator may replace the disk of a node. The node must not be in the committed
/// configuration, nor in one that may still be committed, nor in that of a current leader or
/// candidate.
pub fn is_expendable<S: Judged>(world: &World<'_, S>, node: NodeId) -> bool {
    let others = || world.ids().filter(|other| *other != node);
    world.ghost().groups.iter().zip(0..).all(|(state, group)| {
        let committed = state.history.configurations().newest();
        let open = others().flat_map(|other| state.of(other).configurations.after(committed.0));
        let mut acting = others().filter_map(|other| Some(world.get(other)?.raft(group)));
        !committed.1.contains(node)
            && !{ open }.any(|configuration| configuration.contains(node))
            && acting
                .all(|raft| raft.role() == Role::Follower || !raft.configuration().contains(node))
    })
}
