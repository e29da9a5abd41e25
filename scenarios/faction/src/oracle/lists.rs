//! The peer lists of a node: their members, and their changes.

use stormglass_faction::{ClusterView, PeerId};
use stormglass_machine::NodeId;
use stormglass_simulator::{Property, Verdict, World, ensure};

use crate::ghost::{Judged, changed_view};
use crate::standing::Standing;

/// No list has duplicates.
pub const DISTINCT: &str = "no peer is counted twice";
/// The lists hold members only; the ready peers also include the node itself.
pub const MEMBERS: &str = "only members are counted";
/// A ready node is in its own list of ready peers.
pub const SELF: &str = "a node that is ready counts itself";
/// The participants are frozen once the node is ready, both lists once it has concluded.
pub const FROZEN: &str = "a list that is final does not change";
/// Between restarts, peers are only appended.
pub const GROW: &str = "a node forgets nobody it has counted";

/// The properties of this file.
pub fn properties<S: Judged>() -> Vec<Property<S>> {
    vec![
        Property::always(DISTINCT, distinct),
        Property::always(MEMBERS, members),
        Property::always(SELF, counts_itself),
        Property::always(FROZEN, frozen),
        Property::always(GROW, grow),
    ]
}

/// The bit of a peer in a set. Ids of nodes are small here.
fn bit(peer_id: PeerId) -> u64 {
    1 << (peer_id % 64)
}

fn has_twice(list: &[PeerId]) -> bool {
    let mut met = 0;
    list.iter().any(|peer_id| {
        let again = met & bit(*peer_id) != 0;
        met |= bit(*peer_id);
        again
    })
}

fn describe(node: NodeId, view: &ClusterView) -> String {
    let (pinging, collecting) = (view.pinging_peers(), view.collecting_peers());
    format!("node {node} knows {pinging:?} and counts {collecting:?}")
}

fn distinct<S: Judged>(world: &World<'_, S>, node: NodeId) -> Verdict {
    let Some(view) = changed_view(world, node) else { return Ok(()) };
    let repeats = has_twice(view.pinging_peers()) || has_twice(view.collecting_peers());
    ensure(!repeats, || describe(node, view))
}

fn members<S: Judged>(world: &World<'_, S>, node: NodeId) -> Verdict {
    let Some(view) = changed_view(world, node) else { return Ok(()) };
    let cluster = &world.machine(node).config().cluster;
    let member = |peer_id: &PeerId| cluster.is_member(*peer_id);
    let may_count = |peer_id: &PeerId| member(peer_id) || *peer_id == cluster.peer_id();
    let holds =
        view.pinging_peers().iter().all(member) && view.collecting_peers().iter().all(may_count);
    ensure(holds, || format!("{} of {:?}", describe(node, view), cluster.peers()))
}

fn counts_itself<S: Judged>(world: &World<'_, S>, node: NodeId) -> Verdict {
    let Some(view) = changed_view(world, node) else { return Ok(()) };
    let peer_id = world.machine(node).config().cluster.peer_id();
    ensure(!view.is_pinging_completed() || view.collecting_peers().contains(&peer_id), || {
        format!("node {node} is ready and counts {:?}", view.collecting_peers())
    })
}

/// The state before the last step, if that has changed the view and was no start.
fn previous<'w, S: Judged>(world: &'w World<'_, S>, node: NodeId) -> Option<&'w Standing> {
    let step = world.ghost().step(node);
    (step.has_changed && !step.is_start).then_some(&step.before)
}

fn frozen<S: Judged>(world: &World<'_, S>, node: NodeId) -> Verdict {
    let Some(before) = previous(world, node) else { return Ok(()) };
    let (view, concluded) = (world.machine(node).view(), before.is_concluded());
    let (pinging, collecting) = (view.pinging_peers(), view.collecting_peers());
    let pinging_holds = before.pinging.ids() == pinging || !(concluded || before.is_ready);
    ensure(pinging_holds && (before.collecting.ids() == collecting || !concluded), || {
        let state = before.state.name();
        format!("node {node}, {state}, came to know {pinging:?} and count {collecting:?}")
    })
}

fn grow<S: Judged>(world: &World<'_, S>, node: NodeId) -> Verdict {
    let Some(before) = previous(world, node) else { return Ok(()) };
    let view = world.machine(node).view();
    let (then, now) = (before.collecting.ids(), view.collecting_peers());
    let grows = view.pinging_peers().starts_with(before.pinging.ids()) && now.starts_with(then);
    ensure(grows, || format!("node {node} counted {then:?}, and then {now:?}"))
}
