use std::any::Any;
use std::panic::AssertUnwindSafe;
use std::sync::OnceLock;
use std::time::Duration;

use stormglass_history::History;
use stormglass_machine::internal::FiredPoint;
use stormglass_machine::{Machine, NodeId, RequestId, Rng, Time};

use crate::decisions::deviation::Deviation;
use crate::decisions::requests::Requests;
use crate::faults::{DiskState, Episode, Onset};
use crate::scenario::knob::Knobs;
use crate::strategy::Outage;
use crate::strategy::timing::Timing;
use crate::world::acts::Acted;
use crate::world::clients::{Clients, Driver};
use crate::world::network::Network;
use crate::world::node::Node;
use crate::world::operations::Made;
use crate::world::pacing::Paced;
use crate::world::queue::EventQueue;
use crate::world::queued::QueuedEvent;

/// The current state of the virtual cluster, as properties see it.
pub struct Cluster<M: Machine> {
    pub(crate) now: Time,
    pub(crate) heal: Time,
    /// The end of the [warm-up](crate::Scenario::warm_up).
    pub(crate) warm: Time,
    /// The time that a node has for its start.
    pub(crate) time_to_start: Duration,
    pub(crate) timing: Timing,
    pub(crate) paced: Paced,
    pub(crate) acted: Acted<M::Message>,
    /// The latest outages with their ends, if the scenario has a strategy.
    pub(crate) outages: Vec<(NodeId, Outage, Time)>,
    pub(crate) nodes: Vec<Node<M>>,
    pub(crate) queue: EventQueue<QueuedEvent<M>>,
    /// The deviations of this run: episodes and requests, and in a replay all others.
    pub(crate) plan: Vec<Deviation>,
    /// The requests of the plan.
    pub(crate) requests: Requests<M::Request>,
    pub(crate) made: Made<M::Request>,
    pub(crate) network: Network,
    /// The deviations that outlast the fault phase, by their positions in the plan.
    pub(crate) unhealed: Vec<usize>,
    /// The current episodes of full and slow disks, by their positions in the plan.
    pub(crate) bad_disks: Vec<usize>,
    /// Durable data may be destroyed beyond what the scenario tolerates.
    pub(crate) beyond: bool,
    pub(crate) clients: Driver<M>,
    pub(crate) knobs: Knobs,
    /// The firing that the latest `Event::Misbehaved` has reported.
    pub(crate) last_fired: Option<FiredPoint>,
    /// See [`Cluster::listed_calls`].
    pub(crate) listed_calls: Vec<(&'static str, u32)>,
    /// See [`Cluster::common`].
    common: AssertUnwindSafe<OnceLock<Box<dyn Any + Send + Sync>>>,
}

/// The random numbers of the requests of a seed.
pub(crate) fn request_rng(seed: u64) -> Rng {
    Rng::new(seed, "clients", 0)
}

/// The id of a client's nth request.
pub(crate) fn request_id(client: u32, nth: u32) -> RequestId {
    RequestId(u64::from(client) << 32 | u64::from(nth))
}

impl<M: Machine> Cluster<M> {
    pub(crate) fn new(clients: Option<Clients<M>>, knobs: Knobs) -> Self {
        Cluster {
            now: Time::ZERO,
            warm: Time::ZERO,
            time_to_start: Duration::ZERO,
            heal: Time::MAX,
            timing: Timing::default(),
            paced: Paced::default(),
            acted: Acted::new(),
            outages: Vec::new(),
            nodes: Vec::new(),
            queue: EventQueue::new(),
            plan: Vec::new(),
            requests: Requests::default(),
            made: Made::new(),
            network: Network::default(),
            unhealed: Vec::new(),
            bad_disks: Vec::new(),
            beyond: false,
            clients: Driver::new(clients),
            knobs,
            last_fired: None,
            listed_calls: Vec::new(),
            common: Default::default(),
        }
    }

    pub(crate) fn reset(&mut self, seed: u64, count: u32, heal: Time) {
        self.now = Time::ZERO;
        self.heal = heal;
        self.paced = Paced::default();
        self.acted = Acted::new();
        self.outages.clear();
        self.queue.clear();
        self.network.mend();
        self.unhealed.clear();
        self.bad_disks.clear();
        self.beyond = Deviation::goes_beyond(&self.plan);
        self.made.clear();
        self.clients.reset();
        self.knobs.reset();
        self.common.take();
        self.nodes.truncate(count as usize);
        for (node, id) in self.nodes.iter_mut().zip(0..) {
            node.reset(seed, NodeId(id));
        }
        for id in self.nodes.len() as u32..count {
            self.nodes.push(Node::new(seed, NodeId(id)));
        }
    }

