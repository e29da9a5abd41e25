//! The requests that must succeed after the faults, for the checkers of functions and of manifests. Not a stable API.
//!
//! Clients read, change the data one after another, and read again. The first reads keep the changes from hiding a
//! loss. One error proves nothing, since a pool may still have a broken connection. So requests are repeated.

mod state;
mod tries;

use std::fmt::Debug;
use std::hash::Hash;
use std::ops::Range;
use std::time::Duration;

use stormglass_history::History;
use stormglass_kernel::internal::Family;
use stormglass_machine::{Kind, NodeId, Time};
use stormglass_simulator::internal::builder::Receivers;
use stormglass_simulator::internal::execution::Example;
use stormglass_simulator::internal::strategy::{NamedData, Workload};
use stormglass_simulator::internal::{Demand, FollowUp, LastRequests};
use stormglass_simulator::{Asked, Checker, Cluster, Counters, LoggedRequest, Scenario};

pub use self::state::{CHANGES, EFFECTS, Last, LastWorkload, Tries};
pub(crate) use self::tries::successes;
use crate::scenario::families_of;
use crate::strategy::position_of;
use crate::{Program, Programs};

/// Distance of the planned times, which only decide the order.
const TURN: Duration = Duration::from_micros(1);

/// The numbers of a steady load stay below this one.
const AFTER_LOAD: u64 = 100_000_000;

/// The distance of the numbers of two rounds of swept requests. It divides by any small number of keys, so that all
/// rounds choose the same keys.
const NUMBERS_OF_ROUND: u64 = 12;
/// The first round takes the numbers of the workload, and the others begin here. No last request reaches them.
const FURTHER_ROUNDS: u64 = 120_000;

/// The longest hold at a call that a log can name.
const LONGEST_STALL: Duration = Duration::from_secs(30);

/// See [`Workload::reorderings`].
const REORDERINGS: [Family; 5] = {
    use Family::*;
    [OVERTAKEN_WRITE, OVERTAKEN_NAME, TORN_WRITE, SCATTERED_WRITE, EARLY_LENGTH]
};

