//! UDP datagrams to a group: multicast and broadcast.
//!
//! The network is one link without routers, whose switch knows no members. So each node gets a copy of the datagram,
//! which meets the faults of its own link, and the receiving kernel chooses the sockets.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use stormglass_machine::NodeId;

use super::address::{ETHERNET_INDEX, LOOPBACK_INDEX, Route, index_of, is_interface, loopback};
use super::claims::listens_at;
use super::datagrams::state::Membership;
use super::options::{MULTICAST_ALL, MULTICAST_INTERFACE, MULTICAST_LOOP};
use super::wire::{self, Content, Datagram};
use crate::descriptors::{Object, ObjectId, Open};
use crate::{Action, Errno, Kernel, Result};

/// Most groups of IPv4 that a socket can join, as `igmp_max_memberships` has it by default.
const MOST_GROUPS: usize = 20;

/// The scope of the IPv6 groups whose datagrams stay in their node.
const INTERFACE_LOCAL: u8 = 1;

/// True for the groups of all hosts, which each interface has joined.
fn has_all_hosts(group: IpAddr) -> bool {
    match group {
        IpAddr::V4(group) => group == Ipv4Addr::new(224, 0, 0, 1),
        IpAddr::V6(group) => matches!(group.segments(), [0xff01 | 0xff02, 0, 0, 0, 0, 0, 0, 1]),
    }
}

fn memberships(open: &Open) -> &[Membership] {
    match &open.object {
        Object::Datagrams(socket) => &socket.memberships,
        _ => &[],
    }
}

/// True if a socket takes the datagrams of a group that its node receives.
fn accepts(open: &Open, Membership { group, interface }: Membership) -> bool {
    // IPv6 does not compare the interface.
    let wanted = Membership { group, interface: if group.is_ipv6() { 0 } else { interface } };
    !group.is_multicast()
        || memberships(open).iter().any(|own| own.is(wanted))
        || open.takes_all_groups(group.is_ipv6())
}

impl Open {
    /// True if it also receives the groups that only other sockets have joined. That is the default for its own family.
    pub(crate) fn takes_all_groups(&self, is_v6: bool) -> bool {
        let set = self.options.get(&MULTICAST_ALL[usize::from(is_v6)]);
        set.map_or(is_v6 == self.is_v6(), |value| *value != 0)
    }
}

impl Kernel {
    /// Lets a UDP socket join a group. The index 0 stands for the interface of the default route.
    pub(crate) fn join_group(&mut self, id: ObjectId, wanted: Membership) -> Result<()> {
        let interface = if wanted.interface == 0 { ETHERNET_INDEX } else { wanted.interface };
        let new = Membership { interface, ..wanted };
        let joined = &mut self.datagrams(id).memberships;
        if !is_interface(interface) {
            return Err(Errno::ENODEV);
        }
        if joined.iter().any(|own| own.is(if new.group.is_ipv6() { wanted } else { new })) {
            return Err(Errno::EADDRINUSE);
        }
        let of_v4 = joined.iter().filter(|own| own.group.is_ipv4()).count();
        if new.group.is_ipv4() && of_v4 >= MOST_GROUPS {
            return Err(Errno(libc::ENOBUFS));
        }
        joined.push(new);
        Ok(())
    }

    /// Ends a membership. The index 0 stands for the default interface, and in IPv6 for any.
    pub(crate) fn leave_group(&mut self, id: ObjectId, mut wanted: Membership) -> Result<()> {
        if wanted.interface == 0 && wanted.group.is_ipv4() {
            wanted.interface = ETHERNET_INDEX;
        }
        let joined = &mut self.datagrams(id).memberships;
        let position = joined.iter().rposition(|own| own.is(wanted));
        joined.remove(position.ok_or(Errno::EADDRNOTAVAIL)?);
        Ok(())
    }

