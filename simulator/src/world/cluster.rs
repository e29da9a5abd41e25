use std::collections::VecDeque;
use std::time::Duration;

use smallvec::SmallVec;
use stormglass_history::History;
use stormglass_machine::{Effect, FiredPoint, Kind as _, Machine, NodeId, RequestId, Rng, Time};

use crate::checks::coverage::KindId;
use crate::decisions::FlushOutcome;
use crate::decisions::deviation::Deviation;
use crate::decisions::requests::Requests;
use crate::faults::{DiskState, Episode, Onset};
use crate::scenario::knob::Knobs;
use crate::world::clients::{Clients, Driver};
use crate::world::clock::Clock;
use crate::world::disk::Disk;
use crate::world::network::Network;
use crate::world::operations::Made;
use crate::world::queue::EventQueue;

/// The current state of the virtual cluster, as properties see it.
pub struct Cluster<M: Machine> {
    pub(crate) now: Time,
    pub(crate) heal: Time,
    /// The end of the [warm-up](crate::Scenario::warm_up).
    pub(crate) warm: Time,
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
}

/// A node: its process, which may be down, and its clocks and disk.
///
/// The fields are in this order and start at a cache line, since a large cluster does not fit into
/// the nearest cache: most events need only the fields up to `rng`.
#[derive(Clone)]
#[repr(C, align(64))]
pub(crate) struct Node<M: Machine> {
    pub(crate) machine: Option<M>,
    /// The timers that are set, each with the token of its event.
    pub(crate) timers: SmallVec<[(M::Timer, u32); 2]>,
    pub(crate) clock: Clock,
    /// While it is paused: the end of the pause, and its position in the plan.
    pub(crate) paused: Option<(Time, usize)>,
    /// The crash that comes in the next step with enough effects.
    pub(crate) armed: Option<Armed>,
    /// Number of earlier processes. Events of an earlier one are ignored.
    pub(crate) boot: u32,
    pub(crate) next_token: u32,
    /// The kind of its latest input in this run.
    pub(crate) latest_kind: KindId,
    pub(crate) flushing: bool,
    pub(crate) rng: Rng,
    pub(crate) disk: Disk<M::Record>,
    /// Effects that wait for a flush, the last one first.
    pub(crate) waiting: Vec<Effect<M>>,
    /// Events that came while the node was flushing or paused, the oldest first.
    pub(crate) held: VecDeque<QueuedEvent<M>>,
    /// Messages to itself that have not arrived yet, the oldest first.
    pub(crate) to_itself: VecDeque<M::Message>,
    /// The crash that comes within the waiting effects.
    pub(crate) striking: Option<Armed>,
    /// The outcome of the current flush.
    pub(crate) flush_outcome: FlushOutcome,
    /// Number of failures of the current flush.
    pub(crate) flush_failures: u32,
    /// Faults may destroy its durable data.
    pub(crate) losable: bool,
    /// Its machine has refused to start with the records on the disk.
    pub(crate) refused: bool,
    /// The version of its program, by its position in the scenario's list.
    pub(crate) version: u16,
    /// While its computer has no power: the messages that have arrived since and are retransmitted.
    pub(crate) unheard: Option<Vec<Unheard<M::Message>>>,
}

/// A message that has arrived at a computer without power.
#[derive(Clone)]
pub(crate) struct Unheard<T> {
    pub(crate) from: NodeId,
    pub(crate) message: T,
    pub(crate) arrived: Time,
}

/// A crash that waits for a step with more than `after_effects` effects, and comes after so many of
/// them.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Armed {
    pub(crate) after_effects: u32,
    pub(crate) plan: usize,
}

