use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::time::Duration;

use stormglass_history::isolation::{Anomaly, Data, Level, Step, check};
use stormglass_history::{Call, CallId, History};
use stormglass_machine::{Machine, NodeId, Rng};
use stormglass_simulator::internal::{Judged, TransactionCycle};
use stormglass_simulator::{
    Checker, Cluster, Event, Holds, LoggedRequest, Plain, Property, Reply, Scenario, Verdict,
    Violation,
};

use crate::internal::{Answer, Definition, Draw, Keys, LastRead, Request};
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
        draw_steps(data, &Draw { number, times, keys: Keys::fixed(KEYS), earlier: &[] }, rng)
    }

    /// The transactions that the shrinker tries in place of one: each lacks a step.
    pub fn simpler<M: TransactionalStore>(request: &M::Request) -> Vec<M::Request> {
        shorter(&M::steps(request).unwrap_or_default()).map(M::request).collect()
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

fn draw_steps(
    data: Data,
    &Draw { number, times, keys, .. }: &Draw<'_>,
    rng: &mut Rng,
) -> Vec<Step> {
    if number > u64::from(times) {
        return (0..KEYS).map(Step::Read).collect();
    }
    let mut steps = Vec::new();
    for value in number * 10 + 1..=number * 10 + 1 + rng.below(4) {
        let key = keys.draw(number, rng);
        let (read, key) = (key, keys.changed.unwrap_or(key));
        match (data, rng.below(6)) {
            (_, 0..3) => steps.push(Step::Read(read)),
            (Data::Lists, _) => steps.push(Step::Append(key, value)),
            (_, 3) => steps.push(Step::Write(key, value)),
            // The read shows which value the write replaces.
            _ => steps.extend([Step::Read(key), Step::Write(key, value)]),
        }
    }
    steps
}

/// The transactions that lack one of these steps, and are not empty.
pub(crate) fn shorter(steps: &[Step]) -> impl Iterator<Item = Vec<Step>> {
    let all = (0..steps.len()).map(|step| [&steps[..step], &steps[step + 1..]].concat());
    all.filter(|steps| !steps.is_empty())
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
    has_level(cluster.history(), level, steps, reads)
}

fn has_level<Q, A>(
    history: &History<Q, A>,
    level: Level,
    steps: impl Fn(&Q) -> Option<Vec<Step>>,
    reads: impl Fn(&Q, &A) -> Vec<Vec<u64>>,
) -> Verdict {
    // Other requests become empty transactions, so that all calls keep their numbers.
    let history = history.map(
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
    let mut violation = Violation::new(texts.join("\n")).because(first.name()).shown_by(calls);
    violation.cycle = anomalies.iter().position(Anomaly::is_cycle).map(|nth| {
        Box::new(TransactionCycle {
            transactions: anomalies[nth].transactions.iter().map(|call| call.0).collect(),
            first_line: texts[..nth].iter().flat_map(|text| text.lines()).count() + 1,
        })
    });
    Err(violation)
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

/// The definition of [`Transactions`].
#[derive(Clone, Copy, Debug)]
pub struct OfTransactions {
    pub(crate) level: Level,
    pub(crate) data: Data,
    pub(crate) keys: u64,
}

impl OfTransactions {
    /// Creates it with four keys.
    pub fn new(level: Level, data: Data) -> Self {
        OfTransactions { level, data, keys: KEYS }
    }
}

impl Definition for OfTransactions {
    fn keys(&self) -> u64 {
        self.keys
    }

    fn draw(&self, draw: &Draw<'_>, rng: &mut Rng) -> Request {
        Request::Transaction { steps: draw_steps(self.data, draw, rng) }
    }

    fn property(&self) -> &'static str {
        Transactions::ISOLATED
    }

    fn verdict(&self, run: &Judged<'_, Request, Answer>) -> Verdict {
        has_level(run.history, self.level, |it| Some(steps(it).to_vec()), |_, it| committed(it))
    }

    fn reads(&self) -> Vec<Request> {
        vec![Request::Transaction { steps: (0..KEYS.min(self.keys)).map(Step::Read).collect() }]
    }

    fn further_reads(&self, requests: &[&Request]) -> Vec<Request> {
        let changes = requests.iter().flat_map(|it| steps(it)).filter(|it| it.value().is_some());
        let keys = BTreeSet::from_iter(changes.map(|step| *step.key()));
        let reads = Vec::from_iter(keys.range(KEYS..).copied().map(Step::Read));
        reads.chunks(KEYS as usize).map(|it| Request::Transaction { steps: it.to_vec() }).collect()
    }

    /// The read shows which value the change replaces.
    fn changes(&self, number: &mut dyn FnMut() -> u64) -> Vec<Request> {
        let change = if self.data == Data::Lists { Step::Append } else { Step::Write };
        vec![Request::Transaction { steps: vec![Step::Read(0), change(0, number() * 10 + 1)] }]
    }

    fn allows_stale_reads(&self) -> bool {
        self.level != Level::StrictSerializable
    }

    fn shows_changes(&self, last: &LastRead<'_>) -> Verdict {
        let reads = |call: &Call<Request, Answer>| call.result().map(committed).unwrap_or_default();
        // The lowest levels allow lost updates.
        let may_be_lost = |id: CallId, call: &Call<Request, Answer>, key| {
            matches!(self.level, Level::ReadUncommitted | Level::ReadCommitted)
                && last.history.numbered().any(|(its, other)| {
                    its != id
                        && other.may_have_happened()
                        && !(other.precedes(call) || call.precedes(other))
                        && changes(steps(&other.operation), key).next().is_some()
                })
        };
        // The order of blind writes need not be that of time, so only a read proves that a value is replaced.
        let replaces = |call: &Call<Request, Answer>, key, value: &Vec<u64>| {
            results(steps(&call.operation), &reads(call)).any(|(its, old, later)| {
                (its, old) == (key, value) && changes(later, key).next().is_some()
            })
        };
        let (shown, latest) = (last.latest, last.history.call(last.latest));
        for (key, read, _) in results(steps(&latest.operation), &reads(latest)) {
            for (id, call) in last.confirmed() {
                let is_missing = |step: &&Step| match step {
                    _ if read.is_empty() => true,
                    Step::Append(_, value) => !read.contains(value) && !may_be_lost(id, call, key),
                    _ => replaces(call, key, read),
                };
                if let Some(step) = changes(steps(&call.operation), key).find(is_missing) {
                    let detail = format!("gets {read:?} for key {key}, but {step:?} has committed");
                    return Err(Violation::new(detail).shown_by([shown, id]));
                }
            }
        }
        Ok(())
    }
}

fn steps(request: &Request) -> &[Step] {
    if let Request::Transaction { steps } = request { steps } else { &[] }
}

fn committed(answer: &Answer) -> Vec<Vec<u64>> {
    if let Answer::Committed(reads) = answer { reads.clone() } else { Vec::new() }
}

/// The key and the result of each read of a transaction, with the steps after it.
fn results<'s>(
    steps: &'s [Step],
    reads: &'s [Vec<u64>],
) -> impl Iterator<Item = (u64, &'s Vec<u64>, &'s [Step])> {
    let reading = steps.iter().zip(1..).filter(|(step, _)| step.value().is_none());
    reading.zip(reads).map(|((step, next), read)| (*step.key(), read, &steps[next..]))
}

/// The steps that change a key.
fn changes(steps: &[Step], key: u64) -> impl Iterator<Item = &Step> {
    steps.iter().filter(move |step| *step.key() == key && step.value().is_some())
}