impl<Q, A, C> Programs<Q, A, C>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    /// Adds the last requests with their properties.
    #[doc(hidden)]
    #[must_use]
    pub fn with_last(mut self, last: Last<Q, A>) -> Self {
        let progress = last.progress;
        self.last = Some(last);
        self.finally(CHANGES, move |it| it.meets_demands(progress).and(it.meets_demands(CHANGES)))
            .finally(EFFECTS, |world| world.meets_demands(EFFECTS))
    }

    pub(crate) fn has_last(&self) -> bool {
        self.last.is_some() && self.workload.later != Some(0)
    }

    pub(crate) fn count_gap_of_last(&self, history: &History<Q, A>, counters: &mut Counters) {
        if let Some(gap) = self.last.as_ref().and_then(|last| last.workload.gap(history)) {
            counters.raise(gap);
        }
    }

    fn last(&self) -> &Last<Q, A> {
        self.last.as_ref().expect("the scenario has last requests")
    }

    /// The time at which a node is ready that starts at the end of the fault phase.
    fn healed(&self) -> Time {
        Time::ZERO + self.setup.settings.storm + Scenario::warm_up(self) + self.time_to_start()
    }

    pub(crate) fn client_nodes(&self) -> Range<u32> {
        let Receivers::After { servers, clients } = self.workload.receivers else { return 0..0 };
        servers..servers + clients
    }

    /// The clients of the simulator that send the requests of the workload, each with its node.
    fn senders(&self) -> Vec<(u32, NodeId)> {
        let one_each = || (0..).zip(self.client_nodes().map(NodeId)).collect();
        self.driver.as_ref().and_then(|it| it.senders()).unwrap_or_else(one_each)
    }

    /// Gives a request to the sender of an example.
    fn sent(&self, Example { client, at, .. }: Example, request: Q) -> Option<Asked<Q>> {
        let (client, node) = *self.senders().get(client as usize)?;
        Some(Asked { client, at, node, request })
    }

    /// The highest number of all other requests.
    fn used_numbers(&self) -> u64 {
        let counts = [self.workload.times, self.workload.later.unwrap_or(0), self.last().driven];
        counts.map(u64::from).iter().sum::<u64>() + self.workload.load().map_or(0, |_| AFTER_LOAD)
    }

    /// A number for the repetition of a change, after so many calls.
    fn new_number(&self, calls: usize) -> u64 {
        let planned = self.last().workload.changes(&mut || 0).len() * self.client_nodes().len();
        self.used_numbers() + (planned + calls) as u64
    }

    /// The types of requests that a searcher can send.
    pub(crate) fn typed_workload(&self) -> Workload {
        let examples = self.last.iter().flat_map(|last| last.workload.examples(0));
        let name = |(.., request): (u32, NodeId, Q)| format!("{request:?}");
        let studying = self.driver.as_ref().and_then(|it| it.study());
        let facts = studying.and_then(|it| Some(it.for_sweep(self.studied()?))).unwrap_or_default();
        let unstudied = self.last.iter().flat_map(|it| it.workload.variations());
        let (needed, clients) =
            (self.last.as_ref().and_then(|it| it.swept_clients), self.client_nodes().len() as u32);
        let families = families_of(&self.setup.settings.faults, &self.setup.switches);
        let stalls = families.has(Family::HOLD_AT_CALL) && families.has(Family::SLOW_SYNC);
        Workload {
            requests: examples.map(|(name, _)| name).collect(),
            // The scripts come last, so that a study without them gives all other runs the same descriptions.
            variations: unstudied.chain(facts.variations).collect(),
            ignored: self.driver.as_ref().map(|it| it.ignored()).unwrap_or_default(),
            expiring: NamedData { tables: facts.expiring_keys, nodes: Vec::new() },
            is_drawn: false,
            jobs: Vec::new(),
            cancels_calls: false,
            keys_of_transactions: self
                .last
                .as_ref()
                .and_then(|it| it.workload.keys_of_transactions()),
            clients,
            senders: self.senders().len() as u32,
            timeout: self.timeout(),
            congestions: vec![
                (position_of(Family::SHORT_WRITE), "the buffers of sockets are full".to_owned()),
                (
                    position_of(Family::SMALL_BUFFERS),
                    "the buffers of sockets drain slowly".to_owned(),
                ),
            ],
            late_write_backs: [Family::LATE_WRITE, Family::LATE_NAME].map(position_of).into(),
            reorderings: REORDERINGS.map(position_of).into(),
            delays: [Family::LATE_WAKE, Family::SLOW_SYNC].map(position_of).into(),
            stops: vec![position_of(Family::GRACEFUL_STOP)],
            longest_stall: stalls.then(|| {
                LONGEST_STALL.min(self.servers.common.longest_stall.unwrap_or(Duration::MAX))
            }),
            is_self_contained: self.last.iter().any(|it| it.workload.is_self_contained()),
            redundant_clients: needed.map_or(0..0, |it| it..clients),
            procedures: self.driver.iter().flat_map(|it| it.procedures()).map(name).collect(),
            operators: self
                .driver
                .iter()
                .flat_map(|it| it.operators())
                .map(|(.., it)| it)
                .collect(),
        }
    }

    pub(crate) fn plan_last(&self, asked: &mut Vec<Asked<Q>>) {
        let (Last { workload, reads, changes, .. }, nodes) = (self.last(), self.client_nodes());
        let further = workload.further_reads(asked);
        let reads_of = |share: u32| {
            let own = further.iter().skip(share as usize % nodes.len()).step_by(nodes.len());
            Vec::from_iter(workload.reads().into_iter().chain(own.cloned()))
        };
        let mut ask = |node: u32, after: Duration, requests: Vec<Q>| {
            let (client, at) = (node - nodes.start, self.healed().since(Time::ZERO) + after);
            let node = NodeId(node);
            asked.extend(requests.into_iter().map(|request| Asked { client, at, node, request }));
        };
        let mut numbers = self.used_numbers() + 1..;
        let mut number = || numbers.next().expect("the range has no end");
        for (node, turn) in nodes.clone().zip(1..) {
            ask(node, *reads, reads_of(turn));
            ask(node, *changes + TURN * turn, workload.changes(&mut number));
            ask(node, *changes + TURN * (nodes.len() as u32 + 1), reads_of(turn + 1));
        }
    }
}

