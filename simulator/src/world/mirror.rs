//! Checks the properties of a scenario on wrapped machines: for tests of changed machines.
//!
//! Properties are written for a world with the scenario's own machines. A [`Mirror`] keeps such a
//! world beside the one that runs. It leaves out the wrappers, and is updated before each check.

use stormglass_machine::{Effect, Input, Machine, NodeId};

use crate::checks::property::{Check, Eventually};
use crate::scenario::closures::Function;
use crate::world::disk::Version;
use crate::{Cluster, Event, Property, Scenario, Verdict, Violation, World};

/// A machine that wraps another one, with the same requests and responses.
pub trait Around<M: Machine>: Machine<Request = M::Request, Response = M::Response> {
    /// The machine inside. Checks skip a node without one.
    fn inside(&self) -> Option<&M>;
    /// The part of an input for the machine inside.
    fn input(input: &Input<Self>) -> Option<Input<M>>;
    /// The part of an effect that comes from the machine inside.
    fn effect(effect: &Effect<Self>) -> Option<Effect<M>>;
    /// The part of a message that belongs to the machine inside.
    fn message(message: &Self::Message) -> Option<&M::Message>;
    /// The timer of the machine inside.
    fn timer(timer: Self::Timer) -> Option<M::Timer>;
    /// The part of a record that belongs to the machine inside.
    fn record(record: &Self::Record) -> Option<&M::Record>;
}

/// A world of unwrapped machines for the checks of a scenario. Its ghost state gets no events of
/// clients, but their history is available at the end.
pub struct Mirror<S: Scenario + 'static> {
    world: World<'static, S>,
    /// For each node, whether its latest step was only one of the wrapper.
    outside: Vec<bool>,
    /// For each node, the parts that are up to date.
    copied: Vec<Copied>,
}

/// The parts of a node that are up to date.
#[derive(Clone, Default)]
struct Copied {
    machine: bool,
    disk: Option<Version>,
}

impl<S: Scenario<Machine: Clone>> Mirror<S> {
    /// Creates a mirror for one run, in which the first `count` nodes have a machine of this
    /// scenario inside.
    pub fn new<A: Around<S::Machine>>(
        scenario: &'static S,
        count: u32,
        cluster: &Cluster<A>,
    ) -> Self {
        let mut world = World::new(scenario);
        world.cluster.plan.clone_from(&cluster.plan);
        world.cluster.reset(0, count, cluster.heal);
        world.cluster.unhealed.clone_from(&cluster.unhealed);
        let count = count as usize;
        Mirror { world, outside: vec![false; count], copied: vec![Copied::default(); count] }
    }

    /// Updates the ghost state of the scenario, unless an event belongs only to the wrappers.
    pub fn observe<A: Around<S::Machine>>(&mut self, cluster: &Cluster<A>, event: Event<'_, A>) {
        if let Some(node) = touched(&event) {
            if let Some(copied) = self.copied.get_mut(node.index()) {
                copied.machine &= !may_change(&event);
            }
            self.follow(cluster, node);
            if let (Event::Disk { .. } | Event::Gap { .. }, Some(copied)) =
                (&event, self.copied.get_mut(node.index()))
            {
                // The machine may still decide how to react.
                copied.machine = false;
            }
        }
        match event {
            Event::Input { node, input } => {
                let input = A::input(input);
                if let Some(outside) = self.outside.get_mut(node.index()) {
                    *outside = input.is_none();
                }
                if let Some(input) = &input
                    && self.looks_at(node)
                {
                    self.emit(Event::Input { node, input });
                }
            }
            Event::Stepped { node, effects } if self.looks_at(node) => {
                let effects: Vec<_> = effects.iter().filter_map(A::effect).collect();
                self.emit(Event::Stepped { node, effects: &effects });
            }
            Event::Effect { node, effect } if self.looks_at(node) => {
                if let Some(effect) = &A::effect(effect) {
                    self.emit(Event::Effect { node, effect });
                }
            }
            Event::Fated { from, to, message, fate } => {
                if let Some(message) = A::message(message) {
                    self.emit(Event::Fated { from, to, message, fate });
                }
            }
            Event::CutOff { from, to, message } => {
                if let Some(message) = A::message(message) {
                    self.emit(Event::CutOff { from, to, message });
                }
            }
            Event::HeldUp { from, to, message, by } => {
                if let Some(message) = A::message(message) {
                    self.emit(Event::HeldUp { from, to, message, by });
                }
            }
            Event::Late { node, timer, by } => {
                if let Some(timer) = A::timer(timer) {
                    self.emit(Event::Late { node, timer, by });
                }
            }
            _ => self.emit_unchanged(event),
        }
    }

    /// Passes on an event that wrappers do not change.
    fn emit_unchanged<A: Around<S::Machine>>(&mut self, event: Event<'_, A>) {
        if touched(&event).is_some_and(|node| node.index() >= self.outside.len()) {
            return;
        }
        self.emit(match event {
            Event::Started { node } => Event::Started { node },
            Event::Slow { node, by } => Event::Slow { node, by },
            Event::Misbehaved { node, site } => Event::Misbehaved { node, site },
            Event::Disk { node, fault } => Event::Disk { node, fault },
            Event::Gap { node, gap, after } => Event::Gap { node, gap, after },
            Event::Replaced { node, lost } => Event::Replaced { node, lost },
            Event::Struck(position) => Event::Struck(position),
            Event::Ended(position) => Event::Ended(position),
            Event::Crashed { node, lost } => Event::Crashed { node, lost },
            Event::Healed => Event::Healed,
            _ => return,
        });
    }

