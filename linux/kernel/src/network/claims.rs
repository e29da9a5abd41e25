//! The claims of sockets to addresses, and their conflicts.

use std::net::{IpAddr, SocketAddr};

use super::address::is_group;
use super::options::{REUSE_ADDRESS, REUSE_PORT, V6_ONLY};
use crate::descriptors::{Object, Open};

/// The first port that sockets get without asking for one, as on Linux.
pub(super) const FIRST_FREE: u16 = 32_768;

/// The use of an address by a socket.
#[derive(Clone, Copy)]
pub(super) struct Claim {
    pub(super) address: SocketAddr,
    pub(super) is_udp: bool,
    /// If the address is `[::]`, it includes those of IPv4.
    is_dual: bool,
    reuses_address: bool,
    pub(super) reuses_port: bool,
    listens: bool,
}

impl Claim {
    pub(super) fn new(open: &Open, address: SocketAddr) -> Claim {
        Claim {
            address,
            is_udp: matches!(open.object, Object::Datagrams(_)),
            is_dual: address.is_ipv6() && !open.is_on(V6_ONLY),
            reuses_address: open.is_on(REUSE_ADDRESS),
            reuses_port: open.is_on(REUSE_PORT),
            listens: matches!(open.object, Object::Listener(_)),
        }
    }

    /// The claim of a socket, if it has this port.
    pub(super) fn on(open: &Open, port: u16) -> Option<Claim> {
        let address = local_address(&open.object).filter(|address| address.port() == port)?;
        Some(Claim::new(open, address))
    }

    pub(super) fn covers(self, ip: IpAddr) -> bool {
        let own = self.address.ip();
        own == ip || own.is_unspecified() && (own.is_ipv6() == ip.is_ipv6() || self.is_dual)
    }

    /// True if this claim is impossible beside an earlier one.
    pub(super) fn conflicts_with(self, earlier: Claim) -> bool {
        let overlaps = self.is_udp == earlier.is_udp
            && self.address.port() == earlier.address.port()
            && (self.covers(earlier.address.ip()) || earlier.covers(self.address.ip()));
        let shares = self.reuses_port && earlier.reuses_port
            || self.reuses_address && earlier.reuses_address && !earlier.listens;
        overlaps && !shares
    }
}

/// The address of a TCP or UDP socket, if it has one.
pub(super) fn local_address(object: &Object) -> Option<SocketAddr> {
    match object {
        Object::Stream(stream) => stream.route.map(|route| route.local).or(stream.bound),
        Object::Listener(listener) => Some(listener.local),
        Object::Datagrams(socket) => match socket.bound {
            // It sends from the address of an interface, and still receives only for its group.
            Some(bound) if is_group(bound.ip()) => Some(bound),
            bound => socket.route.map(|route| route.local).or(bound),
        },
        _ => None,
    }
}

/// True if a socket has this address, or a wildcard that includes it.
pub(super) fn listens_at(open: &Open, address: SocketAddr) -> bool {
    Claim::on(open, address.port()).is_some_and(|claim| claim.covers(address.ip()))
}
