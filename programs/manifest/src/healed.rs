//! The times from which checkers expect a working system.

use std::time::Duration;

use stormglass_machine::Time;
use stormglass_simulator::Cluster;

use crate::Manifest;
use crate::requests::Node;

/// The times after the faults from which a system must work.
#[derive(Clone, Copy)]
pub(crate) struct Healed {
    /// All nodes have had their warm-up.
    pub(crate) ready: Time,
    /// The system has also had its `recovery`.
    pub(crate) recovered: Time,
}

impl Healed {
    /// `None` during the faults.
    pub(crate) fn of(
        manifest: &Manifest,
        warm_up: Duration,
        cluster: &Cluster<Node>,
    ) -> Option<Healed> {
        let end_of_faults = cluster.now().since(Time::ZERO + cluster.time_in_recovery()?);
        let ready = Time::ZERO + end_of_faults + warm_up;
        Some(Healed { ready, recovered: ready + manifest.phases.recovery })
    }
}
