//! Converts the messages between two kernels to packets, and back.
//!
//! A message that is no plain [`Segment`] travels as a datagram from port 0, with a trailer: its type, its family,
//! its true port, a connection and a value. The network does not retransmit such a packet. The address of a group precedes
//! the trailer.

use std::net::{IpAddr, Ipv6Addr};

use super::address::mapped;
use super::packet::{Packet, Segment};
use super::wire;

/// Length of the trailer.
const TRAILER: usize = 12;
/// Length of the address of a group, which has the form of IPv6.
const GROUP: usize = 16;

/// A message between two kernels.
pub(super) enum Content {
    /// A segment of TCP.
    Segment(Segment),
    /// A message about a TCP connection that the network may lose.
    Notice(u32, Notice),
    Datagram(Datagram),
    /// No socket takes a datagram whose sender wants to know that.
    Unreachable,
}

#[derive(Clone, Copy)]
pub(super) enum Notice {
    /// Repeats [`Segment::Connect`].
    Connect,
    /// Asks whether the connection still exists.
    Probe,
    /// Answers a probe.
    Alive,
    /// States the size of the sender's receive buffer.
    Window(u32),
    /// States the size to which a fault has shrunk that buffer, and asks the receiver to shrink its own.
    Small(u32),
}

#[derive(Clone, Default)]
pub(super) struct Datagram {
    pub(super) bytes: Vec<u8>,
    /// The traffic class, with the bits of ECN.
    pub(super) class: u8,
    /// The hop limit, if the sender has chosen one.
    pub(super) hops: Option<u8>,
    /// The sender learns of a refusal, since it is connected or has `IP_RECVERR`.
    pub(super) wants_refusal: bool,
    /// Its destination, if that is an address of multicast or broadcast.
    pub(super) group: Option<IpAddr>,
}

impl Datagram {
    /// Number of the bytes that follow its data in a packet with a trailer.
    pub(super) fn overhead(&self) -> usize {
        if self.group.is_some() { GROUP + TRAILER } else { TRAILER }
    }
}

/// The number of a new connection. Its lowest bit is its family.
pub(super) fn connection_number(random: u32, is_v6: bool) -> u32 {
    random & !1 | u32::from(is_v6)
}

#[inline(always)]
pub(super) fn pack(
    (from, to): (u16, u16),
    is_v6: bool,
    content: Content,
    kind: &'static str,
    plane: &'static str,
) -> Packet {
    let (mut bytes, tag, connection, value) = match content {
        Content::Segment(segment) => return Packet { from, to, segment, kind, plane },
        Content::Datagram(Datagram {
            bytes,
            class: 0,
            hops: None,
            wants_refusal: false,
            group: None,
        }) if !is_v6 => {
            return Packet { from, to, segment: Segment::Datagram(bytes), kind, plane };
        }
        Content::Datagram(Datagram { mut bytes, class, hops, wants_refusal, group }) => {
            bytes.extend(group.iter().flat_map(|group| mapped(*group).octets()));
            let value = [class, hops.is_some().into(), hops.unwrap_or(0), group.is_some().into()];
            (bytes, 0, u32::from(wants_refusal), u32::from_le_bytes(value))
        }
        Content::Unreachable => (Vec::new(), 1, 0, 0),
        Content::Notice(connection, Notice::Connect) => (Vec::new(), 2, connection, 0),
        Content::Notice(connection, Notice::Probe) => (Vec::new(), 3, connection, 0),
        Content::Notice(connection, Notice::Alive) => (Vec::new(), 4, connection, 0),
        Content::Notice(connection, Notice::Window(size)) => (Vec::new(), 5, connection, size),
        Content::Notice(connection, Notice::Small(size)) => (Vec::new(), 6, connection, size),
    };
    bytes.reserve_exact(TRAILER);
    bytes.extend([tag, is_v6.into()]);
    bytes.extend(from.to_le_bytes());
    bytes.extend([connection, value].into_iter().flat_map(u32::to_le_bytes));
    Packet { from: 0, to, segment: Segment::Datagram(bytes), kind, plane }
}

