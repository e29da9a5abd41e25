//! A socket, as the calls on it need it.

use libc::{AF_INET, AF_INET6, SOCK_DGRAM, SOCK_STREAM};

use crate::descriptors::ObjectId;

/// The socket of a call.
#[derive(Clone, Copy)]
pub(super) struct Socket {
    pub(super) descriptor: i32,
    pub(super) id: ObjectId,
    /// One of the `AF_` constants.
    pub(super) family: i32,
    /// One of the `SOCK_` constants.
    pub(super) kind: i32,
}

impl Socket {
    pub(super) fn is_ip(self) -> bool {
        matches!(self.family, AF_INET | AF_INET6)
    }

    pub(super) fn is_tcp(self) -> bool {
        self.is_ip() && self.kind == SOCK_STREAM
    }

    pub(super) fn is_udp(self) -> bool {
        self.is_ip() && self.kind == SOCK_DGRAM
    }
}
