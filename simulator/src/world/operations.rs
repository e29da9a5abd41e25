//! The requests of a run by their positions: those of its plan, and those that are made while it runs.

use std::time::Duration;

use stormglass_machine::{Machine, NodeId, Time};

use crate::checks::property::{Verdict, ensure};
use crate::faults::FIRST_LOAD_CLIENT;
use crate::world::cluster::Cluster;
use crate::{Deviation, Scenario, World};

/// The position of the first request that is made during a run. No plan is as long.
const MADE: usize = 1 << 31;

/// A request with its client and its first receiver.
#[derive(Clone, Copy)]
pub(crate) struct Operation<R> {
    pub(crate) client: u32,
    pub(crate) nth: u32,
    pub(crate) node: NodeId,
    pub(crate) request: R,
}

/// The requests that are in no plan: those of a steady load, and those that clients make of earlier answers.
#[derive(Clone)]
pub(crate) struct Made<R> {
    operations: Vec<Operation<R>>,
    /// The time between two requests of the load, if there is one.
    pub(crate) gap: Option<Duration>,
    load: Vec<Served>,
}

/// The course of a request of the load.
#[derive(Clone)]
struct Served {
    node: NodeId,
    sent: Time,
    answered: Option<Time>,
}

impl<R> Made<R> {
    pub(crate) fn new() -> Self {
        Made { operations: Vec::new(), gap: None, load: Vec::new() }
    }

    pub(crate) fn clear(&mut self) {
        self.operations.clear();
        self.gap = None;
        self.load.clear();
    }

    /// Adds a request. Returns its position.
    pub(crate) fn add(&mut self, operation: Operation<R>) -> usize {
        self.operations.push(operation);
        MADE + self.operations.len() - 1
    }

    /// Notes that the next request of the load is sent.
    pub(crate) fn note_load(&mut self, sent: Time, node: NodeId) {
        self.load.push(Served { node, sent, answered: None });
    }

    /// Notes that a client has its answer.
    #[inline]
    pub(crate) fn note_answer(&mut self, client: u32, now: Time) {
        if let Some(served) = self.load.get_mut(client.wrapping_sub(FIRST_LOAD_CLIENT) as usize) {
            served.answered.get_or_insert(now);
        }
    }
}

impl<M: Machine> Cluster<M> {
    /// The request at a position. `None` if the plan has another deviation there.
    #[inline]
    pub(crate) fn request_at(&self, position: usize) -> Option<Operation<&M::Request>> {
        if let Some(made) = position.checked_sub(MADE) {
            let Operation { client, nth, node, ref request } = self.made.operations[made];
            return Some(Operation { client, nth, node, request });
        }
        let Deviation::Request { client, nth, node, ref request, .. } = self.plan[position] else {
            return None;
        };
        Some(Operation { client, nth, node, request: &self.requests[request] })
    }

    /// The request of a client's operation.
    pub(crate) fn operation(&self, position: usize) -> Operation<&M::Request> {
        self.request_at(position).expect("clients make requests")
    }
}

impl<S: Scenario> World<'_, S> {
    /// Notes that a request has taken effect, if it is one of the plan.
    pub(crate) fn mark_requested(&mut self, position: usize) {
        if position < MADE {
            self.applied[position] = true;
        }
    }

    /// Holds if the cluster serves its [steady load](Scenario::load) again: from `within` after the fault phase on,
    /// nine of ten requests are answered within `latency`. For a property that is checked
    /// [at the end](crate::Property::finally).
    ///
    /// Nodes also get the time of their [warm-up](Scenario::warm_up), since they may just have restarted. Requests to
    /// nodes outside the [core](Cluster::core) do not count.
    ///
    /// # Errors
    ///
    /// If fewer are answered in time.
    ///
    /// # Panics
    ///
    /// If the scenario has no load, or if the recovery phase is not longer than both times together.
    pub fn serves_load(&self, within: Duration, latency: Duration) -> Verdict {
        assert!(self.scenario.load().is_some(), "there is no load to judge: add a `steady_load`");
        let warm_up = self.time_to_start;
        let recovery = self.settings.calm.saturating_sub(warm_up);
        assert!(
            within + latency < recovery,
            "no request can be judged from {within:?} after the faults on with a latency of \
             {latency:?}, since the recovery phase lasts {recovery:?}: make it longer"
        );
        let is_judged = |served: &&Served| {
            served.sent >= self.heal + warm_up + within
                && served.sent + latency <= self.now
                && self.core().any(|node| node == served.node)
        };
        let judged = || self.made.load.iter().filter(is_judged);
        let is_timely =
            |served: &&Served| served.answered.is_some_and(|at| at <= served.sent + latency);
        let (timely, all) = (judged().filter(is_timely).count(), judged().count());
        ensure(10 * timely >= 9 * all, || {
            format!(
                "from {within:?} after the faults on, {timely} of {all} requests have succeeded \
                 within {latency:?}"
            )
        })
    }
}
