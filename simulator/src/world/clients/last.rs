//! The last requests of a run, which show that the system works again. Not a stable API.
//!
//! They are requests of the plan, so the shrinker can remove each. Their repetitions are in no plan: they follow from
//! the answers. Each repetition is a call of its own in the history, so a change is repeated with a new value.

use std::collections::VecDeque;
use std::time::Duration;

use stormglass_history::CallId;
use stormglass_machine::{Machine, NodeId, Time};

use crate::execution::Example;
use crate::{Asked, Cluster, Verdict, Violation};

/// The rules for the last requests of a scenario with the ghost state `G`.
pub trait LastRequests<M: Machine, G> {
    /// The usual time of the first one. Each waits for all requests that are planned earlier, and the run waits for it.
    fn begin(&self) -> Time;

    /// True if a request that begins now must succeed.
    fn demands(&self, cluster: &Cluster<M>, request: &M::Request, is_last: bool) -> bool;

    /// Judges the calls for such a request so far.
    fn follow_up(&self, cluster: &Cluster<M>, demand: &Demand<M::Response>)
    -> FollowUp<M::Request>;

    /// True for an error that a working system may give. It counts as an answer to a steady load.
    fn allows_error(&self, request: &M::Request, response: &M::Response) -> bool;

    /// The request of a [schedule](crate::execution::Schedule).
    fn example(&self, example: Example) -> Option<Asked<M::Request>>;

    /// The request of a [fresh](crate::execution::Ask::Fresh) example, after the earlier ones of its schedule.
    fn fresh(
        &self,
        _example: Example,
        _earlier: &[Asked<M::Request>],
    ) -> Option<Asked<M::Request>> {
        None
    }

    /// The request of a [rival](crate::execution::Ask::Rival).
    fn rival(&self, _example: Example) -> Option<Asked<M::Request>> {
        None
    }

    /// The position of a request's type among the [examples](LastRequests::example).
    fn type_of(&self, request: &M::Request) -> Option<u32>;

    /// A request with a note of a [variation](crate::execution::Variation).
    fn vary(&self, _request: &M::Request, _note: &str) -> Option<M::Request> {
        None
    }

    /// The request that begins one of the [procedures](crate::strategy::Workload::procedures).
    fn procedure(&self, nth: u32, at: Duration) -> Option<Asked<M::Request>>;

    /// True if this last request must still wait. `None` stands for the end of the run.
    fn delays(&self, ghost: &G, now: Time, next: Option<&M::Request>) -> bool;

    /// The form that a last request has in a [brief](crate::execution::Schedule::is_brief) run.
    fn early(&self, request: &M::Request) -> Option<M::Request>;

    /// True if the last requests so far have made the others needless.
    fn have_sufficed(&self, ghost: &G) -> bool;
}

/// A request that must succeed.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Demand<A> {
    /// Its client.
    pub client: u32,
    /// The node of its first call.
    pub node: NodeId,
    /// Its first call. All later calls of the client belong to it.
    pub first: CallId,
    /// It is one of the last requests.
    pub is_last: bool,
    /// The answer to its latest call.
    pub answer: Option<A>,
}

/// The next step for a [`Demand`].
#[derive(Debug)]
pub enum FollowUp<Q> {
    /// It has succeeded.
    Met,
    /// The client pauses, and then sends a request to a node.
    Ask(Duration, NodeId, Q),
    /// It violates this property. No further last request begins.
    Unmet(&'static str, Violation),
}

/// The progress of the last requests.
#[derive(Clone)]
pub(crate) struct Progress<A> {
    /// The planned times and the positions of those that wait for their turn.
    pub(crate) queued: VecDeque<(Time, usize)>,
    /// The planned time of those that have their turn.
    pub(crate) turn: Option<Time>,
    pub(crate) demands: Vec<Demand<A>>,
    /// The run lasts at least until then.
    pub(crate) until: Time,
    /// One was planned before the usual time.
    pub(crate) is_early: bool,
    pub(crate) unmet: Option<Violation>,
}

impl<A> Progress<A> {
    pub(crate) fn new() -> Self {
        let (queued, demands) = (VecDeque::new(), Vec::new());
        Progress { queued, turn: None, demands, until: Time::ZERO, is_early: false, unmet: None }
    }

    pub(crate) fn demand_of(&self, client: u32) -> Option<usize> {
        self.demands.iter().position(|demand| demand.client == client)
    }
}

#[doc(hidden)]
impl<M: Machine> Cluster<M> {
    /// Holds unless a request that must succeed has violated this property.
    pub fn meets_demands(&self, property: &str) -> Verdict {
        let unmet = self.clients.last.unmet.as_ref();
        unmet.filter(|it| it.stands_for == Some(property)).cloned().map_or(Ok(()), Err)
    }

    /// True if the call of a client has an answer, and is repeated if that is an error.
    pub fn repeats_after_error(&self, client: u32) -> bool {
        let last = &self.clients.last;
        last.demand_of(client).is_some_and(|nth| last.demands[nth].answer.is_some())
    }
}
