//! Short forms of the calls on sockets and other descriptors.

use std::net::{IpAddr, SocketAddr};

use libc::*;

/// An address as the calls take it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Address(pub(super) Vec<u8>);

impl Address {
    pub(super) fn ip(text: &str, port: u16) -> Address {
        let head = |family: i32| [(family as u16).to_le_bytes(), port.to_be_bytes()].concat();
        Address(match text.parse().unwrap() {
            IpAddr::V4(ip) => [&head(AF_INET)[..], &ip.octets(), &[0; 8]].concat(),
            IpAddr::V6(ip) => [&head(AF_INET6)[..], &[0; 4], &ip.octets(), &[0; 4]].concat(),
        })
    }

    pub(super) fn unix(name: &str) -> Address {
        Address([&[AF_UNIX as u8, 0], name.as_bytes()].concat())
    }

    pub(super) fn port(&self) -> u16 {
        u16::from_be_bytes([self.0[2], self.0[3]])
    }

    /// The address without its port, which differs between the two sides of a test.
    pub(super) fn host(&self) -> IpAddr {
        let address = match self.0[0].into() {
            AF_INET => SocketAddr::from((<[u8; 4]>::try_from(&self.0[4..8]).unwrap(), 0)),
            _ => SocketAddr::from((<[u8; 16]>::try_from(&self.0[8..24]).unwrap(), 0)),
        };
        address.ip()
    }
}

/// Prepares a test that writes to closed connections.
pub(super) fn ignore_broken_pipes() {
    sys!(SYS_rt_sigaction, SIGPIPE, [SIG_IGN, 0, 0, 0].as_ptr(), 0, 8);
}

pub(super) fn new_socket(family: i32, kind: i32) -> i64 {
    sys!(SYS_socket, family, kind, 0)
}

pub(super) fn tcp() -> i64 {
    new_socket(AF_INET, SOCK_STREAM)
}

pub(super) fn bind_to(socket: i64, to: &Address) -> i64 {
    sys!(SYS_bind, socket, to.0.as_ptr(), to.0.len())
}

pub(super) fn connect_to(socket: i64, to: &Address) -> i64 {
    sys!(SYS_connect, socket, to.0.as_ptr(), to.0.len())
}

/// Gives a socket a free port of the loopback device.
pub(super) fn bound(socket: i64) -> i64 {
    assert_eq!(bind_to(socket, &Address::ip("127.0.0.1", 0)), 0);
    socket
}

pub(super) fn listening(socket: i64) -> i64 {
    assert_eq!(sys!(SYS_listen, socket, 16), 0);
    socket
}

pub(super) fn take(listener: i64) -> i64 {
    sys!(SYS_accept, listener, 0, 0)
}

/// The client's and the server's end of a new TCP connection.
pub(super) fn connection() -> [i64; 2] {
    let (listener, client) = (listening(bound(tcp())), tcp());
    assert_eq!(connect_to(client, &name_of(listener)), 0);
    let ends = [client, take(listener)];
    shut(listener);
    ends
}

pub(super) fn pair(kind: i32) -> [i64; 2] {
    let mut ends = [0; 2];
    assert_eq!(sys!(SYS_socketpair, AF_UNIX, kind, 0, &raw mut ends), 0);
    ends.map(i32::into)
}

pub(super) fn new_pipe() -> [i64; 2] {
    let mut ends = [0; 2];
    assert_eq!(sys!(SYS_pipe2, &raw mut ends, O_NONBLOCK), 0);
    ends.map(i32::into)
}

pub(super) fn shut(descriptor: i64) -> i64 {
    sys!(SYS_close, descriptor)
}

pub(super) fn nonblocking(descriptor: i64) -> i64 {
    sys!(SYS_fcntl, descriptor, F_SETFL, O_NONBLOCK);
    descriptor
}

/// The address that a call writes, or its error.
fn written(call: impl FnOnce(*mut u8, *mut u32) -> i64) -> Result<Address, i64> {
    let (mut bytes, mut length) = ([0; 128], 128);
    match call(bytes.as_mut_ptr(), &raw mut length) {
        0.. => Ok(Address(bytes[..length as usize].to_vec())),
        error => Err(error),
    }
}

pub(super) fn name_of(socket: i64) -> Address {
    written(|to, length| sys!(SYS_getsockname, socket, to, length)).unwrap()
}

pub(super) fn peer_of(socket: i64) -> Result<Address, i64> {
    written(|to, length| sys!(SYS_getpeername, socket, to, length))
}

/// Receives a datagram, and returns its sender.
pub(super) fn sender(socket: i64) -> Result<Address, i64> {
    written(|to, length| sys!(SYS_recvfrom, socket, [0u8; 1].as_mut_ptr(), 1, 0, to, length))
}

pub(super) fn set<T>(socket: i64, level: i32, name: i32, value: T) -> i64 {
    sys!(SYS_setsockopt, socket, level, name, &raw const value, size_of::<T>())
}

pub(super) fn option<T: Default>(socket: i64, level: i32, name: i32) -> Result<T, i64> {
    let (mut value, mut length) = (T::default(), size_of::<T>() as u32);
    match sys!(SYS_getsockopt, socket, level, name, &raw mut value, &raw mut length) {
        0 => Ok(value),
        error => Err(error),
    }
}

pub(super) fn pending_error(socket: i64) -> Result<i32, i64> {
    option(socket, SOL_SOCKET, SO_ERROR)
}

pub(super) fn unread(descriptor: i64) -> Result<i32, i64> {
    let mut count = 0;
    match sys!(SYS_ioctl, descriptor, FIONREAD, &raw mut count) {
        0 => Ok(count),
        error => Err(error),
    }
}