/// An event in the queue.
pub(crate) enum QueuedEvent<M: Machine> {
    Start {
        node: NodeId,
        boot: u32,
    },
    Message {
        from: NodeId,
        to: NodeId,
        message: M::Message,
    },
    /// A message from a node to itself arrives.
    ToItself {
        node: NodeId,
        boot: u32,
    },
    Timer {
        node: NodeId,
        token: u32,
    },
    /// A request is made or an episode begins.
    Planned(usize),
    /// The nth request of the steady load is made.
    Load {
        nth: u32,
    },
    ImpairmentEnds(usize),
    BadDiskEnds(usize),
    PauseEnds {
        node: NodeId,
        plan: usize,
    },
    Flushed {
        node: NodeId,
        boot: u32,
    },
    /// The request of a client arrives, for the operation at this position of the plan.
    Ask {
        position: u32,
        attempt: u32,
        node: NodeId,
    },
    /// An answer arrives at a client.
    Answer {
        slot: u32,
    },
    /// The pause or the timeout of a client ends.
    Wake {
        position: u32,
        attempt: u32,
    },
    Heal,
    End,
}

impl<M: Machine> QueuedEvent<M> {
    /// True for what machines have caused themselves, and for the end.
    pub(crate) fn is_of_machine(&self) -> bool {
        matches!(
            self,
            QueuedEvent::Message { .. }
                | QueuedEvent::ToItself { .. }
                | QueuedEvent::Timer { .. }
                | QueuedEvent::Flushed { .. }
                | QueuedEvent::End
        )
    }
}

impl<M: Machine> Clone for QueuedEvent<M> {
    fn clone(&self) -> Self {
        match *self {
            QueuedEvent::Message { from, to, ref message } => {
                QueuedEvent::Message { from, to, message: message.clone() }
            }
            QueuedEvent::ToItself { node, boot } => QueuedEvent::ToItself { node, boot },
            QueuedEvent::Start { node, boot } => QueuedEvent::Start { node, boot },
            QueuedEvent::Timer { node, token } => QueuedEvent::Timer { node, token },
            QueuedEvent::Planned(position) => QueuedEvent::Planned(position),
            QueuedEvent::ImpairmentEnds(position) => QueuedEvent::ImpairmentEnds(position),
            QueuedEvent::BadDiskEnds(position) => QueuedEvent::BadDiskEnds(position),
            QueuedEvent::PauseEnds { node, plan } => QueuedEvent::PauseEnds { node, plan },
            QueuedEvent::Flushed { node, boot } => QueuedEvent::Flushed { node, boot },
            QueuedEvent::Ask { position, attempt, node } => {
                QueuedEvent::Ask { position, attempt, node }
            }
            QueuedEvent::Answer { slot } => QueuedEvent::Answer { slot },
            QueuedEvent::Wake { position, attempt } => QueuedEvent::Wake { position, attempt },
            QueuedEvent::Load { nth } => QueuedEvent::Load { nth },
            QueuedEvent::Heal => QueuedEvent::Heal,
            QueuedEvent::End => QueuedEvent::End,
        }
    }
}

impl<M: Machine> Node<M> {
    fn new(seed: u64, id: NodeId) -> Self {
        Node {
            machine: None,
            boot: 0,
            rng: node_rng(seed, id, 0),
            clock: Clock::default(),
            disk: Disk::new(),
            timers: SmallVec::new(),
            next_token: 0,
            latest_kind: 0,
            waiting: Vec::new(),
            flushing: false,
            flush_outcome: FlushOutcome::default(),
            flush_failures: 0,
            losable: false,
            refused: false,
            version: 0,
            unheard: None,
            paused: None,
            held: VecDeque::new(),
            to_itself: VecDeque::new(),
            armed: None,
            striking: None,
        }
    }

    fn reset(&mut self, seed: u64, id: NodeId) {
        self.stop();
        self.boot = 0;
        self.rng = node_rng(seed, id, 0);
        self.clock = Clock::default();
        self.disk.clear();
        self.next_token = 0;
        self.latest_kind = 0;
        self.losable = false;
        self.refused = false;
        self.version = 0;
        self.unheard = None;
    }