    /// Checks the `always` properties after an event of a node.
    pub fn always<A: Around<S::Machine>>(&mut self, cluster: &Cluster<A>, node: NodeId) -> Verdict {
        self.follow(cluster, node);
        if !self.looks_at(node) {
            return Ok(());
        }
        let world = &self.world;
        world.always.iter().try_for_each(|(name, check)| {
            check.call(world, node).map_err(|violation| instead(name, violation))
        })
    }

    /// Checks the `finally` properties.
    pub fn finally<A: Around<S::Machine>>(&mut self, cluster: &Cluster<A>) -> Verdict {
        self.follow_all(cluster);
        self.world.cluster.clients.history.clone_from(&cluster.clients.history);
        let world = &self.world;
        world.finally.iter().try_for_each(|(name, check)| {
            check.verdict(world).map_err(|violation| instead(name, violation))
        })
    }

    /// The liveness properties, as properties of another scenario. The nth of them uses the nth of
    /// the functions, which calls [`comes_true`](Self::comes_true) of a mirror.
    ///
    /// # Panics
    ///
    /// If there are fewer functions.
    pub fn goals<V: Scenario>(
        scenario: &S,
        checks: &[fn(&World<'_, V>) -> Verdict],
    ) -> Vec<Property<V>> {
        let goals = scenario.properties().into_iter().filter_map(|property| match property.check {
            Check::Eventually(asked) => Some((property.name, asked)),
            _ => None,
        });
        let mirrored = |(nth, (name, asked)): (usize, (&'static str, Eventually<S>))| {
            let Eventually { within, stays, .. } = asked;
            let asked = Eventually { within, stays, check: Function::Pointer(checks[nth]) };
            Property { name, check: Check::Eventually(asked) }
        };
        goals.enumerate().map(mirrored).collect()
    }

    /// Checks the nth liveness property.
    pub fn comes_true<A: Around<S::Machine>>(
        &mut self,
        nth: usize,
        cluster: &Cluster<A>,
    ) -> Verdict {
        self.follow_all(cluster);
        self.world.liveness.verdict(nth, &self.world)
    }

    /// See [`Scenario::recoverable`].
    pub fn recoverable<A: Around<S::Machine>>(&mut self, cluster: &Cluster<A>) -> bool {
        self.follow_all(cluster);
        self.world.scenario.recoverable(&self.world)
    }

    /// See [`Scenario::settled`].
    pub fn settled<A: Around<S::Machine>>(&mut self, cluster: &Cluster<A>) -> bool {
        self.follow_all(cluster);
        self.world.scenario.settled(&self.world)
    }

    /// See [`Scenario::replaceable`].
    pub fn replaceable<A: Around<S::Machine>>(
        &mut self,
        cluster: &Cluster<A>,
        node: NodeId,
    ) -> bool {
        self.follow_all(cluster);
        node.index() >= self.outside.len() || self.world.scenario.replaceable(&self.world, node)
    }

    fn follow_all<A: Around<S::Machine>>(&mut self, cluster: &Cluster<A>) {
        for node in 0..self.outside.len() as u32 {
            self.follow(cluster, NodeId(node));
        }
    }

    fn looks_at(&self, node: NodeId) -> bool {
        self.outside.get(node.index()).is_some_and(|outside| !outside)
    }

    fn emit(&mut self, event: Event<'_, S::Machine>) {
        let World { scenario, ghost, cluster, .. } = &mut self.world;
        scenario.observe(ghost, cluster, event);
    }

    /// Updates a node.
    fn follow<A: Around<S::Machine>>(&mut self, real: &Cluster<A>, node: NodeId) {
        let seen = &mut self.world.cluster;
        seen.now = real.now;
        seen.network.clone_from(&real.network);
        let Some(slot) = seen.nodes.get_mut(node.index()) else { return };
        let real = &real.nodes[node.index()];
        let copied = &mut self.copied[node.index()];
        if !copied.machine || slot.machine.is_some() != real.machine.is_some() {
            slot.machine = real.machine.as_ref().and_then(A::inside).cloned();
            copied.machine = true;
        }
        let version = real.disk.version();
        if copied.disk != Some(version) {
            slot.disk = real.disk.only(A::record);
            copied.disk = Some(version);
        }
        slot.clock = real.clock;
        slot.paused = real.paused;
        slot.boot = real.boot;
        slot.flushing = real.flushing;
        slot.refused = real.refused;
        slot.unheard = real.unheard.as_ref().map(|_| Vec::new());
    }
}

/// True if the machine of the event's node may have changed since the event before.
fn may_change<M: Machine>(event: &Event<'_, M>) -> bool {
    !matches!(
        event,
        Event::Input { .. }
            | Event::Effect { .. }
            | Event::Late { .. }
            | Event::Slow { .. }
            | Event::Misbehaved { .. }
            | Event::Fated { .. }
            | Event::CutOff { .. }
            | Event::HeldUp { .. }
    )
}

fn instead(property: &'static str, violation: Violation) -> Violation {
    Violation { stands_for: Some(property), ..violation }
}

/// The node of an event.
fn touched<M: Machine>(event: &Event<'_, M>) -> Option<NodeId> {
    match *event {
        Event::Started { node }
        | Event::Input { node, .. }
        | Event::Stepped { node, .. }
        | Event::Effect { node, .. }
        | Event::Late { node, .. }
        | Event::Slow { node, .. }
        | Event::Misbehaved { node, .. }
        | Event::Disk { node, .. }
        | Event::Gap { node, .. }
        | Event::Replaced { node, .. }
        | Event::Crashed { node, .. }
        | Event::Fated { from: node, .. }
        | Event::CutOff { from: node, .. }
        | Event::HeldUp { from: node, .. } => Some(node),
        Event::Struck(_) | Event::Ended(_) | Event::Client { .. } | Event::Healed => None,
    }
}
