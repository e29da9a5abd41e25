//! A run under way: the event loop, and what each event does.

use std::hash::{Hash, Hasher};
use std::hint::select_unpredictable;
use std::ops::Deref;

use stormglass_machine::{Effect, Env, Input, Kind as _, Machine as _, NodeId, Time};

use crate::decisions::anchors::Occasion;
use crate::decisions::{Decider, Decisions};
use crate::faults::{Onset, Setting};
use crate::scenario::Scenario;
use crate::world::clock::first_reading;
use crate::world::disk::Kind;
use crate::world::node::{Armed, node_rng};
use crate::world::queued::QueuedEvent;
use crate::{Attempt, Event, Watch, World};

mod acts;
mod aim;
mod anchors;
mod clients;
mod disk;
mod down;
mod faults;
mod idle;
mod last;
mod links;
mod load;
mod long_outage;
mod pacing;
mod panics;
mod places;
mod recorded;

pub use recorded::{Happened, Process};

/// Stand in the run hash for events that are no input. Those begin with a number from 0 to 3.
const CRASHED: u8 = 4;
const FLUSHED: u8 = 5;
const FLUSH_FAILED: u8 = 6;
const GAP: u8 = 7;
const REPLACED: u8 = 8;
const SYSTEM_SENDS: u8 = 9;

/// Number of events that the event loop handles before it returns.
#[derive(Clone, Copy)]
enum Extent {
    One,
    /// Up to a violation, or to the next check of liveness.
    Many,
}

/// A run under way. The plan says which episodes and requests there are; `decisions` says what
/// becomes of each message, timer and flush.
///
/// Searches, replays and scripts share one event loop: each further one would be compiled for each scenario.
///
/// Dereferences to its world for reading.
pub(crate) struct Run<'r, 's, S: Scenario> {
    pub(crate) world: &'r mut World<'s, S>,
    pub(crate) decisions: Decider<'r>,
    /// Without a watch, an event costs a branch and no call.
    watch: Option<&'r mut dyn Watch<S::Machine>>,
}

impl<'s, S: Scenario> Deref for Run<'_, 's, S> {
    type Target = World<'s, S>;

    #[inline(always)]
    fn deref(&self) -> &World<'s, S> {
        self.world
    }
}