/// The sender's port, whether the family is IPv6, and the content of the trailer if there is one.
#[inline(always)]
pub(super) fn head(packet: &Packet) -> (u16, bool, Option<Content>) {
    let parts = match &packet.segment {
        Segment::Datagram(bytes) if packet.from == 0 => bytes.split_last_chunk::<TRAILER>(),
        _ => None,
    };
    let Some((before, &[tag, family, low, high, a, b, c, d, e, f, g, h])) = parts else {
        let is_v6 = packet.segment.connection().is_some_and(|number| number & 1 == 1);
        return (packet.from, is_v6, None);
    };
    let [connection, value] = [[a, b, c, d], [e, f, g, h]].map(u32::from_le_bytes);
    let content = match tag {
        0 => Content::Datagram(Datagram {
            bytes: Vec::new(),
            class: e,
            hops: (f != 0).then_some(g),
            wants_refusal: a != 0,
            group: before
                .last_chunk::<GROUP>()
                .filter(|_| h != 0)
                .map(|octets| Ipv6Addr::from(*octets).to_canonical()),
        }),
        1 => Content::Unreachable,
        2 => Content::Notice(connection, Notice::Connect),
        3 => Content::Notice(connection, Notice::Probe),
        4 => Content::Notice(connection, Notice::Alive),
        6 => Content::Notice(connection, Notice::Small(value)),
        _ => Content::Notice(connection, Notice::Window(value)),
    };
    (u16::from_le_bytes([low, high]), family != 0, Some(content))
}

#[inline(always)]
pub(super) fn unpack(packet: Packet) -> Content {
    match (head(&packet).2, packet.segment) {
        (Some(Content::Datagram(datagram)), Segment::Datagram(mut bytes)) => {
            bytes.truncate(bytes.len() - datagram.overhead());
            Content::Datagram(Datagram { bytes, ..datagram })
        }
        (Some(content), _) => content,
        (None, Segment::Datagram(bytes)) => {
            Content::Datagram(Datagram { bytes, ..Datagram::default() })
        }
        (None, segment) => Content::Segment(segment),
    }
}

impl Packet {
    /// True if TCP only asks whether the other side is alive or has room, or answers that.
    #[doc(hidden)]
    pub fn is_probe(&self) -> bool {
        matches!(wire::head(self).2, Some(Content::Notice(_, Notice::Probe | Notice::Alive)))
    }

    /// The answer of an operating system without a process that uses the port.
    pub fn refusal(&self) -> Option<Packet> {
        if self.is_letter() {
            return None;
        }
        let (from, is_v6, content) = wire::head(self);
        let reset = |connection| (Content::Segment(Segment::Reset(connection)), "reset");
        let (answer, kind) = match content {
            Some(Content::Notice(connection, Notice::Connect | Notice::Probe)) => reset(connection),
            Some(Content::Datagram(datagram)) if datagram.wants_refusal => {
                (Content::Unreachable, "unreachable")
            }
            None if !matches!(self.segment, Segment::Reset(_) | Segment::Read { .. }) => {
                reset(self.segment.connection()?)
            }
            _ => return None,
        };
        Some(wire::pack((self.to, from), is_v6, answer, kind, self.plane))
    }

    /// The bytes that a program has sent with it.
    pub(super) fn data(&self) -> Option<&[u8]> {
        match &self.segment {
            _ if self.is_letter() => self.data_of_letter(),
            Segment::Data { bytes, .. } => Some(bytes),
            Segment::Datagram(bytes) => match wire::head(self).2 {
                None => Some(bytes),
                Some(Content::Datagram(it)) => Some(&bytes[..bytes.len() - it.overhead()]),
                Some(_) => None,
            },
            _ => None,
        }
    }
}
