//! Nodes with fixed addresses, and nodes on separate networks.

use std::net::IpAddr;

use stormglass_machine::NodeId;

use super::Zone;
use super::address::{ip_after, node_of};
use crate::Kernel;

impl Zone {
    /// The address of a node after it has got so many new ones. A fixed address never changes.
    #[inline]
    pub(super) fn ip_after(&self, node: NodeId, moves: u8, is_v6: bool) -> IpAddr {
        match self.addresses.iter().find(|(owner, _)| *owner == node && !is_v6) {
            Some((_, fixed)) => (*fixed).into(),
            None => ip_after(node, moves, is_v6),
        }
    }
}

impl Kernel {
    /// The node that has an address, or may have had it.
    #[inline]
    pub(super) fn node_of(&self, ip: IpAddr) -> Option<NodeId> {
        let fixed = self.network.zone.addresses.iter().find(|(_, fixed)| *fixed == ip);
        fixed.map(|(node, _)| *node).or_else(|| node_of(ip))
    }

    /// True if this node shares a network with another.
    pub(super) fn reaches(&self, other: NodeId) -> bool {
        let networks = &self.network.zone.networks;
        let both = networks.get(&other).and_then(|its| Some((its, networks.get(&self.node())?)));
        both.is_none_or(|(its, own)| !its.is_disjoint(own))
    }

    /// The further lines of this node's `/etc/hosts`.
    pub(super) fn extra_hosts(&self) -> impl Iterator<Item = (String, IpAddr)> {
        self.network.zone.extra_hosts.get(&self.node()).into_iter().flatten().cloned()
    }
}
