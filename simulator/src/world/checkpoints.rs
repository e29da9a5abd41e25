//! Copies of a run, so that similar runs share its beginning. A list with one more deviation makes
//! the same run until that deviation can have an effect, so its run continues from the last copy
//! before.
//!
//! Most lists that the shrinker tries are like that: thousands, against hundreds that leave
//! something out and start from the beginning. Positions in the plan stay the same, so a copy can
//! continue with the longer plan. Only the event queue is rebuilt, since planned events come first
//! at their time.

use stormglass_machine::Time;

use crate::decisions::deviation::Deviation;
use crate::decisions::{Decider, Replay};
use crate::execution::listed::is_to_come;
use crate::faults::RequestOf;
use crate::run::Run;
use crate::scenario::knob::Knobs;
use crate::world::clients::Driver;
use crate::world::cluster::Cluster;
use crate::world::modes::Outcome;
use crate::world::network::Network;
use crate::world::node::Node;
use crate::world::operations::Made;
use crate::world::queued::QueuedEvent;
use crate::world::run_hash::Chain;
use crate::{Scenario, World};

/// Copies machines and ghost states, and with them whole worlds.
///
/// It has functions instead of bounds, so that they are only compiled for scenarios that have it.
pub struct Copies<S: Scenario> {
    checkpoints: fn(&mut World<'_, S>, u64, u64) -> Vec<Saved<S>>,
    replay: ReplayFrom<S>,
}

/// Runs a plan from the last checkpoint that can be used, up to so many events.
type ReplayFrom<S> = fn(&mut World<'_, S>, &Checkpoints<S>, &[Deviation], u64) -> Option<Outcome>;

impl<S: Scenario> Copies<S> {
    /// By `clone`.
    pub fn cloned() -> Self
    where
        S::Machine: Clone,
        S::Ghost: Clone,
    {
        Copies {
            checkpoints: |world, seed, most_events| world.run_and_save(seed, most_events),
            replay: |world, checkpoints, plan, most_events| {
                world.continue_from(checkpoints, plan, most_events)
            },
        }
    }
}

/// Approximate number of copies of a run.
const COPIES: u64 = 32;

/// The run of a list, with copies of its world at several times.
pub struct Checkpoints<S: Scenario> {
    seed: u64,
    plan: Vec<Deviation>,
    /// The plan with the requests as values, if it was given like that.
    pub(crate) deviations: Vec<Deviation<RequestOf<S>>>,
    /// The earliest first.
    saved: Vec<Saved<S>>,
    copies: Option<Copies<S>>,
}

/// A copy of a world between two moments of the fault phase.
struct Saved<S: Scenario> {
    now: Time,
    nodes: Vec<Node<S::Machine>>,
    queue: Vec<(Time, QueuedEvent<S::Machine>)>,
    network: Network,
    unhealed: Vec<usize>,
    bad_disks: Vec<usize>,
    clients: Driver<S::Machine>,
    made: Made<RequestOf<S>>,
    knobs: Knobs,
    ghost: S::Ghost,
    chain: Chain,
    events: u64,
    unseen: Vec<usize>,
    applied: Vec<bool>,
    undecided: u64,
    decisions: Replay,
}

impl<S: Scenario> Checkpoints<S> {
    /// The list of the run.
    pub fn deviations(&self) -> &[Deviation<RequestOf<S>>] {
        &self.deviations
    }

    /// The last copy on which the deviation cannot have had an effect yet.
    fn before(&self, deviation: &Deviation, most_events: u64) -> Option<&Saved<S>> {
        let unaffected = |Saved { events, now, nodes, decisions, .. }: &Saved<S>| {
            *events < most_events && is_to_come(deviation, *now, nodes, decisions)
        };
        self.saved[..self.saved.partition_point(unaffected)].last()
    }
}

impl<S: Scenario> World<'_, S> {
    /// Runs a list up to `most_events` events, and copies its world several times if the scenario
    /// says how.
    pub fn checkpoints_of(
        &mut self,
        seed: u64,
        plan: &[Deviation],
        most_events: u64,
    ) -> Checkpoints<S> {
        let copies = self.scenario.copies();
        let saved = copies.as_ref().map_or_else(Vec::new, |copies| {
            self.take_plan(plan.iter());
            (copies.checkpoints)(self, seed, most_events)
        });
        let (plan, deviations) = (plan.to_vec(), Vec::new());
        Checkpoints { seed, plan, deviations, saved, copies }
    }

    /// The end of the run of the list with one more deviation. The same as that of
    /// [`replay_plan`](World::replay_plan).
    pub fn replay_plan_with(
        &mut self,
        checkpoints: &Checkpoints<S>,
        deviation: &Deviation,
        most_events: u64,
    ) -> Outcome {
        let mut plan = checkpoints.plan.clone();
        plan.push(deviation.clone());
        self.replay_from(checkpoints, &plan, most_events)
    }

    /// [`replay_plan_with`](World::replay_plan_with) of a plan that ends with the further deviation.
    pub(crate) fn replay_from(
        &mut self,
        checkpoints: &Checkpoints<S>,
        plan: &[Deviation],
        most_events: u64,
    ) -> Outcome {
        let copies = checkpoints.copies.as_ref();
        copies
            .and_then(|copies| (copies.replay)(self, checkpoints, plan, most_events))
            .unwrap_or_else(|| self.replay_plan(checkpoints.seed, plan, most_events).outcome)
    }
}

impl<S: Scenario<Machine: Clone, Ghost: Clone>> World<'_, S> {
    /// Runs the plan, and copies the world several times.
    fn run_and_save(&mut self, seed: u64, most_events: u64) -> Vec<Saved<S>> {
        let (mut saved, plan) = (Vec::new(), self.cluster.plan.clone());
        let most_events = most_events.min(self.settings.max_events);
        let mut decisions = Replay::new(&plan);
        self.guard(|world| {
            Run::new(world, Decider::Replay(&mut decisions), None).begin(seed, most_events);
            let mut due = 0;
            while world.failure.is_none() && world.cluster.in_fault_phase() {
                if world.events >= due && world.is_between_moments() {
                    due = world.events + most_events.div_ceil(COPIES);
                    saved.push(world.save(&decisions));
                }
                if !Run::new(world, Decider::Replay(&mut decisions), None).next_event() {
                    break;
                }
            }
        });
        saved
    }

