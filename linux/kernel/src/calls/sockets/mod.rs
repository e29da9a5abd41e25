//! Creates, names and connects sockets.

mod addresses;
mod control;
pub(super) mod interfaces;
pub(super) mod messages;
mod multicast;
pub(super) mod option_table;
pub(super) mod options;
mod socket;

use std::net::SocketAddr;

use libc::{AF_INET, AF_INET6, AF_NETLINK, AF_UNIX, SOCK_CLOEXEC, SOCK_NONBLOCK};
use libc::{SOCK_DGRAM, SOCK_RAW, SOCK_SEQPACKET, SOCK_STREAM};

use self::addresses::Address;
use self::socket::Socket;
use super::descriptors::check_flags;
use super::state::About;
use super::{Call, Done};
use crate::descriptors::Object;
use crate::internal::Family;
use crate::network::listeners::MOST_BACKLOG;
use crate::network::local::{Local, LocalKind};
use crate::network::options::FAMILY;
use crate::process::thread::Answer;
use crate::{Errno, Result};

/// The bits of the second argument of `socket` that are the type, and no flags.
const TYPE: i32 = 0xf;

impl Call<'_> {
    fn socket(&self, descriptor: i32) -> Result<Socket> {
        let id = self.kernel.descriptors.find(descriptor)?;
        let open = self.kernel.descriptors.get(id);
        let (usual, kind) = match &open.object {
            Object::Stream(_) | Object::Listener(_) => (AF_INET, SOCK_STREAM),
            Object::Datagrams(_) => (AF_INET, SOCK_DGRAM),
            Object::Local(socket) => match socket.kind {
                LocalKind::Stream => (AF_UNIX, SOCK_STREAM),
                LocalKind::Datagrams => (AF_UNIX, SOCK_DGRAM),
                LocalKind::Packets => (AF_UNIX, SOCK_SEQPACKET),
            },
            _ => return Err(Errno::ENOTSOCK),
        };
        let family = open.options.get(&FAMILY).copied().unwrap_or(usual);
        Ok(Socket { descriptor, id, family, kind })
    }

    /// Binds a TCP or UDP socket. The second one with `SO_REUSEPORT` at a port lets the seed choose how they share it.
    fn bind_ip(&mut self, socket: Socket, address: SocketAddr) -> Done {
        let answer = match self.kernel.is_second_at(socket.id, address) {
            true => self.ask(&[Family::SHARED_PORT], About::Port(address.port()))?,
            false => Answer::Proceeds,
        };
        self.kernel.bind_ip(socket.id, address)?;
        if let Answer::Chosen(key) = answer {
            self.kernel.network.port_keys.insert(address.port(), key);
        }
        Ok(())
    }
}

fn local_kind(kind: i32, protocol: i32) -> Result<LocalKind> {
    match kind & TYPE {
        _ if protocol != 0 && protocol != AF_UNIX => Err(Errno::EPROTONOSUPPORT),
        SOCK_STREAM => Ok(LocalKind::Stream),
        SOCK_DGRAM | SOCK_RAW => Ok(LocalKind::Datagrams),
        SOCK_SEQPACKET => Ok(LocalKind::Packets),
        _ => Err(Errno(libc::ESOCKTNOSUPPORT)),
    }
}

pub(super) fn socket(call: &mut Call<'_>, family: i32, kind: i32, protocol: i32) -> Done<i32> {
    check_flags(kind, TYPE | SOCK_CLOEXEC | SOCK_NONBLOCK)?;
    let kernel = &mut *call.kernel;
    let descriptor = match (family, kind & TYPE, protocol) {
        (AF_INET | AF_INET6, SOCK_STREAM, 0 | libc::IPPROTO_TCP) => kernel.stream_socket(),
        (AF_INET | AF_INET6, SOCK_DGRAM, 0 | libc::IPPROTO_UDP) => kernel.datagram_socket(),
        (AF_INET | AF_INET6, SOCK_RAW, 1..) | (libc::AF_PACKET, ..) => {
            return call.lack("raw sockets", Errno::EPERM);
        }
        (AF_INET | AF_INET6, ..) => {
            return call.lack("protocols other than TCP and UDP", Errno::EPROTONOSUPPORT);
        }
        (AF_UNIX, ..) => kernel.open(Object::Local(Local::new(local_kind(kind, protocol)?))),
        // The kernel is its peer, and puts the answers into its queue.
        (AF_NETLINK, SOCK_RAW | SOCK_DGRAM, libc::NETLINK_ROUTE) => {
            kernel.open(Object::Local(Local::new(LocalKind::Datagrams)))
        }
        (AF_NETLINK, ..) => {
            return call.lack("netlink other than NETLINK_ROUTE", Errno::EPROTONOSUPPORT);
        }
        _ => return call.lack(&format!("sockets of family {family}"), Errno::EAFNOSUPPORT),
    }?;
    if matches!(family, AF_INET6 | AF_NETLINK) {
        kernel.set_option(descriptor, FAMILY, family)?;
    }
    call.created(descriptor, kind)
}

pub(super) fn socketpair(
    call: &mut Call<'_>,
    family: i32,
    kind: i32,
    protocol: i32,
    to: u64,
) -> Done {
    check_flags(kind, TYPE | SOCK_CLOEXEC | SOCK_NONBLOCK)?;
    if family != AF_UNIX {
        return Err(Errno::EOPNOTSUPP.into());
    }
    let (first, second) = call.kernel.local_pair(local_kind(kind, protocol)?)?;
    let ends = [call.created(first, kind)?, call.created(second, kind)?];
    Ok(call.memory.put(to, ends)?)
}

