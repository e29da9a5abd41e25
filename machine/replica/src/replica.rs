//! One node of a replicated channel.

use alloc::vec::Vec;
use core::time::Duration;

use stormglass_machine::{Env, Input, Machine, NodeId, Time, flawed_by};

use crate::backoff::Backoff;
use crate::bandwidth::TokenBucket;
use crate::config::{Config, Storage};
use crate::coordinator::{Coordinator, CoordinatorError, Outcome};
use crate::hardening::Hardening;
use crate::inbox::{Inbox, Item, Work};
use crate::log::Log;
use crate::message::{Message, Stamp};
use crate::metrics::Metrics;
use crate::outstanding::Outstanding;
use crate::request::{Record, Request, Response, Timer};
use crate::role::{Role, Signal};
use crate::tag::TagSink;
use crate::trace::Trace;
use crate::tracker::{Order, Tracker};
use crate::turns::Turns;

/// One node of a replicated channel: its role, its log, and its knowledge of the peers.
#[derive(Clone, Debug)]
pub struct Replica {
    pub(crate) config: Config,
    pub(crate) hardening: Hardening,
    /// The receivers of heartbeats.
    pub(crate) peers: Vec<NodeId>,
    pub(crate) log: Log,
    /// The tail of the log on disk, as of the last flush.
    pub(crate) durable_tail: u64,
    /// Number of records on disk. Those in a checkpoint count one by one.
    pub(crate) records: usize,
    pub(crate) coordinator: Coordinator,
    pub(crate) tracker: Tracker,
    /// The time since which the node is a replica without a believed leader, while it is one.
    pub(crate) waiting_since: Time,
    pub(crate) outstanding: Outstanding,
    pub(crate) backoff: Backoff,
    pub(crate) bucket: TokenBucket,
    pub(crate) turns: Turns,
    pub(crate) inbox: Inbox,
    pub(crate) work_is_set: bool,
    pub(crate) first_tick_at: Time,
    /// The highest known epoch.
    pub(crate) epoch: u64,
    /// The stamp of the entries that this node appends: that of its latest leadership.
    pub(crate) stamp: Stamp,
    /// The tail at the beginning of the current leadership.
    pub(crate) elected_at: u64,
    pub(crate) bootstrapped: bool,
    pub(crate) closed: bool,
    pub(crate) metrics: Metrics,
    pub(crate) trace: Trace,
}

impl Replica {
    /// A node before its start.
    ///
    /// # Panics
    ///
    /// If the configuration is not valid.
    pub fn new(config: Config) -> Replica {
        if let Err(error) = config.validate() {
            panic!("the configuration of node {} is not valid: {error}", config.node);
        }
        let hardening = config.effective_hardening();
        let bucket =
            TokenBucket::new(config.budget_bytes_per_second(), config.background_per_million);
        Replica {
            hardening,
            peers: config.peers(),
            log: Log::new(config.segment_bytes),
            durable_tail: 0,
            records: 0,
            coordinator: Coordinator::new(config.planted),
            tracker: Tracker::new(config.heartbeat_interval),
            waiting_since: Time::ZERO,
            outstanding: Outstanding::default(),
            backoff: Backoff::default(),
            bucket: match hardening.oversized_grants {
                true => bucket.admitting_oversized(),
                false => bucket,
            },
            turns: Turns::default(),
            inbox: config.inbox(),
            work_is_set: false,
            first_tick_at: Time::ZERO,
            epoch: 0,
            stamp: Stamp::default(),
            elected_at: 0,
            bootstrapped: false,
            closed: false,
            metrics: Metrics::default(),
            trace: Trace::default(),
            config,
        }
    }

    /// The configuration.
    #[inline]
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// The role.
    #[inline]
    pub fn role(&self) -> Role {
        self.coordinator.role()
    }

    /// The next sequence number.
    #[inline]
    pub fn tail(&self) -> u64 {
        self.log.next_seq()
    }

    /// The log.
    #[inline]
    pub fn log(&self) -> &Log {
        &self.log
    }

    /// The tail of the log on disk once all requested flushes are complete. Does not include the
    /// appends of a leader since the last flush. For a log on the heap, this is the tail.
    #[inline]
    pub fn durable_tail(&self) -> u64 {
        match self.config.storage {
            Storage::Heap => self.tail(),
            Storage::Persistent => self.durable_tail,
        }
    }

