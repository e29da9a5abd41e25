//! The addresses of nodes.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use stormglass_machine::NodeId;

/// The address of node 0.
const FIRST: Ipv4Addr = Ipv4Addr::new(10, 0, 0, 1);
const FIRST_V6: Ipv6Addr = Ipv6Addr::new(0xfd00, 0, 0, 0, 0, 0, 0, 1);

/// Number of nodes that have an address in its network.
const NODES: u32 = (1 << 24) - 1;

/// The address of a node.
pub fn address_of(node: NodeId) -> Ipv4Addr {
    Ipv4Addr::from_bits(FIRST.to_bits() + node.0)
}

/// The node with this address. It may be beyond the last node of the cluster.
pub fn node_at(address: Ipv4Addr) -> Option<NodeId> {
    let node = address.to_bits().checked_sub(FIRST.to_bits())?;
    (address.octets()[0] == FIRST.octets()[0]).then_some(NodeId(node))
}

/// The IPv6 address of a node. Node 0 has `fd00::1`.
pub fn ipv6_address_of(node: NodeId) -> Ipv6Addr {
    Ipv6Addr::from_bits(FIRST_V6.to_bits() + u128::from(node.0))
}

/// Each new address of a node is so much higher than its last one: 10.1.0.1 follows 10.0.0.1.
const MOVE: u32 = 1 << 16;

/// The address of a node in one of the two families, after it has got so many new ones.
#[inline]
pub(crate) fn ip_after(node: NodeId, moves: u8, is_v6: bool) -> IpAddr {
    let place = NodeId(node.0 + MOVE * u32::from(moves));
    if is_v6 { ipv6_address_of(place).into() } else { address_of(place).into() }
}

/// Like [`node_at`], for both families, and for any of the addresses that a node gets.
pub(crate) fn node_of(address: IpAddr) -> Option<NodeId> {
    let place = match address {
        IpAddr::V4(address) => node_at(address)?.0,
        IpAddr::V6(address) => {
            address.to_bits().checked_sub(FIRST_V6.to_bits())?.try_into().ok()?
        }
    };
    Some(NodeId(place % MOVE))
}

/// True for the address of all hosts, of all nodes, or of the whole loopback network.
pub(crate) fn is_broadcast(address: IpAddr) -> bool {
    matches!(address, IpAddr::V4(ip) if matches!(ip.octets(), [255 | 10 | 127, 255, 255, 255]))
}

/// True for an address of multicast or broadcast.
pub(crate) fn is_group(address: IpAddr) -> bool {
    address.is_multicast() || is_broadcast(address)
}

// The indices of the two interfaces of a node.
pub(crate) const LOOPBACK_INDEX: i32 = 1;
pub(crate) const ETHERNET_INDEX: i32 = 2;

pub(crate) fn is_interface(index: i32) -> bool {
    [LOOPBACK_INDEX, ETHERNET_INDEX].contains(&index)
}

/// The index of the interface that has an address.
pub(crate) fn index_of(ip: IpAddr) -> i32 {
    if ip.is_loopback() { LOOPBACK_INDEX } else { ETHERNET_INDEX }
}

pub(crate) fn loopback(is_v6: bool) -> IpAddr {
    if is_v6 { Ipv6Addr::LOCALHOST.into() } else { Ipv4Addr::LOCALHOST.into() }
}

pub(crate) fn wildcard(is_v6: bool) -> IpAddr {
    if is_v6 { Ipv6Addr::UNSPECIFIED.into() } else { Ipv4Addr::UNSPECIFIED.into() }
}

/// An address as IPv6 sockets show it.
pub(crate) fn mapped(ip: IpAddr) -> Ipv6Addr {
    match ip {
        IpAddr::V4(ip) => ip.to_ipv6_mapped(),
        IpAddr::V6(ip) => ip,
    }
}

/// The two ends of a connection or a datagram. An IPv4 address is never in its IPv6 form.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Route {
    pub(crate) remote: SocketAddr,
    pub(crate) local: SocketAddr,
}

/// The ports of a route, and the bits in which the addresses of nodes and of the loopback network differ.
pub(crate) type RouteKey = u128;

impl Route {
    /// The route as the other side sees it.
    pub(crate) fn reversed(self) -> Route {
        Route { remote: self.local, local: self.remote }
    }

    /// A form that is fast to compare.
    #[inline(always)]
    pub(crate) fn key(&self) -> RouteKey {
        let bits = |address: &SocketAddr| {
            let (kind, low) = match address {
                SocketAddr::V4(address) => (0, address.ip().to_bits()),
                SocketAddr::V6(address) if address.ip().is_loopback() => (1, 0),
                SocketAddr::V6(address) => (2, address.ip().to_bits() as u32),
            };
            kind << 48 | u64::from(low) << 16 | u64::from(address.port())
        };
        u128::from(bits(&self.remote)) << u64::BITS | u128::from(bits(&self.local))
    }

    /// True if both ends are on one node.
    pub(crate) fn is_internal(&self) -> bool {
        // A copy of an `IpAddr` is unaligned, and each packet asks.
        if let (SocketAddr::V4(local), SocketAddr::V4(remote)) = (&self.local, &self.remote) {
            return local.ip() == remote.ip()
                || local.ip().is_loopback()
                || remote.ip().is_loopback();
        }
        let (local, remote) = (self.local.ip(), self.remote.ip());
        local == remote || local.is_loopback() || remote.is_loopback()
    }
}

/// The address of a host name, as seen by a node: `node-2`, `localhost`, or an address in digits.
pub fn resolve(name: &str) -> Option<Ipv4Addr> {
    if name == "localhost" {
        return Some(Ipv4Addr::LOCALHOST);
    }
    let node = name.strip_prefix("node-").and_then(|number| number.parse().ok());
    let node = node.filter(|number| *number < NODES);
    node.map(|number| address_of(NodeId(number))).or_else(|| name.parse().ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_and_an_address_lead_to_the_node() {
        for number in [0, 1, 300] {
            let node = NodeId(number);
            assert_eq!(resolve(&format!("node-{number}")), Some(address_of(node)));
            assert_eq!(node_at(address_of(node)), Some(node));
            assert_eq!(node_of(ipv6_address_of(node).into()), Some(node));
        }
        assert_eq!(address_of(NodeId(0)).to_string(), "10.0.0.1");
        assert_eq!(resolve("10.0.0.3"), Some(address_of(NodeId(2))));
        assert_eq!(resolve("example.org"), None);
        assert_eq!(resolve("node-4294967295"), None);
        assert_eq!(node_at(Ipv4Addr::LOCALHOST), None);
    }
}
