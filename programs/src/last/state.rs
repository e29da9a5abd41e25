//! The workload that gives the last requests, and its settings.

use std::fmt::Debug;
use std::time::Duration;

use stormglass_history::{Call, CallId, History};
use stormglass_machine::Kind;
use stormglass_simulator::internal::CounterKind;
use stormglass_simulator::internal::execution::{Example, Variation};
use stormglass_simulator::{Asked, Verdict};

use crate::internal::Peers;

/// The property that each kind of change succeeds after the faults.
pub const CHANGES: &str = "changes complete after the faults";
/// The property that reads show those changes.
pub const EFFECTS: &str = "confirmed changes take effect";

/// The last requests of a workload.
pub trait LastWorkload<Q: Kind, A>: Send + Sync {
    /// The reads of each client.
    fn reads(&self) -> Vec<Q>;

    /// The reads of all other data that these requests change. The clients share them.
    fn further_reads(&self, _asked: &[Asked<Q>]) -> Vec<Q> {
        Vec::new()
    }

    /// A change of each type. `number` returns a number that no request has.
    fn changes(&self, number: &mut dyn FnMut() -> u64) -> Vec<Q>;

    /// A named request of each type for the sweep, the changes first. They have a few numbers from `first` on.
    fn examples(&self, _first: u64) -> Vec<(String, Q)> {
        Vec::new()
    }

    /// A random request of the type with this position among the examples. It has a few numbers from `first` on.
    fn random_example(&self, kind: usize, first: u64, _earlier: &[Asked<Q>]) -> Option<Q> {
        Some(self.examples(first).into_iter().nth(kind)?.1)
    }

    /// See [`keys_of_transactions`](stormglass_simulator::internal::strategy::Workload::keys_of_transactions).
    fn keys_of_transactions(&self) -> Option<u64> {
        None
    }

    /// For such a workload: a random transaction of a round, with a number that no other request has.
    fn rival(&self, _example: Example, _number: u64) -> Option<Q> {
        None
    }

    /// The name of the [example](LastWorkload::examples) that has the type of a request.
    fn name_of(&self, _request: &Q) -> Option<String> {
        None
    }

    /// True if each request makes the data that it needs.
    fn is_self_contained(&self) -> bool {
        false
    }

    /// For such a workload: the variations that need no study.
    fn variations(&self) -> Vec<Variation> {
        Vec::new()
    }

    /// For such a workload: a request with a note of a variation.
    fn vary(&self, _request: &Q, _note: &str) -> Option<Q> {
        None
    }

    /// True if a request changes no data.
    fn is_read(&self, request: &Q) -> bool;

    /// The type of a request, if it is a change that must succeed.
    fn type_of_change(&self, request: &Q) -> Option<String> {
        (!self.is_read(request)).then(|| request.kind().to_owned())
    }

    /// The next request after these tries, if it is neither the same read nor the first of the
    /// [changes](LastWorkload::changes).
    fn next(&self, _tries: &Tries<'_, Q, A>, _number: u64) -> Option<Q> {
        None
    }

    /// Holds if these tries of a read show all confirmed changes, or if another property checks that.
    ///
    /// # Errors
    ///
    /// A change that is missing.
    fn shows_changes(&self, _tries: &Tries<'_, Q, A>) -> Verdict {
        Ok(())
    }

    /// The gap of a run with this history, if its last reads cannot be judged.
    fn gap(&self, _history: &History<Q, A>) -> Option<CounterKind<'static>> {
        None
    }

    /// True for an error with which a working system declines a change.
    fn is_declined(&self, _answer: &A) -> bool {
        false
    }

    /// The types of changes whose [refusals](LastWorkload::is_declined) may also come from a stale lock.
    fn doubtful_refusals(&self) -> &[String] {
        &[]
    }

    /// Number of further tries that a change needs, since it may depend on the data.
    fn further_tries(&self) -> usize {
        0
    }

    /// The end of the message about a change that does not succeed.
    fn remedy(&self, _change: &Q) -> String {
        String::new()
    }
}

/// The last requests of a scenario. Their times count from one warm-up after the faults.
pub struct Last<Q, A> {
    /// The requests.
    pub workload: Box<dyn LastWorkload<Q, A>>,
    /// The name of the property that reads succeed.
    pub progress: &'static str,
    /// Time from which each read must succeed.
    pub readable: Duration,
    /// Time of the first reads.
    pub reads: Duration,
    /// Time after which the changes follow.
    pub changes: Duration,
    /// Time from which changes must succeed. Reads may also be stale for so long.
    pub recovery: Duration,
    /// Number of the requests that a driver makes.
    pub driven: u32,
    /// Number of the clients that make these requests in a swept run, unless all do.
    pub swept_clients: Option<u32>,
    /// Continues the cause of a change that keeps failing, from its last try.
    pub particulars: Box<Particulars<Q>>,
}

type Particulars<Q> = dyn Fn(&dyn Peers, &Q) -> Option<String> + Send + Sync;

/// The calls of a client for one request that must succeed.
#[derive(Debug)]
pub struct Tries<'h, Q, A> {
    pub(super) history: &'h History<Q, A>,
    /// There is at least one.
    pub(super) calls: Vec<(CallId, &'h Call<Q, A>)>,
}