    /// Runs a plan from the last copy on which its last deviation cannot have had an effect. `None` if there
    /// is none.
    fn continue_from(
        &mut self,
        checkpoints: &Checkpoints<S>,
        plan: &[Deviation],
        most_events: u64,
    ) -> Option<Outcome> {
        let deviation = plan.last()?;
        let saved = checkpoints.before(deviation, most_events)?;
        self.take_plan(plan.iter());
        let bound = most_events.min(self.settings.max_events);
        let mut decisions = saved.decisions.clone();
        decisions.add(deviation);
        self.guard(|world| {
            world.restore(saved, checkpoints.seed, bound);
            Run::new(world, Decider::Replay(&mut decisions), None).finish();
        });
        Some(self.outcome_within(bound))
    }

    /// True if no event is left at the current time.
    fn is_between_moments(&self) -> bool {
        self.events > 0
            && self.cluster.queue.next_time().is_some_and(|next| next > self.cluster.now)
    }

    fn save(&self, decisions: &Replay) -> Saved<S> {
        let Cluster { now, nodes, queue, network, unhealed, bad_disks, clients, knobs, .. } =
            &self.cluster;
        let queue = queue.in_order();
        Saved {
            now: *now,
            nodes: nodes.clone(),
            queue: queue.map(|(time, event)| (time, event.clone())).collect(),
            network: network.clone(),
            unhealed: unhealed.clone(),
            bad_disks: bad_disks.clone(),
            clients: clients.clone(),
            made: self.cluster.made.clone(),
            knobs: knobs.clone(),
            ghost: self.ghost.clone(),
            chain: self.chain,
            events: self.events,
            unseen: self.unseen.clone(),
            applied: self.applied.clone(),
            undecided: self.undecided.get(),
            decisions: decisions.clone(),
        }
    }

    /// Continues from a copy with a plan that has one more deviation.
    fn restore(&mut self, saved: &Saved<S>, seed: u64, most_events: u64) {
        let cluster = &mut self.cluster;
        cluster.now = saved.now;
        cluster.nodes.clone_from(&saved.nodes);
        cluster.network = saved.network.clone();
        cluster.unhealed.clone_from(&saved.unhealed);
        cluster.bad_disks.clone_from(&saved.bad_disks);
        cluster.beyond = Deviation::goes_beyond(&cluster.plan);
        cluster.clients = saved.clients.clone();
        cluster.made.clone_from(&saved.made);
        cluster.knobs.clone_from(&saved.knobs);
        self.ghost = saved.ghost.clone();
        self.chain = saved.chain;
        self.events = saved.events;
        self.set_bounds(most_events);
        self.set_phases();
        self.failure = None;
        self.excused.clear();
        self.undecided.set(saved.undecided);
        self.seed = seed;
        self.unseen.clone_from(&saved.unseen);
        self.applied.clone_from(&saved.applied);
        self.applied.push(false);
        self.effects.clear();
        self.requeue(saved);
    }

    /// Fills the event queue from a copy, and adds the beginning of the last deviation of the plan,
    /// in the place that it has in a run from the start.
    fn requeue(&mut self, saved: &Saved<S>) {
        let Cluster { plan, queue, nodes, .. } = &mut self.cluster;
        let (position, count) = (plan.len() - 1, nodes.len() as u32);
        let there = plan[position].last_node().is_none_or(|node| node.0 < count);
        let mut begins = plan[position].at().filter(|_| there).map(|at| Time::ZERO + at);
        queue.clear_at(saved.now);
        for (time, event) in &saved.queue {
            let from_the_start = matches!(event, QueuedEvent::Heal | QueuedEvent::Planned(_));
            if let Some(at) = begins.take_if(|at| *at < *time || *at == *time && !from_the_start) {
                queue.push(at, QueuedEvent::Planned(position));
            }
            queue.push(*time, event.clone());
        }
        if let Some(at) = begins {
            queue.push(at, QueuedEvent::Planned(position));
        }
    }
}
