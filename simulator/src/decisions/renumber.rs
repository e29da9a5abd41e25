//! Gives the nodes of a deviation other numbers.

use stormglass_machine::NodeId;

use crate::faults::Fields;
use crate::{Deviation, Shape};

impl<R> Deviation<R> {
    /// Calls `change` for each node that it names, and keeps its lists in order.
    #[doc(hidden)]
    pub fn renumber(&mut self, change: &mut dyn FnMut(&mut NodeId)) {
        match self {
            Deviation::Request { node, .. } => change(node),
            Deviation::Message(fault) => {
                [&mut fault.from, &mut fault.to].into_iter().for_each(&mut *change)
            }
            Deviation::GrayFailure(fault) => change(&mut fault.node),
            _ => {}
        }
        renumber(self.fields(), change);
    }
}

fn renumber(
    Fields { node, nodes, links, shape, .. }: Fields<'_>,
    change: &mut dyn FnMut(&mut NodeId),
) {
    let (node, nodes, links) = match shape {
        Some(Shape::Split(side) | Shape::Mute(side) | Shape::Deaf(side)) => {
            (node, Some(side), links)
        }
        Some(Shape::Bridge { side, bridge }) => (Some(bridge), Some(side), links),
        Some(Shape::Links(links)) => (node, nodes, Some(links)),
        Some(Shape::Star { hub }) => (Some(hub), nodes, links),
        Some(Shape::Ring) | None => (node, nodes, links),
    };
    node.into_iter().for_each(&mut *change);
    if let Some(nodes) = nodes {
        nodes.iter_mut().for_each(&mut *change);
        nodes.sort_unstable();
    }
    if let Some(links) = links {
        links.iter_mut().flat_map(|(from, to)| [from, to]).for_each(change);
        links.sort_unstable();
    }
}
