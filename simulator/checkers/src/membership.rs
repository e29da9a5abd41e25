use std::time::Duration;

use stormglass_machine::{Machine, NodeId};
use stormglass_simulator::{
    Checker, Cluster, Event, Findings, Holds, LoggedRequest, Plain, Property, Scenario, ensure,
};

use crate::settled::{Settled, slot};

/// A node with a view of the members of its group, such as a failure detector.
pub trait Member: Machine<Request: LoggedRequest> {
    /// Time after the faults within which all views are right.
    const RECOVERY: Duration = Duration::from_secs(8);

    /// True if a node, which may be this one, is a member in the view of this node.
    fn sees(&self, node: NodeId) -> bool;

    /// Number of the view, if the group agrees on a sequence of views.
    fn view(&self) -> Option<u64> {
        None
    }
}

/// The checker of a [`Member`].
#[derive(Clone, Debug, Default)]
pub struct Membership {
    settled: Settled,
    /// Number of the latest view of each node.
    latest: Vec<Option<u64>>,
    /// The members of each view.
    views: Vec<(u64, Vec<NodeId>)>,
    findings: Findings<&'static str>,
}

impl Membership {
    /// All nodes with the view of a number have the same members in it.
    pub const AGREED: &'static str = "views with the same number are equal";
    /// After the faults, each node that runs is soon in the views of all others.
    pub const INCLUDED: &'static str = "healthy nodes are members";
    /// After the faults, each node that stays down soon leaves all views. This needs a
    /// [`core`](Plain::core).
    pub const REMOVED: &'static str = "failed nodes are no members";

    /// Creates a scenario without requests.
    pub fn scenario<M: Member>(
        name: &'static str,
        nodes: u32,
        machine: fn(NodeId) -> M,
    ) -> Plain<M, Membership> {
        Plain::checked(name, nodes, machine)
    }

    fn check<M: Member>(&mut self, node: NodeId, cluster: &Cluster<M>, machine: &M) {
        let view = machine.view();
        let latest = slot(&mut self.latest, node);
        let (Some(number), true) = (view, *latest != view) else { return };
        *latest = view;
        let members: Vec<_> = cluster.ids().filter(|node| machine.sees(*node)).collect();
        match self.views.iter().rev().find(|(known, _)| *known == number) {
            Some((_, known)) => self.findings.expect(Membership::AGREED, *known == members, || {
                format!("view {number} has the members {known:?}, and on node {node} {members:?}")
            }),
            None => self.views.push((number, members)),
        }
    }
}

impl<M: Member> Checker<M> for Membership {
    #[inline]
    fn observe(&mut self, cluster: &Cluster<M>, event: Event<'_, M>) {
        if let Some((node, machine)) = self.settled.published(cluster, &event) {
            self.check(node, cluster, machine);
        }
        if let Event::Started { node } = event {
            *slot(&mut self.latest, node) = None;
        }
    }

    fn has_findings(&self) -> bool {
        !self.findings.is_empty()
    }

    fn properties<S: Scenario<Machine = M, Ghost: Holds<Self>>>() -> Vec<Property<S>> {
        let mut all = always!(Membership: AGREED);
        all.extend([
            Property::<S>::eventually(Membership::INCLUDED, M::RECOVERY, |world| {
                let up = || world.core().filter(|node| world.is_up(*node));
                let missing = up().find_map(|node| {
                    let machine: &M = world.machine(node);
                    Some((node, up().find(|other| !machine.sees(*other))?))
                });
                ensure(missing.is_none(), || {
                    let (node, other) = missing.expect("one is missing");
                    format!("node {other} is no member for node {node}")
                })
            })
            .stays(),
            Property::<S>::eventually(Membership::REMOVED, M::RECOVERY, |world| {
                let down = || world.ids().filter(|node| !world.is_up(*node));
                let kept = world.core().find_map(|node| {
                    let machine: &M = world.get(node)?;
                    Some((node, down().find(|other| machine.sees(*other))?))
                });
                ensure(kept.is_none(), || {
                    let (node, other) = kept.expect("one is kept");
                    format!("node {other} is down, and a member for node {node}")
                })
            })
            .stays(),
        ]);
        all
    }
}
