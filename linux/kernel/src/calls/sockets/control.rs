//! Control messages, as in cmsg(3).

use std::net::IpAddr;

use libc::{AF_INET6, AF_UNIX, IPPROTO_IP, IPPROTO_IPV6, SOL_SOCKET};

use super::options::{SOL_UDP, UDP_SEGMENT};
use super::socket::Socket;
use crate::calls::{Call, Done, Value};
use crate::descriptors::ObjectId;
use crate::network::address::{is_group, loopback, mapped};
use crate::network::datagrams::{Envelope, Sending};
use crate::network::local::Message;
use crate::process::credentials::{Peer, permit};
use crate::{Errno, Readiness, Result};

/// `cmsghdr`: the length with this head, the level and the type.
type Head = (u64, i32, i32);

/// Most descriptors in one message.
const MOST_RIGHTS: usize = 253;

/// The choices that a program makes with the control messages of a send.
#[derive(Default)]
pub(super) struct Choices {
    pub(super) datagram: Sending,
    pub(super) rights: Vec<ObjectId>,
}

/// The program's buffer for the control messages of a receive.
#[derive(Default)]
pub(super) struct Room {
    pub(super) at: u64,
    pub(super) size: usize,
    pub(super) used: usize,
    /// A message did not fit.
    pub(super) is_truncated: bool,
}

impl Room {
    /// Number of bytes of data that a further message can have.
    fn left(&self) -> Option<usize> {
        self.size.checked_sub(self.used + Head::SIZE).filter(|_| self.at != 0)
    }
}

