//! A replay that leaves its list at some step, so that a user can look around.

use std::cell::Cell;
use std::time::Duration;

use stormglass_machine::{Machine, NodeId, Time};

use super::Spec;
use crate::checks::property::Failure;
use crate::decisions::{Decider, Replay};
use crate::run::Run;
use crate::world::queued::QueuedEvent;
use crate::{Cluster, Deviation, Event, Outcome, Scenario, Watch, World};

/// The continuation of a run without further faults, requests and properties, and without an end. The faults that have
/// begun end as planned.
pub struct Branch<'s, S: Scenario> {
    world: World<'s, S>,
    decisions: Replay,
}

struct Inputs<'c>(&'c Cell<u64>);

impl<M: Machine> Watch<M> for Inputs<'_> {
    fn event(&mut self, _: &Cluster<M>, event: Event<'_, M>) {
        self.0.update(|it| it + u64::from(matches!(event, Event::Input { .. })));
    }
}

impl<'s, S: Scenario> Branch<'s, S> {
    /// Replays a plan until the machines have had so many inputs, and no event up to `time` is left; at most to its end.
    pub fn new(
        mut world: World<'s, S>,
        seed: u64,
        plan: &[Deviation],
        (inputs, time): (u64, Option<Time>),
    ) -> Self {
        let (mut run, seen) = (world.begin_run(&Spec::of_list(seed, plan), None), Cell::new(0));
        world.run_until(&mut run, Some(&mut Inputs(&seen)), &|world| {
            seen.get() >= inputs && world.cluster.queue.next_time() > time
        });
        // The check that ends a run has already looked at the next event.
        let next = world.cluster.queue.latest_taken();
        if next > world.cluster.now {
            world.advance_to(next);
        }
        world.always.clear();
        world.cluster.paced = Default::default();
        world.most_events = u64::MAX;
        world.cluster.nodes.iter_mut().for_each(|node| (node.armed, node.striking) = (None, None));
        Branch { world, decisions: Replay::new(&[]) }
    }

    /// The current state.
    pub fn cluster(&self) -> &Cluster<S::Machine> {
        &self.world.cluster
    }

    /// The outcome of the run so far.
    pub fn outcome(&self) -> Outcome {
        self.world.outcome()
    }

    /// The machine of a node, unless that is down.
    pub fn machine(&mut self, node: NodeId) -> Option<&mut S::Machine> {
        self.world.cluster.nodes[node.index()].machine.as_mut()
    }

    /// Sets a timer of a node that fires at once.
    pub fn wake(&mut self, node: NodeId, timer: <S::Machine as Machine>::Timer) {
        self.act(|run| run.set_timer(node, timer, Duration::ZERO));
    }

    /// Removes the failure that would have ended a run.
    pub fn take_failure(&mut self) -> Option<Failure> {
        self.world.effects.clear();
        self.world.failure.take()
    }

    /// Handles the next event. False if there is none up to this time.
    pub fn advance(&mut self, until: Time) -> bool {
        use QueuedEvent::{Answer, Ask, End, FollowUp, Load, Planned, Wake};
        let cluster = &mut self.world.cluster;
        // A failure may have interrupted the release of held events.
        let held = cluster
            .nodes
            .iter_mut()
            .find_map(|node| node.next_held())
            .map(|event| (cluster.now, event));
        let next = || {
            cluster
                .queue
                .next_time()
                .filter(|time| *time <= until)
                .and_then(|_| cluster.queue.pop())
        };
        let Some((time, event)) = held.or_else(next) else { return false };
        if time > cluster.now {
            self.world.advance_to(time);
        }
        if !matches!(
            event,
            Planned(_) | Load { .. } | Ask { .. } | Answer { .. } | Wake { .. } | FollowUp(_) | End
        ) {
            self.act(|run| run.handle(event));
        }
        true
    }

    fn act(&mut self, act: impl FnOnce(&mut Run<S>)) {
        self.world
            .guard(|world| act(&mut Run::new(world, Decider::Replay(&mut self.decisions), None)));
    }
}