impl<'r, 's, S: Scenario> Run<'r, 's, S> {
    pub(crate) fn new<'d: 'r>(
        world: &'r mut World<'s, S>,
        decisions: Decider<'d>,
        watch: Option<&'r mut (dyn Watch<S::Machine> + '_)>,
    ) -> Self {
        Run { world, decisions: decisions.shortened(), watch: watch.map(|watch| watch as _) }
    }

    /// Runs on to the end, or to the first violation.
    pub(crate) fn finish(&mut self) {
        self.keeping_points(|run| while run.failure.is_none() && run.next_events(Extent::Many) {});
    }

    /// Fills the event queue of a new run.
    pub(crate) fn begin(&mut self, seed: u64, most_events: u64) {
        self.world.begin(seed, most_events);
        for position in 0..self.cluster.plan.len() {
            let is_setting = match self.cluster.plan[position].onset() {
                Some(Onset::Start(Setting::Knob(knob))) => !knob.keeps_log(),
                onset => matches!(onset, Some(Onset::Start(_))),
            };
            if self.applied[position] && is_setting {
                self.emit(Event::Struck(position));
            }
        }
    }

    /// Handles the next event of the queue. False if the run is over.
    pub(crate) fn next_event(&mut self) -> bool {
        self.keeping_points(|run| run.next_events(Extent::One))
    }

    #[inline(never)]
    fn next_events(&mut self, extent: Extent) -> bool {
        match self.cluster.now >= self.liveness.check_from {
            true => self.next_event_with_liveness(),
            false => self.event_loop(None, extent),
        }
    }

    #[inline(never)]
    fn next_event_with_liveness(&mut self) -> bool {
        let Some((time, event)) = self.world.cluster.queue.pop() else { return false };
        if time > self.cluster.now {
            if !self.check_liveness(time, &event) {
                // A branch may continue a run that has ended early.
                if self.failure.is_none() {
                    let queue = &mut self.world.cluster.queue;
                    queue.push(queue.latest_taken(), event);
                }
                return false;
            }
            self.world.advance_to(time);
        }
        self.event_loop(Some(&mut Some(event)), Extent::One)
    }

    /// Handles an event that is not in the queue.
    pub(crate) fn handle(&mut self, event: QueuedEvent<S::Machine>) {
        self.event_loop(Some(&mut Some(event)), Extent::One);
    }

    /// Handles the given event, or else events of the queue. False if the run is over.
    ///
    /// It takes each event from its slot itself: each copy on the way would stall the processor.
    #[inline(never)]
    fn event_loop(
        &mut self,
        mut given: Option<&mut Option<QueuedEvent<S::Machine>>>,
        extent: Extent,
    ) -> bool {
        let until = match extent {
            Extent::One => Time::ZERO,
            Extent::Many => self.liveness.check_from,
        };
        loop {
            let World { cluster, events, moment_began, .. } = &mut *self.world;
            let slot = match given.take() {
                Some(slot) => slot,
                None => {
                    let Some((time, slot)) = cluster.queue.unlink() else { return false };
                    *moment_began =
                        select_unpredictable(time > cluster.now, *events, *moment_began);
                    cluster.now = cluster.now.max(time);
                    slot
                }
            };
            match slot.take() {
                None => unreachable!("a slot in the queue is full"),
                Some(QueuedEvent::End) => {
                    if self.delays_end() {
                        return true;
                    }
                    if !self.cluster.beyond {
                        self.world.check_at_end();
                    }
                    return false;
                }
                Some(event) => self.dispatch(event),
            }
            if self.cluster.now >= until || self.failure.is_some() {
                return true;
            }
        }
    }

    #[inline(always)]
    fn dispatch(&mut self, event: QueuedEvent<S::Machine>) {
        let (node, input) = match event {
            QueuedEvent::Message { from, to, message } => {
                let now = self.cluster.now;
                let slot = &mut self.world.cluster.nodes[to.index()];
                if !slot.takes_input() {
                    if slot.machine.is_some() {
                        slot.hold(QueuedEvent::Message { from, to, message });
                    } else if let Some(answer) = slot.arrives_unheard(from, message, now) {
                        self.system_sends(to, answer);
                    }
                    return;
                }
                (to, Input::Message { from, message })
            }
            QueuedEvent::ToItself { node, boot } => {
                let slot = &mut self.world.cluster.nodes[node.index()];
                if slot.boot != boot {
                    return;
                }
                if !slot.takes_input() {
                    return slot.hold(QueuedEvent::ToItself { node, boot });
                }
                let message = slot.to_itself.pop_front().expect("this process has sent it");
                (node, Input::Message { from: node, message })
            }
            QueuedEvent::Timer { node, token } => {
                let slot = &mut self.world.cluster.nodes[node.index()];
                if !slot.takes_input() {
                    return slot.hold(QueuedEvent::Timer { node, token });
                }
                let Some(timer) = slot.take_timer(token) else { return };
                (node, Input::Timer(timer))
            }
            QueuedEvent::Start { node, boot } => {
                if !self.start(node, boot) {
                    return;
                }
                (node, Input::Start)
            }
            QueuedEvent::Planned(position) => match self.planned(position) {
                Some(request) => request,
                None => return,
            },
            QueuedEvent::Load { nth } => {
                match self.next_of_load(nth).and_then(|position| self.planned(position)) {
                    Some(request) => request,
                    None => return,
                }
            }
            QueuedEvent::Flushed { node, boot } => return self.flush_is_due(node, boot),
            QueuedEvent::ImpairmentEnds(position) => return self.impairment_ends(position),
            QueuedEvent::BadDiskEnds(position) => return self.bad_disk_ends(position),
            QueuedEvent::PauseEnds { node, plan } => return self.pause_ends(node, plan),
            QueuedEvent::Ask { position, attempt, node } => {
                match self.request_arrives(position, attempt, node) {
                    Some(request) => request,
                    None => return,
                }
            }
            QueuedEvent::Answer { slot } => return self.answer_arrives(slot),
            QueuedEvent::Wake { position, attempt } => return self.wake_client(position, attempt),
            QueuedEvent::FollowUp(client) => return self.follow_up(client),
            QueuedEvent::PacedRequest => return self.ask_paced_requests(),
            QueuedEvent::Idle { node, boot } => match self.ask_idle(node, boot) {
                Some(input) => (node, input),
                None => return,
            },
            QueuedEvent::Moved => return,
            QueuedEvent::Lengthen => return self.lengthen_outage(),
            QueuedEvent::Heal => return self.heal(),
            QueuedEvent::End => unreachable!("the event loop handles the end"),
        };
        self.step(node, input);
    }

    /// Reports an event to the scenario's ghost and to the watch.
    #[inline(always)]
    pub(crate) fn emit(&mut self, event: Event<'_, S::Machine>) {
        let World { scenario, ghost, cluster, .. } = &mut *self.world;
        scenario.observe(ghost, cluster, event);
        if let Some(watch) = &mut self.watch {
            watch.event(cluster, event);
        }
    }

    /// Reports an event that refers to the effects of the step, without a copy of them.
    #[inline(always)]
    fn emit_effects(&mut self, event: impl Fn(&[Effect<S::Machine>]) -> Event<'_, S::Machine>) {
        let World { scenario, ghost, cluster, effects, .. } = &mut *self.world;
        scenario.observe(ghost, cluster, event(effects));
        if let Some(watch) = &mut self.watch {
            if let Event::Stepped { node, .. } = event(effects) {
                self.decisions.count_listed_calls(node, &mut cluster.listed_calls);
            }
            watch.event(cluster, event(effects));
        }
    }

    /// Starts a process; its first step follows. False if the node has crashed again, if its
    /// machine refuses the disk, or if it stops because the disk fails.
    fn start(&mut self, node: NodeId, boot: u32) -> bool {
        let count = self.cluster.count();
        if self.cluster.stays_down(node) || self.cluster.nodes[node.index()].boot != boot {
            return false;
        }
        if self.is_kept_from_start(node) {
            return false;
        }
        self.power_returns(node);
        let world = &mut *self.world;
        let slot = &mut world.cluster.nodes[node.index()];
        let (scenario, knobs) = (world.scenario, &world.cluster.knobs);
        let mut machine = match scenario.versions() {
            [] => scenario.tuned_machine(node, count, knobs),
            _ => {
                let paced = scenario.hooks().pacing().and_then(|it| it.version(&world.ghost, node));
                scenario.versioned_machine(paced.unwrap_or(slot.version).into(), node, count, knobs)
            }
        };
        if slot.disk.is_sound() {
            for record in slot.disk.durable() {
                machine.restore(record.clone());
            }
        } else if !self.restore_with_gaps(node, &mut machine) {
            return false;
        }
        let sharing = self.cluster.timing.seeds_per_start.unwrap_or(self.seeds_per_start);
        let seed =
            if self.cluster.is_warming_up() { self.seed - self.seed % sharing } else { self.seed };
        let now = self.cluster.now;
        let reading = first_reading(seed, node, boot) + self.scenario.hooks().clock_lead(node);
        let slot = &mut self.world.cluster.nodes[node.index()];
        slot.machine = Some(machine);
        slot.rng = node_rng(seed, node, boot);
        slot.clock.restart(now, reading);
        self.schedule_idle(node);
        self.emit(Event::Started { node });
        !self.cluster.nodes[node.index()].disk.is_cached() || self.write_back(node)
    }

    /// Gives a machine an input. Inlined together with everything that it calls for every event:
    /// the calls would cost as much as the work.
    #[inline(always)]
    fn step(&mut self, node: NodeId, input: Input<S::Machine>) {
        self.begin_pacing();
        self.count_event(node);
        self.emit(Event::Input { node, input: &input });
        input.hash(&mut self.world.chain);
        let cause = (matches!(input, Input::Start), matches!(input, Input::Timer(_)));
        self.follow_anchors(node, || Occasion::Input(&input));

        let World { cluster, coverage, effects, .. } = &mut *self.world;
        let (now, is_warming_up) = (cluster.now, cluster.is_warming_up());
        let slot = &mut cluster.nodes[node.index()];
        let machine = slot.machine.as_mut().expect("only a running machine gets inputs");
        coverage.count(&mut slot.latest_kind, machine.state(), input.kind());
        let (local, wall) = slot.clock.readings(now);
        let mut points = self.decisions.sites().filter(|_| !is_warming_up);
        let env = Env::new(node, local, wall, &mut slot.rng, effects);
        machine.step(input, &mut env.with_sites(points.as_deref_mut()));
        let fired = points.is_some_and(|points| points.has_fired());
        let has_stopped = machine.has_stopped();
        if let Some(caught) = machine.take_panic()
            && self.ends_with_panic(node, caught)
        {
            return self.restart_after_defect(node);
        }
        if self.decisions.aim().is_some() {
            self.aim_at(node, cause);
        }
        let World { cluster, chain, effects, .. } = &mut *self.world;
        let slot = &mut cluster.nodes[node.index()];
        let crash = slot.armed.take_if(|armed| effects.len() > armed.after_effects as usize);
        // A local copy stays in registers.
        let mut hash = *chain;
        hash.write_usize(effects.len());
        for effect in &*effects {
            effect.hash(&mut hash);
        }
        *chain = hash;
        self.emit_effects(|effects| Event::Stepped { node, effects });
        // The next effect is the last of the list.
        self.world.effects.reverse();
        if fired {
            self.points_fired();
        }
        if self.cluster.clients.clients.is_some() {
            self.end_abandoned(node);
        }
        self.carry_out(node, crash);
        if has_stopped && self.cluster.nodes[node.index()].takes_input() {
            self.has_stopped(node);
        }
        self.pace();
        self.world.check(node);
        self.follow_acts();
    }

    /// Records the buggify points that fired in a step.
    #[cold]
    fn points_fired(&mut self) {
        while let Some(event) = self.record_next_point() {
            self.emit(event);
        }
    }

    /// Records the next buggify point that has fired, and returns its event.
    fn record_next_point<'e>(&mut self) -> Option<Event<'e, S::Machine>> {
        let fired = self.decisions.sites()?.next_point()?;
        self.decisions.fired(&fired);
        self.world.cluster.last_fired = Some(fired);
        // A step that ends its program is not reported.
        self.decisions.count_listed_calls(fired.node, &mut self.world.cluster.listed_calls);
        Some(Event::Misbehaved { node: fired.node, site: fired.point.description })
    }

    /// Counts an event and adds its time and node to the run hash. The rest of the event follows.
    #[inline]
    fn count_event(&mut self, node: NodeId) {
        let world = &mut *self.world;
        world.events = world.events.wrapping_add(1);
        world.chain.write_u64(world.cluster.now.as_nanos());
        world.chain.write_u32(node.0);
    }

    /// Carries out the effects of a step, up to the first that has to wait for the disk or to the
    /// crash that cuts them off.
    #[inline(always)]
    fn carry_out(&mut self, node: NodeId, mut crash: Option<Armed>) {
        while let Some(last) = self.world.effects.len().checked_sub(1) {
            match &mut crash {
                Some(Armed { after_effects: 0, plan }) if self.admits_crash(node, *plan) => {
                    return self.crash_before_effect(node, *plan);
                }
                Some(Armed { after_effects: 0, .. }) => crash = None,
                Some(Armed { after_effects, .. }) => *after_effects -= 1,
                None => {}
            }
            self.emit_effects(|effects| Event::Effect { node, effect: &effects[last] });
            let Some(effect) = self.world.effects.pop() else { return };
            match effect {
                Effect::Send { to, message } => self.send(node, to, message),
                Effect::SetTimer { timer, after } => self.set_timer(node, timer, after),
                Effect::CancelTimer { timer } => {
                    self.world.cluster.nodes[node.index()].cancel_timer(timer);
                }
                Effect::Write(record) => self.write(node, record, Kind::Record),
                Effect::Checkpoint(record) => self.write(node, record, Kind::Checkpoint),
                Effect::Flush => {
                    self.flush(node);
                    let World { cluster, effects, .. } = &mut *self.world;
                    let slot = &mut cluster.nodes[node.index()];
                    if slot.flushing {
                        slot.waiting.append(effects);
                        slot.striking = crash;
                        return;
                    }
                    if slot.machine.is_none() {
                        // The flush failed at once, and the process has stopped.
                        return self.drop_effects();
                    }
                }
                Effect::Respond { id, response } => {
                    // Without simulated clients the answer is only reported, as an `Event::Effect`.
                    let cluster = &mut self.world.cluster;
                    match cluster.clients.clients.is_some() {
                        true => self.respond(id, response),
                        false => cluster.made.note_answer(Attempt::of(id).client, cluster.now),
                    }
                }
            }
        }
    }

    /// Drops the effects that were not carried out; their number is part of the run hash.
    fn drop_effects(&mut self) {
        let World { chain, effects, .. } = &mut *self.world;
        chain.write_usize(effects.len());
        effects.clear();
    }

    /// Gives a node the events that it has held back, in the order in which they came, until it has
    /// to wait again.
    fn release(&mut self, node: NodeId) {
        while self.failure.is_none()
            && let Some(held) = self.world.cluster.nodes[node.index()].next_held()
        {
            self.handle(held);
        }
    }

    /// Records that a deviation of the plan takes effect.
    fn apply(&mut self, position: usize) {
        self.world.applied[position] = true;
        self.emit(Event::Struck(position));
    }
}
