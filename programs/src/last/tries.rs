//! Decides if a request that must succeed is repeated, or fails the run.

use std::fmt::Debug;
use std::hash::Hash;
use std::time::Duration;

use stormglass_checkers::internal::{Answer, Definition, LastRead, Request};
use stormglass_history::{Call, CallId, History, Outcome};
use stormglass_machine::{Kind, NodeId, Time};
use stormglass_simulator::internal::{Demand, FollowUp, LastRequests as _};
use stormglass_simulator::{Checker, Cluster, LoggedRequest, Tuned, Verdict, Violation};

use super::state::Tries;
use super::{CHANGES, EFFECTS, Last, LastWorkload};
use crate::checkers::Translated;
use crate::{Program, Programs};

/// A request fails after at least so many errors, or after two tries without an answer.
const ERRORS: usize = 6;

impl<'h, Q, A> Tries<'h, Q, A> {
    pub(super) fn of(history: &'h History<Q, A>, demand: &Demand<A>) -> Self {
        let later = history.numbered().skip(demand.first.index());
        Tries { history, calls: later.filter(|(_, it)| it.client.0 == demand.client).collect() }
    }

    /// The request of the first one.
    pub fn request(&self) -> &'h Q {
        &self.first().operation
    }

    /// Their number.
    pub fn count(&self) -> usize {
        self.calls.len()
    }

    pub(super) fn first(&self) -> &'h Call<Q, A> {
        self.calls[0].1
    }

    pub(super) fn latest(&self) -> (CallId, &'h Call<Q, A>) {
        self.calls[self.count() - 1]
    }

    /// Those that have begun at a time or later.
    fn since(&self, time: Time) -> impl Iterator<Item = &'h Call<Q, A>> {
        self.all().filter(move |call| began(call) >= time)
    }

    fn all(&self) -> impl Iterator<Item = &'h Call<Q, A>> {
        self.calls.iter().map(|(_, call)| *call)
    }
}

impl<Q: Translated<A>, A> Tries<'_, Q, A> {
    fn answers(&self) -> Vec<Answer> {
        let all = self.calls.iter().flat_map(|(id, _)| self.history.answers(*id));
        all.map(|(_, answer)| Q::answer(answer)).collect()
    }

    /// The request of a checker that follows them. `number` is new.
    pub fn retry(&self, checker: &dyn Definition, number: u64) -> Request {
        checker.retry(&self.request().request(), self.count(), &self.answers(), number)
    }

    /// See [`Definition::shows_changes`].
    ///
    /// # Errors
    ///
    /// The same.
    pub fn show_changes(&self, checker: &dyn Definition) -> Verdict {
        if !checker.allows_stale_reads() {
            return Ok(());
        }
        let history = &self.history.map(|it| Some(it.request()), |_, it| Q::answer(it));
        let (first, latest) = (self.calls[0].0, self.latest().0);
        checker.shows_changes(&LastRead { history, first, latest, answers: &self.answers() })
    }
}

/// Counts the successes of each type with doubtful refusals, in a fault-free run that has declined nothing.
pub(crate) fn successes<Q: Kind, A>(
    workload: &dyn LastWorkload<Q, A>,
    history: &History<Q, A>,
) -> Vec<Tuned> {
    let confirmed = history.calls().iter().filter(|call| call.result().is_some());
    let kinds = Vec::from_iter(confirmed.filter_map(|it| workload.type_of_change(&it.operation)));
    let bound = |kind: &String| {
        Tuned::bound(kinds.iter().filter(|it| *it == kind).count() as u64, &successes_of(kind))
    };
    workload.doubtful_refusals().iter().map(bound).collect()
}

fn successes_of(kind: &str) -> String {
    format!("successes of `{kind}`")
}

fn began<Q, A>(call: &Call<Q, A>) -> Time {
    Time::from_nanos(call.invoked.nanoseconds)
}