    /// The peer believed to lead.
    #[inline]
    pub fn belief(&self) -> Option<NodeId> {
        self.tracker.believed()
    }

    /// The knowledge of the peers.
    #[inline]
    pub fn tracker(&self) -> &Tracker {
        &self.tracker
    }

    /// The counters.
    #[inline]
    pub fn metrics(&self) -> &Metrics {
        &self.metrics
    }

    /// The tag sink.
    #[inline]
    pub fn tag(&self) -> &TagSink {
        self.coordinator.tag()
    }

    /// The tail for the next announcement of the tag.
    #[inline]
    pub fn advertised_tail(&self) -> u64 {
        self.coordinator.tail()
    }

    /// The budget for catch-up.
    pub fn budget(&self) -> &TokenBucket {
        &self.bucket
    }

    /// The unanswered requests.
    #[inline]
    pub fn outstanding(&self) -> &Outstanding {
        &self.outstanding
    }

    /// The pauses of requests to useless leaders.
    pub fn backoff(&self) -> &Backoff {
        &self.backoff
    }

    /// The waiting messages and shutdowns.
    #[inline]
    pub fn inbox(&self) -> &Inbox {
        &self.inbox
    }

    /// The highest known epoch. Zero without epochs.
    pub fn epoch(&self) -> u64 {
        self.epoch
    }

    /// The stamp of the entries that this node appends.
    pub fn stamp(&self) -> Stamp {
        self.stamp
    }

    /// The tail at the beginning of this process's latest leadership. Zero without epochs.
    pub fn elected_at(&self) -> u64 {
        self.elected_at
    }

    /// True if the channel is closed on this node.
    #[inline]
    pub fn is_closed(&self) -> bool {
        self.closed
    }

    /// The details of the latest step.
    #[inline]
    pub fn trace(&self) -> &Trace {
        &self.trace
    }

    pub(crate) fn is_persistent(&self) -> bool {
        self.config.storage == Storage::Persistent
    }

    /// True if the fixes without a switch are on. See [`Hardening::ALL`].
    pub(crate) fn is_fully_hardened(&self) -> bool {
        self.config.hardening == Hardening::ALL
    }

    /// The order that decides between two leaders.
    pub(crate) fn order(&self) -> Order {
        if self.hardening.epoch_order { Order::Epoch } else { Order::Tail }
    }

    /// The clock that measures the silence of peers.
    #[flawed_by(SilenceByWallClock)]
    pub(crate) fn clock(&self, env: &Env<'_, Self>) -> Time {
        env.now()
    }

    /// Changes the role, and begins a leadership or a wait for placement if that follows.
    pub(crate) fn transition(
        &mut self,
        target: Role,
        signal: Signal,
        env: &mut Env<'_, Self>,
    ) -> Result<Outcome, CoordinatorError> {
        let before = self.role();
        let result =
            self.coordinator.transition(target, signal, &mut self.metrics, &mut self.trace);
        if self.role() != before {
            if before == Role::Leader {
                self.end_leadership(env);
            }
            match self.role() {
                Role::Leader => self.begin_leadership(env),
                Role::Replica => self.waiting_since = self.clock(env),
                Role::Idle => self.await_selection(self.config.select_after, env),
                Role::Candidate => {}
            }
        }
        result
    }

    /// Gives the new leadership a unique stamp. Its epoch is durable before the first entry or
    /// message with it, even for a log on the heap.
    fn begin_leadership(&mut self, env: &mut Env<'_, Self>) {
        if self.hardening.epoch_order {
            self.epoch += 1;
            self.elected_at = self.tail();
            self.write(Record::Epoch(self.epoch), env);
            self.flush(env);
        }
        if self.hardening.epoch_order || self.hardening.prefix_check {
            self.stamp = Stamp { epoch: self.epoch, leader: self.config.node };
        }
        if self.hardening.announce_on_winning {
            self.send_heartbeats(env);
        }
    }

    /// Makes the node's own appends durable, since it will advertise them as a replica.
    fn end_leadership(&mut self, env: &mut Env<'_, Self>) {
        if self.is_fully_hardened() && self.durable_tail() < self.tail() {
            self.flush(env);
        }
    }

