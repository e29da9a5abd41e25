use std::net::{Ipv4Addr, SocketAddrV4};

use stormglass_kernel::address_of;
use stormglass_machine::NodeId;

/// A node, as its program sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Node {
    id: NodeId,
    count: u32,
}

impl Node {
    pub(crate) fn new(id: NodeId, count: u32) -> Self {
        Node { id, count }
    }

    /// Its number, from 0.
    pub fn id(self) -> u32 {
        self.id.0
    }

    /// Its IP address.
    pub fn ip(self) -> Ipv4Addr {
        address_of(self.id)
    }

    /// The address of one of its ports.
    pub fn port(self, port: u16) -> SocketAddrV4 {
        SocketAddrV4::new(self.ip(), port)
    }

    /// All nodes that run this program, with this one.
    pub fn all(self) -> impl Iterator<Item = Node> {
        (0..self.count).map(move |id| Node { id: NodeId(id), ..self })
    }
}
