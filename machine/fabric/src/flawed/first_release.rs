//! The behaviour of the first release, for tests that run it in lockstep with today's code.

use stormglass_raft::{Options, Raft};

use crate::node::FabricNode;

impl FabricNode {
    /// Turns off the fixes that are newer than the first release. Call it on a new node.
    #[doc(hidden)]
    pub fn imitate_first_release(&mut self) {
        // Its leases were longer, since they allowed for a drift of only 1 %.
        let mut options = Options { clock_drift_per_million: 10_000, ..self.options.consensus() };
        options.lease_duration = Some(options.lease_duration_max());
        self.raft = Raft::new(options, self.raft.state_machine().clone());
        self.raft.imitate_first_release();
    }
}
