//! Detects livelocks. A deterministic cluster that reaches a state for the second time repeats the
//! same states for ever. Its states form a stem and a loop: a lasso.
//!
//! In the recovery phase only the machines' own random numbers are left, and their position is part
//! of the state. So a repeated state proves a loop. The world then goes through the loop once more
//! to describe it, in a search as in its replay, so that both have the same run hash.

use std::hash::{Hash, Hasher};
use std::time::Duration;

use stormglass_machine::{Kind as _, Machine, NodeId, Time};

use crate::run::Run;
use crate::world::cluster::{Cluster, request_id};
use crate::world::operations::Operation;
use crate::world::queued::QueuedEvent;
use crate::world::run_hash::Chain;
use crate::{Scenario, World};

/// Finds a loop in a sequence of states, and stores only one of them (Brent 1980). It compares each
/// state with the stored one, and replaces that after 1, 2, 4, 8 … comparisons.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Lasso {
    kept: Option<(u64, Time)>,
    compared: u64,
    until: u64,
    /// The scenario has no fingerprints.
    off: bool,
}

impl Lasso {
    pub(crate) fn begin(&mut self) {
        *self = Lasso::default();
    }

    /// Time of the same state before, if it is known.
    fn meet(&mut self, fingerprint: u64, now: Time) -> Option<Time> {
        if let Some((_, before)) = self.kept.filter(|(kept, _)| *kept == fingerprint) {
            return Some(before);
        }
        if self.compared == self.until {
            self.kept = Some((fingerprint, now));
            self.until = (self.until * 2).max(1);
            self.compared = 0;
        }
        self.compared += 1;
        None
    }
}

/// Number of events of a loop that are described. The others are counted.
const DESCRIBED: usize = 12;

impl<S: Scenario> World<'_, S> {
    /// Time at which the cluster was in its current state before, with `next` to come at `time`, if
    /// that is known.
    pub(crate) fn seen_before(
        &mut self,
        time: Time,
        next: &QueuedEvent<S::Machine>,
    ) -> Option<Time> {
        if self.liveness.lasso.off {
            return None;
        }
        match self.fingerprint(time, next) {
            Some(fingerprint) => self.liveness.lasso.meet(fingerprint, self.cluster.now),
            None => {
                self.liveness.lasso.off = true;
                None
            }
        }
    }

    /// A digest of everything that the future of the cluster depends on: machines, their random
    /// numbers and disks, waiting effects and events, and the event queue, with times relative to
    /// now.
    fn fingerprint(&self, time: Time, next: &QueuedEvent<S::Machine>) -> Option<u64> {
        let mut chain = Chain::default();
        for node in self.cluster.ids() {
            let machine = match self.cluster.get(node) {
                Some(machine) => {
                    Some(self.scenario.fingerprint(machine, self.cluster.clock(node))?)
                }
                None => None,
            };
            machine.hash(&mut chain);
            let slot = &self.cluster.nodes[node.index()];
            // Each process has random numbers of its own.
            (slot.boot, slot.rng.position()).hash(&mut chain);
            slot.disk.hash(&mut chain);
            slot.flushing.hash(&mut chain);
            slot.flush_failures.hash(&mut chain);
            slot.waiting.hash(&mut chain);
            slot.to_itself.hash(&mut chain);
            slot.held.len().hash(&mut chain);
            let held = slot.held.iter();
            held.for_each(|held| self.cluster.hash_event(held, Duration::ZERO, &mut chain));
        }
        self.cluster.clients.hash(&mut chain);
        let now = self.cluster.now;
        self.cluster.hash_event(next, time.since(now), &mut chain);
        for (time, event) in self.cluster.queue.in_order() {
            self.cluster.hash_event(event, time.since(now), &mut chain);
        }
        Some(chain.finish())
    }
}

impl<S: Scenario> Run<'_, '_, S> {
    /// Runs the loop once more and describes the events in it.
    pub(crate) fn repeat_cycle(
        &mut self,
        before: Time,
        next: (Time, QueuedEvent<S::Machine>),
    ) -> String {
        let (now, mut described, mut steps) = (self.cluster.now, Vec::new(), 0);
        let period = now.since(before);
        let mut upcoming = Some(next);
        while let Some((time, event)) = upcoming
            && time <= now + period
            && !matches!(event, QueuedEvent::End)
            && self.failure.is_none()
        {
            self.world.advance_to(time);
            if !self.cluster.is_void(&event) {
                steps += 1;
                if steps <= DESCRIBED {
                    described.push(self.cluster.briefly(&event));
                }
            }
            self.handle(event);
            upcoming = self.world.cluster.queue.pop();
        }
        let others = match steps.saturating_sub(DESCRIBED) {
            0 => String::new(),
            others => format!(" and {others} more"),
        };
        let described = described.join(", ");
        format!(
            "and the cluster is as it was {period:?} before, so that it goes round in circles: \
             {described}{others}"
        )
    }
}

