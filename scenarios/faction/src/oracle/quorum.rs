//! The conditions of bootstrapping, in the view of the node and in fact.

use stormglass_faction::{ClusterView, PeerState};
use stormglass_machine::NodeId;
use stormglass_simulator::{Property, Verdict, World, ensure};

use super::promise::says_ready;
use crate::ghost::{Judged, changed_view};

/// The threshold is the configured one.
pub const THRESHOLD: &str = "the required count never changes";
/// A quorum of other nodes is not enough.
pub const OWN_PART: &str = "nobody bootstraps before its own part is finished";
/// In the view of the node.
pub const ENOUGH: &str = "nobody bootstraps without a quorum";
/// In fact: the disks of a quorum hold that their nodes are ready.
pub const DURABLE: &str = "a bootstrapped node stands on a quorum of durable promises";

/// The properties of this file.
pub fn properties<S: Judged>() -> Vec<Property<S>> {
    vec![
        Property::always(THRESHOLD, threshold),
        Property::always(OWN_PART, own_part),
        Property::always(ENOUGH, enough),
        Property::always(DURABLE, durable),
    ]
}

fn threshold<S: Judged>(world: &World<'_, S>, node: NodeId) -> Verdict {
    let machine = world.machine(node);
    let (required, view) = (machine.config().cluster.required_count(), machine.view());
    ensure(view.required_count() == required, || {
        format!("node {node} needs {} instead of {required}", view.required_count())
    })
}

/// The view of a node that has just bootstrapped, or has started as bootstrapped.
fn bootstrapped<'w, S: Judged>(world: &'w World<'_, S>, node: NodeId) -> Option<&'w ClusterView> {
    changed_view(world, node).filter(|view| view.peer_state() == PeerState::Bootstrapped)
}

fn own_part<S: Judged>(world: &World<'_, S>, node: NodeId) -> Verdict {
    let is_ready = bootstrapped(world, node).is_none_or(ClusterView::is_pinging_completed);
    ensure(is_ready, || format!("node {node} has bootstrapped and is not ready itself"))
}

fn enough<S: Judged>(world: &World<'_, S>, node: NodeId) -> Verdict {
    let Some(view) = bootstrapped(world, node) else { return Ok(()) };
    let required = world.machine(node).config().cluster.required_count();
    ensure(view.collecting_peers().len() >= required, || {
        format!(
            "node {node} has bootstrapped on {:?} and needs {required}",
            view.collecting_peers()
        )
    })
}

fn durable<S: Judged>(world: &World<'_, S>, node: NodeId) -> Verdict {
    if bootstrapped(world, node).is_none() {
        return Ok(());
    }
    let cluster = &world.machine(node).config().cluster;
    // Its own record may be on its way to the disk.
    let promised = |other: NodeId| {
        other == node || cluster.is_member(other.0.into()) && world.records(other).any(says_ready)
    };
    let (count, required) =
        (world.ids().filter(|other| promised(*other)).count(), cluster.required_count());
    ensure(count >= required, || {
        format!("node {node} has bootstrapped, and {count} of {required} promises are durable")
    })
}
