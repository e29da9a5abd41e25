//! The output of a step of the kernel.

use stormglass_machine::NodeId;

use crate::Packet;
use crate::files::Change;

/// An action of the program that other nodes or the disk notice.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// A change of files, which the disk keeps.
    Write(Change),
    /// Waits until all changes of files are durable.
    Flush,
    /// A packet for another node.
    Send {
        /// The receiver.
        to: NodeId,
        /// The packet.
        packet: Packet,
    },
}