impl Call<'_> {
    fn number(&self, socket: Socket, option: (i32, i32)) -> i32 {
        self.kernel.descriptors.get(socket.id).options.get(&option).copied().unwrap_or(0)
    }

    /// Reads the control messages of a send. The options of the socket are the defaults.
    pub(super) fn choices(&mut self, socket: Socket, at: u64, size: usize) -> Done<Choices> {
        let mut choices = Choices::default();
        if socket.is_udp() {
            choices.datagram.segment = self.number(socket, (SOL_UDP, UDP_SEGMENT)) as usize;
        }
        let mut used = 0;
        while used + Head::SIZE <= size {
            let (length, level, kind) = self.memory.get::<Head>(at + used as u64)?;
            if !(Head::SIZE..=size - used).contains(&(length as usize)) {
                return Err(Errno::EINVAL.into());
            }
            let data = (at + (used + Head::SIZE) as u64, length as usize - Head::SIZE);
            self.choose(socket, (level, kind), data, &mut choices)?;
            used += (length as usize).next_multiple_of(8);
        }
        Ok(choices)
    }

    fn choose(
        &mut self,
        socket: Socket,
        (level, kind): (i32, i32),
        (at, length): (u64, usize),
        Choices { datagram, rights }: &mut Choices,
    ) -> Done {
        match (level, kind, length) {
            (SOL_SOCKET, libc::SCM_RIGHTS, _) if socket.family == AF_UNIX => {
                if rights.len() + length / 4 > MOST_RIGHTS {
                    return Err(Errno::EINVAL.into());
                }
                for at in (at..).step_by(4).take(length / 4) {
                    rights.push(self.kernel.descriptors.find(self.memory.get(at)?)?);
                }
            }
            // The receiver gets the real ids, whichever of its own the sender states.
            (SOL_SOCKET, libc::SCM_CREDENTIALS, 12) => {
                let ((pid, user, group), own) =
                    (self.memory.get::<Peer>(at)?, self.kernel.credentials());
                permit(
                    pid == self.kernel.pid()
                        && own.user.contains(user)
                        && own.group.contains(group),
                )?;
            }
            (IPPROTO_IP, libc::IP_TOS, 1) => datagram.class = Some(self.memory.get(at)?),
            (IPPROTO_IP, libc::IP_TOS, 4) => datagram.class = self.header_field(at, 0)?,
            (IPPROTO_IP, libc::IP_TTL, 4) => datagram.hops = self.header_field(at, 1)?,
            (IPPROTO_IPV6, libc::IPV6_TCLASS, 4) => datagram.class = self.header_field(at, -1)?,
            (IPPROTO_IPV6, libc::IPV6_HOPLIMIT, 4) => datagram.hops = self.header_field(at, -1)?,
            (IPPROTO_IP, libc::IP_PKTINFO, 12) => {
                let (interface, source) = self.memory.get::<(i32, [u8; 4])>(at)?;
                (datagram.interface, datagram.source) = (interface, Some(source.into()));
            }
            (IPPROTO_IPV6, libc::IPV6_PKTINFO, 20) => {
                let (source, interface) = self.memory.get::<([u8; 16], i32)>(at)?;
                datagram.source = Some(IpAddr::from(source).to_canonical());
                datagram.interface = interface;
            }
            (SOL_UDP, UDP_SEGMENT, 2) => datagram.segment = self.memory.get::<u16>(at)?.into(),
            // The network has no fragments.
            (IPPROTO_IPV6, libc::IPV6_DONTFRAG, 4) => {}
            // Linux skips the messages for other protocols.
            (SOL_SOCKET, libc::SCM_RIGHTS, _) => {}
            _ if level != SOL_SOCKET
                && !(socket.is_udp() && [IPPROTO_IP, IPPROTO_IPV6, SOL_UDP].contains(&level)) => {}
            _ => {
                return self
                    .lack(&format!("control message {kind} of level {level}"), Errno::EINVAL);
            }
        }
        Ok(())
    }

    /// Reads an integer for a byte of the IP header. -1 stands for the default.
    fn header_field(&mut self, at: u64, least: i32) -> Result<Option<u8>> {
        let value = self.memory.get::<i32>(at)?;
        (least..=255).contains(&value).then(|| value.try_into().ok()).ok_or(Errno::EINVAL)
    }

    /// Appends a control message, or as much of it as fits.
    fn put_control(
        &mut self,
        room: &mut Room,
        (level, kind): (i32, i32),
        data: &[u8],
    ) -> Result<()> {
        let fits = room.left().map(|left| left.min(data.len()));
        room.is_truncated |= fits != Some(data.len());
        let Some(fits) = fits else { return Ok(()) };
        let (at, length) = (room.at + room.used as u64, Head::SIZE + fits);
        self.memory.put::<Head>(at, (length as u64, level, kind))?;
        room.used = (room.used + length.next_multiple_of(8)).min(room.size);
        self.memory.write(at + Head::SIZE as u64, &data[..fits])
    }

    /// Appends a control message if the program has asked for it by an option of the same level.
    fn put_if_asked<T: Value>(
        &mut self,
        (socket, room): (Socket, &mut Room),
        (level, option, kind): (i32, i32, i32),
        value: T,
    ) -> Result<()> {
        if self.number(socket, (level, option)) == 0 {
            return Ok(());
        }
        let bytes = &mut [0; 32][..T::SIZE];
        value.encode(bytes);
        self.put_control(room, (level, kind), bytes)
    }

    /// Writes the control messages of a UDP datagram.
    pub(super) fn describe_datagram(
        &mut self,
        socket: Socket,
        envelope: Envelope,
        room: &mut Room,
    ) -> Result<()> {
        let (ip, class, hops) =
            (envelope.route.local.ip(), envelope.class, i32::from(envelope.hops));
        let nanos = envelope.arrived.as_nanos();
        let time = |unit: u64| [nanos / 1_000_000_000, nanos % 1_000_000_000 / unit];
        for (option, unit) in [
            (libc::SO_TIMESTAMP, 1000),
            (libc::SO_TIMESTAMPNS, 1),
            (libc::SO_TIMESTAMP_NEW, 1000),
            (libc::SO_TIMESTAMPNS_NEW, 1),
        ] {
            self.put_if_asked((socket, room), (SOL_SOCKET, option, option), time(unit))?;
        }
        if socket.family == AF_INET6 {
            let option = (IPPROTO_IPV6, libc::IPV6_RECVPKTINFO, libc::IPV6_PKTINFO);
            self.put_if_asked((socket, room), option, (mapped(ip).octets(), envelope.interface))?;
        }
        let IpAddr::V4(v4) = ip else {
            let option = (IPPROTO_IPV6, libc::IPV6_RECVHOPLIMIT, libc::IPV6_HOPLIMIT);
            self.put_if_asked((socket, room), option, hops)?;
            let option = (IPPROTO_IPV6, libc::IPV6_RECVTCLASS, libc::IPV6_TCLASS);
            return self.put_if_asked((socket, room), option, i32::from(class));
        };
        // The address from which an answer would come.
        let own = match is_group(ip) {
            false => ip,
            true if envelope.route.remote.ip().is_loopback() => loopback(false),
            true => self.kernel.ip_of(self.kernel.node(), false),
        };
        let [.., a, b, c, d] = mapped(own).octets();
        let option = (IPPROTO_IP, libc::IP_PKTINFO, libc::IP_PKTINFO);
        self.put_if_asked((socket, room), option, (envelope.interface, [a, b, c, d], v4.octets()))?;
        self.put_if_asked((socket, room), (IPPROTO_IP, libc::IP_RECVTTL, libc::IP_TTL), hops)?;
        self.put_if_asked((socket, room), (IPPROTO_IP, libc::IP_RECVTOS, libc::IP_TOS), class)
    }

    /// Writes the control message of `TCP_INQ`. The end of the stream counts as a byte, so that the program reads it.
    pub(super) fn describe_stream(&mut self, socket: Socket, room: &mut Room) -> Result<()> {
        let has_ended = !(self.kernel.readiness(socket.descriptor) & Readiness::RDHUP).is_none();
        let left = self.kernel.unread(socket.id)?.max(has_ended.into()) as i32;
        self.put_if_asked((socket, room), (libc::IPPROTO_TCP, libc::TCP_INQ, libc::TCP_INQ), left)
    }

    /// Writes the control messages of a Unix socket, and gives the passed objects their descriptors.
    pub(super) fn describe_message(
        &mut self,
        socket: Socket,
        Message { process, rights, .. }: &Message,
        flags: i32,
        room: &mut Room,
    ) -> Result<()> {
        let option = (SOL_SOCKET, libc::SO_PASSCRED, libc::SCM_CREDENTIALS);
        self.put_if_asked((socket, room), option, *process)?;
        let mut numbers = Vec::new();
        for right in rights.iter().take(room.left().unwrap_or(0) / 4) {
            let Ok(descriptor) = self.kernel.duplicate_object(*right) else { break };
            self.kernel.set_close_on_exec(descriptor, flags & libc::MSG_CMSG_CLOEXEC != 0)?;
            numbers.extend(descriptor.to_le_bytes());
        }
        room.is_truncated |= numbers.len() / 4 < rights.len();
        if numbers.is_empty() {
            return Ok(());
        }
        self.put_control(room, (SOL_SOCKET, libc::SCM_RIGHTS), &numbers)
    }
}
