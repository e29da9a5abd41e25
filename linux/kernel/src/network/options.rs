//! The options of sockets that have an effect, by their levels and names on Linux.

pub(crate) type Name = (i32, i32);

pub(crate) const RECEIVE_ERRORS: Name = (0, 11);
pub(crate) const REUSE_ADDRESS: Name = (1, 2);
pub(super) const BROADCAST: Name = (1, 6);
pub(crate) const SEND_BUFFER: Name = (1, 7);
pub(crate) const RECEIVE_BUFFER: Name = (1, 8);
pub(crate) const KEEP_ALIVE: Name = (1, 9);
pub(crate) const URGENT_INLINE: Name = (1, 10);
/// In seconds. Negative if it is off.
pub(crate) const LINGER: Name = (1, 13);
pub(crate) const REUSE_PORT: Name = (1, 15);
/// Set for the families other than IPv4 and Unix.
pub(crate) const FAMILY: Name = (1, 39);
pub(crate) const KEEP_IDLE: Name = (6, 4);
pub(crate) const KEEP_INTERVAL: Name = (6, 5);
pub(crate) const KEEP_COUNT: Name = (6, 6);
pub(crate) const SYN_COUNT: Name = (6, 7);
pub(crate) const USER_TIMEOUT: Name = (6, 18);
pub(crate) const RECEIVE_ERRORS_V6: Name = (41, 25);
pub(crate) const V6_ONLY: Name = (41, 26);
/// Either lets a socket bind to an address that its node lacks.
pub(crate) const FREE_BIND: [Name; 2] = [(0, 15), (41, 78)];
/// The traffic class and the hop limit, each for IPv4 and IPv6.
pub(super) const CLASS: [Name; 2] = [(0, 1), (41, 67)];
pub(super) const HOP_LIMIT: [Name; 2] = [(0, 2), (41, 16)];
/// The options of multicast, each for IPv4 and IPv6. The interface is an address in IPv4, and an index in IPv6.
pub(crate) const MULTICAST_INTERFACE: [Name; 2] = [(0, 32), (41, 17)];
pub(super) const MULTICAST_HOP_LIMIT: [Name; 2] = [(0, 33), (41, 18)];
pub(super) const MULTICAST_LOOP: [Name; 2] = [(0, 34), (41, 19)];
pub(super) const MULTICAST_ALL: [Name; 2] = [(0, 49), (41, 29)];

/// The [`FAMILY`] of IPv6.
pub(super) const V6: i32 = 10;

/// Default size of the buffers of UDP and Unix sockets.
pub(crate) const BUFFER: u32 = 212_992;
/// Default size of the buffers of TCP.
pub(crate) const TCP_BUFFER: u32 = 128 * 1024;
/// Bytes of a buffer that a message occupies besides its data.
pub(super) const OVERHEAD: usize = 768;

/// The value of an option that the program has not set.
pub(crate) fn default_of(name: Name) -> Option<u32> {
    match name {
        KEEP_IDLE => Some(7200),
        KEEP_INTERVAL => Some(75),
        KEEP_COUNT => Some(9),
        SYN_COUNT => Some(6),
        _ => None,
    }
}
