//! The final states of the nodes, at the end of the recovery phase.

use stormglass_faction::{FactionNode, NodeConfig, PeerId, PeerState};
use stormglass_machine::NodeId;
use stormglass_simulator::{Facts, Property, Verdict, Violation, World};

use crate::ghost::Judged;

/// For scenarios in which no node can time out.
pub const ALL_BOOTSTRAP: &str = "in the end everybody has bootstrapped";
/// For scenarios with a deadline.
pub const ALL_CONCLUDE: &str = "in the end everybody has concluded";
/// For scenarios in which operators can make nodes time out.
pub const NOBODY_LEFT_BEHIND: &str =
    "in the end nobody waits for more than the readiness of those who gave up";

/// All nodes bootstrap.
pub fn all_bootstrap<S: Judged>() -> Property<S> {
    Property::finally(ALL_BOOTSTRAP, |world| {
        first(world, |_, machine| machine.view().peer_state() != PeerState::Bootstrapped)
    })
}

/// All nodes bootstrap or time out.
pub fn all_conclude<S: Judged>() -> Property<S> {
    Property::finally(ALL_CONCLUDE, |world| {
        first(world, |_, machine| !machine.view().is_concluded())
    })
}

/// All nodes conclude, except those that lack a quorum for ever because too many others gave up
/// before they were ready, those that no member talks to, and those that only an operator can move.
pub fn nobody_left_behind<S: Judged>() -> Property<S> {
    Property::finally(NOBODY_LEFT_BEHIND, |world| {
        first(world, |node, machine| {
            let NodeConfig { cluster, collection_window, deadline, .. } = machine.config();
            match machine.view().peer_state() {
                PeerState::Fresh => partners(world, node).next().is_some(),
                PeerState::Pinging => collection_window.or(*deadline).is_some(),
                PeerState::Collecting => {
                    deadline.is_some() || countable(world, node).count() >= cluster.required_count()
                }
                PeerState::Bootstrapped | PeerState::TimedOut => false,
            }
        })
    })
}

/// Reports the first node in a wrong final state.
fn first<S: Judged>(
    world: &World<'_, S>,
    is_stuck: impl Fn(NodeId, &FactionNode) -> bool,
) -> Verdict {
    match world.live().find(|(node, machine)| is_stuck(*node, machine)) {
        None => Ok(()),
        Some((node, machine)) => {
            let state = machine.view().peer_state().name();
            let detail = format!("node {node} ends as {state}: {}", lack(world, node));
            Err(Violation::new(detail).because(format!("still {state}")))
        }
    }
}

/// Describes the progress that a stuck node lacks.
fn lack<S: Judged>(world: &World<'_, S>, node: NodeId) -> String {
    let view = world.machine(node).view();
    let (counted, required) = (view.collecting_peers(), view.required_count());
    let uncounted: Vec<PeerId> = countable(world, node)
        .filter(|other| *other != node)
        .map(|other| PeerId::from(other.0))
        .filter(|peer_id| !counted.contains(peer_id))
        .collect();
    let own = match view.is_pinging_completed() {
        true => "it is ready".to_owned(),
        false => {
            format!("its own participation is not complete (it knows {:?})", view.pinging_peers())
        }
    };
    let peers = match uncounted.is_empty() {
        true => "no ready peer is uncounted".to_owned(),
        false => format!("it has not counted the peers {uncounted:?}, although they are ready"),
    };
    format!("{own}; it counts {counted:?} and needs {required}; {peers}")
}

/// The nodes that a node can count: itself, and its partners that are ready.
fn countable<S: Judged>(world: &World<'_, S>, node: NodeId) -> impl Iterator<Item = NodeId> {
    let is_ready = |other: &NodeId| world.machine(*other).view().is_pinging_completed();
    partners(world, node).filter(is_ready).chain([node])
}

/// The other members of a node that have it as a member, too. A node talks to members only.
fn partners<S: Judged>(world: &World<'_, S>, node: NodeId) -> impl Iterator<Item = NodeId> {
    let lists = |one: NodeId, other: NodeId| {
        world.machine(one).config().cluster.is_member(PeerId::from(other.0))
    };
    let others = world.live().map(|(other, _)| other).filter(move |other| *other != node);
    others.filter(move |other| lists(node, *other) && lists(*other, node))
}

/// Counts the final states.
pub fn count<S: Judged>(world: &World<'_, S>, facts: &mut Facts) {
    let ended = |state: PeerState| {
        world.live().filter(|(_, machine)| machine.view().peer_state() == state).count() as u64
    };
    let (bootstrapped, timed_out) = (ended(PeerState::Bootstrapped), ended(PeerState::TimedOut));
    facts.add("nodes that bootstrapped", bootstrapped);
    facts.add("nodes that timed out", timed_out);
    facts.add("nodes that lack a quorum for ever", ended(PeerState::Collecting));
    facts.add("clusters that ended both ways", u64::from(bootstrapped > 0 && timed_out > 0));
}
