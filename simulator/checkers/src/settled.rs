use stormglass_machine::{Effect, Machine, NodeId};
use stormglass_simulator::{Cluster, Event};

/// Finds the moments at which the state of a machine counts as published: after the flushes of its
/// step.
#[derive(Clone, Debug, Default)]
pub struct Settled {
    nodes: Vec<Step>,
}

/// The last step of a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Step {
    #[default]
    Published,
    /// So many of its flushes have not begun.
    Flushing(usize),
}

impl Settled {
    /// The node whose state counts from this event on, and its machine.
    #[inline]
    pub fn published<'c, M: Machine>(
        &mut self,
        cluster: &'c Cluster<M>,
        event: &Event<'_, M>,
    ) -> Option<(NodeId, &'c M)> {
        let node = self.after(event)?;
        Some((node, cluster.get(node)?))
    }

    #[inline]
    fn after<M: Machine>(&mut self, event: &Event<'_, M>) -> Option<NodeId> {
        let (node, step) = match *event {
            Event::Stepped { node, effects } => {
                let flushes = effects.iter().filter(|effect| matches!(effect, Effect::Flush));
                match flushes.count() {
                    0 => return Some(node),
                    flushes => (node, Step::Flushing(flushes)),
                }
            }
            Event::Effect { node, effect } => match (self.last(node), effect) {
                (Step::Published, _) => return None,
                (Step::Flushing(left), Effect::Flush) => (node, Step::Flushing(left - 1)),
                (Step::Flushing(0), _) => (node, Step::Published),
                (Step::Flushing(_), _) => return None,
            },
            Event::Input { node, .. } if self.last(node) != Step::Published => {
                (node, Step::Published)
            }
            Event::Started { node } | Event::Crashed { node, .. } => {
                *self.last_mut(node) = Step::Published;
                return None;
            }
            _ => return None,
        };
        *self.last_mut(node) = step;
        (step == Step::Published).then_some(node)
    }

    /// True unless the node waits for its disk.
    pub fn is_published(&self, node: NodeId) -> bool {
        self.last(node) == Step::Published
    }

    fn last(&self, node: NodeId) -> Step {
        self.nodes.get(node.index()).copied().unwrap_or_default()
    }

    fn last_mut(&mut self, node: NodeId) -> &mut Step {
        slot(&mut self.nodes, node)
    }
}

/// The value of a node in a list that grows on demand.
#[inline]
pub fn slot<T: Default>(nodes: &mut Vec<T>, node: NodeId) -> &mut T {
    if nodes.len() <= node.index() {
        nodes.resize_with(node.index() + 1, T::default);
    }
    &mut nodes[node.index()]
}
