//! The options of an [`Executable`] that place it in the network.

use std::net::{IpAddr, Ipv4Addr};

use stormglass_kernel::address_of;
use stormglass_kernel::internal::Zone;
use stormglass_machine::NodeId;

use crate::executable::Topology;
use crate::preparation::Unprepared;
use crate::{Executable, Node};

impl Executable {
    /// Adds a name by which nodes find this one. A name that several nodes have resolves to all of them.
    pub fn alias(mut self, name: impl Into<String>) -> Self {
        self.topology.aliases.push(name.into());
        self
    }

    /// Adds an alias that `/etc/hosts` lacks. So a run depends on it only if a program looks it up.
    #[doc(hidden)]
    pub fn unlisted_alias(mut self, name: String) -> Self {
        self.topology.unlisted.push(name);
        self
    }

    /// Lets the names that it shares lead only to the other nodes, until a driver changes that.
    #[doc(hidden)]
    pub fn withdrawn(mut self) -> Self {
        self.topology.is_withdrawn = true;
        self
    }

    /// Attaches the node to a network. Nodes without a common network neither find nor reach each other. By default a
    /// node is on all networks.
    pub fn network(mut self, name: impl Into<String>) -> Self {
        self.topology.networks.insert(name.into());
        self
    }

    /// Gives the node a fixed address, in place of [`Node::ip`].
    pub fn address(mut self, address: Ipv4Addr) -> Self {
        self.topology.address = Some(address);
        self
    }

    /// Adds a line to the node's `/etc/hosts`.
    pub fn extra_host(mut self, name: impl Into<String>, address: IpAddr) -> Self {
        self.topology.extra_hosts.push((name.into(), address));
        self
    }
}

impl Topology {
    /// Adds the networks, the address and the further names of a node to the records of the cluster.
    pub(crate) fn add_to(&self, zone: &mut Zone, node: Node) -> Result<(), Unprepared> {
        if let Some(address) = self.address {
            let is_special = matches!(address.octets(), [0 | 127 | 224.., ..] | [_, 255, 255, 255]);
            if is_special || zone.addresses.iter().any(|(_, other)| *other == address) {
                let reason = if is_special { "it is reserved" } else { "another node has it" };
                let problem =
                    format!("cannot have the address {address}, since {reason}; choose another");
                return Err(Unprepared::of(node.name(), problem));
            }
            zone.addresses.push((node.id, address));
        }
        zone.unlisted.extend(self.unlisted.iter().map(|name| (name.clone(), node.id)));
        zone.withdrawn.extend(self.is_withdrawn.then_some(node.id));
        if !self.networks.is_empty() {
            zone.networks.insert(node.id, self.networks.clone());
        }
        if !self.extra_hosts.is_empty() {
            zone.extra_hosts.insert(node.id, self.extra_hosts.clone());
        }
        Ok(())
    }
}

/// Moves each node whose usual address is the fixed one of another.
pub(crate) fn make_room(zone: &mut Zone, nodes: u32) {
    for node in (0..nodes).map(NodeId) {
        let is_free = |address: &Ipv4Addr| zone.addresses.iter().all(|(_, fixed)| fixed != address);
        if !is_free(&address_of(node)) && zone.addresses.iter().all(|(owner, _)| *owner != node) {
            let free = (nodes..).map(|beyond| address_of(NodeId(beyond))).find(is_free);
            zone.addresses.extend(free.map(|address| (node, address)));
        }
    }
}
