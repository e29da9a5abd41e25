//! The knowledge about a system that a run without faults gives.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::{Effect, Machine, NodeId, Rng};

use super::Strategy;
use super::times::whole_millis;
use crate::execution::Underway;
use crate::{Cluster, Event, Watch};

/// No outage aims at a longer timeout.
const LONGEST_TIMEOUT: Duration = Duration::from_secs(64);
/// Longer outages cost more, and are drawn less often in proportion.
const CHEAP: Duration = Duration::from_secs(12);
/// Shorter timeouts are ticks, and end no idle connection.
const SHORTEST_IDLE: Duration = Duration::from_millis(500);

/// The behaviour of a system without faults, after its warm-up. The default knows nothing.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Profile {
    /// The pairs of nodes that talk, each with its lower node first.
    pub(crate) pairs: BTreeSet<(NodeId, NodeId)>,
    /// The nodes that write to their disks.
    pub(crate) writers: BTreeSet<NodeId>,
    /// The timeouts that nodes set.
    timeouts: Vec<(NodeId, Duration)>,
    /// Number of calls of each of the strategy's families.
    pub calls: Vec<u64>,
    /// Number of events.
    pub events: u64,
    /// Lower bounds for a working system, such as the time for which a server keeps running. Each seed lists them, so
    /// that the checks of a replay have them, too.
    pub bounds: Vec<crate::Tuned>,
    /// The moments of the calendar before which seeds start.
    pub occasions: Vec<super::Occasion>,
}

impl Profile {
    pub(crate) fn talk(&self, one: NodeId, other: NodeId) -> bool {
        self.pairs.contains(&(one.min(other), one.max(other)))
    }

    /// The servers that talk or write, or else all. Those that write and have many peers come first.
    pub(crate) fn targets(&self, servers: u32) -> Vec<NodeId> {
        let weight = |node: &NodeId| {
            let pairs = self.pairs.iter().filter(|pair| pair.0 == *node || pair.1 == *node);
            (self.writers.contains(node), pairs.count())
        };
        let mut nodes = Vec::from_iter((0..servers.max(1)).map(NodeId));
        nodes.sort_by_cached_key(|node| std::cmp::Reverse(weight(node)));
        if weight(&nodes[0]) > (false, 0) {
            nodes.retain(|node| weight(node) > (false, 0));
        }
        nodes
    }

    /// The lengths of delays that just exceed a cheap timeout of one of two nodes, the shortest first.
    pub fn beyond_timeouts(
        &self,
        nodes: [NodeId; 2],
        latency: Duration,
        longest: Duration,
    ) -> Vec<Duration> {
        let own = self.timeouts.iter().filter(|(node, _)| nodes.contains(node)).map(|it| it.1);
        let beyond = |timeout: Duration| whole_millis(timeout * 21 / 20 + latency * 2);
        let fitting = own.filter(|it| (latency * 4..CHEAP).contains(it)).map(beyond);
        BTreeSet::from_iter(fitting.filter(|it| *it <= longest)).into_iter().collect()
    }

    /// Draws a timeout after which one of so many servers may close an idle connection.
    ///
    /// An event loop shows only the rest of a timer that began earlier. Most such timeouts are whole seconds.
    pub(crate) fn idle_timeout(&self, rng: &mut Rng, servers: u32) -> Duration {
        let own = self.timeouts.iter().filter(|(node, _)| node.0 < servers).map(|it| it.1);
        let mut timeouts = Vec::from_iter(own.filter(|it| *it >= SHORTEST_IDLE));
        timeouts.retain(|it| rng.below(it.as_millis() as u64) < CHEAP.as_millis() as u64 / 2);
        if timeouts.is_empty() || rng.below(4) == 0 {
            return Duration::from_secs(rng.within(1..=10));
        }
        let timeout = *rng.pick(&timeouts);
        let whole = Duration::from_secs(timeout.as_millis().div_ceil(1_000) as u64);
        *rng.pick(&[timeout, whole, whole, whole + Duration::from_secs(1)])
    }

    /// Draws the length of an outage of a node: mostly just below or beyond a timeout that it or a peer sets.
    ///
    /// An event loop shows only its next timer, and a back-off only after a fault. So other lengths occur, too.
    pub fn outage(
        &self,
        rng: &mut Rng,
        node: NodeId,
        latency: Duration,
        longest: Duration,
    ) -> Duration {
        let near =
            self.timeouts.iter().filter(|(other, _)| *other == node || self.talk(node, *other));
        let fitting = near.map(|it| it.1).filter(|it| (latency * 4..longest).contains(it));
        let mut timeouts = Vec::from_iter(BTreeSet::from_iter(fitting));
        timeouts.retain(|it| rng.below(it.as_millis() as u64) < CHEAP.as_millis() as u64);
        let length = if timeouts.is_empty() || rng.below(3) == 0 {
            longest.min(CHEAP) * rng.within(50..=100) as u32 / (100 << rng.below(6))
        } else {
            // Most of the short ones are ticks.
            let timeout = *rng.pick(&timeouts).max(rng.pick(&timeouts));
            match rng.below(4) {
                0 => timeout * rng.within(80..=99) as u32 / 100,
                1 => timeout * rng.within(150..=300) as u32 / 100,
                _ => timeout * rng.within(100..=130) as u32 / 100 + latency * 2,
            }
        };
        Duration::from_millis(length.min(longest).as_millis() as u64)
    }
}

/// Collects a [`Profile`].
#[derive(Default)]
pub struct Observations {
    profile: Profile,
    /// Number of waits of each node, by their timeouts in milliseconds.
    waits: BTreeMap<(NodeId, u64), u32>,
}

impl<M: Machine> Watch<M> for Observations {
    fn event(&mut self, cluster: &Cluster<M>, event: Event<'_, M>) {
        match event {
            _ if cluster.is_warming_up() => {}
            Event::Effect { node, effect: &Effect::Send { to, .. } }
                if to != node && to.0 < cluster.count() =>
            {
                self.profile.pairs.insert((node.min(to), node.max(to)));
            }
            Event::Effect { node, effect: Effect::Write(_) | Effect::Flush } => {
                self.profile.writers.insert(node);
            }
            Event::Input { .. } => self.profile.events += 1,
            _ => {}
        }
    }
}

impl Observations {
    /// Notes a timeout that a node has set.
    pub fn timeout(&mut self, node: NodeId, timeout: Duration) {
        if (Duration::from_millis(1)..=LONGEST_TIMEOUT).contains(&timeout) {
            *self.waits.entry((node, (timeout.as_micros() as u64 + 500) / 1_000)).or_default() += 1;
        }
    }

    /// The profile of a run at the end of its fault phase.
    pub fn finish(mut self, strategy: Option<&Strategy>, run: &Underway) -> Profile {
        // An interrupted wait continues with the rest of its time. So only the most frequent of similar timeouts counts.
        let waits = Vec::from_iter(self.waits);
        let class = |(node, millis): (NodeId, u64)| (node, millis.ilog2());
        for similar in waits.chunk_by(|one, next| class(one.0) == class(next.0)) {
            let most = similar.iter().max_by_key(|(_, count)| count);
            self.profile
                .timeouts
                .extend(most.map(|((node, millis), _)| (*node, Duration::from_millis(*millis))));
        }
        if let Some((strategy, sites)) = strategy.zip(run.sites()) {
            self.profile.calls = strategy.families.iter().map(|it| sites.calls_of(it.0)).collect();
        }
        self.profile
    }
}
