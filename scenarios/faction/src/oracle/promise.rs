//! Readiness is a promise. A node announces it only after its local participation is complete and
//! durable, and then stays ready for ever. No node counts a peer that has not announced its
//! readiness.

use stormglass_faction::{Conclusion, FactionNode, Message, PeerId, Record};
use stormglass_machine::{Effect, NodeId};
use stormglass_simulator::{Cluster, Property, Verdict, World, ensure};

use crate::ghost::{Judged, changed_view};

/// A node that announces readiness has completed its local participation.
pub const FINISHED: &str = "nobody says it is ready before its own part is finished";
/// When readiness is sent, a durable record of it exists.
pub const READY_DURABLE: &str = "readiness is durable before it is announced";
/// When a conclusion is sent to a peer or an operator, a durable record of it exists.
pub const CONCLUSION_DURABLE: &str = "a conclusion is durable before it is announced";
/// A node that has announced readiness is ready after a restart.
pub const KEPT: &str = "announced readiness survives a restart";
/// A counted peer has announced readiness.
pub const REAL: &str = "nobody is counted who has not announced readiness";
/// A known participant has sent a message.
pub const HEARD: &str = "nobody is known to take part who has said nothing";

/// The announcements of nodes. Each field is a set of nodes, one bit for each.
#[derive(Clone, Default)]
pub struct Promises {
    spoke: u64,
    announced: u64,
    unfinished: u64,
    readiness_not_durable: u64,
    conclusion_not_durable: u64,
    /// Number of records that were lost in crashes.
    pub lost_records: u64,
}

impl Promises {
    /// Records a message or response.
    pub fn effect(
        &mut self,
        node: NodeId,
        effect: &Effect<FactionNode>,
        cluster: &Cluster<FactionNode>,
    ) {
        let bit = 1 << node.0;
        match effect {
            Effect::Send { message, .. } => {
                self.spoke |= bit;
                if !matches!(message, Message::Participation { .. }) {
                    self.announce(node, *message, cluster);
                }
            }
            Effect::Respond { response, .. } => {
                let told = response.cluster_view().conclusion();
                if told.is_some() && durable_conclusion(node, cluster) != told {
                    self.conclusion_not_durable |= bit;
                }
            }
            _ => {}
        }
    }

    fn announce(&mut self, node: NodeId, message: Message, cluster: &Cluster<FactionNode>) {
        let bit = 1 << node.0;
        self.announced |= bit;
        if !cluster.machine(node).view().is_pinging_completed() {
            self.unfinished |= bit;
        }
        if !cluster.records(node).any(says_ready) {
            self.readiness_not_durable |= bit;
        }
        if message == Message::Bootstrapped
            && durable_conclusion(node, cluster) != Some(Conclusion::Bootstrapped)
        {
            self.conclusion_not_durable |= bit;
        }
    }

    /// Counts the records that a crash has lost.
    pub fn crashed(&mut self, lost: usize) {
        self.lost_records += lost as u64;
    }
}

/// True if the record is one of a ready node.
pub fn says_ready(record: &Record) -> bool {
    match record {
        Record::Ready { .. } => true,
        Record::Concluded { is_pinging_completed, .. } => *is_pinging_completed,
    }
}

/// Describes the last durable record of a node, which decides its state after a restart.
pub(super) fn describe_disk(node: NodeId, cluster: &Cluster<FactionNode>) -> String {
    match cluster.records(node).last() {
        None => "its disk holds no record".to_owned(),
        Some(Record::Ready { .. }) => "the last durable record on its disk says Ready".to_owned(),
        Some(Record::Concluded { conclusion, is_pinging_completed, .. }) => {
            let ready = if *is_pinging_completed { "ready" } else { "not ready" };
            format!("the last durable record on its disk says Concluded ({conclusion:?}, {ready})")
        }
    }
}

/// The conclusion on the disk of a node.
pub(super) fn durable_conclusion(
    node: NodeId,
    cluster: &Cluster<FactionNode>,
) -> Option<Conclusion> {
    match cluster.records(node).last() {
        Some(Record::Concluded { conclusion, .. }) => Some(*conclusion),
        _ => None,
    }
}

/// The properties of this file.
pub fn properties<S: Judged>() -> Vec<Property<S>> {
    vec![
        Property::always(FINISHED, finished),
        Property::always(CONCLUSION_DURABLE, conclusion_durable),
        Property::always(READY_DURABLE, readiness_durable),
        Property::always(KEPT, kept),
        Property::always(REAL, real),
        Property::always(HEARD, heard),
    ]
}

fn has(nodes: u64, node: NodeId) -> bool {
    nodes & (1 << node.0) != 0
}

fn finished<S: Judged>(world: &World<'_, S>, node: NodeId) -> Verdict {
    let unfinished = has(world.ghost().promises.unfinished, node);
    ensure(!unfinished, || format!("node {node} said that it was ready, and was not"))?;
    let machine = world.machine(node);
    ensure(!machine.has_announced_ready() || machine.view().is_pinging_completed(), || {
        format!("node {node} is not ready, and reports that it has announced its readiness")
    })
}

fn readiness_durable<S: Judged>(world: &World<'_, S>, node: NodeId) -> Verdict {
    let hasty = has(world.ghost().promises.readiness_not_durable, node);
    ensure(!hasty, || format!("node {node} said that it was ready while no durable record did"))
}

fn conclusion_durable<S: Judged>(world: &World<'_, S>, node: NodeId) -> Verdict {
    let hasty = has(world.ghost().promises.conclusion_not_durable, node);
    ensure(!hasty, || format!("node {node} told its conclusion while no durable record did"))
}

fn kept<S: Judged>(world: &World<'_, S>, node: NodeId) -> Verdict {
    let announced = has(world.ghost().promises.announced, node);
    let view = world.machine(node).view();
    ensure(!announced || view.is_pinging_completed(), || {
        let state = view.peer_state().name();
        let disk = describe_disk(node, world);
        format!(
            "node {node} had announced that it is ready, and is {state} and not ready now; {disk}"
        )
    })?;
    let is_restored = world.ghost().step(node).is_start && view.is_pinging_completed();
    ensure(!(announced || is_restored) || world.machine(node).has_announced_ready(), || {
        format!("node {node} has promised that it is ready, and reports that it has not")
    })
}

/// The first peer of a list that is not in the set. Ignores the node itself.
fn missing(list: &[PeerId], set: u64, node: NodeId) -> Option<PeerId> {
    let itself = PeerId::from(node.0);
    list.iter().copied().find(|peer_id| *peer_id != itself && set >> peer_id & 1 == 0)
}

fn real<S: Judged>(world: &World<'_, S>, node: NodeId) -> Verdict {
    let Some(view) = changed_view(world, node) else { return Ok(()) };
    match missing(view.collecting_peers(), world.ghost().promises.announced, node) {
        None => Ok(()),
        Some(peer_id) => Err(format!("node {node} counts {peer_id}, who never said so").into()),
    }
}

fn heard<S: Judged>(world: &World<'_, S>, node: NodeId) -> Verdict {
    let Some(view) = changed_view(world, node) else { return Ok(()) };
    match missing(view.pinging_peers(), world.ghost().promises.spoke, node) {
        None => Ok(()),
        Some(peer_id) => Err(format!("node {node} knows of {peer_id}, who was silent").into()),
    }
}