    /// The address from which a socket without one sends to a group.
    pub(super) fn source_for_group(&self, id: ObjectId, group: IpAddr) -> IpAddr {
        let chosen = self.descriptors.get(id).options.get(&MULTICAST_INTERFACE[0]);
        match chosen.filter(|address| **address != 0) {
            Some(address) if group.is_ipv4() && group.is_multicast() => {
                address.to_le_bytes().into()
            }
            _ if group.is_loopback() => loopback(false),
            _ => self.ip_of(self.node(), group.is_ipv6()),
        }
    }

    /// The index of the interface on which a socket sends to a group. `asked` is that of a control message, or 0.
    pub(super) fn interface_for_group(
        &mut self,
        id: ObjectId,
        Route { remote, local }: Route,
        asked: i32,
    ) -> Result<i32> {
        let (group, source) = (remote.ip(), local.ip());
        let chosen = match group {
            _ if !group.is_multicast() => 0,
            IpAddr::V4(_) => self.datagrams(id).multicast_interface,
            IpAddr::V6(_) => {
                self.descriptors.get(id).options.get(&MULTICAST_INTERFACE[1]).copied().unwrap_or(0)
            }
        };
        let interface = match group {
            _ if asked != 0 => asked,
            _ if chosen != 0 => chosen,
            IpAddr::V4(group) if group.is_multicast() || group.is_broadcast() => index_of(source),
            _ => index_of(group),
        };
        match interface {
            // Linux has no route for the groups of IPv6 there.
            LOOPBACK_INDEX if group.is_ipv6() => Err(Errno::ENETUNREACH),
            ETHERNET_INDEX if source.is_loopback() => Err(Errno::EINVAL),
            LOOPBACK_INDEX | ETHERNET_INDEX => Ok(interface),
            _ => Err(Errno::ENODEV),
        }
    }

    /// Sends a datagram to the sockets of this node at once, and a copy to each node on the link.
    pub(super) fn send_to_group(
        &mut self,
        id: ObjectId,
        (route, interface): (Route, i32),
        datagram: &Datagram,
        (kind, plane): (&'static str, &'static str),
    ) {
        let (group, is_v6) = (route.remote.ip(), route.remote.is_ipv6());
        let loops = self.descriptors.get(id).options.get(&MULTICAST_LOOP[usize::from(is_v6)]);
        // The loopback interface receives all that it sends.
        if loops != Some(&0) || interface == LOOPBACK_INDEX || !group.is_multicast() {
            self.receive_for_group(route.reversed(), interface, datagram);
        }
        let has_scope_of_node =
            matches!(group, IpAddr::V6(group) if group.octets()[1] & 0xf == INTERFACE_LOCAL);
        if interface == LOOPBACK_INDEX || datagram.hops == Some(0) || has_scope_of_node {
            return;
        }
        let ports = (route.local.port(), route.remote.port());
        let packet = wire::pack(ports, is_v6, Content::Datagram(datagram.clone()), kind, plane);
        for to in (0..self.nodes).map(NodeId) {
            if to != self.node() && Some(to) != self.network.zone.outside && self.reaches(to) {
                self.actions.push(Action::Send { to, packet: packet.clone() });
            }
        }
    }

    /// Gives each socket that takes a datagram of a group its own copy. The local end of the route is the group.
    pub(super) fn receive_for_group(&mut self, route: Route, interface: i32, datagram: &Datagram) {
        let membership = Membership { group: route.local.ip(), interface };
        let is_joined = |(_, open)| memberships(open).contains(&membership);
        if membership.group.is_multicast()
            && !has_all_hosts(membership.group)
            && !self.descriptors.iter().any(is_joined)
        {
            return;
        }
        let takers = self.descriptors.iter().filter(|(_, open)| {
            hears(open, route.remote) && listens_at(open, route.local) && accepts(open, membership)
        });
        for id in Vec::from_iter(takers.map(|(id, _)| id)) {
            self.queue_datagram(id, (route, interface), datagram.clone());
        }
    }
}

/// True for a UDP socket, unless it is connected to another sender.
fn hears(open: &Open, sender: SocketAddr) -> bool {
    matches!(&open.object, Object::Datagrams(it) if it.route.is_none_or(|own| own.remote == sender))
}
