//! Gives sockets their addresses, and finds the socket of an address.

use std::net::{IpAddr, SocketAddr, SocketAddrV4};
use std::time::Duration;

use stormglass_machine::Rng;

use super::address::{Route, is_broadcast, is_group, loopback};
use super::claims::{Claim, FIRST_FREE, local_address};
use super::options::{FREE_BIND, V6_ONLY};
use crate::descriptors::{Object, ObjectId, Open};
use crate::{Errno, Kernel, Result};

/// Time for which the kernel remembers a connection that it has closed first.
pub(super) const TIME_WAIT: Duration = Duration::from_secs(60);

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
