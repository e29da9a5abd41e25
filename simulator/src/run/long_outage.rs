//! Lengthens the [long outage](crate::LONG_OUTAGES) of a seed, and the fault phase with it, while the run is under way.
//!
//! A replay knows both lengths from the start. So no earlier event may depend on them, and the events of the plan keep
//! their places before all others of their time.

use std::time::Duration;

use stormglass_machine::Time;

use super::Run;
use crate::decisions::Decisions;
use crate::faults::{JUST_AFTER, Survey};
use crate::strategy::times::{MILLISECOND, times_of_requests};
use crate::world::queued::QueuedEvent;
use crate::{Deviation, Scenario, World};

impl<S: Scenario> Run<'_, '_, S> {
    /// Plans the decision about its length, if the episode that has just begun is the long outage.
    pub(super) fn note_long_outage(&mut self, position: usize) {
        let Some(outage) = self.decisions.aim().and_then(|aim| aim.long_outage.as_mut()) else {
            return;
        };
        if self.world.applied[position] {
            outage.position = Some(position);
            let just_before = Time::ZERO + (self.world.settings.storm - JUST_AFTER);
            self.world.cluster.queue.push(just_before, QueuedEvent::Lengthen);
        }
    }

    /// Decides the length of the outage, unless that is done or the outage has not begun.
    #[cold]
    #[inline(never)]
    pub(super) fn lengthen_outage(&mut self) {
        let Some(aim) = self.decisions.aim() else { return };
        let Some(outage) = aim.long_outage.take_if(|it| it.position.is_some()) else { return };
        let position = outage.position.expect("it has begun");
        let world = &mut *self.world;
        let queue = &mut world.cluster.queue;
        world.unqueued.extend(std::iter::from_fn(|| queue.pop()));
        queue.clear_at(world.cluster.now);
        let survey = world.survey(position);
        let added = outage.added_time(&survey);
        if !added.is_zero() {
            world.lengthen(position, added, survey.has_respite);
        }
        world.unqueued.drain(..).for_each(|(time, event)| world.cluster.queue.push(time, event));
    }
}

impl<S: Scenario> World<'_, S> {
    fn survey(&self, position: usize) -> Survey {
        let cluster = &self.cluster;
        let (mut timers, mut longest_timer) = (0, Duration::ZERO);
        for (due, event) in &self.unqueued {
            if let QueuedEvent::Timer { node, token } = event
                && cluster.nodes[node.index()].timers.iter().any(|(_, set)| set == token)
            {
                (timers, longest_timer) = (timers + 1, due.since(cluster.now));
            }
        }
        let applied = cluster.plan.iter().zip(&self.applied).filter(|(_, applied)| **applied);
        let requests = applied.filter(|(it, _)| matches!(it, Deviation::Request { .. })).count();
        // A step may have further events, such as a flush. The recovery phase needs its share, too.
        let mut most_steps = (self.settings.max_events / 4).saturating_sub(self.events);
        if matches!(cluster.plan[position], Deviation::Pause(_)) {
            // The node gets all its messages at one moment.
            most_steps = most_steps.min(self.most_at_once / 4);
        }
        Survey {
            now: cluster.now,
            phase: (Time::ZERO + self.settings.storm).since(cluster.warm),
            elapsed: cluster.now.since(cluster.warm),
            other_causes: requests as u64 + u64::from(cluster.count()),
            has_load: cluster.made.gap.is_some(),
            timers,
            longest_timer,
            has_respite: !self.finally.is_empty() || self.liveness.has_goals(),
            most_steps,
        }
    }

    /// Lengthens the outage at a position of the plan, which ends with the usual fault phase so far. Queues the events
    /// that move with it.
    ///
    /// An exponential back-off may wait as long again as the outage has lasted. So if a property needs a recovery, the
    /// fault phase goes on for that time.
    fn lengthen(&mut self, position: usize, mut added: Duration, has_respite: bool) {
        let (end, heal) = (Time::ZERO + self.settings.storm, self.cluster.heal);
        while self.unqueued.iter().any(|(time, _)| *time == end + added) {
            added += MILLISECOND;
        }
        let plan = &mut self.cluster.plan;
        let lasts = plan[position].lasts_mut().expect("an outage has a length");
        *lasts += added;
        let extension = if has_respite { added + *lasts } else { added };
        let shift = |time: Time| if time < heal { added } else { extension };
        for at in times_of_requests(plan).filter(|at| Time::ZERO + **at >= end) {
            *at += shift(Time::ZERO + *at);
        }
        Deviation::extend(plan, extension);
        self.set_phases();

        let cluster = &mut self.cluster;
        let crashed = match &cluster.plan[position] {
            Deviation::Crash(crash) => crash.nodes.first().copied(),
            Deviation::Pause(pause) => {
                cluster.nodes[pause.node.index()].paused = Some((end + added, position));
                None
            }
            _ => {
                cluster.network.ends(position);
                cluster.impair(position);
                None
            }
        };
        let is_moved = |(time, event): &mut (Time, QueuedEvent<S::Machine>)| match event {
            QueuedEvent::Planned(_) => *time >= end,
            QueuedEvent::Start { node, .. } => Some(*node) == crashed,
            QueuedEvent::ImpairmentEnds(_) | QueuedEvent::PauseEnds { .. } => true,
            event => matches!(event, QueuedEvent::Heal | QueuedEvent::End),
        };
        for (time, event) in self.unqueued.extract_if(.., is_moved) {
            cluster.queue.push(time + shift(time), event);
        }
    }
}
