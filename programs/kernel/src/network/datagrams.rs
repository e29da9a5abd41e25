//! UDP sockets.

use std::collections::VecDeque;
use std::net::SocketAddrV4;

use crate::descriptors::epoll::Readiness;
use crate::{Errno, Result};

/// Longest datagram over IPv4.
pub(crate) const LONGEST: usize = 65_507;

/// Most bytes that wait in a socket. Linux has this default, and drops further datagrams.
const MOST_WAITING: usize = 212_992;

/// A UDP socket.
#[derive(Default)]
pub(crate) struct Datagrams {
    pub(crate) local: Option<SocketAddrV4>,
    /// The only address with which it communicates, if it is connected.
    pub(crate) remote: Option<SocketAddrV4>,
    waiting: VecDeque<(SocketAddrV4, Vec<u8>)>,
    size: usize,
}

impl Datagrams {
    /// Takes a datagram. It is dropped if there is no room, or if it is from another address than the
    /// connected one.
    pub(crate) fn receive(&mut self, from: SocketAddrV4, bytes: Vec<u8>) {
        let is_expected = self.remote.is_none_or(|remote| remote == from);
        if is_expected && self.size + bytes.len() <= MOST_WAITING {
            self.size += bytes.len();
            self.waiting.push_back((from, bytes));
        }
    }

    /// Reads a datagram. Returns its whole length and its sender; what does not fit is lost.
    pub(crate) fn read(&mut self, into: &mut [u8], peek: bool) -> Result<(usize, SocketAddrV4)> {
        let (from, bytes) = self.waiting.front().ok_or(Errno::EAGAIN)?;
        let (from, length, fits) = (*from, bytes.len(), bytes.len().min(into.len()));
        into[..fits].copy_from_slice(&bytes[..fits]);
        if !peek {
            self.size -= length;
            self.waiting.pop_front();
        }
        Ok((length, from))
    }

    pub(crate) fn readiness(&self) -> Readiness {
        Readiness::OUT | Readiness::IN.when(!self.waiting.is_empty())
    }
}
