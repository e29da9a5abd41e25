//! Faulty nodes: they lie, equivocate, and replay old messages.
//!
//! One deviation makes a node faulty; [`Deviation`] is closed, so a log has it as a knob. Each lie is a further
//! one: a corrupted or a duplicated message, which arrives only if its sender is faulty.

use std::time::Duration;

use smallvec::SmallVec;
use stormglass_machine::{NodeId, Rng};

use super::{Episodes, Fate, Tuned};
use crate::Deviation;

/// Name of the knob. Its value is the node.
pub(crate) const FAULTY_NODE: &str = "faulty node";

/// The faulty nodes of a run.
pub(crate) type FaultyNodes = SmallVec<NodeId, 4>;

impl Episodes<'_> {
    /// Draws faulty nodes in three seeds of four.
    pub(super) fn faulty_nodes(&mut self) {
        let servers = self.scenario.hooks().server_count(self.count);
        let most = self.scenario.most_faulty(self.count).min(servers);
        if most == 0 {
            return;
        }
        let mut rng = Rng::new(self.seed, "faulty-nodes", 0);
        if rng.per_million(250_000) {
            return;
        }
        let mut nodes = self.planner.side(self.count);
        nodes.extend((0..servers).map(NodeId));
        rng.shuffle(&mut nodes);
        for node in &nodes[..rng.within(1..=most.into()) as usize] {
            let name = self.planner.name(FAULTY_NODE);
            self.plan.push(Deviation::Knob(Tuned { name, value: node.0.into() }));
        }
        self.planner.sides.push(nodes);
    }
}

/// Draws the lies of a seed's faulty nodes.
pub(crate) struct Lies {
    nodes: FaultyNodes,
    /// Number of their messages in a million that are changed or replayed.
    odds: u32,
    /// Longest time until a message is replayed.
    longest: Duration,
    rng: Rng,
}

impl Lies {
    /// `None` if the plan has no faulty node.
    pub(crate) fn of(seed: u64, plan: &[Deviation], longest: Duration) -> Option<Lies> {
        let faulty = plan.iter().filter_map(|deviation| match deviation {
            Deviation::Knob(Tuned { name, value }) if name == FAULTY_NODE => {
                Some(NodeId(*value as u32))
            }
            _ => None,
        });
        let nodes = FaultyNodes::from_iter(faulty);
        (!nodes.is_empty()).then(|| {
            let mut rng = Rng::new(seed, "lies", 0);
            Lies { nodes, odds: 750_000 >> rng.below(4), longest, rng }
        })
    }

    /// The outcome of a message, if its sender misbehaves now.
    pub(crate) fn fate(&mut self, from: NodeId) -> Option<Fate> {
        if !self.nodes.contains(&from) || !self.rng.per_million(self.odds) {
            return None;
        }
        Some(match self.rng.below(3) {
            0 => {
                let longest = self.longest.as_millis() as u64 >> self.rng.below(8);
                Fate::Duplicated { by: Duration::from_millis(self.rng.within(0..=longest)) }
            }
            _ => Fate::Corrupted { value: self.rng.next_u64() },
        })
    }
}
