//! The known defects of a manifest.

mod excuses;
mod signs;

use stormglass_kernel::internal::Family;
use stormglass_machine::NodeId;

pub(crate) use self::signs::Signs;

/// A table `[[known]]`. Each of its lists of texts or faults needs one match, unless it is empty.
#[derive(Clone, Debug, Hash)]
pub(crate) struct Defect {
    pub(crate) name: String,
    /// Parts of signatures.
    pub(crate) failures: Vec<String>,
    /// The nodes that have it. Empty if any node may.
    pub(crate) nodes: Vec<NodeId>,
    pub(crate) outputs: [Vec<String>; 2],
    pub(crate) faults: Vec<Fault>,
    /// The port at which the fault of a family must have hit a connection.
    pub(crate) port: Option<u16>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Fault {
    Crash,
    /// A cut that has lost a packet.
    Cut,
    Family(Family),
}

impl Fault {
    /// True if its subject can be a port.
    pub(crate) fn has_port(self) -> bool {
        matches!(self, Fault::Family(family) if family.row().has_port)
    }
}
