//! Rolling deploys and failovers: the procedures by which a platform changes a running system.
//!
//! A log has one request for each procedure. Its steps, and the traffic that meets them, follow from the course of the
//! run, so they fit the system however long it takes to stop and start.
//!
//! | module | job |
//! |---|---|
//! | `rollout` | carries out the steps; begin here |
//! | `draw` | draws the requests that begin them |
//! | `steps` | the times and the name of a step |
//! | `traffic` | keeps the clients busy meanwhile |
//! | `promise` | judges that a deploy drops no request |
//! | `old_side` | finds the files of the release from which a deploy starts |
//! | `recipes` | the commands of the ready-made failovers |

mod draw;
pub(crate) mod old_side;
mod promise;
pub(crate) mod recipes;
mod rollout;
mod steps;
mod traffic;

use std::collections::BTreeSet;
use std::time::Duration;

use stormglass_machine::NodeId;

pub(crate) use self::promise::NO_DROPS;
pub(crate) use self::rollout::Rollout;

pub(crate) const FINISH: &str = "deploys and failovers finish";

/// The default time for each step.
pub(crate) const WITHIN: Duration = Duration::from_secs(60);

/// The table `[deploy]`, and the keys `failover` of groups.
#[derive(Clone, Debug, Default, Hash)]
pub(crate) struct Platform {
    pub(crate) deploy: Option<Deploy>,
    pub(crate) failovers: Vec<Failover>,
    /// The search begins no failover. The groups keep their primaries and standbys.
    pub(crate) spares_primaries: bool,
    /// The reasons why no deploy tests the old code, although the user expects that.
    pub(crate) gaps: BTreeSet<String>,
}

#[derive(Clone, Debug, Hash)]
pub(crate) struct Deploy {
    pub(crate) steps: Vec<Step>,
    /// The times from the beginning of a replacement to the stop signal, to the removal from the balancer, and to the kill.
    pub(crate) pre_stop: Duration,
    pub(crate) removal_delay: Duration,
    pub(crate) grace_period: Duration,
    pub(crate) within: Duration,
    pub(crate) drops_nothing: bool,
    /// The nodes begin with another release.
    pub(crate) has_old_side: bool,
    /// The commit of that release, if it comes from git.
    pub(crate) commit: Option<String>,
}

#[derive(Clone, Debug, Hash)]
pub(crate) struct Failover {
    pub(crate) group: String,
    /// The first primary, its successor, and the other nodes of the group.
    pub(crate) nodes: Vec<NodeId>,
    pub(crate) steps: Vec<Step>,
    pub(crate) within: Duration,
}

/// A step of a procedure. A command is a position among the inner ones of the node.
#[derive(Clone, Copy, Debug, Hash)]
pub(crate) enum Step {
    /// Stops a node, and starts it with the new release.
    Replace {
        node: NodeId,
        is_recreated: bool,
        runs_once: bool,
    },
    /// Turns a primary read-only. With `restarts`, the command runs while the server is stopped.
    Demote {
        node: NodeId,
        command: Option<usize>,
        restarts: bool,
    },
    /// Copies the disk of a read-only primary, and moves the name at the same moment.
    HandOver {
        node: NodeId,
        command: Option<usize>,
    },
    /// Starts a standby with that copy, after the command.
    TakeOver {
        node: NodeId,
        command: Option<usize>,
    },
    /// Makes a running replica the primary, and then moves the name.
    Promote {
        node: NodeId,
        command: Option<usize>,
    },
    Wait(Duration),
}

impl Step {
    fn node(self) -> Option<NodeId> {
        match self {
            Step::Replace { node, .. }
            | Step::Demote { node, .. }
            | Step::HandOver { node, .. }
            | Step::TakeOver { node, .. }
            | Step::Promote { node, .. } => Some(node),
            Step::Wait(_) => None,
        }
    }
}

impl Platform {
    pub(crate) fn is_empty(&self) -> bool {
        self.deploy.is_none() && self.failovers.is_empty()
    }

    /// The failovers that the search begins.
    pub(crate) fn allowed_failovers(&self) -> &[Failover] {
        if self.spares_primaries { &[] } else { &self.failovers }
    }
}