    /// Ends the process: all volatile state is lost.
    pub(crate) fn stop(&mut self) {
        self.machine = None;
        self.timers.clear();
        self.waiting.clear();
        self.flushing = false;
        self.flush_outcome = FlushOutcome::default();
        self.flush_failures = 0;
        self.paused = None;
        self.held.clear();
        self.to_itself.clear();
        self.armed = None;
        self.striking = None;
    }

    /// True while it is up but takes no input.
    pub(crate) fn holds(&self) -> bool {
        self.flushing || self.paused.is_some()
    }

    /// True if it is up and neither flushing nor paused.
    #[inline]
    pub(crate) fn takes_input(&self) -> bool {
        self.machine.is_some() && !self.holds()
    }

    /// Keeps an event for later, unless the node is down.
    pub(crate) fn hold(&mut self, occurrence: QueuedEvent<M>) {
        if self.machine.is_some() {
            self.held.push_back(occurrence);
        }
    }

    /// Handles a message that arrives while the process is down. Returns the answer of the
    /// operating system.
    #[inline]
    pub(crate) fn arrives_unheard(
        &mut self,
        from: NodeId,
        message: M::Message,
        now: Time,
    ) -> Option<Effect<M>> {
        match &mut self.unheard {
            None => M::refusal(&message).map(|message| Effect::Send { to: from, message }),
            Some(unheard) => {
                if message.is_retransmitted() {
                    unheard.push(Unheard { from, message, arrived: now });
                }
                None
            }
        }
    }

    /// The oldest event that it holds, if it takes input again.
    pub(crate) fn next_held(&mut self) -> Option<QueuedEvent<M>> {
        if self.takes_input() { self.held.pop_front() } else { None }
    }

    /// Removes the timer with this token, if it is still set.
    pub(crate) fn take_timer(&mut self, token: u32) -> Option<M::Timer> {
        let position = self.timers.iter().position(|(_, set)| *set == token)?;
        Some(self.timers.swap_remove(position).0)
    }

    pub(crate) fn cancel_timer(&mut self, timer: M::Timer) {
        if let Some(position) = self.timers.iter().position(|(set, _)| *set == timer) {
            self.timers.swap_remove(position);
        }
    }
}

/// The random numbers of a process. They depend only on the seed, the node and the number of its
/// starts.
pub(crate) fn node_rng(seed: u64, node: NodeId, boot: u32) -> Rng {
    Rng::new(seed, "node", u64::from(node.0) << 32 | u64::from(boot))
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
            heal: Time::MAX,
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
        }
    }

    pub(crate) fn reset(&mut self, seed: u64, count: u32, heal: Time) {
        self.now = Time::ZERO;
        self.heal = heal;
        self.queue.clear();
        self.network.mend();
        self.unhealed.clear();
        self.bad_disks.clear();
        self.beyond = Deviation::goes_beyond(&self.plan);
        self.made.clear();
        self.clients.reset();
        self.knobs.reset();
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

    /// Describes the fault that an `Event::Misbehaved` reports. `None` for a plain buggify point.
    #[doc(hidden)]
    pub fn fault_in_words(&self) -> Option<String> {
        let fired = self.last_fired.filter(|fired| fired.point.is_family)?;
        Some(crate::faults::in_words(&fired.point.logged(&fired.values)))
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

    /// True during the fault phase.
    pub(crate) fn in_fault_phase(&self) -> bool {
        self.now < self.heal
    }

    /// True while deviations have no effect yet. Messages, timers and flushes have their numbers all the same.
    pub(crate) fn is_warming_up(&self) -> bool {
        self.now < self.warm
    }

    /// Limits a delay, so that the event happens at the end of the fault phase at the latest.
    pub(crate) fn until_heal(&self, due: Time, by: Duration) -> Duration {
        by.min(self.heal.since(due))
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
        from == to || !self.network.is_cut(&self.plan, from, to, self.count())
    }

    /// True if the link from one node to the other is slow or throttled.
    pub fn is_link_slow(&self, from: NodeId, to: NodeId) -> bool {
        from != to && self.network.is_slow(&self.plan, from, to, self.count())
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
