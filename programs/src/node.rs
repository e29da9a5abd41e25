use std::net::{Ipv4Addr, SocketAddrV4};

use stormglass_kernel::address_of;
use stormglass_machine::NodeId;
use stormglass_simulator::Knobs;
use stormglass_symbols::last_published;

/// The knobs of the run. They are kept in the program's process, since a [`Node`] is `Copy`.
#[derive(Clone)]
pub(crate) struct Tunables(pub(crate) Knobs);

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

    /// The value of a [knob](crate::Programs::tuned) in this run. It is the same on all nodes.
    ///
    /// # Panics
    ///
    /// If there is no knob of this name, or if the caller is not the program. A property reads
    /// `world.knobs()`.
    pub fn knob(self, name: &str) -> u64 {
        let Tunables(knobs) = last_published().expect("only a node's program reads knobs from it");
        knobs.get(name)
    }

    /// All nodes that run this program, with this one.
    pub fn all(self) -> impl Iterator<Item = Node> {
        (0..self.count).map(move |id| Node { id: NodeId(id), ..self })
    }
}
