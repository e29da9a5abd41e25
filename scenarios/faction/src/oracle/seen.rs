//! Situations that every campaign must reach.

use stormglass_faction::{Command, PeerState, Timer};
use stormglass_machine::NodeId;
use stormglass_simulator::{Property, World};

use crate::ghost::Judged;

/// True if the last step has moved the node from one state to another.
fn moves<S: Judged>(world: &World<'_, S>, node: NodeId, from: PeerState, to: PeerState) -> bool {
    world.ghost().step(node).has_moved(from, to, world.machine(node).view().peer_state())
}

/// The quorum was complete before the node itself was ready.
pub fn straight_to_bootstrapped<S: Judged>() -> Property<S> {
    Property::sometimes("a node bootstraps the moment its own part is finished", |world, node| {
        moves(world, node, PeerState::Pinging, PeerState::Bootstrapped)
    })
}

/// The others have nothing left to ask, and must still answer.
pub fn latecomer<S: Judged>() -> Property<S> {
    let name = "a node hears its first peer after all others have bootstrapped";
    Property::sometimes(name, |world: &World<'_, S>, node| {
        let state = |other| world.get(other).map(|machine| machine.view().peer_state());
        moves(world, node, PeerState::Fresh, PeerState::Pinging)
            && world
                .ids()
                .all(|other| other == node || state(other) == Some(PeerState::Bootstrapped))
    })
}

/// The node has announced its readiness, and has only the state on its disk.
pub fn restart_while_collecting<S: Judged>() -> Property<S> {
    Property::sometimes("a node starts again while it collects", |world, node| {
        world.ghost().step(node).is_start
            && world.machine(node).view().peer_state() == PeerState::Collecting
    })
}

/// The node must not begin again.
pub fn restart_after_conclusion<S: Judged>() -> Property<S> {
    Property::sometimes("a node starts again after it has concluded", |world, node| {
        world.ghost().step(node).is_start && world.machine(node).view().is_concluded()
    })
}

/// A ready peer that is not a member does not count.
pub fn stranger<S: Judged>() -> Property<S> {
    Property::sometimes("a node that collects hears that a stranger is ready", |world, node| {
        let step = world.ghost().step(node);
        let cluster = &world.machine(node).config().cluster;
        let is_stranger = |command| match command {
            Command::ReadyObserved { peer_id } => !cluster.is_member(peer_id),
            _ => false,
        };
        step.before.state == PeerState::Collecting && step.command.is_some_and(is_stranger)
    })
}

/// The node must still answer that it is ready.
pub fn gives_up_although_ready<S: Judged>() -> Property<S> {
    Property::sometimes("a node gives up after it has announced that it is ready", |world, node| {
        moves(world, node, PeerState::Collecting, PeerState::TimedOut)
    })
}

/// The node has not announced its readiness.
pub fn gives_up_before_it_is_ready<S: Judged>() -> Property<S> {
    Property::sometimes("a node gives up before it is ready", |world, node| {
        moves(world, node, PeerState::Pinging, PeerState::TimedOut)
    })
}

/// The node can neither begin nor give up.
pub fn deadline_in_solitude<S: Judged>() -> Property<S> {
    Property::sometimes("a deadline passes before anybody has been heard", |world, node| {
        let step = world.ghost().step(node);
        step.before.state == PeerState::Fresh && step.timer == Some(Timer::Deadline)
    })
}

/// The local participation cannot be completed yet.
pub fn window_in_solitude<S: Judged>() -> Property<S> {
    let name = "a collection window ends before anybody has been heard";
    Property::sometimes(name, |world, node| {
        let step = world.ghost().step(node);
        step.before.state == PeerState::Fresh && step.timer == Some(Timer::CollectionWindow)
    })
}