impl<Q, A, C> Programs<Q, A, C>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    pub(super) fn follow_read(
        &self,
        cluster: &Cluster<Program<Q, A>>,
        demand: &Demand<A>,
        tries: &Tries<'_, Q, A>,
    ) -> FollowUp<Q> {
        let Last { workload, progress, recovery, .. } = self.last();
        let next = workload.next(tries, 0).unwrap_or_else(|| tries.request().clone());
        // A read in pages has its time for each page. Each earlier call may have added one.
        let page = match tries.count() <= demand.first.index() {
            true => tries.all().find(|call| call.operation == next),
            false => Some(tries.first()),
        };
        let waited = page.map_or(Duration::ZERO, |call| cluster.now().since(began(call)));
        let due = self.due(cluster);
        let overdue = waited.min(cluster.now().since(due));
        if tries.latest().1.result().is_none() {
            if overdue >= self.timeout() && self.errors(tries.since(due), ERRORS) >= ERRORS {
                return FollowUp::Unmet(progress, self.failure(cluster, demand, tries, ""));
            }
        } else {
            match demand.is_last.then(|| workload.shows_changes(tries)) {
                None | Some(Ok(())) => return FollowUp::Met,
                Some(Err(mut missing)) if overdue >= self.timeout().max(*recovery) => {
                    let client = demand.client;
                    missing.detail = format!(
                        "client {client} has read for {waited:.1?} after the faults, and {}",
                        missing.detail
                    );
                    return FollowUp::Unmet(EFFECTS, missing);
                }
                Some(Err(_)) => {}
            }
        }
        FollowUp::Ask(self.pause(cluster, waited), demand.node, next)
    }

    pub(super) fn follow_change(
        &self,
        cluster: &Cluster<Program<Q, A>>,
        demand: &Demand<A>,
        tries: &Tries<'_, Q, A>,
        kind: &str,
    ) -> FollowUp<Q> {
        let (Last { workload, recovery, particulars, .. }, (_, latest)) =
            (self.last(), tries.latest());
        let is_of_kind =
            |call: &&Call<Q, A>| workload.type_of_change(&call.operation).as_deref() == Some(kind);
        let calls = tries.history.calls();
        let confirmed = || calls.iter().filter(|call| call.result().is_some()).filter(is_of_kind);
        // A stale lock refuses like a shop that is sold out. But the shop first sells as much as without faults.
        let maybe_sold = calls.iter().filter(|it| !matches!(it.outcome, Outcome::Failed { .. }));
        let must_succeed = workload.doubtful_refusals().iter().any(|it| it == kind)
            && cluster.bound(&successes_of(kind))
                > Some(maybe_sold.filter(is_of_kind).count() as u64)
            && confirmed().next().is_some();
        let is_declined = |it| !must_succeed && workload.is_declined(it);
        let is_met = latest.result().is_some() || demand.answer.as_ref().is_some_and(is_declined);
        if is_of_kind(&latest) && is_met {
            return FollowUp::Met;
        }
        // A client that has never made such a change may use a read-only replica. Then any other one can make it.
        let begin = cluster.early_checks().unwrap_or(self.begin() + cluster.extension());
        let is_writer = confirmed().any(|it| it.client == latest.client && began(it) < begin);
        if !is_writer && confirmed().any(|call| began(call) >= begin) {
            return FollowUp::Met;
        }
        let others = self.client_nodes().map(NodeId).filter(|it| !is_writer && *it != demand.node);
        let nodes = Vec::from_iter([demand.node].into_iter().chain(others));
        let allowed = ERRORS + workload.further_tries();
        let turns = |since| self.errors(tries.since(since).filter(is_of_kind), allowed) / allowed;
        let (turn, due) = (turns(Time::ZERO), self.due(cluster));
        let waited = cluster.now().since(began(tries.first()));
        let is_late = waited.min(cluster.now().since(due)) >= self.timeout()
            && began(latest) >= self.healed() + cluster.extension() + *recovery;
        if is_of_kind(&latest) && turns(due) >= nodes.len() && is_late {
            let failure = self.failure(cluster, demand, tries, &workload.remedy(tries.request()));
            let particulars = particulars(cluster, &latest.operation).unwrap_or_default();
            return FollowUp::Unmet(CHANGES, failure.because([kind, &particulars].concat()));
        }
        let number = self.new_number(calls.len());
        let next = workload.next(tries, number);
        let next = next.unwrap_or_else(|| workload.changes(&mut || number).swap_remove(0));
        FollowUp::Ask(self.pause(cluster, waited), nodes[turn % nodes.len()], next)
    }

    /// The time from which tries count against the system. Early ones can only succeed.
    fn due(&self, cluster: &Cluster<Program<Q, A>>) -> Time {
        cluster.early_checks().map_or(Time::ZERO, |_| self.begin() + cluster.extension())
    }

    /// Counts the calls that have not succeeded. One without an answer counts for half of the allowed errors.
    fn errors<'h>(&self, calls: impl Iterator<Item = &'h Call<Q, A>>, allowed: usize) -> usize {
        let weight = |call: &Call<Q, A>| match call.outcome {
            Outcome::Completed { .. } => 0,
            Outcome::Unknown { at: Some(at) }
                if Time::from_nanos(at.nanoseconds) >= began(call) + self.timeout() =>
            {
                allowed.div_ceil(2)
            }
            _ => 1,
        };
        calls.map(weight).sum()
    }

    /// The pause before the next try grows, so that the history stays short.
    fn pause(&self, cluster: &Cluster<Program<Q, A>>, mut waited: Duration) -> Duration {
        if cluster.now() >= self.due(cluster) {
            waited = waited.min(cluster.now().since(self.due(cluster)));
        }
        let longest = self.timeout().max(self.last().recovery) / 8;
        (waited / 4).min(longest).max(Duration::from_millis(50))
    }

    fn failure(
        &self,
        cluster: &Cluster<Program<Q, A>>,
        Demand { client, node, answer, .. }: &Demand<A>,
        tries: &Tries<'_, Q, A>,
        remedy: &str,
    ) -> Violation {
        let (request, count, patience) = (tries.request(), tries.count(), self.timeout());
        let waited = cluster.now().since(began(tries.first()));
        let end = match (answer, cluster.get(*node).and_then(Program::cause_of_silence)) {
            (Some(answer), _) => format!("The last answer is {answer:?}{remedy}"),
            (None, Some(cause)) => cause.to_owned(),
            (None, None) => format!("The last one has had no answer within {patience:?}{remedy}"),
        };
        let detail = format!(
            "{request:?} of client {client} has not succeeded after the faults, in {count} tries over \
             {waited:.1?}. {end}"
        );
        Violation::new(detail).shown_by([tries.latest().0])
    }
}