impl<Q, A, C> LastRequests<Program<Q, A>, C> for Programs<Q, A, C>
where
    Q: LoggedRequest + Kind + Clone + Hash + Debug + 'static,
    A: Clone + Hash + Debug + 'static,
    C: Checker<Program<Q, A>>,
{
    fn begin(&self) -> Time {
        self.healed() + self.last().reads
    }

    fn demands(&self, cluster: &Cluster<Program<Q, A>>, request: &Q, is_last: bool) -> bool {
        let Last { workload, readable, .. } = self.last();
        match workload.is_read(request) {
            true if is_last && cluster.early_checks().is_some() => true,
            true => cluster.now() >= self.healed() + cluster.extension() + *readable,
            false => is_last && workload.type_of_change(request).is_some(),
        }
    }

    fn follow_up(&self, cluster: &Cluster<Program<Q, A>>, demand: &Demand<A>) -> FollowUp<Q> {
        let tries = Tries::of(cluster.history(), demand);
        match self.last().workload.type_of_change(tries.request()) {
            None => self.follow_read(cluster, demand, &tries),
            Some(kind) => self.follow_change(cluster, demand, &tries, &kind),
        }
    }

    fn allows_error(&self, request: &Q, answer: &A) -> bool {
        let workload = &self.last().workload;
        let may_fail = || !workload.is_read(request) && workload.type_of_change(request).is_none();
        workload.is_declined(answer) || may_fail()
    }

    fn example(&self, example @ Example { kind, round, .. }: Example) -> Option<Asked<Q>> {
        let has_room = round == 0 && self.used_numbers() >= NUMBERS_OF_ROUND;
        let first =
            if has_room { 1 } else { FURTHER_ROUNDS + NUMBERS_OF_ROUND * u64::from(round) + 1 };
        self.sent(example, self.last().workload.examples(first).into_iter().nth(kind as usize)?.1)
    }

    fn fresh(
        &self,
        example @ Example { kind, round, .. }: Example,
        earlier: &[Asked<Q>],
    ) -> Option<Asked<Q>> {
        // With this distance, the numbers have all remainders by which a client may choose a key.
        let first = FURTHER_ROUNDS + (NUMBERS_OF_ROUND + 1) * u64::from(round);
        self.sent(example, self.last().workload.random_example(kind as usize, first, earlier)?)
    }

    fn rival(&self, example @ Example { kind, round, .. }: Example) -> Option<Asked<Q>> {
        let number = FURTHER_ROUNDS + NUMBERS_OF_ROUND * u64::from(round) + u64::from(kind);
        self.sent(example, self.last().workload.rival(example, number)?)
    }

    fn vary(&self, request: &Q, note: &str) -> Option<Q> {
        self.last().workload.vary(request, note)
    }

    fn type_of(&self, request: &Q) -> Option<u32> {
        let workload = &self.last().workload;
        let name = workload.name_of(request)?;
        workload.examples(0).iter().position(|it| it.0 == name).map(|nth| nth as u32)
    }

    fn procedure(&self, nth: u32, at: Duration) -> Option<Asked<Q>> {
        let driver = self.driver.as_ref()?;
        let operators = driver.operators().into_iter();
        let operators = operators.map(|(client, request, it)| (client, it.node, request));
        let mut all = driver.procedures().into_iter().chain(operators);
        all.nth(nth as usize).map(|(client, node, request)| Asked { client, at, node, request })
    }

    fn delays(&self, ghost: &C, now: Time, next: Option<&Q>) -> bool {
        self.driver.as_ref().is_some_and(|driver| driver.delays(ghost, now, next))
    }

    fn early(&self, request: &Q) -> Option<Q> {
        self.driver.as_ref()?.early(request)
    }

    fn have_sufficed(&self, ghost: &C) -> bool {
        self.driver.as_ref().is_some_and(|driver| driver.have_sufficed(ghost))
    }
}
