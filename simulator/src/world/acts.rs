//! The acts of a test that runs inside the cluster, such as a partition that its body makes.
//!
//! A [`Script`](crate::Script) adds deviations from outside. These acts follow from the course of a run, so they belong to
//! the fault-free run: no log lists them, and they also hold in the warm-up and in the recovery phase.

use std::collections::BTreeSet;

use stormglass_machine::{NodeId, Time};

/// A change of the cluster. It lasts until another act undoes it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Act {
    /// Starts a node. If it is up, it crashes first.
    Start(NodeId),
    /// Crashes a node, and keeps it down.
    Crash {
        /// The node.
        node: NodeId,
        /// Its disk loses all records that are not flushed.
        loses_power: bool,
    },
    /// Cuts the link from the first node to the second.
    Cut(NodeId, NodeId),
    /// Cuts all links of a node.
    Isolate(NodeId),
    /// Undoes the cuts of all links of a node.
    Heal(NodeId),
    /// If true, no deviation has an effect.
    PauseFaults(bool),
    /// The run ends.
    End,
}

/// The changes that the acts of a run have made.
pub(crate) struct Acted<T> {
    /// The nodes that may run. All others stay down.
    pub(crate) started: BTreeSet<NodeId>,
    pub(crate) cut: BTreeSet<(NodeId, NodeId)>,
    /// The messages that wait for the end of a cut, the oldest first.
    pub(crate) waiting: Vec<Waiting<T>>,
}

/// A message that is retransmitted on a cut link.
pub(crate) struct Waiting<T> {
    pub(crate) link: (NodeId, NodeId),
    pub(crate) message: T,
    /// Time of arrival without the cut.
    pub(crate) due: Time,
}

impl<T> Acted<T> {
    pub(crate) fn new() -> Self {
        Acted { started: BTreeSet::new(), cut: BTreeSet::new(), waiting: Vec::new() }
    }

    /// True if a node may run. The first one has the test, and always may.
    pub(crate) fn may_run(&self, node: NodeId) -> bool {
        node.0 == 0 || self.started.contains(&node)
    }
}
