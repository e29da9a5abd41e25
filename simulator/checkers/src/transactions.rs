use std::cmp::Reverse;
use std::time::Duration;

use stormglass_history::isolation::{Data, Level, Step, check};
use stormglass_machine::{Machine, NodeId, Rng};
use stormglass_simulator::{
    Checker, Cluster, Event, Holds, LoggedRequest, Plain, Property, Reply, Scenario, Verdict,
    Violation,
};

use crate::operations::{Operations, patient};

/// A node of a store with transactions.
///
/// Clients run transactions of a few [steps](Step) on four keys, which begin empty. They repeat only
/// those that do not write.
pub trait TransactionalStore: Machine<Request: LoggedRequest> {
    /// The type of the values of keys.
    const DATA: Data = Data::Lists;
    /// Time after the faults within which all transactions that only read commit.
    const RECOVERY: Duration = Duration::from_secs(8);

    /// The request for a transaction.
    fn request(steps: Vec<Step>) -> Self::Request;

    /// The steps of such a request. `None` for other requests.
    fn steps(request: &Self::Request) -> Option<Vec<Step>>;

    /// The meaning of a response: [`Reply::Done`] after a commit, and [`Reply::Failed`] after an abort.
    fn reply(response: &Self::Response) -> Reply;

    /// The results in the response to a commit. Each read has an entry: the elements of a list, or
    /// the value of a register. The entry of an empty key is empty.
    fn reads(response: &Self::Response) -> Vec<Vec<u64>>;
}

const KEYS: u64 = 4;

/// The checker of a [`TransactionalStore`].
///
/// As a [`Checker`] it has only the property of progress, because it does not know the level. A
/// scenario of your own adds [`Transactions::verdict`].
#[derive(Clone, Debug, Default)]
pub struct Transactions {
    operations: Operations,
}

impl Transactions {
    /// The history has no anomaly that the level forbids. The cause of a violation is the name of the
    /// anomaly.
    pub const ISOLATED: &'static str = "transactions are isolated";
    /// After the faults, all transactions that only read commit in time.
    pub const PROGRESS: &'static str = "reads complete after the faults";

    /// Creates a scenario: four clients run 40 transactions in bursts during the faults, and read all
    /// keys three times after them.
    pub fn scenario<M: TransactionalStore>(
        name: &'static str,
        nodes: u32,
        machine: fn(NodeId) -> M,
        level: Level,
    ) -> Plain<M, Transactions> {
        const TIMES: u32 = 40;
        let reply = |request: &_, response: &_| match M::reply(response) {
            Reply::Failed if only_reads::<M>(request) => Reply::Elsewhere(None),
            reply => reply,
        };
        Plain::checked(name, nodes, machine)
            .ask_numbered(TIMES, |number, rng| {
                M::request(Transactions::draw(M::DATA, number, TIMES, rng))
            })
            .bursts(4)
            .ask_later(3)
            .simpler(Transactions::simpler::<M>)
            .clients(4, patient(reply).repeat(only_reads::<M>))
            .finally_fn(Transactions::ISOLATED, move |world| Transactions::verdict(world, level))
    }

    /// Draws the transaction with this number, from 1. The first `times` have random steps, and later
    /// ones read all keys. The values of transaction 7 are 71, 72 and so on.
    pub fn draw(data: Data, number: u64, times: u32, rng: &mut Rng) -> Vec<Step> {
        if number > u64::from(times) {
            return Transactions::read_all();
        }
        let mut steps = Vec::new();
        for value in number * 10 + 1..=number * 10 + 1 + rng.below(4) {
            let key = rng.below(KEYS);
            match (data, rng.below(6)) {
                (_, 0..3) => steps.push(Step::Read(key)),
                (Data::Lists, _) => steps.push(Step::Append(key, value)),
                (_, 3) => steps.push(Step::Write(key, value)),
                // The read shows which value the write replaces.
                _ => steps.extend([Step::Read(key), Step::Write(key, value)]),
            }
        }
        steps
    }

    /// The transaction that reads all keys.
    #[doc(hidden)]
    pub fn read_all() -> Vec<Step> {
        (0..KEYS).map(Step::Read).collect()
    }

    /// The transactions that the shrinker tries in place of one: each lacks a step.
    pub fn simpler<M: TransactionalStore>(request: &M::Request) -> Vec<M::Request> {
        let Some(steps) = M::steps(request).filter(|steps| steps.len() > 1) else {
            return Vec::new();
        };
        let without = |step| M::request([&steps[..step], &steps[step + 1..]].concat());
        (0..steps.len()).map(without).collect()
    }

    /// [`isolated`] for the requests and responses of a [`TransactionalStore`].
    ///
    /// # Errors
    ///
    /// The same as those of [`isolated`].
    pub fn verdict<M: TransactionalStore>(cluster: &Cluster<M>, level: Level) -> Verdict {
        isolated(cluster, level, M::steps, |_, response| M::reads(response))
    }
}

/// Holds if the transactions of a run have this isolation level. For a property that is checked
/// [at the end](Property::finally), with any workload.
///
/// `steps` converts a request, or returns `None` to leave it out. `reads` converts the response to a
/// commit, like [`TransactionalStore::reads`].
///
/// # Errors
///
/// The anomalies, with the name of the most severe one as the cause. A history that cannot be judged
/// is a violation too, with the cause `wrong workload`.
pub fn isolated<M: Machine>(
    cluster: &Cluster<M>,
    level: Level,
    steps: impl Fn(&M::Request) -> Option<Vec<Step>>,
    reads: impl Fn(&M::Request, &M::Response) -> Vec<Vec<u64>>,
) -> Verdict {
    // Other requests become empty transactions, so that all calls keep their numbers.
    let history = cluster.history().map(
        |request| Some(steps(request).unwrap_or_default()),
        |request, response| steps(request).map_or_else(Vec::new, |_| reads(request, response)),
    );
    let anomalies = check(&history, level)
        .map_err(|error| Violation::new(error.to_string()).because("wrong workload"))?;
    let Some(first) = anomalies.first() else { return Ok(()) };
    // A story ends with the answer to the first call.
    let mut calls = first.transactions.clone();
    calls.sort_by_key(|&call| Reverse(history.call(call).completion().map(|(at, _)| at)));
    let texts: Vec<String> = anomalies.iter().map(ToString::to_string).collect();
    Err(Violation::new(texts.join("\n")).because(first.name()).shown_by(calls))
}

fn only_reads<M: TransactionalStore>(request: &M::Request) -> bool {
    M::steps(request).is_some_and(|steps| steps.iter().all(|step| step.value().is_none()))
}

impl<M: TransactionalStore> Checker<M> for Transactions {
    #[inline]
    fn observe(&mut self, cluster: &Cluster<M>, event: Event<'_, M>) {
        self.operations.observe_reads(cluster, &event, only_reads::<M>);
    }

    fn has_findings(&self) -> bool {
        false
    }

    fn properties<S: Scenario<Machine = M, Ghost: Holds<Self>>>() -> Vec<Property<S>> {
        vec![progress!(Transactions)]
    }
}