pub(super) fn bind(call: &mut Call<'_>, descriptor: i32, at: u64, length: u32) -> Done {
    let socket = call.socket(descriptor)?;
    Ok(match call.own_address(socket, at, length)? {
        Address::Ip(address) => return call.bind_ip(socket, address),
        Address::Local(name) => call.kernel.bind_local(socket.id, name),
        // The interfaces of a node never change, so its groups have no messages.
        Address::Netlink(_) => Ok(()),
        Address::Unspecified => Err(Errno::EINVAL),
    }?)
}

pub(super) fn listen(call: &mut Call<'_>, descriptor: i32, backlog: u32) -> Done {
    let (socket, backlog) = (call.socket(descriptor)?, MOST_BACKLOG.min(backlog as usize));
    Ok(match socket.is_ip() {
        true => call.kernel.listen_tcp(socket.id, backlog),
        false => call.kernel.listen_local(socket.id, backlog),
    }?)
}

pub(super) fn accept(call: &mut Call<'_>, descriptor: i32, to: u64, length: u64) -> Done<i32> {
    accept4(call, descriptor, to, length, 0)
}

pub(super) fn accept4(
    call: &mut Call<'_>,
    descriptor: i32,
    to: u64,
    length: u64,
    flags: i32,
) -> Done<i32> {
    check_flags(flags, SOCK_CLOEXEC | SOCK_NONBLOCK)?;
    let socket = call.socket(descriptor)?;
    call.meet_accept_fault(socket.id)?;
    let accepted = match socket.is_ip() {
        true => call.kernel.accept_tcp(socket.id).map(|(new, peer)| (new, Address::Ip(peer))),
        false => call.kernel.accept_local(socket.id).map(|(new, peer)| (new, Address::Local(peer))),
    };
    let (accepted, peer) = match accepted {
        Err(Errno::EAGAIN) if call.is_read_shut(descriptor, 0) => return Err(Errno::EINVAL.into()),
        Err(Errno::EAGAIN) => return call.block(descriptor, true),
        accepted => accepted?,
    };
    if to != 0 {
        call.put_address(socket, Some(&peer), to, length)?;
    }
    call.created(accepted, flags)
}

pub(super) fn connect(call: &mut Call<'_>, descriptor: i32, at: u64, length: u32) -> Done {
    let socket = call.socket(descriptor)?;
    let to = call.peer_address(socket, at, length)?;
    let result = match to {
        Address::Ip(address) => call.kernel.connect_ip(socket.id, address),
        Address::Local(name) => call.kernel.connect_local(socket.id, &name),
        Address::Netlink(_) => Ok(()),
        Address::Unspecified if socket.is_tcp() => call.kernel.disconnect_tcp(socket.id),
        Address::Unspecified if socket.is_udp() => call.kernel.connect_datagrams(socket.id, None),
        Address::Unspecified if socket.kind != SOCK_DGRAM => Err(Errno::EINVAL),
        Address::Unspecified => {
            call.kernel.disconnect_local(socket.id);
            Ok(())
        }
    };
    if result == Err(Errno::EINPROGRESS) {
        call.kernel.await_room(descriptor);
    }
    match result {
        Err(Errno::EAGAIN) => call.block(descriptor, false),
        Err(Errno::EALREADY) if call.has_timed_out() => Err(Errno::EINPROGRESS.into()),
        Err(Errno::EINPROGRESS | Errno::EALREADY) if !call.kernel.is_nonblocking(descriptor)? => {
            // A connection within the node is open or refused already.
            match call.kernel.readiness(descriptor).is_none() {
                true => call.block(descriptor, false),
                false => connect(call, descriptor, at, length),
            }
        }
        result => Ok(result?),
    }
}

pub(super) fn getsockname(call: &mut Call<'_>, descriptor: i32, to: u64, length: u64) -> Done {
    let socket = call.socket(descriptor)?;
    let address = match socket.family {
        AF_UNIX => Address::Local(call.kernel.local(socket.id).name.clone()),
        AF_NETLINK => Address::Netlink(call.kernel.pid()),
        _ => Address::Ip(call.kernel.local_ip(socket.id)?),
    };
    Ok(call.put_address(socket, Some(&address), to, length)?)
}

pub(super) fn getpeername(call: &mut Call<'_>, descriptor: i32, to: u64, length: u64) -> Done {
    let socket = call.socket(descriptor)?;
    let address = match socket.family {
        AF_UNIX => match call.kernel.local(socket.id) {
            local if local.has_peer() => Address::Local(local.peer_name.clone()),
            _ => return Err(Errno::ENOTCONN.into()),
        },
        AF_NETLINK => Address::Netlink(0),
        _ => Address::Ip(call.kernel.remote_ip(socket.id)?),
    };
    Ok(call.put_address(socket, Some(&address), to, length)?)
}

pub(super) fn shutdown(call: &mut Call<'_>, descriptor: i32, how: i32) -> Done {
    call.socket(descriptor)?;
    if !(libc::SHUT_RD..=libc::SHUT_RDWR).contains(&how) {
        return Err(Errno::EINVAL.into());
    }
    Ok(call.kernel.shut_down(descriptor, how != libc::SHUT_WR, how != libc::SHUT_RD)?)
}
