//! The run of a list, which pauses and then continues with another list. So the runs of similar lists share their beginning.
//!
//! At a pause, each deviation is *past* if it may have had an effect, and otherwise *to come*. Two lists with the same
//! past deviations have made the same run so far. The world keeps the positions of the past ones in its plan, and
//! appends the others.

use std::borrow::Cow;

use stormglass_machine::{Machine, Time};

use super::underway::{Course, Underway};
use super::{Plan, Spec};
use crate::decisions::Replay;
use crate::decisions::anchors::{Anchor, Anchoring, Anchors};
use crate::decisions::deviation::Deviation;
use crate::faults::{Change, Episode, Onset};
use crate::world::cluster::Cluster;
use crate::world::node::Node;
use crate::world::queued::QueuedEvent;
use crate::{Scenario, World};

/// Most pauses between the warm-up and the end of the fault phase.
const PAUSES: u32 = 8;
/// Fewest events between two of them. A copy of a process costs about as much.
const FEWEST_EVENTS: u64 = 300;

pub(super) struct Listed {
    pub(super) replay: Replay,
    /// For each deviation of the list, its position in the plan of the world.
    pub(super) positions: Vec<usize>,
    /// The time before which the run pauses next, and the number of events that it must have by then.
    due: (Time, u64),
}

impl Listed {
    /// For each deviation of the list, whether it has taken effect, and its anchor.
    pub(super) fn end(mut self, applied: &[bool]) -> (Vec<bool>, Anchors) {
        let anchors = self.replay.anchoring.take().map(|it| it.end(&mut self.replay));
        let matched = self.positions.iter().map(|&it| applied[it] || self.replay.matched[it]);
        (matched.collect(), anchors.unwrap_or_default())
    }
}

/// The list with which a run begins, and its anchors. Faults with anchors wait for their steps.
type Waiting<'s> = (Cow<'s, [Deviation]>, &'s [Option<Anchor>]);

fn waiting<'s>(spec: &'s Spec<'_>) -> Option<Waiting<'s>> {
    let Plan::Listed(list, anchors) = &spec.plan else { return None };
    Some((Anchor::waiting(list, anchors), anchors))
}

