//! The view of the published values, and the properties that read it.

use std::any::Any;
use std::sync::Arc;
use std::time::Duration;

use stormglass_machine::{Machine, NodeId};
use stormglass_simulator::{Cluster, Verdict};
use stormglass_symbols::Process;

use crate::Program;

/// The values that the nodes have [published](crate::publish). A node that is down has none.
///
/// Lists of nodes leave out those of clients.
pub struct Published<'a> {
    cluster: &'a dyn AnyCluster,
    pub(super) servers: u32,
}

impl<'a> Published<'a> {
    pub(crate) fn new<Q: 'static, A: 'static>(
        cluster: &'a Cluster<Program<Q, A>>,
        servers: u32,
    ) -> Self
    where
        Program<Q, A>: Machine,
    {
        Published { cluster, servers }
    }

    /// The last value of this type that a node has published.
    pub fn get<T: Any>(&self, node: NodeId) -> Option<&'a T> {
        self.cluster.process(node)?.published()
    }

    /// The nodes that have published a value of this type, each with its last one.
    pub fn all<T: Any>(&self) -> impl Iterator<Item = (NodeId, &'a T)> {
        (0..self.servers).map(NodeId).filter_map(|node| Some((node, self.get(node)?)))
    }

    /// The nodes that heal at the end of the fault phase; see [`Cluster::core`].
    pub fn core(&self) -> impl Iterator<Item = NodeId> {
        (0..self.servers).map(NodeId).filter(|node| self.cluster.heals(*node))
    }
}

/// A cluster of programs, without the types of their requests and answers.
trait AnyCluster {
    fn process(&self, node: NodeId) -> Option<&Process>;
    fn heals(&self, node: NodeId) -> bool;
}

impl<Q: 'static, A: 'static> AnyCluster for Cluster<Program<Q, A>>
where
    Program<Q, A>: Machine,
{
    fn process(&self, node: NodeId) -> Option<&Process> {
        self.get(node)?.process()
    }

    fn heals(&self, node: NodeId) -> bool {
        self.core().any(|other| other == node)
    }
}

/// A property that a scenario keeps when its type changes.
#[derive(Clone)]
pub(crate) struct Kept {
    pub(crate) name: &'static str,
    pub(crate) when: When,
    pub(crate) check: Arc<dyn Fn(&Published<'_>) -> Verdict + Send + Sync>,
}

/// The time at which it must hold.
#[derive(Clone, Copy)]
pub(crate) enum When {
    Always,
    Finally,
    Sometimes,
    Eventually(Duration),
}