impl<M: Machine> Cluster<M> {
    /// Adds an event to a digest, unless it will have no effect.
    fn hash_event(&self, event: &QueuedEvent<M>, after: Duration, chain: &mut Chain) {
        if matches!(event, QueuedEvent::End) || self.is_void(event) {
            return;
        }
        after.hash(chain);
        std::mem::discriminant(event).hash(chain);
        match event {
            QueuedEvent::Start { node, .. }
            | QueuedEvent::Flushed { node, .. }
            | QueuedEvent::ToItself { node, .. } => node.hash(chain),
            QueuedEvent::Message { from, to, message } => (from, to, message).hash(chain),
            QueuedEvent::Timer { node, token } => (node, self.timer(*node, *token)).hash(chain),
            QueuedEvent::Planned(plan)
            | QueuedEvent::ImpairmentEnds(plan)
            | QueuedEvent::BadDiskEnds(plan) => plan.hash(chain),
            QueuedEvent::PauseEnds { node, plan } => (node, plan).hash(chain),
            QueuedEvent::Ask { position, attempt, node } => (position, attempt, node).hash(chain),
            QueuedEvent::Answer { slot } => {
                let answer = self.clients.on_its_way(*slot);
                answer.map(|answer| (answer.attempt.id(), &answer.response)).hash(chain);
            }
            QueuedEvent::Wake { position, attempt } => (position, attempt).hash(chain),
            QueuedEvent::Load { nth } => nth.hash(chain),
            QueuedEvent::FollowUp(client) => client.hash(chain),
            QueuedEvent::PacedRequest => {}
            QueuedEvent::Moved
            | QueuedEvent::Lengthen
            | QueuedEvent::Idle { .. }
            | QueuedEvent::Heal
            | QueuedEvent::End => {}
        }
    }

    fn timer(&self, node: NodeId, token: u32) -> Option<M::Timer> {
        let mut timers = self.nodes[node.index()].timers.iter();
        timers.find(|(_, set)| *set == token).map(|(timer, _)| *timer)
    }

    /// The next event in a few words.
    fn briefly(&self, event: &QueuedEvent<M>) -> String {
        match event {
            QueuedEvent::Start { node, .. } => format!("node {node} starts"),
            QueuedEvent::Message { from, to, message } => {
                format!("{} from {from} to {to}", message.kind())
            }
            QueuedEvent::ToItself { node, .. } => format!("node {node} receives its own message"),
            QueuedEvent::Timer { node, token } => match self.timer(*node, *token) {
                Some(timer) => format!("timer {} of node {node}", timer.kind()),
                None => format!("a timer of node {node}"),
            },
            QueuedEvent::Planned(position) => match self.request_at(*position) {
                Some(Operation { client, nth, node, .. }) => {
                    format!("request {} to node {node}", request_id(client, nth).0)
                }
                None => self.plan[*position].begins().unwrap_or_default(),
            },
            QueuedEvent::FollowUp(_) => "a last request".to_owned(),
            QueuedEvent::PacedRequest => "a request that follows from the run".to_owned(),
            QueuedEvent::Moved | QueuedEvent::Lengthen | QueuedEvent::Idle { .. } => {
                "nothing".to_owned()
            }
            QueuedEvent::Load { .. } => "a request of the load".to_owned(),
            QueuedEvent::Flushed { node, .. } => format!("a flush of node {node}"),
            QueuedEvent::ImpairmentEnds(_) => "links are whole again".to_owned(),
            QueuedEvent::BadDiskEnds(_) => "a disk recovers".to_owned(),
            QueuedEvent::PauseEnds { node, .. } => format!("node {node} goes on"),
            QueuedEvent::Ask { node, .. } => format!("node {node} is asked"),
            QueuedEvent::Answer { .. } => "a client is answered".to_owned(),
            QueuedEvent::Wake { .. } => "a client asks again or gives up".to_owned(),
            QueuedEvent::Heal => "the heal".to_owned(),
            QueuedEvent::End => "the end".to_owned(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Runs through a stem and a loop. Returns the length found for the loop, and the number of
    /// states until then.
    fn find(stem: u64, period: u64) -> (u64, u64) {
        let mut lasso = Lasso::default();
        for step in 0.. {
            let state = if step < stem { step } else { stem + (step - stem) % period };
            if let Some(before) = lasso.meet(state, Time::from_nanos(step)) {
                return (step - before.as_nanos(), step);
            }
        }
        unreachable!("there is a loop")
    }

    #[test]
    fn a_loop_is_found_with_its_length_in_a_few_rounds() {
        for stem in 0..40 {
            for period in 1..40 {
                let (found, after) = find(stem, period);
                assert_eq!(found, period);
                assert!(after <= 4 * (stem + period), "{stem} {period}: {after}");
            }
        }
    }

    #[test]
    fn states_that_never_repeat_are_no_loop() {
        let mut lasso = Lasso::default();
        assert!((0..10_000).all(|state| lasso.meet(state, Time::from_nanos(state)).is_none()));
    }
}
