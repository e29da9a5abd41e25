//! A replay that pauses, and then continues with another list. So the runs of similar lists share their beginning.
//!
//! At a pause, each deviation is *past* if it may have had an effect, and otherwise *to come*. Two lists with the same
//! past deviations have made the same run so far. The world keeps the positions of the past ones in its plan, and
//! appends the others.

use stormglass_machine::{Machine, Time};

use crate::decisions::anchors::{Anchor, Anchored, Anchoring};
use crate::decisions::deviation::Deviation;
use crate::decisions::{Decider, Replay};
use crate::faults::{Change, Episode, Onset};
use crate::run::Run;
use crate::world::cluster::Cluster;
use crate::world::modes::Replayed;
use crate::world::node::Node;
use crate::world::queued::QueuedEvent;
use crate::{Scenario, Watch, World};

/// Most pauses between the warm-up and the end of the fault phase.
const PAUSES: u32 = 8;
/// Fewest events between two of them. A copy of a process costs about as much.
const FEWEST_EVENTS: u64 = 300;

/// The run of a list that has begun in a [`World`].
pub struct Underway {
    pub(crate) replay: Replay,
    /// For each deviation of the list, its position in the plan of the world.
    positions: Vec<usize>,
    pub(crate) bound: u64,
    /// The time before which the run pauses next, and the number of events that it must have by then.
    due: (Time, u64),
    pub(crate) is_over: bool,
}

#[doc(hidden)]
impl<S: Scenario> World<'_, S> {
    /// Begins the run of [`replay_plan`](World::replay_plan).
    pub fn begin_replay(&mut self, seed: u64, plan: &[Deviation], most_events: u64) -> Underway {
        self.begin_watched(seed, plan, most_events, None)
    }

    pub(crate) fn begin_watched(
        &mut self,
        seed: u64,
        plan: &[Deviation],
        most_events: u64,
        watch: Option<&mut (dyn Watch<S::Machine> + '_)>,
    ) -> Underway {
        self.take_plan(plan.iter());
        let (mut replay, bound) = (Replay::new(plan), most_events.min(self.settings.max_events));
        self.guard(|world| match world.warmed.take() {
            Some(start) => {
                world.set_bounds(bound);
                world.take_over_list((&start, seed), &mut replay, watch);
            }
            None => Run::new(world, Decider::Replay(&mut replay), watch).begin(seed, bound),
        });
        let positions = Vec::from_iter(0..plan.len());
        Underway {
            replay,
            positions,
            bound,
            due: (self.cluster.warm, 1),
            is_over: self.failure.is_some(),
        }
    }

    /// Runs to the next pause. False if there is none before this number of events.
    ///
    /// The first pause is at the end of the warm-up. None follows the fault phase: the checks of liveness look at
    /// the events that are to come.
    pub fn run_to_pause(&mut self, run: &mut Underway, events: u64) -> bool {
        let (time, least) = run.due;
        let is_due = |world: &Self| {
            let now = world.cluster.now;
            let is_next = |next: Time| next > now && next >= time;
            world.events >= least && world.cluster.queue.next_time().is_some_and(is_next)
        };
        let may_pause = |world: &Self| world.events < events && world.cluster.in_fault_phase();
        if !self.run_until(run, None, &|world| !may_pause(world) || is_due(world)) {
            return false;
        }
        let Cluster { now, warm, heal, .. } = self.cluster;
        run.due = (now.max(time) + heal.since(warm) / PAUSES, self.events + FEWEST_EVENTS);
        may_pause(self)
    }

    /// Runs until a condition holds. False if the run is over before.
    pub(crate) fn run_until(
        &mut self,
        underway: &mut Underway,
        watch: Option<&mut (dyn Watch<S::Machine> + '_)>,
        holds: &dyn Fn(&Self) -> bool,
    ) -> bool {
        let Underway { replay, is_over, .. } = underway;
        self.guard(|world| {
            let mut run = Run::new(world, Decider::Replay(replay), watch);
            while !*is_over && run.failure.is_none() && !holds(run.world) {
                *is_over = !run.next_event();
            }
        });
        *is_over |= self.failure.is_some();
        !*is_over
    }

    /// True if the run of another list would have been the same up to this pause.
    pub fn can_continue_as(
        &self,
        run: &Underway,
        seed: u64,
        plan: &[Deviation],
        most_events: u64,
    ) -> bool {
        let is_past = |deviation: &&Deviation| !self.is_to_come(&run.replay, deviation);
        let own = run.positions.iter().map(|position| &self.cluster.plan[*position]);
        seed == self.seed
            && self.events < most_events
            && own.filter(is_past).eq(plan.iter().filter(is_past))
    }

    /// Replaces the list of a paused run by one that it [can continue as](World::can_continue_as).
    pub fn continue_as(&mut self, run: &mut Underway, plan: &[Deviation], most_events: u64) {
        run.bound = most_events.min(self.settings.max_events);
        self.set_bounds(run.bound);
        if run.positions.iter().map(|position| &self.cluster.plan[*position]).eq(plan) {
            return;
        }
        let is_past =
            |position: &usize| !self.is_to_come(&run.replay, &self.cluster.plan[*position]);
        let mut past = Vec::from_iter(run.positions.drain(..).filter(is_past)).into_iter();
        for deviation in plan {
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

    /// Lets a run follow the anchors of its list, which has [waiting](Anchor::waiting) faults. Without any, it follows none.
    pub fn anchor(&self, run: &mut Underway, anchors: &[Option<Anchor>]) {
        let (list, warm) =
            ((&*self.cluster.plan, &*run.positions), self.cluster.warm.since(Time::ZERO));
        run.replay.anchoring = (!anchors.is_empty())
            .then(|| Box::new(Anchoring::new(list, anchors, self.scenario.strategy(), warm)));
    }

    /// True if the run has not reached any step that the anchors of a list depend on.
    pub fn is_before_anchors(&self, plan: &[Deviation], anchors: &[Option<Anchor>]) -> bool {
        let [now, warm] = [self.cluster.now, self.cluster.warm].map(|it| it.since(Time::ZERO));
        now < Anchoring::begins((plan, anchors), self.scenario.strategy(), warm)
    }

    /// The machines that are up.
    pub fn machines_mut(&mut self) -> impl Iterator<Item = &mut S::Machine> {
        self.cluster.nodes.iter_mut().filter_map(|node| node.machine.as_mut())
    }

    /// Runs to the end.
    pub fn finish_replay(&mut self, run: Underway) -> Replayed {
        self.finish_watched(run, None)
    }

    /// The same for a run that may follow [anchors](World::anchor).
    pub fn finish_anchored(&mut self, mut run: Underway) -> Anchored {
        if run.replay.anchoring.is_some() {
            self.run_until(&mut run, None, &|_| false);
        }
        let anchors = run.replay.anchoring.take().map(|it| it.end(&mut run.replay));
        Anchored { replayed: self.finish_replay(run), anchors: anchors.unwrap_or_default() }
    }

    pub(crate) fn finish_watched(
        &mut self,
        mut run: Underway,
        watch: Option<&mut (dyn Watch<S::Machine> + '_)>,
    ) -> Replayed {
        if !run.is_over {
            self.guard(|world| Run::new(world, Decider::Replay(&mut run.replay), watch).finish());
        }
        let Replayed { outcome, matched } = self.replayed(run.bound, &run.replay);
        Replayed { outcome, matched: run.positions.iter().map(|at| matched[*at]).collect() }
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
