//! A workload for benchmarks: five nodes, ten clients that send requests without a pause, and a
//! network that loses one percent of the messages. All properties of steps are checked.
//!
//! The clients are nodes of the simulated cluster. They store only the number of their next
//! operation, so that a run can have any length. This is no scenario for campaigns, which need
//! variety.

mod party;

use std::ops::RangeInclusive;
use std::time::Duration;

use stormglass_machine::NodeId;
use stormglass_simulator::{Cluster, Event, Faults, Property, Scenario, Settings, World};

use super::ghost::Ghost;
use super::liveness::Judged;
use super::plan;
use super::properties as judges;

pub use party::Party;
#[doc(hidden)]
pub use party::{Client, Wait, Word};

/// Number of nodes.
pub const NODES: u32 = 5;
/// Number of clients.
pub const CLIENTS: u32 = 10;
/// Lost messages in a million.
pub const LOSS_PPM: u32 = 10_000;
/// Applied entries between two snapshots.
pub const SNAPSHOT_EVERY: u64 = 1_000;

/// The benchmark scenario.
pub struct Load {
    lasts: Duration,
}

impl Load {
    /// Creates a load that lasts for this virtual time.
    pub fn new(lasts: Duration) -> Self {
        Load { lasts }
    }
}

impl Scenario for Load {
    type Machine = Party;
    type Ghost = Ghost;

    fn name(&self) -> &str {
        "raft-load"
    }

    fn nodes(&self) -> RangeInclusive<u32> {
        NODES + CLIENTS..=NODES + CLIENTS
    }

    fn machine(&self, node: NodeId, _: u32) -> Party {
        Party::new(node)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        properties()
    }

    fn settings(&self) -> Settings {
        Settings {
            latency: plan::LATENCY,
            storm: self.lasts,
            calm: Duration::ZERO,
            max_events: u64::MAX,
            faults: Faults { loss_ppm: LOSS_PPM, ..Faults::NONE },
            ..Settings::default()
        }
    }

    #[inline(always)]
    fn observe(&self, ghost: &mut Ghost, cluster: &Cluster<Party>, event: Event<'_, Party>) {
        let of_a_node = match event {
            Event::Started { node }
            | Event::Input { node, .. }
            | Event::Stepped { node, .. }
            | Event::Effect { node, .. } => node.0 < NODES,
            _ => true,
        };
        if of_a_node {
            ghost.observe(cluster, event);
        }
    }

    fn has_findings(&self, ghost: &Ghost) -> bool {
        !ghost.findings().is_empty()
    }
}

/// The properties of each step.
pub fn properties<S: Judged>() -> Vec<Property<S>> {
    let mut all = judges::of_steps();
    all.extend(judges::of_clocks());
    all
}

/// Number of completed operations of all clients.
pub fn operations<S: Scenario<Machine = Party>>(world: &World<'_, S>) -> u64 {
    world.live().map(|(_, party)| party.done()).sum()
}
