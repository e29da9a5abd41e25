//! The state of a UDP socket.

use std::collections::VecDeque;
use std::net::{IpAddr, SocketAddr};

use stormglass_machine::Time;

use crate::descriptors::epoll::Readiness;
use crate::network::address::Route;
use crate::network::options::OVERHEAD;
use crate::{Errno, Result};

/// A UDP socket.
#[derive(Default)]
pub(crate) struct Datagrams {
    pub(crate) bound: Option<SocketAddr>,
    /// The only route on which it receives, if it is connected.
    pub(crate) route: Option<Route>,
    /// The refusal of an earlier datagram.
    pub(crate) error: Option<Errno>,
    /// Its queue of errors is not empty. A program that reads the queue is refused, so the entries are not kept.
    pub(crate) has_queued_error: bool,
    /// The program has shut down reading, and writing.
    pub(crate) is_shut: [bool; 2],
    pub(crate) memberships: Vec<Membership>,
    /// The index of the interface that `IP_MULTICAST_IF` has chosen, or 0.
    pub(crate) multicast_interface: i32,
    pub(super) waiting: VecDeque<(Envelope, Vec<u8>)>,
    /// The part of the receive buffer that is in use.
    pub(super) size: usize,
}

/// The properties of a datagram that has arrived.
#[derive(Clone, Copy)]
pub(crate) struct Envelope {
    pub(crate) route: Route,
    /// The index of the interface.
    pub(crate) interface: i32,
    /// The traffic class.
    pub(crate) class: u8,
    pub(crate) hops: u8,
    /// The wall clock at its arrival.
    pub(crate) arrived: Time,
}

/// The program's choices for a datagram that it sends.
#[derive(Clone, Copy, Default)]
pub(crate) struct Sending {
    pub(crate) to: Option<SocketAddr>,
    pub(crate) source: Option<IpAddr>,
    /// The index of the interface for a datagram to a group, or 0.
    pub(crate) interface: i32,
    /// These two replace the options of the socket.
    pub(crate) class: Option<u8>,
    pub(crate) hops: Option<u8>,
    /// Splits the data into datagrams of this length, unless it is 0.
    pub(crate) segment: usize,
}

impl Datagrams {
    /// Names the data that the socket receives.
    pub(crate) fn describe(&self) -> String {
        let port = self.bound.map(|bound| format!(" on port {}", bound.port()));
        format!("a datagram{}", port.unwrap_or_default())
    }

    /// Reads a datagram, and drops the bytes that do not fit. Returns its whole length.
    pub(crate) fn read(&mut self, into: &mut [u8], peek: bool) -> Result<(usize, Envelope)> {
        self.error.take().map_or(Ok(()), Err)?;
        let (envelope, bytes) = self.waiting.front().ok_or(Errno::EAGAIN)?;
        let (envelope, length, fits) = (*envelope, bytes.len(), bytes.len().min(into.len()));
        into[..fits].copy_from_slice(&bytes[..fits]);
        if !peek {
            self.size -= length + OVERHEAD;
            self.waiting.pop_front();
        }
        Ok((length, envelope))
    }

    /// Length of the next datagram.
    pub(crate) fn unread(&self) -> usize {
        self.waiting.front().map_or(0, |(_, bytes)| bytes.len())
    }

    pub(crate) fn readiness(&self) -> Readiness {
        let [reading, writing] = self.is_shut;
        Readiness::OUT
            | Readiness::IN.when(!self.waiting.is_empty() || reading)
            | Readiness::RDHUP.when(reading)
            | Readiness::HUP.when(reading && writing)
            | Readiness::ERR.when(self.error.is_some() || self.has_queued_error)
    }
}

/// A socket's membership in a group, at the interface with this index.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Membership {
    pub(crate) group: IpAddr,
    pub(crate) interface: i32,
}

impl Membership {
    /// True if this is the wanted one. The index 0 stands for any interface.
    pub(crate) fn is(self, wanted: Membership) -> bool {
        self.group == wanted.group && [0, self.interface].contains(&wanted.interface)
    }
}