pub(super) fn put(descriptor: i64, bytes: impl AsRef<[u8]>) -> i64 {
    sys!(SYS_write, descriptor, bytes.as_ref().as_ptr(), bytes.as_ref().len())
}

pub(super) fn put_to(socket: i64, text: &str, to: &Address) -> i64 {
    sys!(SYS_sendto, socket, text.as_ptr(), text.len(), 0, to.0.as_ptr(), to.0.len())
}

/// The result of a call that reads at most so many bytes, and the bytes.
fn filled(most: usize, call: impl FnOnce(*mut u8) -> i64) -> (i64, String) {
    let mut bytes = vec![0; most];
    let count = call(bytes.as_mut_ptr());
    (count, bytes[..most.min(count.clamp(0, 32) as usize)].escape_ascii().to_string())
}

pub(super) fn get(descriptor: i64, most: usize) -> (i64, String) {
    filled(most, |into| sys!(SYS_read, descriptor, into, most))
}

pub(super) fn receive(socket: i64, most: usize, flags: i32) -> (i64, String) {
    filled(most, |into| sys!(SYS_recvfrom, socket, into, most, flags, 0, 0))
}

fn polled(descriptor: i64, events: i16, timeout: i32) -> i16 {
    let mut entry = pollfd { fd: descriptor as i32, events, revents: 0 };
    sys!(SYS_poll, &raw mut entry, 1, timeout);
    entry.revents
}

/// The readiness of a descriptor now.
pub(super) fn ready(descriptor: i64) -> i16 {
    polled(descriptor, POLLIN | POLLOUT | POLLRDHUP, 0)
}

/// Waits for these events, an error or a hang-up. Returns the whole readiness.
pub(super) fn ready_for(descriptor: i64, events: i16) -> i16 {
    polled(descriptor, events, -1);
    ready(descriptor)
}

pub(super) fn control(epoll: i64, operation: i32, descriptor: i64, events: i32, data: u64) -> i64 {
    let mut event = epoll_event { events: events as u32, u64: data };
    sys!(SYS_epoll_ctl, epoll, operation, descriptor, &raw mut event)
}

/// The data and the flags of the events of an epoll set, in their order.
pub(super) fn events(epoll: i64, most: usize, timeout: i32) -> Result<Vec<(u64, u32)>, i64> {
    let mut events = vec![epoll_event { events: 0, u64: 0 }; most];
    match sys!(SYS_epoll_wait, epoll, events.as_mut_ptr(), most, timeout) {
        count @ 0.. => Ok(events[..count as usize].iter().map(|it| (it.u64, it.events)).collect()),
        error => Err(error),
    }
}

/// The result of `select` for one descriptor: whether it is readable, and writable. It needs a low number.
pub(super) fn selected(descriptor: i64) -> (i64, bool, bool) {
    let low = sys!(SYS_dup2, descriptor, 63);
    let ([mut reads, mut writes], mut timeout) = ([1u64 << 63; 2], [0i64; 2]);
    let count = sys!(SYS_select, 64, &raw mut reads, &raw mut writes, 0, &raw mut timeout);
    shut(low);
    (count, reads != 0, writes != 0)
}

/// A control message: level, type and data.
pub(super) type Control = (i32, i32, Vec<u8>);

pub(super) fn header(parts: &mut [iovec]) -> msghdr {
    let empty = unsafe { std::mem::zeroed() };
    msghdr { msg_iov: parts.as_mut_ptr(), msg_iovlen: parts.len(), ..empty }
}

pub(super) fn part(bytes: &mut [u8]) -> iovec {
    iovec { iov_base: bytes.as_mut_ptr().cast(), iov_len: bytes.len() }
}

/// Sends a text from two buffers.
pub(super) fn send_message(socket: i64, text: &str, controls: &[Control]) -> i64 {
    let (mut text, mut control) = (text.as_bytes().to_vec(), Vec::new());
    for (level, kind, data) in controls {
        control.extend((16 + data.len()).to_le_bytes());
        control.extend([&level.to_le_bytes()[..], &kind.to_le_bytes(), data].concat());
        control.resize(control.len().next_multiple_of(8), 0);
    }
    let mut parts = <[_; 2]>::from(text.split_at_mut(1)).map(part);
    let mut message = header(&mut parts);
    (message.msg_control, message.msg_controllen) = (control.as_mut_ptr().cast(), control.len());
    sys!(SYS_sendmsg, socket, &raw const message, 0)
}

/// Receives into two buffers of three bytes, with so much room for control messages. Returns the result, the
/// bytes and the flags, and the control messages.
pub(super) fn receive_message(socket: i64, room: usize) -> ((i64, String, i32), Vec<Control>) {
    let (mut bytes, mut control) = ([b'_'; 6], vec![0u8; room]);
    let mut parts = <[_; 2]>::from(bytes.split_at_mut(3)).map(part);
    let mut message = header(&mut parts);
    (message.msg_control, message.msg_controllen) = (control.as_mut_ptr().cast(), room);
    let count = sys!(SYS_recvmsg, socket, &raw mut message, 0);
    let (mut rest, mut controls) = (&control[..message.msg_controllen], Vec::new());
    while count >= 0 && rest.len() >= 16 {
        let number = |at: usize| i32::from_le_bytes(*rest[at..].first_chunk().unwrap());
        let length = number(0) as usize;
        controls.push((number(8), number(12), rest[16..length].to_vec()));
        rest = rest.get(length.next_multiple_of(8)..).unwrap_or_default();
    }
    ((count, bytes.escape_ascii().to_string(), message.msg_flags), controls)
}
