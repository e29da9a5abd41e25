//! Properties of the values that programs publish. They depend on no type of the scenario.

use std::any::Any;
use std::fmt::Debug;
use std::hash::Hash;
use std::sync::Arc;
use std::time::Duration;

use stormglass_machine::{Kind, Machine, NodeId};
use stormglass_simulator::{Checker, Cluster, LoggedRequest, Verdict, World, ensure};
use stormglass_symbols::Process;

use crate::{Program, Programs};

/// The values that the nodes have [published](crate::publish). A node that is down has none.
///
/// Lists of nodes leave out those of clients.
pub struct Published<'a> {
    cluster: &'a dyn AnyCluster,
    servers: u32,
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

impl<Q, A, C> Programs<Q, A, C>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    /// Like [`always`](Programs::always), for a property of the published values.
    #[must_use]
    pub fn always_published(
        self,
        name: &'static str,
        check: impl Fn(&Published<'_>) -> Verdict + Send + Sync + 'static,
    ) -> Self {
        self.keep(Kept { name, when: When::Always, check: Arc::new(check) })
    }

    /// Like [`finally`](Programs::finally), for a property of the published values.
    #[must_use]
    pub fn finally_published(
        self,
        name: &'static str,
        check: impl Fn(&Published<'_>) -> Verdict + Send + Sync + 'static,
    ) -> Self {
        self.keep(Kept { name, when: When::Finally, check: Arc::new(check) })
    }

    /// Like [`sometimes`](Programs::sometimes), for a state of the published values.
    #[must_use]
    pub fn sometimes_published(
        self,
        name: &'static str,
        check: impl Fn(&Published<'_>) -> bool + Send + Sync + 'static,
    ) -> Self {
        let check = Arc::new(move |values: &Published<'_>| ensure(check(values), String::new));
        self.keep(Kept { name, when: When::Sometimes, check })
    }

    /// Like [`eventually`](Programs::eventually), for a property of the published values.
    #[must_use]
    pub fn eventually_published(
        self,
        name: &'static str,
        within: Duration,
        check: impl Fn(&Published<'_>) -> Verdict + Send + Sync + 'static,
    ) -> Self {
        self.keep(Kept { name, when: When::Eventually(within), check: Arc::new(check) })
    }

    /// Adds a property of the published values, and keeps it for the next type of the scenario.
    pub(crate) fn keep(mut self, kept: Kept) -> Self {
        self.servers.published.push(kept.clone());
        let Kept { name, when, check } = kept;
        let check = move |world: &World<'_, Self>| {
            check(&Published::new(world, world.scenario().setup.nodes))
        };
        match when {
            When::Always => self.always(name, move |world, _| check(world)),
            When::Finally => self.finally(name, check),
            When::Sometimes => self.sometimes(name, move |world, _| check(world).is_ok()),
            When::Eventually(within) => self.eventually(name, within, check),
        }
    }
}
