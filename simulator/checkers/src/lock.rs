use std::time::Duration;

use stormglass_machine::{Machine, NodeId, Time};
use stormglass_simulator::{
    Checker, Cluster, Event, Findings, Holds, LoggedRequest, Plain, Property, Reply, Scenario,
};

use crate::operations::{CLIENTS, Operations, patient};
use crate::settled::{Settled, slot};

/// A node that can hold a lock or a lease.
///
/// For a service whose clients hold the lock, check their history with
/// [`models::lock`](stormglass_history::models::lock) instead.
pub trait LockHolder: Machine<Request: LoggedRequest> {
    /// Time after the faults within which all requests for the lock are granted.
    const RECOVERY: Duration = Duration::from_secs(8);

    /// The fencing token with which this node holds the lock. `None` if it does not hold it. `now` is
    /// the node's monotonic clock, by which a lease may have ended.
    fn token(&self, now: Time) -> Option<u64>;

    /// The request to acquire the lock for the node that gets it. The node releases it after a while.
    fn acquire() -> Self::Request;

    /// The meaning of a response: [`Reply::Done`] if the node has got the lock.
    fn reply(response: &Self::Response) -> Reply;
}

/// The checker of a [`LockHolder`].
#[derive(Clone, Debug, Default)]
pub struct Lock {
    settled: Settled,
    operations: Operations,
    /// The latest token of each node since its start.
    tokens: Vec<Option<u64>>,
    /// The latest acquisition.
    latest: Option<(u64, NodeId)>,
    findings: Findings<&'static str>,
}

impl Lock {
    /// No two nodes hold the lock at the same time.
    pub const EXCLUSIVE: &'static str = "one node holds the lock";
    /// Each acquisition has a higher fencing token than all earlier ones.
    pub const FENCED: &'static str = "fencing tokens grow";
    /// After the faults, requests for the lock are granted in time.
    pub const PROGRESS: &'static str = "the lock is granted after the faults";

    /// Creates a scenario: clients ask for the lock ten times during the faults and three times after them.
    pub fn scenario<M: LockHolder>(
        name: &'static str,
        nodes: u32,
        machine: fn(NodeId) -> M,
    ) -> Plain<M, Lock> {
        Plain::checked(name, nodes, machine)
            .ask(10, |_| M::acquire())
            .ask_later(3)
            .clients(CLIENTS, patient(|_, response| M::reply(response)))
    }

    fn check<M: LockHolder>(&mut self, node: NodeId, cluster: &Cluster<M>) {
        let token = |node| cluster.get(node)?.token(cluster.clock(node));
        let Some(held) = token(node) else { return };
        if slot(&mut self.tokens, node).replace(held) != Some(held) {
            if let Some((latest, holder)) = self.latest {
                self.findings.expect(Lock::FENCED, held > latest, || {
                    format!("node {node} gets token {held} after token {latest} of node {holder}")
                });
            }
            self.latest = Some((held, node));
        }
        let mut others = cluster.ids().filter(|other| *other != node);
        let other =
            others.find(|other| self.settled.is_published(*other) && token(*other).is_some());
        if let Some(other) = other {
            self.findings.add(Lock::EXCLUSIVE, "", || format!("nodes {node} and {other} hold it"));
        }
    }
}

impl<M: LockHolder> Checker<M> for Lock {
    #[inline]
    fn observe(&mut self, cluster: &Cluster<M>, event: Event<'_, M>) {
        if let Some((node, _)) = self.settled.published(cluster, &event) {
            self.check(node, cluster);
        }
        if let Event::Started { node } = event {
            *slot(&mut self.tokens, node) = None;
        }
        self.operations.observe(cluster, &event);
    }

    fn has_findings(&self) -> bool {
        !self.findings.is_empty()
    }

    fn properties<S: Scenario<Machine = M, Ghost: Holds<Self>>>() -> Vec<Property<S>> {
        let mut all = always!(Lock: EXCLUSIVE, FENCED);
        all.push(progress!(Lock));
        all
    }
}