    pub(crate) fn await_selection(&mut self, after: Option<Duration>, env: &mut Env<'_, Self>) {
        if let Some(after) = after.filter(|_| !self.closed) {
            env.set_timer(Timer::Select, after);
        }
    }

    fn select(&mut self, env: &mut Env<'_, Self>) {
        if self.role() == Role::Idle {
            // The trace has a failure of the tag sink.
            let _ = self.transition(Role::Replica, Signal::CapabilitySelected, env);
        }
    }

    fn receive(&mut self, item: Item, env: &mut Env<'_, Self>) {
        // Ticks are periodic, so the same message would find the lane full each time.
        let oldest = if self.is_fully_hardened() { self.inbox.make_room(&item) } else { None };
        // An item is lost if its lane is full, as if the network had lost it. The inbox counts it.
        let _ = self.inbox.push(item);
        if let Some(oldest) = oldest {
            self.handle_item(oldest, env);
        }
        self.arrange_work(env);
    }

    pub(crate) fn arrange_work(&mut self, env: &mut Env<'_, Self>) {
        if !self.work_is_set && !self.inbox.is_empty() {
            self.work_is_set = true;
            env.set_timer(Timer::Work, Duration::ZERO);
        }
    }

    /// Handles one item. The rest waits for the next timer, so that items that arrive in between
    /// are sorted into their lanes first.
    fn work(&mut self, env: &mut Env<'_, Self>) {
        match self.inbox.pop() {
            Some(Work::Tick) => self.tick(env),
            Some(Work::Item(item)) => self.handle_item(item, env),
            None => {}
        }
        self.arrange_work(env);
    }

    fn handle_item(&mut self, item: Item, env: &mut Env<'_, Self>) {
        match item {
            Item::Message { from, message } => self.handle(from, message, env),
            Item::Shutdown(id) => {
                self.close(env);
                env.respond(id, Response::Done);
            }
        }
    }

    /// Sets the next tick to a multiple of the interval after the first one. Missed ticks are
    /// skipped.
    fn tick_fired(&mut self, env: &mut Env<'_, Self>) {
        let interval = self.config.heartbeat_interval;
        let late = env.now().since(self.first_tick_at).as_nanos() % interval.as_nanos();
        env.set_timer(Timer::Tick, interval - Duration::from_nanos(late as u64));
        self.inbox.tick_is_due();
        self.work(env);
    }

    fn fire(&mut self, timer: Timer, env: &mut Env<'_, Self>) {
        match timer {
            Timer::Tick => self.tick_fired(env),
            Timer::Work => {
                self.work_is_set = false;
                self.work(env);
            }
            Timer::Select => self.select(env),
        }
    }

    fn check_invariants(&self) {
        let contiguous = self.log.is_contiguous() || !self.hardening.recovery_stops_at_hole;
        assert!(contiguous, "the log of node {} has a hole", self.config.node);
        assert!(
            self.tracker.believed().is_none_or(|leader| self.tracker.peer(leader).is_some()),
            "node {} believes in a leader it has never heard of",
            self.config.node
        );
    }
}

impl Machine for Replica {
    type Message = Message;
    type Request = Request;
    type Response = Response;
    type Timer = Timer;
    type Record = Record;

    fn restore(&mut self, record: Record) {
        self.recover(record);
    }

    fn step(&mut self, input: Input<Self>, env: &mut Env<'_, Self>) {
        self.trace.clear();
        match input {
            Input::Start => self.start(env),
            Input::Request { id, .. } if self.closed => env.respond(id, Response::Closed),
            _ if self.closed => {}
            Input::Message { from, message } => {
                self.receive(Item::Message { from, message }, env);
            }
            Input::Timer(timer) => self.fire(timer, env),
            Input::Request { id, request: Request::Shutdown } => self.shut_down(id, env),
            Input::Request { id, request } => {
                let response = self.serve(request, env);
                env.respond(id, response);
            }
        }
        self.checkpoint_if_due(env);
        self.check_invariants();
    }

    #[inline]
    fn state(&self) -> &'static str {
        if self.closed { "Closed" } else { self.role().name() }
    }
}
