//! The options by which a socket joins groups, and chooses its interface for multicast.

use std::net::IpAddr;

use libc::{AF_INET, AF_INET6, IPPROTO_IP, IPPROTO_IPV6};

use super::socket::Socket;
use crate::calls::{Call, Value};
use crate::network::address::{index_of, is_interface};
use crate::network::datagrams::state::Membership;
use crate::network::options::{MULTICAST_INTERFACE, Name};
use crate::{Errno, Result};

/// `ip_mreqn`: a group, the address of an interface, and its index. `ip_mreq` lacks the index.
type Request = ([u8; 4], [u8; 4], i32);
/// `group_req`: the index of an interface, padding, and a `sockaddr_storage` as its family and the rest.
type GroupRequest = (i32, u32, u16, [u8; 126]);

/// Stands for an address that no interface has.
const NO_INTERFACE: i32 = -1;

impl Call<'_> {
    /// Sets an option of this file. `None` for any other one.
    pub(super) fn set_multicast_option(
        &mut self,
        socket: Socket,
        option: Name,
        given: (u64, i32),
    ) -> Option<Result<()>> {
        let joins = match option {
            (IPPROTO_IP, libc::IP_MULTICAST_IF) => return Some(self.send_on(socket, given)),
            (IPPROTO_IPV6, libc::IPV6_MULTICAST_IF) => return Some(self.send_v6_on(socket, given)),
            (IPPROTO_IP, libc::IP_ADD_MEMBERSHIP)
            | (IPPROTO_IPV6, libc::IPV6_ADD_MEMBERSHIP)
            | (IPPROTO_IP | IPPROTO_IPV6, libc::MCAST_JOIN_GROUP) => true,
            (IPPROTO_IP, libc::IP_DROP_MEMBERSHIP)
            | (IPPROTO_IPV6, libc::IPV6_DROP_MEMBERSHIP)
            | (IPPROTO_IP | IPPROTO_IPV6, libc::MCAST_LEAVE_GROUP) => false,
            _ => return None,
        };
        if !socket.is_udp() {
            return Some(Err(Errno(libc::EPROTO)));
        }
        Some(self.membership(option, given).and_then(|wanted| {
            if !wanted.group.is_multicast() && (joins || wanted.group.is_ipv6()) {
                Err(Errno::EINVAL)
            } else if joins {
                self.kernel.join_group(socket.id, wanted)
            } else {
                self.kernel.leave_group(socket.id, wanted)
            }
        }))
    }

    /// Reads the value of an option that joins or leaves a group.
    fn membership(&mut self, (level, name): Name, given: (u64, i32)) -> Result<Membership> {
        if [libc::MCAST_JOIN_GROUP, libc::MCAST_LEAVE_GROUP].contains(&name) {
            let (interface, _, family, rest) = self.given::<GroupRequest>(given)?;
            // The port precedes the address, and in IPv6 also the flow label.
            let group = match (level, family.into()) {
                (IPPROTO_IP, AF_INET) => <[u8; 4]>::decode(&rest[2..]).into(),
                (IPPROTO_IP, _) => return Err(Errno::EINVAL),
                (_, AF_INET6) => <[u8; 16]>::decode(&rest[6..]).into(),
                _ => return Err(Errno::EADDRNOTAVAIL),
            };
            return Ok(Membership { group, interface });
        }
        if level == IPPROTO_IPV6 {
            let (group, interface) = self.given::<([u8; 16], i32)>(given)?;
            return Ok(Membership { group: group.into(), interface });
        }
        let request = self.request(given)?;
        Ok(Membership { group: request.0.into(), interface: self.interface_in(request) })
    }

    /// Reads an `ip_mreqn` or an `ip_mreq`.
    fn request(&mut self, given @ (_, length): (u64, i32)) -> Result<Request> {
        if length >= Request::SIZE as i32 {
            return self.given(given);
        }
        let [group, address] = self.given(given)?;
        Ok((group, address, 0))
    }

    /// The index of the interface that a request names, or 0 if it names none.
    fn interface_in(&self, (_, address, index): Request) -> i32 {
        match IpAddr::from(address) {
            address if index != 0 || address.is_unspecified() => index,
            address if self.kernel.is_own(address) => index_of(address),
            _ => NO_INTERFACE,
        }
    }

    /// Sets `IP_MULTICAST_IF`, whose value may also be only an address.
    fn send_on(&mut self, socket: Socket, given @ (_, length): (u64, i32)) -> Result<()> {
        if !socket.is_udp() {
            return Err(Errno::EINVAL);
        }
        let request @ (_, address, _) =
            if length < 8 { ([0; 4], self.given(given)?, 0) } else { self.request(given)? };
        let interface = self.interface_in(request);
        if interface != 0 && !is_interface(interface) {
            return Err(Errno::EADDRNOTAVAIL);
        }
        self.kernel.datagrams(socket.id).multicast_interface = interface;
        let address = i32::from_le_bytes(address);
        self.kernel.set_option(socket.descriptor, MULTICAST_INTERFACE[0], address)
    }

    /// Sets `IPV6_MULTICAST_IF`.
    fn send_v6_on(&mut self, socket: Socket, given: (u64, i32)) -> Result<()> {
        if !socket.is_udp() {
            return Err(Errno::ENOPROTOOPT);
        }
        let interface = self.given(given)?;
        if interface != 0 && !is_interface(interface) {
            return Err(Errno::ENODEV);
        }
        self.kernel.set_option(socket.descriptor, MULTICAST_INTERFACE[1], interface)
    }
}
