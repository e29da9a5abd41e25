//! Requests that wait for their turn, and pauses of the faults.
//!
//! Both depend on the course of a run, so no plan can name their times. The rules also hold for a shrunk plan.

use stormglass_machine::{Machine, NodeId, Time};

use crate::Cluster;

/// The rules of a scenario with the ghost state `G`. A run asks again after each step.
pub trait Pacing<M: Machine, G> {
    /// True if a request waits for its [admission](Pacing::admission). It has no timeout, so its node must answer it.
    fn paces(&self, request: &M::Request) -> bool;

    /// Decides if such a request begins.
    fn admission(
        &self,
        ghost: &G,
        cluster: &Cluster<M>,
        client: u32,
        node: NodeId,
        request: &M::Request,
    ) -> Admission;

    /// True if no fault may occur now.
    fn pauses_faults(&self, ghost: &G, now: Time) -> bool;

    /// The next request that follows from the course of the run, such as a step of a deploy. No plan lists it.
    fn paced_request(
        &self,
        ghost: &mut G,
        cluster: &Cluster<M>,
    ) -> Option<PacedRequest<M::Request>>;

    /// The version with which a node starts, unless the plan decides that.
    fn version(&self, ghost: &G, node: NodeId) -> Option<u16>;
}

/// The result of [`Pacing::paced_request`].
pub enum PacedRequest<Q> {
    /// A client that is [free](Cluster::is_free) sends a request to a node now.
    Ask(u32, NodeId, Q),
    /// The run asks again at this time, even if no node makes a step.
    Wait(Time),
}

/// The decision on a request that is due.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Admission {
    /// It begins.
    Now,
    /// It waits.
    Later,
    /// It has no effect.
    Never,
}

/// The state of the pacing in a run. Numbers are positions in the plan.
#[derive(Default)]
pub(crate) struct Paced {
    pub(crate) is_paused: bool,
    /// The warm-up is over, and the rules have been asked.
    pub(crate) has_begun: bool,
    /// The requests that are due, the oldest first.
    pub(crate) waiting: Vec<usize>,
    /// The faults of links that were due in the pause.
    pub(crate) postponed: Vec<usize>,
    /// The latest time for which a [`PacedRequest::Wait`] has queued an event.
    pub(crate) awaited: Option<Time>,
}

#[doc(hidden)]
impl<M: Machine> Cluster<M> {
    /// True if a client can begin an operation now.
    pub fn is_free(&self, client: u32) -> bool {
        self.clients.open(client).is_none() && self.clients.last.demand_of(client).is_none()
    }

    /// True unless the deviation of an [`Event::Struck`](crate::Event::Struck) only configures the run.
    pub fn is_fault_at(&self, position: usize) -> bool {
        use crate::Deviation::{Knob, KnownFailure, Nodes, Request};
        !matches!(self.plan[position], Request { .. } | Nodes { .. } | Knob(_) | KnownFailure(_))
    }
}
