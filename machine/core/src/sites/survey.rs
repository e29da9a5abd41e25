//! The places at which threads could be preempted, as a run without faults has seen them.

use alloc::vec::Vec;

use crate::NodeId;

/// What the threads touch at a place. A switch of threads matters most often at the first kinds.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub enum Touch {
    /// The objects of a line of interpreted code. They are unknown.
    Line,
    /// A mapping that processes share, or an address that two threads use and one of them changes. A lock is such an address.
    Shared,
    /// The objects of a system call.
    Call,
    /// A lock or an atomic variable, for which the run has shown no second thread.
    Atomic,
    /// Other memory.
    Private,
}

/// A place that threads have passed.
#[doc(hidden)]
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Passed {
    /// The node of the threads.
    pub node: NodeId,
    /// The key of the place.
    pub place: u64,
    /// Number of the places that the node has passed before.
    pub position: u32,
    /// What the threads have touched there.
    pub touch: Touch,
    /// Tells the parts of a program apart: its files, and in each file the runtime from the rest.
    pub part: u32,
    /// The first threads that could have given way there, since another thread could run.
    pub threads: Vec<u32>,
    /// A thread could have been held there, while another one could act.
    pub may_hold: bool,
    /// During such a hold, a timer or another node could have woken a thread.
    pub is_timed: bool,
}

impl Passed {
    /// A place at which no preemption has been possible yet.
    pub fn new(node: NodeId, place: u64, position: u32, touch: Touch) -> Passed {
        let (part, threads, may_hold, is_timed) = Default::default();
        Passed { node, place, position, touch, part, threads, may_hold, is_timed }
    }
}