    /// True time since the start.
    pub fn now(&self) -> Time {
        self.now
    }

    /// The tunables of the machines, as they are set in this run.
    pub fn knobs(&self) -> &Knobs {
        &self.knobs
    }

    /// The first parameter of the fault that an `Event::Misbehaved` reports, such as the milliseconds of a hold.
    #[doc(hidden)]
    pub fn value_of_fault(&self) -> u64 {
        self.last_fired.map_or(0, |fired| fired.values[0])
    }

    /// Describes the fault that an `Event::Misbehaved` reports. `None` for a plain buggify point.
    #[doc(hidden)]
    pub fn fault_in_words(&self) -> Option<String> {
        let fired = self.last_fired.filter(|fired| fired.point.is_family)?;
        let name = || crate::faults::in_words(&fired.point.logged(&fired.values));
        Some(fired.account.map_or_else(name, ToString::to_string))
    }

    /// For a watch, after a step: the points that the replayed list names, each with the number of the node's calls.
    #[doc(hidden)]
    pub fn listed_calls(&self) -> &[(&'static str, u32)] {
        &self.listed_calls
    }

    /// State that the programs of this run share, and that outlives their crashes. Checkpoints do not save it.
    #[doc(hidden)]
    pub fn common<T: Any + Default + Send + Sync>(&self) -> &T {
        let common = self.common.get_or_init(|| Box::new(T::default()));
        common.downcast_ref().expect("a scenario asks for one type")
    }

    /// Number of nodes, up or down.
    pub fn count(&self) -> u32 {
        self.nodes.len() as u32
    }

    /// All nodes, up or down.
    pub fn ids(&self) -> impl Iterator<Item = NodeId> + use<M> {
        (0..self.count()).map(NodeId)
    }

    /// True if the process of this node runs. It may be paused or wait for its disk.
    pub fn is_up(&self, node: NodeId) -> bool {
        self.nodes[node.index()].machine.is_some()
    }

    /// True if the computer of this node runs, whether its process is up or not. It is off from a
    /// power failure, which is a crash with a [`lose`](crate::Crash::lose) above zero, to the next
    /// start.
    pub fn has_power(&self, node: NodeId) -> bool {
        self.nodes[node.index()].unheard.is_none()
    }

    /// The machine of a node, if it is up.
    pub fn get(&self, node: NodeId) -> Option<&M> {
        self.nodes[node.index()].machine.as_ref()
    }

    /// The machine of a node.
    ///
    /// # Panics
    ///
    /// If the node is down.
    pub fn machine(&self, node: NodeId) -> &M {
        self.get(node).unwrap_or_else(|| panic!("node {node} is down and has no machine"))
    }

    /// The nodes that are up, with their machines.
    pub fn live(&self) -> impl Iterator<Item = (NodeId, &M)> {
        self.ids().filter_map(|node| Some((node, self.get(node)?)))
    }

    /// The nodes that are up and not [faulty](crate::Scenario::most_faulty), with their machines.
    pub fn honest(&self) -> impl Iterator<Item = (NodeId, &M)> {
        self.live().filter(|(node, _)| !self.is_faulty(*node))
    }

    /// True if a node is [faulty](crate::Scenario::most_faulty) in this run.
    pub fn is_faulty(&self, node: NodeId) -> bool {
        self.knobs.is_faulty(node)
    }

    /// The durable and readable records of a node, oldest first. A restart finds these.
    pub fn records(&self, node: NodeId) -> impl ExactSizeIterator<Item = &M::Record> {
        self.nodes[node.index()].disk.durable()
    }

    /// Number of records of a node that a crash could lose.
    pub fn unflushed(&self, node: NodeId) -> usize {
        self.nodes[node.index()].disk.unflushed()
    }

    /// True if the machine of this node has refused to start with the records on its disk. The node
    /// is down until its disk is replaced.
    pub fn refused(&self, node: NodeId) -> bool {
        self.nodes[node.index()].refused
    }

    /// True if durable data may be destroyed in this run beyond what the scenario
    /// [tolerates](crate::Scenario::tolerates).
    pub fn is_beyond_tolerance(&self) -> bool {
        self.beyond
    }

    /// True while a node is up and takes no input, since it is paused or waits for its disk.
    pub fn is_held(&self, node: NodeId) -> bool {
        self.nodes[node.index()].holds()
    }

    /// Number of times that a node has crashed, has stopped by itself or has refused to start.
    pub fn crashes(&self, node: NodeId) -> u32 {
        self.nodes[node.index()].boot
    }

    /// A node's monotonic clock, as its machine reads it. Each process counts from a different
    /// origin, so readings of two nodes, or from before and after a restart, cannot be compared.
    /// While a node is down, the clock of its last process goes on.
    pub fn clock(&self, node: NodeId) -> Time {
        self.nodes[node.index()].clock.monotonic(self.now)
    }

    /// A node's wall clock.
    pub fn wall_clock(&self, node: NodeId) -> Time {
        self.nodes[node.index()].clock.wall(self.now)
    }

    /// Begins the impairment of links at a position of the plan.
    pub(crate) fn impair(&mut self, position: usize) {
        let count = self.count();
        self.network.impair(&self.plan, position, count);
    }

    /// The end of the fault phase.
    #[doc(hidden)]
    pub fn end_of_faults(&self) -> Time {
        self.heal
    }

    /// True during the fault phase.
    pub(crate) fn in_fault_phase(&self) -> bool {
        self.now < self.heal
    }

    /// True while deviations have no effect yet. Messages, timers and flushes have their numbers all the same.
    pub(crate) fn is_warming_up(&self) -> bool {
        self.now < self.warm
    }

    /// The same, or while the scenario pauses the faults.
    pub(crate) fn is_spared(&self) -> bool {
        self.is_warming_up() || self.paced.is_paused
    }

    /// Limits a delay, so that the event happens at the end of the fault phase at the latest.
    pub(crate) fn until_heal(&self, due: Time, by: Duration) -> Duration {
        if by.is_zero() { by } else { by.min(self.heal.since(due)) }
    }

    /// The nodes that heal at the end of the fault phase: all, unless some stay broken for ever,
    /// entirely or partly. Liveness properties are about these nodes. One of the others may still
    /// be up, talk to them, and lead them.
    pub fn core(&self) -> impl Iterator<Item = NodeId> {
        self.ids().filter(|node| {
            let outlasts = self.unhealed.iter().filter_map(|place| self.plan[*place].outlasts());
            { outlasts }.all(|nodes| nodes.binary_search(node).is_err())
        })
    }

    /// True if the fault phase is over and this node never starts again.
    pub(crate) fn stays_down(&self, node: NodeId) -> bool {
        let keeps_down = |place: &usize| match self.plan[*place].onset() {
            Some(Onset::Heal(_, Episode::Crash(nodes))) => nodes.binary_search(&node).is_ok(),
            _ => false,
        };
        !self.in_fault_phase() && self.unhealed.iter().any(keeps_down)
    }

    /// Delay of each flush of a node by the current episodes.
    pub(crate) fn disk_delay(&self, node: NodeId) -> Duration {
        let delays = self.disk_states(node).map(|state| match state {
            DiskState::Slow(by) => by,
            DiskState::Full => Duration::ZERO,
        });
        delays.max().unwrap_or_default()
    }

    pub(crate) fn is_disk_full(&self, node: NodeId) -> bool {
        self.disk_states(node).any(|state| state == DiskState::Full)
    }

    fn disk_states(&self, node: NodeId) -> impl Iterator<Item = DiskState> {
        self.bad_disks.iter().filter_map(move |position| self.plan[*position].disk_state(node))
    }

    /// True if the link from one node to the other is not cut, or only for one plane.
    pub fn is_linked(&self, from: NodeId, to: NodeId) -> bool {
        let is_cut = self.network.is_cut(&self.plan, from, to, self.count());
        from == to || !is_cut && !self.acted.cut.contains(&(from, to))
    }

    /// True if the link from one node to the other is slow or throttled.
    pub fn is_link_slow(&self, from: NodeId, to: NodeId) -> bool {
        from != to && self.network.is_slow(&self.plan, from, to, self.count())
    }

    /// True while a link or a disk is impaired, or a node is down or paused.
    #[doc(hidden)]
    pub fn has_outage(&self) -> bool {
        !self.network.is_whole()
            || !self.bad_disks.is_empty()
            || self.nodes.iter().any(|node| node.machine.is_none() || node.paused.is_some())
    }

    /// The operations of clients so far. Empty if the scenario has no
    /// [clients that wait for answers](crate::Scenario::clients).
    pub fn history(&self) -> &History<M::Request, M::Response> {
        &self.clients.history
    }

    /// True if the client of this operation still waits for this attempt.
    pub(crate) fn is_waited_for(&self, position: u32, attempt: u32) -> bool {
        let client = self.operation(position as usize).client;
        self.clients
            .open(client)
            .is_some_and(|open| open.position == position as usize && open.attempt == attempt)
    }

    /// Time since the end of the fault phase; `None` during it.
    pub fn time_in_recovery(&self) -> Option<Duration> {
        (!self.in_fault_phase()).then(|| self.now.since(self.heal))
    }

    /// Former name of [`time_in_recovery`](Cluster::time_in_recovery).
    #[doc(hidden)]
    pub fn calm(&self) -> Option<Duration> {
        self.time_in_recovery()
    }
}
