//! UDP sockets.

pub(crate) mod state;

use std::net::SocketAddr;

pub(crate) use self::state::{Datagrams, Envelope, Sending};
use super::address::{ETHERNET_INDEX, Route, index_of, is_broadcast, is_group, wildcard};
use super::claims::FIRST_FREE;
use super::kinds::names_of;
use super::options::{BROADCAST, CLASS, HOP_LIMIT, MULTICAST_HOP_LIMIT, OVERHEAD, RECEIVE_BUFFER};
use super::wire::{Content, Datagram};
use crate::descriptors::epoll::Readiness;
use crate::descriptors::{Object, ObjectId};
use crate::{Errno, Kernel, Result};

/// Longest datagram over IPv4, and over IPv6.
const LONGEST: [usize; 2] = [65_507, 65_527];

/// The default hop limit. The network has no routers, so a datagram arrives with the limit of its sender.
const HOPS: u8 = 64;
const MULTICAST_HOPS: u8 = 1;

impl Kernel {
    pub(crate) fn datagrams(&mut self, id: ObjectId) -> &mut Datagrams {
        match &mut self.descriptors.get_mut(id).object {
            Object::Datagrams(socket) => socket,
            _ => unreachable!("the object is a UDP socket"),
        }
    }

    /// The route of a socket to an address. Binds the socket to its port if it has none.
    fn datagram_route(&mut self, id: ObjectId, to: SocketAddr) -> Result<Route> {
        if is_broadcast(to.ip()) && !self.descriptors.get(id).is_on(BROADCAST) {
            return Err(Errno::EACCES);
        }
        let bound = self.datagrams(id).bound;
        let route = self.route_to(id, bound, to)?;
        let any = wildcard(self.descriptors.get(id).is_v6());
        self.datagrams(id).bound.get_or_insert(SocketAddr::new(any, route.local.port()));
        Ok(route)
    }

    /// Limits a socket to one peer, or to none.
    pub(crate) fn connect_datagrams(&mut self, id: ObjectId, to: Option<SocketAddr>) -> Result<()> {
        self.datagrams(id).route = to.map(|to| self.datagram_route(id, to)).transpose()?;
        // Each connect draws a number. The later random numbers of recorded runs depend on that.
        self.rng.next_u32();
        Ok(())
    }

    pub(crate) fn send_datagram(
        &mut self,
        id: ObjectId,
        bytes: &[u8],
        how: Sending,
    ) -> Result<usize> {
        let connected = self.datagrams(id).route;
        let mut route = match how.to {
            Some(to) if to.port() == 0 => return Err(Errno::EINVAL),
            Some(to) => self.datagram_route(id, to)?,
            None => connected.ok_or(Errno::EDESTADDRREQ)?,
        };
        let group = Some(route.remote.ip()).filter(|ip| is_group(*ip));
        if group.is_none() && !route.is_internal() && self.node_of(route.remote.ip()).is_none() {
            return Err(Errno::ENETUNREACH);
        }
        if bytes.len() > LONGEST[usize::from(route.remote.is_ipv6())] {
            return Err(Errno::EMSGSIZE);
        }
        if let Some(source) = how.source.filter(|source| !source.is_unspecified()) {
            let reaches = !source.is_loopback() || route.is_internal() || group.is_some();
            if !self.is_own(source) || !reaches || source.is_ipv6() != route.local.is_ipv6() {
                return Err(Errno::EINVAL);
            }
            route.local.set_ip(source);
        }
        let interface =
            group.map(|_| self.interface_for_group(id, route, how.interface)).transpose()?;
        let socket = self.datagrams(id);
        socket.error.take().or(socket.is_shut[1].then_some(Errno::EPIPE)).map_or(Ok(()), Err)?;
        // The port of a client differs from run to run, so an answer is named by that of the service.
        let (from, to) = (route.local.port(), route.remote.port());
        let is_answer = from < FIRST_FREE && to >= FIRST_FREE;
        let names = names_of(if is_answer { from } else { to });
        let direction = if is_answer { &names.from } else { &names.to };
        let length = if how.segment == 0 { usize::MAX } else { how.segment };
        let hears_errors = connected == Some(route)
            || self.descriptors.get(id).queues_errors(route.remote.is_ipv6());
        let wants_refusal = hears_errors && group.is_none();
        let (options, family) =
            (&self.descriptors.get(id).options, usize::from(route.remote.is_ipv6()));
        let byte = |name| options.get(&name).and_then(|value| u8::try_from(*value).ok());
        let class = how.class.or(byte(CLASS[family])).unwrap_or(0);
        let hops = how.hops.or(match route.remote.ip().is_multicast() {
            true => byte(MULTICAST_HOP_LIMIT[family]).or(Some(MULTICAST_HOPS)),
            false => byte(HOP_LIMIT[family]),
        });
        for part in bytes.chunks(length).chain(bytes.is_empty().then_some(bytes)) {
            let kind = self.classify(names, part).unwrap_or(direction.data);
            let datagram = Datagram { bytes: part.to_vec(), class, hops, wants_refusal, group };
            match interface {
                Some(interface) => {
                    self.send_to_group(id, (route, interface), &datagram, (kind, names.plane))
                }
                None => self.send(route, Content::Datagram(datagram), kind, names.plane),
            }
        }
        Ok(bytes.len())
    }

    /// The UDP socket that gets the packets of a route.
    fn datagrams_at(&self, route: Route) -> Option<ObjectId> {
        self.receiver(route, |object| match object {
            Object::Datagrams(socket) => socket.route.is_none_or(|own| own == route),
            _ => false,
        })
    }

    /// Hands a datagram to its sockets.
    pub(super) fn receive_datagram(&mut self, mut route: Route, datagram: Datagram) {
        if let Some(group) = datagram.group {
            route.local.set_ip(group);
            return self.receive_for_group(route, ETHERNET_INDEX, &datagram);
        }
        let Some(id) = self.datagrams_at(route) else {
            if route.local == super::dns::ADDRESS {
                self.network.dns.queries.push_back((route, datagram.bytes));
            } else if datagram.wants_refusal {
                let names = names_of(route.local.port());
                self.send(route, Content::Unreachable, names.unreachable, names.plane);
            }
            return;
        };
        self.queue_datagram(id, (route, index_of(route.local.ip())), datagram);
    }

    /// Queues a datagram that has arrived at an interface, or drops it if the receive buffer is full.
    pub(super) fn queue_datagram(
        &mut self,
        id: ObjectId,
        (route, interface): (Route, i32),
        datagram: Datagram,
    ) {
        let envelope = Envelope {
            route,
            interface,
            class: datagram.class,
            hops: datagram.hops.unwrap_or(HOPS),
            arrived: self.wall,
        };
        let most = self.descriptors.get(id).buffer(RECEIVE_BUFFER);
        let socket = self.datagrams(id);
        let size = socket.size + datagram.bytes.len() + OVERHEAD;
        if size <= most || socket.waiting.is_empty() {
            socket.size = size;
            socket.waiting.push_back((envelope, datagram.bytes));
            self.changed_for(id, Readiness::IN);
        }
    }

    pub(super) fn receive_refusal(&mut self, route: Route) {
        let Some(id) = self.datagrams_at(route) else { return };
        let queues = self.descriptors.get(id).queues_errors(route.remote.is_ipv6());
        let socket = self.datagrams(id);
        if queues || socket.route.is_some() {
            socket.error = Some(Errno::ECONNREFUSED);
            socket.has_queued_error |= queues;
            self.changed(id);
        }
    }
}
