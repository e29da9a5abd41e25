//! Gives sockets their addresses, and finds the socket of an address.

use std::net::{IpAddr, SocketAddr, SocketAddrV4};
use std::time::Duration;

use stormglass_machine::Rng;

use super::address::{Route, is_broadcast, is_group, loopback};
use super::options::{FREE_BIND, REUSE_ADDRESS, REUSE_PORT, V6_ONLY};
use crate::descriptors::{Object, ObjectId, Open};
use crate::{Errno, Kernel, Result};

/// The first port that sockets get without asking for one, as on Linux.
pub(super) const FIRST_FREE: u16 = 32_768;

/// Time for which the kernel remembers a connection that it has closed first.
pub(super) const TIME_WAIT: Duration = Duration::from_secs(60);

/// The use of an address by a socket.
#[derive(Clone, Copy)]
pub(super) struct Claim {
    address: SocketAddr,
    is_udp: bool,
    /// If the address is `[::]`, it includes those of IPv4.
    is_dual: bool,
    reuses_address: bool,
    reuses_port: bool,
    listens: bool,
}

impl Claim {
    fn new(open: &Open, address: SocketAddr) -> Claim {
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
    fn on(open: &Open, port: u16) -> Option<Claim> {
        let address = local_address(&open.object).filter(|address| address.port() == port)?;
        Some(Claim::new(open, address))
    }

    fn covers(self, ip: IpAddr) -> bool {
        let own = self.address.ip();
        own == ip || own.is_unspecified() && (own.is_ipv6() == ip.is_ipv6() || self.is_dual)
    }

    /// True if this claim is impossible beside an earlier one.
    fn conflicts_with(self, earlier: Claim) -> bool {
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

impl Kernel {
    /// Gives a socket an address. Port 0 stands for a free one.
    pub fn bind(&mut self, descriptor: i32, local: SocketAddrV4) -> Result<()> {
        self.bind_ip(self.descriptors.find(descriptor)?, local.into())
    }

    pub(crate) fn bind_ip(&mut self, id: ObjectId, mut local: SocketAddr) -> Result<()> {
        let is_free = FREE_BIND.iter().any(|option| self.descriptors.get(id).is_on(*option));
        let ip = local.ip();
        if !ip.is_unspecified() && !self.is_own(ip) && !is_group(ip) && !is_free {
            return Err(Errno::EADDRNOTAVAIL);
        }
        let open = self.descriptors.get(id);
        if !open.object.is_socket() {
            return Err(Errno::ENOTSOCK);
        }
        if local_address(&open.object).is_some() || local.is_ipv4() && open.is_on(V6_ONLY) {
            return Err(Errno::EINVAL);
        }
        if ip.is_ipv6() && ip.is_multicast() && !matches!(open.object, Object::Datagrams(_)) {
            return Err(Errno::EINVAL);
        }
        if local.port() == 0 {
            local.set_port(self.free_port(id)?);
        } else {
            self.check_free(id, local)?;
        }
        match &mut self.descriptors.get_mut(id).object {
            Object::Stream(stream) => stream.bound = Some(local),
            Object::Datagrams(socket) => socket.bound = Some(local),
            _ => return Err(Errno::EINVAL),
        }
        Ok(())
    }

    /// Fails if another socket keeps this one from an address.
    pub(super) fn check_free(&self, id: ObjectId, local: SocketAddr) -> Result<()> {
        let claim = Claim::new(self.descriptors.get(id), local);
        let others = self.descriptors.iter().filter(|(other, _)| *other != id);
        let closed = self.network.time_wait.values().filter(|(end, _)| *end > self.network.now);
        let mut claims = others
            .filter_map(|(_, open)| Claim::on(open, local.port()))
            .chain(closed.map(|(_, claim)| *claim));
        if claims.any(|other| claim.conflicts_with(other)) {
            Err(Errno::EADDRINUSE)
        } else {
            Ok(())
        }
    }

    /// True if a socket would be the second one that shares an address by `SO_REUSEPORT`.
    pub(crate) fn is_second_at(&self, id: ObjectId, local: SocketAddr) -> bool {
        let claim = Claim::new(self.descriptors.get(id), local);
        // An accepted connection has the address and the options of its listener.
        let is_connection =
            |open: &Open| matches!(&open.object, Object::Stream(it) if it.route.is_some());
        let others = self.descriptors.iter().filter(|(_, open)| !is_connection(open));
        let others = others.filter_map(|(_, open)| Claim::on(open, local.port()));
        let shares = |other: &Claim| {
            other.reuses_port && (other.is_udp, other.address) == (claim.is_udp, local)
        };
        claim.reuses_port && others.filter(shares).count() == 1
    }

    /// Keeps the address of a connection in use after its socket is closed.
    pub(super) fn enter_time_wait(&mut self, id: ObjectId, local: SocketAddr) {
        let claim = Claim::new(self.descriptors.get(id), local);
        self.network.time_wait.insert(local, (self.network.now + TIME_WAIT, claim));
    }

    /// A port that no socket of the same protocol uses.
    pub(super) fn free_port(&mut self, id: ObjectId) -> Result<u16> {
        let is_udp = matches!(self.descriptors.get(id).object, Object::Datagrams(_));
        for _ in FIRST_FREE..=u16::MAX {
            let port = self.network.next_port;
            self.network.next_port = port.checked_add(1).unwrap_or(FIRST_FREE);
            let mut claims = self.descriptors.iter().filter_map(|(_, open)| Claim::on(open, port));
            if claims.all(|claim| claim.is_udp != is_udp) {
                return Ok(port);
            }
        }
        Err(Errno::EADDRNOTAVAIL)
    }

    /// True for the addresses of this node.
    pub(crate) fn is_own(&self, ip: IpAddr) -> bool {
        ip.is_loopback() || self.holder_of(ip) == Some(self.node())
    }

    /// The route from a socket to an address. Takes a free port unless the socket is `bound`.
    pub(super) fn route_to(
        &mut self,
        id: ObjectId,
        bound: Option<SocketAddr>,
        mut remote: SocketAddr,
    ) -> Result<Route> {
        let is_v6 = remote.is_ipv6();
        if remote.ip().is_unspecified() {
            remote.set_ip(loopback(is_v6));
        }
        let is_udp = matches!(self.descriptors.get(id).object, Object::Datagrams(_));
        let is_for_group = is_udp && is_group(remote.ip());
        let usual = match self.node_of(remote.ip()) {
            _ if !is_v6 && self.descriptors.get(id).is_on(V6_ONLY) => Err(Errno::ENETUNREACH),
            _ if is_for_group => Ok(self.source_for_group(id, remote.ip())),
            _ if is_broadcast(remote.ip()) => Err(Errno::ENETUNREACH),
            _ if remote.ip().is_loopback() => Ok(loopback(is_v6)),
            Some(node)
                if node.0 < self.nodes
                    && self.reaches(node)
                    && (is_udp && self.has_moves() || self.holder_of(remote.ip()).is_some()) =>
            {
                Ok(self.ip_of(self.node(), is_v6))
            }
            Some(_) => Err(Errno::EHOSTUNREACH),
            // Programs connect to an outside address to learn their own.
            None if is_udp => Ok(self.ip_of(self.node(), is_v6)),
            None => Err(Errno::ENETUNREACH),
        }?;
        let ip = match bound.map(|bound| bound.ip()).filter(|ip| !ip.is_unspecified()) {
            Some(ip) if ip.is_ipv6() != is_v6 => return Err(Errno::ENETUNREACH),
            Some(ip) if is_group(ip) => usual,
            Some(ip) if ip.is_loopback() && !self.is_own(remote.ip()) && !is_for_group => {
                return Err(Errno::EINVAL);
            }
            Some(ip) => ip,
            None => usual,
        };
        let port = bound.map_or_else(|| self.free_port(id), |bound| Ok(bound.port()))?;
        Ok(Route { remote, local: SocketAddr::new(ip, port) })
    }

    /// The socket that gets a packet, among those that would take it. The most specific address wins, and
    /// sockets with `SO_REUSEPORT` share the senders: by a hash if the seed has chosen its key, and else in turn.
    pub(super) fn receiver(
        &self,
        route: Route,
        takes: impl Fn(&Object) -> bool,
    ) -> Option<ObjectId> {
        let candidates = || {
            let takers = self.descriptors.iter().filter(|(_, open)| takes(&open.object));
            takers.filter_map(|(id, open)| {
                let claim = Claim::on(open, route.local.port())?;
                let is_connected =
                    matches!(&open.object, Object::Datagrams(it) if it.route.is_some());
                let ip = claim.address.ip();
                let rank = (is_connected, !ip.is_unspecified(), ip.is_ipv4());
                claim.covers(route.local.ip()).then_some((rank, id, claim.reuses_port))
            })
        };
        let (best, last, is_shared) = candidates().max()?;
        if !is_shared {
            return Some(last);
        }
        let equals = || candidates().filter(|(rank, ..)| *rank == best).map(|(_, id, _)| id);
        let node = self.node_of(route.remote.ip()).map_or(0, |node| node.index());
        let (port, count) = (route.remote.port(), equals().count());
        equals().nth(match self.network.port_keys.get(&route.local.port()) {
            Some(key) => {
                let sender = (node as u64) << u16::BITS | u64::from(port);
                Rng::new(*key, "shared port", sender).below(count as u64) as usize
            }
            None => (node + usize::from(port)) % count,
        })
    }
}
