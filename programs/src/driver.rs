//! The part of a scenario that gives requests to executables, and checks their answers. The scenarios of manifests are
//! built on this. Not a stable API.

use std::fmt::Debug;
use std::hash::Hash;
use std::time::Duration;

use stormglass_machine::{Kind, NodeId, Rng, Time};
use stormglass_simulator::internal::Pacing;
use stormglass_simulator::internal::strategy::{Damage, NamedData, Operator};
use stormglass_simulator::{Asked, Cluster, Counters, Event, Failure, LoggedRequest, Tuned};

use crate::Program;
use crate::cache::Key;
use crate::duty::Duty;
use crate::preparation::Study;

/// The part of a scenario that sends requests to its executables, and judges them with the ghost state `C`.
/// `warm_up` is the time in which nodes get ready.
pub trait Driver<Q, A, C>: Send + Sync
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
{
    /// The duty of a node for one of its starts, if it is [driven](crate::Executable::driven).
    fn duty(&self, node: NodeId) -> Option<Duty<Q, A>>;

    /// The experiments whose result its agents [learn](crate::agent::Agent::learn).
    fn study(&self) -> Option<&dyn Study> {
        None
    }

    /// See [`Hooks::witness`](stormglass_simulator::internal::Hooks::witness). It also gets the result of the study.
    fn witness(
        &self,
        _questions: &str,
        _studied: &str,
    ) -> Option<Box<dyn stormglass_simulator::internal::Witness<Program<Q, A>> + '_>> {
        None
    }

    /// See [`AnyHooks::explains`](stormglass_simulator::internal::AnyHooks::explains).
    fn explains(&self, _property: &str) -> bool {
        false
    }

    /// The time after the faults from which the system must work again.
    fn recovery(&self) -> Duration;

    /// Draws the requests of a run.
    fn requests(&self, warm_up: Duration, rng: &mut Rng, asked: &mut Vec<Asked<Q>>);

    /// Updates the ghost state after an event.
    fn observe(
        &self,
        ghost: &mut C,
        warm_up: Duration,
        cluster: &Cluster<Program<Q, A>>,
        event: Event<'_, Program<Q, A>>,
    );

    /// True if this last request must still wait. `None` stands for the end of the run.
    fn delays(&self, _ghost: &C, _now: Time, _next: Option<&Q>) -> bool {
        false
    }

    /// See [`LastRequests::early`](stormglass_simulator::internal::LastRequests::early).
    fn early(&self, _request: &Q) -> Option<Q> {
        None
    }

    /// See [`LastRequests::have_sufficed`](stormglass_simulator::internal::LastRequests::have_sufficed).
    fn have_sufficed(&self, _ghost: &C) -> bool {
        false
    }

    /// The data whose steps get no faults in a sweep.
    fn ignored(&self) -> NamedData {
        NamedData::default()
    }

    /// The rules by which requests wait and faults pause.
    fn pacing(&self) -> Option<&dyn Pacing<Program<Q, A>, C>> {
        None
    }

    /// Its properties that a correct system may violate if it gets too little time after the faults.
    fn properties_of_recovery(&self) -> &'static [&'static str] {
        &[]
    }

    /// The [lower bounds](Tuned::bound) that the fault-free run shows at the end of its fault phase.
    fn bounds(&self, _ghost: &C, _cluster: &Cluster<Program<Q, A>>) -> Vec<Tuned> {
        Vec::new()
    }

    /// True if it judges errors without a fault, so that seeds should aim requests at the timeouts of idle servers.
    fn aims_requests(&self) -> bool {
        false
    }

    /// True if a run may leave out all requests of the fault phase, so that a searcher can send its own.
    fn has_optional_requests(&self) -> bool {
        false
    }

    /// Its properties whose violations are no wrong data.
    fn damages(&self) -> &'static [(&'static str, Damage)] {
        &[]
    }

    /// True if the test lists known defects.
    fn lists_defects(&self) -> bool {
        false
    }

    /// The name of the known defect that explains the failure of a run, if there is one.
    fn known_defect(
        &self,
        _ghost: &C,
        _cluster: &Cluster<Program<Q, A>>,
        _failure: &Failure,
    ) -> Option<&str> {
        None
    }

    /// Notes a failure that a known defect explains. If the run can continue, returns the time for which the node stays
    /// down whose process has failed.
    fn meet_defect(
        &self,
        _ghost: &mut C,
        _cluster: &Cluster<Program<Q, A>>,
        _failure: &Failure,
    ) -> Option<Duration> {
        None
    }

    /// The client that runs commands on node 0. Those for the other nodes follow it.
    fn first_operator(&self) -> Option<u32> {
        None
    }

    /// The requests that begin its deploys and failovers, each with its client and its node.
    fn procedures(&self) -> Vec<(u32, NodeId, Q)> {
        Vec::new()
    }

    /// One start of each command that its seeds run at random moments: its client, its request, and the facts for searchers.
    fn operators(&self) -> Vec<(u32, Q, Operator)> {
        Vec::new()
    }

    /// The clients that send the requests of the workload, each with its node, if a node can have several in flight.
    fn senders(&self) -> Option<Vec<(u32, NodeId)>> {
        None
    }

    /// True if a client, a check or an assertion has judged the servers in this run.
    fn has_judged(&self, ghost: &C) -> bool;

    /// Adds to the counters at the end of a run.
    fn count(&self, ghost: &C, cluster: &Cluster<Program<Q, A>>, counters: &mut Counters);

    /// Further [inputs](stormglass_simulator::Scenario::inputs) for logs.
    fn inputs(&self) -> Vec<(String, String)>;

    /// A key that changes with each of its requests and checks, and with each option that it sets. Without it, no result
    /// of a run is cached.
    fn key(&self) -> Option<Key> {
        None
    }

    /// Such a key without the findings that it accepts, and those findings.
    fn key_and_accepted(&self) -> Option<(Key, Vec<String>)> {
        None
    }
}
