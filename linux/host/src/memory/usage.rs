//! The memory that each process uses, and its sum for a node.

use std::cell::Cell;
use std::rc::Rc;

/// The ways to find an upper bound of the usage. Each is closer and slower than the one before.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Measure {
    /// The private mappings that are writable. Most nodes need no other.
    Mapped,
    /// The most that it has ever had, with the pages of files.
    Peak,
    Estimated,
    Exact,
}

/// The private memory of all processes of a node.
pub(crate) struct NodeMemory {
    /// The sum of their usages.
    pub(super) total: Cell<u64>,
    /// Bytes of further blocks that may get huge pages. Those count as a whole, so they are a small part of the limit.
    huge: Cell<u64>,
}

impl NodeMemory {
    pub(crate) fn new(limit: u64) -> Rc<NodeMemory> {
        Rc::new(NodeMemory { total: Cell::new(0), huge: Cell::new(limit / 8) })
    }

    /// Counts a block that gets huge pages. False if that would be too many.
    pub(super) fn grant_huge_pages(&self, length: u64) -> bool {
        self.huge.get().checked_sub(length).map(|left| self.huge.set(left)).is_some()
    }
}

/// An upper bound of the bytes that a process has touched.
pub(crate) struct Usage {
    bytes: u64,
    pub(super) measure: Measure,
    pub(super) node: Rc<NodeMemory>,
}

impl Usage {
    pub(super) fn new(node: Rc<NodeMemory>) -> Usage {
        Usage { bytes: 0, measure: Measure::Exact, node }
    }

    pub(super) fn set(&mut self, bytes: u64, measure: Measure) {
        self.node.total.update(|total| total - self.bytes + bytes);
        (self.bytes, self.measure) = (bytes, measure);
    }
}

impl Drop for Usage {
    fn drop(&mut self) {
        self.set(0, Measure::Exact);
    }
}
