//! A conclusion is final. While a node is up it never changes; it survives restarts once it is
//! durable or has been announced.

use stormglass_faction::{Conclusion, FactionNode, Message};
use stormglass_machine::{Effect, NodeId};
use stormglass_simulator::{Cluster, Property, Verdict, Violation, World, ensure};

use super::promise::{describe_disk, durable_conclusion};
use crate::ghost::{Judged, MOST_NODES};

/// A conclusion never changes while a node is up.
pub const IS_FINAL: &str = "a conclusion never changes";
/// A restart keeps a conclusion that was durable or announced.
pub const SURVIVES: &str = "a conclusion survives a restart";

/// The conclusions that are durable or announced.
#[derive(Clone, Default)]
pub struct Conclusions {
    binding: [Option<Conclusion>; MOST_NODES],
}

impl Conclusions {
    /// Reads the conclusion on the disk of a node that starts.
    pub fn start(&mut self, node: NodeId, cluster: &Cluster<FactionNode>) {
        if let Some(conclusion) = durable_conclusion(node, cluster) {
            self.bind(node, conclusion);
        }
    }

    /// Records the conclusion that a node announces to a peer or an operator.
    pub fn effect(&mut self, node: NodeId, effect: &Effect<FactionNode>) {
        match effect {
            Effect::Send { message: Message::Bootstrapped, .. } => {
                self.bind(node, Conclusion::Bootstrapped);
            }
            Effect::Respond { response, .. } => {
                if let Some(conclusion) = response.cluster_view().conclusion() {
                    self.bind(node, conclusion);
                }
            }
            _ => {}
        }
    }

    /// The first conclusion counts.
    fn bind(&mut self, node: NodeId, conclusion: Conclusion) {
        self.binding[node.index()].get_or_insert(conclusion);
    }
}

/// The properties of this file.
pub fn properties<S: Judged>() -> Vec<Property<S>> {
    vec![Property::always(IS_FINAL, is_final), Property::always(SURVIVES, survives)]
}

fn is_final<S: Judged>(world: &World<'_, S>, node: NodeId) -> Verdict {
    let step = world.ghost().step(node);
    let state = world.machine(node).view().peer_state();
    if step.is_start || !step.before.is_concluded() || step.before.state == state {
        return Ok(());
    }
    let before = step.before.state.name();
    let detail = format!("node {node} was {before} and is {} now", state.name());
    Err(Violation::new(detail).because(step.cell()))
}

fn survives<S: Judged>(world: &World<'_, S>, node: NodeId) -> Verdict {
    let Some(binding) = world.ghost().conclusions.binding[node.index()] else { return Ok(()) };
    let view = world.machine(node).view();
    ensure(view.conclusion() == Some(binding), || {
        let (state, disk) = (view.peer_state().name(), describe_disk(node, world));
        format!("node {node} had concluded {binding:?} and is {state} now; {disk}")
    })
}
