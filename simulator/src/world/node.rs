//! The state of one node.

use std::collections::VecDeque;

use smallvec::SmallVec;
use stormglass_machine::{Effect, Kind as _, Machine, NodeId, Rng, Time};

use crate::checks::coverage::KindId;
use crate::decisions::FlushOutcome;
use crate::world::clock::Clock;
use crate::world::disk::Disk;
use crate::world::queued::QueuedEvent;

/// A node: its process, which may be down, and its clocks and disk.
///
/// The fields are in this order and start at a cache line, since a large cluster does not fit into
/// the nearest cache: most events need only the fields up to `rng`.
#[derive(Clone)]
#[repr(C, align(64))]
pub(crate) struct Node<M: Machine> {
    pub(crate) machine: Option<M>,
    /// The timers that are set, each with the token of its event.
    pub(crate) timers: SmallVec<(M::Timer, u32), 2>,
    pub(crate) clock: Clock,
    /// While it is paused: the end of the pause, and its position in the plan.
    pub(crate) paused: Option<(Time, usize)>,
    /// The crash that comes in the next step with enough effects.
    pub(crate) armed: Option<Armed>,
    /// Number of earlier processes. Events of an earlier one are ignored.
    pub(crate) boot: u32,
    /// The time at which the last of them has ended.
    pub(crate) stopped_at: Time,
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

impl<M: Machine> Node<M> {
    pub(super) fn new(seed: u64, id: NodeId) -> Self {
        Node {
            machine: None,
            boot: 0,
            stopped_at: Time::ZERO,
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

    pub(super) fn reset(&mut self, seed: u64, id: NodeId) {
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
