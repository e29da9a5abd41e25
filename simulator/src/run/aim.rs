//! Adds aimed faults to the plan of a run under way.
//!
//! A replay has all events of the plan in its queue from the start, so they come before all others of their
//! time. The search keeps that order by choosing times at which the queue has no event yet.

use std::time::Duration;

use stormglass_machine::{Effect, Machine, NodeId, Time};

use super::Run;
use crate::decisions::Decisions;
use crate::faults::{Crash, JUST_AFTER, Step, Strike};
use crate::world::node::Armed;
use crate::world::queued::QueuedEvent;
use crate::{Cluster, Deviation, Scenario, World};

impl<S: Scenario> Run<'_, '_, S> {
    /// Lets the seed aim at the step that a node has just made. Its effects are still to come.
    #[inline(never)]
    pub(super) fn aim_at(&mut self, node: NodeId, (is_start, is_timer): (bool, bool)) {
        let World { cluster, effects, .. } = &*self.world;
        let Some(aim) = self.decisions.aim().filter(|_| cluster.in_fault_phase()) else { return };
        if let Some(outage) = &mut aim.long_outage {
            if cluster.now >= cluster.warm {
                outage.note(cluster.now, is_timer);
            }
            return;
        }
        let step = cluster.step_of(node, is_start, effects);
        let earlier = aim.note(&step);
        if cluster.now > cluster.warm && !cluster.paced.is_paused {
            self.follow_rules(&step, earlier);
        }
        if self.scenario.hooks().strategy().is_some() {
            self.strike_places(&step, earlier.1);
        }
    }

    #[inline]
    fn follow_rules(&mut self, step: &Step, earlier: (bool, u32)) {
        let World { scenario, cluster, planner, applied, .. } = &mut *self.world;
        let Some(aim) = self.decisions.aim() else { return };
        let Strike { episode, asked } = aim.strike(step, earlier, cluster.count(), planner);
        let strategy = scenario.hooks().strategy();
        if let Some(episode) = episode.filter(|one| strategy.is_none_or(|it| it.limits.allows(one)))
        {
            if matches!(episode, Deviation::Cut(_))
                && let Some(last) = aim.last_cut.replace(cluster.plan.len())
            {
                cluster.end_cut(last);
            }
            cluster.add_episode(step.node, episode, Duration::ZERO);
            applied.push(false);
        }
        if let Some(node) = asked {
            cluster.move_request(node);
        }
    }
}

impl<M: Machine> Cluster<M> {
    fn step_of(&self, node: NodeId, is_start: bool, effects: &[Effect<M>]) -> Step {
        let (mut sends, mut writes) = (0, None);
        for (effect, nth) in effects.iter().zip(0..) {
            match effect {
                Effect::Send { .. } => sends += 1,
                Effect::Write(_) | Effect::Checkpoint(_) => {
                    writes.get_or_insert((nth, nth)).1 = nth
                }
                _ => {}
            }
        }
        Step {
            node,
            now: self.now,
            is_start,
            state: self.get(node).map_or("", M::state),
            effects: effects.len() as u32,
            sends,
            writes,
            is_armed: self.nodes[node.index()].armed.is_some(),
        }
    }

    /// The first time just after this step and a delay at which the queue has no event.
    fn free_time(&self, delay: Duration) -> Time {
        let mut time = self.now + delay + JUST_AFTER;
        while self.queue.has(time) {
            time = time + Duration::from_nanos(1);
        }
        time
    }

    pub(super) fn add_episode(&mut self, node: NodeId, mut episode: Deviation, delay: Duration) {
        let plan = self.plan.len();
        if let Deviation::Crash(Crash { after_effects: Some(after_effects), .. }) = episode {
            self.nodes[node.index()].armed = Some(Armed { after_effects, plan });
        } else if let Some(at) = episode.at_mut() {
            let time = self.free_time(delay);
            *at = time.since(Time::ZERO);
            self.queue.push(time, QueuedEvent::Planned(plan));
        }
        self.plan.push(episode);
    }

    /// Shortens the cut at a position of the plan, so that it ends just after this step.
    fn end_cut(&mut self, position: usize) {
        let time = self.free_time(Duration::ZERO);
        if let Deviation::Cut(cut) = &mut self.plan[position]
            && self.network.is_impaired_by(position)
            && time < Time::ZERO + cut.at + cut.lasts
        {
            cut.lasts = time.since(Time::ZERO + cut.at);
            self.queue.push(time, QueuedEvent::ImpairmentEnds(position));
        }
    }

    /// Moves the next request of the fault phase to a node, and to the time just after this step. The
    /// requests of each client keep their order.
    fn move_request(&mut self, to: NodeId) {
        let time = self.free_time(Duration::ZERO);
        let pending = self.plan.iter().enumerate().filter_map(|(position, one)| match one {
            Deviation::Request { at, .. } => Some((Time::ZERO + *at, position)),
            _ => None,
        });
        let next = pending.filter(|(at, _)| *at > time && *at < self.heal).min();
        let Some((_, position)) = next else { return };
        let is_its = |event: &_| matches!(event, QueuedEvent::Planned(one) if *one == position);
        if let Some(event) = self.queue.find_pushed(is_its)
            && let Deviation::Request { at, node, .. } = &mut self.plan[position]
        {
            (*event, *at, *node) = (QueuedEvent::Moved, time.since(Time::ZERO), to);
            self.queue.push(time, QueuedEvent::Planned(position));
        }
    }
}