impl<S: Scenario> World<'_, S> {
    pub(super) fn take_list(&mut self, list: &[Deviation], anchors: &[Option<Anchor>]) -> Listed {
        let list = Anchor::waiting(list, anchors);
        self.take_plan(list.iter());
        let positions = Vec::from_iter(0..list.len());
        Listed { replay: Replay::new(&list), positions, due: (self.cluster.warm, 1) }
    }

    /// Lets the run of a list follow its anchors, if it has any.
    pub(super) fn anchor(&self, course: &mut Course, spec: &Spec<'_>) {
        let (Course::Listed(run), Plan::Listed(_, anchors)) = (course, &spec.plan) else { return };
        let (list, warm) =
            ((&*self.cluster.plan, &*run.positions), self.cluster.warm.since(Time::ZERO));
        let new = || Anchoring::new(list, anchors, self.scenario.hooks().strategy(), warm);
        run.replay.anchoring = (!anchors.is_empty()).then(|| Box::new(new()));
    }

    /// Runs to the next pause. The first one is at the end of the warm-up. None follows the fault phase: the checks of
    /// liveness look at the events that are to come.
    pub(super) fn pause_listed(&mut self, run: &mut Underway, spec: &Spec<'_>) -> bool {
        let Course::Listed(Listed { due: (time, least), .. }) = run.course else { return false };
        let last = spec.further.map_or(u64::MAX, |it| it.after).min(spec.end.most_events());
        let is_due = |world: &Self| {
            let now = world.cluster.now;
            let is_next = |next: Time| next > now && next >= time;
            world.events >= least && world.cluster.queue.next_time().is_some_and(is_next)
        };
        let may_pause = |world: &Self| world.events < last && world.cluster.in_fault_phase();
        let goes_on = self.run_until(run, None, &|world| !may_pause(world) || is_due(world));
        self.plan_next_pause(&mut run.course);
        goes_on && may_pause(self)
    }

    pub(super) fn plan_next_pause(&self, course: &mut Course) {
        let Cluster { now, warm, heal, .. } = self.cluster;
        if let Course::Listed(Listed { due, .. }) = course {
            *due = (now.max(due.0) + heal.since(warm) / PAUSES, self.events + FEWEST_EVENTS);
        }
    }

    /// True if the run of another list has the same past deviations.
    pub(super) fn has_past_of(&self, run: &Listed, other: &Spec<'_>) -> bool {
        let Some((list, _)) = waiting(other) else { return false };
        let is_past = |deviation: &&Deviation| !self.is_to_come(&run.replay, deviation);
        let own = run.positions.iter().map(|position| &self.cluster.plan[*position]);
        other.seed == self.seed && own.filter(is_past).eq(list.iter().filter(is_past))
    }

    pub(super) fn listed_continues_as(&self, run: &Listed, other: &Spec<'_>) -> bool {
        let Some((list, anchors)) = waiting(other) else { return false };
        let [now, warm] = [self.cluster.now, self.cluster.warm].map(|it| it.since(Time::ZERO));
        !other.names_steps()
            && other.overlooked.is_empty()
            && now < Anchoring::begins((&list, anchors), self.scenario.hooks().strategy(), warm)
            && other.further.is_none_or(|_| self.cluster.plan == *list)
            && self.has_past_of(run, other)
    }

    /// Replaces the list of a paused run by that of another run.
    pub(super) fn replace_list(&mut self, run: &mut Listed, other: &Spec<'_>) {
        let (list, _) = waiting(other).expect("a list continues as a list");
        if run.positions.iter().map(|position| &self.cluster.plan[*position]).eq(&*list) {
            return;
        }
        let is_past =
            |position: &usize| !self.is_to_come(&run.replay, &self.cluster.plan[*position]);
        let mut past = Vec::from_iter(run.positions.drain(..).filter(is_past)).into_iter();
        for deviation in &*list {
            if self.is_to_come(&run.replay, deviation) {
                run.positions.push(self.cluster.plan.len());
                self.cluster.plan.push(deviation.clone());
            } else {
                run.positions.push(past.next().expect("both lists have the same past"));
            }
        }
        self.applied.resize(self.cluster.plan.len(), false);
        run.replay.list(&self.cluster.plan, run.positions.iter().copied());
        self.queue_planned(&run.positions);
    }

    /// True if a deviation cannot have had an effect yet.
    fn is_to_come(&self, replay: &Replay, deviation: &Deviation) -> bool {
        let cluster = &self.cluster;
        match deviation.onset() {
            // Of two pauses of a node that end together, the positions decide.
            Some(Onset::At(at, Episode::Pause { node, lasts })) => {
                let current = cluster.nodes.get(node.index()).and_then(|node| node.paused);
                let ends = (Time::ZERO + at + lasts).min(cluster.heal);
                Time::ZERO + at > cluster.now && current.is_none_or(|(other, _)| other != ends)
            }
            Some(Onset::Event(Change::Site { node, site, nth })) => {
                cluster.is_warming_up() || replay.is_call_to_come(node, site, nth)
            }
            _ => is_to_come(deviation, cluster.now, &cluster.nodes, replay),
        }
    }

    /// Replaces the requests and episodes in the event queue by those at these positions of the plan. They get the
    /// places that they have in a run from the start.
    pub(crate) fn queue_planned(&mut self, positions: &[usize]) {
        let end = self.planned_end();
        let Cluster { now, heal, plan, queue, nodes, .. } = &mut self.cluster;
        let is_kept = |(time, event): &(Time, QueuedEvent<_>)| match event {
            QueuedEvent::Heal | QueuedEvent::Planned(_) | QueuedEvent::End => false,
            // The fault phase may have become shorter.
            QueuedEvent::Idle { .. } => *time < *heal,
            _ => true,
        };
        let kept = Vec::from_iter(std::iter::from_fn(|| queue.pop()).filter(is_kept));
        queue.clear_at(*now);
        queue.push(*heal, QueuedEvent::Heal);
        for &position in positions {
            let deviation = &plan[position];
            let exists = deviation.last_node().is_none_or(|node| node.index() < nodes.len());
            let at = deviation.at().map(|at| Time::ZERO + at);
            if let Some(at) = at.filter(|at| exists && *at > *now) {
                queue.push(at, QueuedEvent::Planned(position));
            }
        }
        queue.push(end, QueuedEvent::End);
        kept.into_iter().for_each(|(time, event)| queue.push(time, event));
    }
}

/// True if a deviation cannot have had an effect on a run that has handled all events up to `now`.
pub(crate) fn is_to_come<M: Machine>(
    deviation: &Deviation,
    now: Time,
    nodes: &[Node<M>],
    replay: &Replay,
) -> bool {
    // The nodes that may lose data are selected at the start.
    if deviation.destroys().is_some() {
        return false;
    }
    match (deviation.onset(), deviation.at()) {
        (_, Some(at)) => Time::ZERO + at > now,
        (Some(Onset::Event(Change::TornRecord { node, nth })), _) => {
            nodes.get(node.index()).is_none_or(|node| node.disk.next_number() <= nth)
        }
        _ => replay.is_to_come(deviation),
    }
}
