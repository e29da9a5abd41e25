//! Timers of a node.

use serde::{Deserialize, Serialize};
use stormglass_machine::Kind;

/// Name of a timer.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize, Kind,
)]
pub enum Timer {
    /// Election timeout. Set on every node except the leader.
    Election,
    /// Next heartbeat round of the leader.
    Heartbeat,
    /// End of the batch delay: the leader appends the waiting proposals.
    Batch,
    /// Time limit of a leadership transfer.
    Transfer,
    /// Time limit of the reads that a follower has forwarded to the leader.
    Read,
}
