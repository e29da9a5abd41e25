//! Checks, sets and reads the options of sockets.

use std::ops::RangeInclusive;
use std::time::Duration;

use libc::{AF_INET6, AF_UNIX, IPPROTO_IP, IPPROTO_IPV6, IPPROTO_TCP, SOL_SOCKET};

use super::Socket;
use super::interfaces::MTU;
use crate::calls::{Call, Done, Value, refuse};
use crate::descriptors::Object;
use crate::network::options::{
    self, BUFFER, LINGER, Name, RECEIVE_BUFFER, RECEIVE_ERRORS, RECEIVE_ERRORS_V6, SEND_BUFFER,
    TCP_BUFFER,
};
use crate::{Errno, Result};

pub(super) const SOL_UDP: i32 = libc::IPPROTO_UDP;
pub(super) const UDP_SEGMENT: i32 = 103;
const UDP_GRO: i32 = 104;
/// Second numbers of the two timeouts, which `rustix` uses.
const SO_RCVTIMEO_NEW: i32 = 66;
const SO_SNDTIMEO_NEW: i32 = 67;
/// Size of `tcp_info` in the C library. Its first byte is the state; the statistics after it stay zero.
const TCP_INFO_SIZE: usize = 104;
const TCP_LISTEN: u8 = 10;
/// The largest buffer that a program may ask for. Linux doubles the size that it gets.
const LARGEST_BUFFER: u32 = 4 << 20;

/// True for an option that is on or off, and off at first. Those that [`options`] lacks only read back, or
/// ask for control messages.
fn is_switch((level, name): Name) -> bool {
    use libc::*;
    let switches: &[i32] = match level {
        SOL_SOCKET => &[
            SO_BROADCAST,
            SO_KEEPALIVE,
            SO_OOBINLINE,
            SO_PASSCRED,
            SO_REUSEADDR,
            SO_REUSEPORT,
            SO_TIMESTAMP,
            SO_TIMESTAMPNS,
        ],
        IPPROTO_IP => &[IP_BIND_ADDRESS_NO_PORT, IP_PKTINFO, IP_RECVERR, IP_RECVTOS],
        IPPROTO_IPV6 => {
            &[IPV6_DONTFRAG, IPV6_RECVERR, IPV6_RECVPKTINFO, IPV6_RECVTCLASS, IPV6_V6ONLY]
        }
        IPPROTO_TCP => &[TCP_CORK, TCP_NODELAY],
        self::SOL_UDP => &[self::UDP_GRO],
        _ => &[],
    };
    switches.contains(&name)
}

/// The default and the valid values of an option that is a number.
fn number(option: Name) -> Option<(i32, RangeInclusive<i32>)> {
    let (default, valid) = match option {
        options::KEEP_IDLE | options::KEEP_INTERVAL => (0, 1..=32_767),
        options::KEEP_COUNT | options::SYN_COUNT => (0, 1..=127),
        options::USER_TIMEOUT => (0, 0..=i32::MAX),
        (SOL_UDP, UDP_SEGMENT) => (0, 0..=65_535),
        (IPPROTO_IP, libc::IP_TOS) | (IPPROTO_IPV6, libc::IPV6_TCLASS) => (0, -1..=255),
        // These have no effect on a simulated network.
        (SOL_SOCKET, libc::SO_PRIORITY) => (0, 0..=6),
        (IPPROTO_IP, libc::IP_TTL) => (64, 1..=255),
        (IPPROTO_IPV6, libc::IPV6_UNICAST_HOPS) => (64, 0..=255),
        (IPPROTO_IP, libc::IP_MTU_DISCOVER) | (IPPROTO_IPV6, libc::IPV6_MTU_DISCOVER) => (1, 0..=5),
        (IPPROTO_TCP, libc::TCP_MAXSEG) => (536, 88..=32_767),
        (IPPROTO_TCP, libc::TCP_QUICKACK) => (1, i32::MIN..=i32::MAX),
        (IPPROTO_TCP, libc::TCP_DEFER_ACCEPT | libc::TCP_FASTOPEN | libc::TCP_NOTSENT_LOWAT) => {
            (0, 0..=i32::MAX)
        }
        _ => return None,
    };
    Some((options::default_of(option).map_or(default, |default| default as i32), valid))
}

/// For the two timeouts: true for that of reading.
fn timeout_of(option: Name) -> Option<bool> {
    match option {
        (SOL_SOCKET, libc::SO_RCVTIMEO | SO_RCVTIMEO_NEW) => Some(true),
        (SOL_SOCKET, libc::SO_SNDTIMEO | SO_SNDTIMEO_NEW) => Some(false),
        _ => None,
    }
}

fn has_level(socket: Socket, level: i32) -> bool {
    match level {
        IPPROTO_IP => socket.is_ip(),
        IPPROTO_IPV6 => socket.family == AF_INET6,
        IPPROTO_TCP => socket.is_tcp(),
        SOL_UDP => socket.is_udp(),
        _ => level == SOL_SOCKET,
    }
}

impl Call<'_> {
    /// Reads the value that the program gives to an option.
    fn given<T: Value>(&mut self, (at, length): (u64, i32)) -> Result<T> {
        if length < T::SIZE as i32 { Err(Errno::EINVAL) } else { self.memory.get(at) }
    }

    /// Writes as much of the value of an option as the program has room for.
    fn put_option<T: Value>(&mut self, (at, length_at): (u64, u64), value: T) -> Done {
        let room =
            usize::try_from(self.memory.get::<i32>(length_at)?).map_err(|_| Errno::EINVAL)?;
        let (mut bytes, length) = ([0; 128], T::SIZE.min(room));
        value.encode(&mut bytes);
        if length > 0 {
            self.memory.write(at, &bytes[..length])?;
        }
        Ok(self.memory.put(length_at, length as i32)?)
    }
}

pub(crate) fn setsockopt(
    call: &mut Call<'_>,
    descriptor: i32,
    level: i32,
    name: i32,
    at: u64,
    length: i32,
) -> Done {
    let (socket, option, given) = (call.socket(descriptor)?, (level, name), (at, length));
    if !has_level(socket, level) {
        let is_unix = socket.family == AF_UNIX;
        return Err(if is_unix { Errno::EOPNOTSUPP } else { Errno::ENOPROTOOPT }.into());
    }
    if let Some(is_reading) = timeout_of(option) {
        let [seconds, micros] = call.given::<[i64; 2]>(given)?;
        if !(0..1_000_000).contains(&micros) {
            return Err(Errno(libc::EDOM).into());
        }
        // A negative time is over at once, and zero never is.
        let time =
            u64::try_from(seconds).map(|seconds| Duration::new(seconds, micros as u32 * 1000));
        let timeout = ([seconds, micros] != [0, 0]).then(|| time.unwrap_or_default());
        return Ok(call.kernel.set_timeout(descriptor, is_reading, timeout)?);
    }
    let first = match (level, length) {
        (IPPROTO_IP, 1..4) => call.memory.get::<u8>(at)?.into(),
        _ => call.given::<i32>(given)?,
    };
    let value = match (option, number(option)) {
        (LINGER, _) if first == 0 => call.given::<[i32; 2]>(given).map(|_| -1)?,
        (LINGER, _) => call.given::<[u32; 2]>(given)?[1].min(i32::MAX as u32) as i32,
        (SEND_BUFFER, _) => (2 * LARGEST_BUFFER.min(first as u32)).max(4608) as i32,
        (RECEIVE_BUFFER, _) => (2 * LARGEST_BUFFER.min(first as u32)).max(2304) as i32,
        ((SOL_SOCKET, libc::SO_SNDBUFFORCE | libc::SO_RCVBUFFORCE | libc::SO_MARK), _) => {
            return Err(Errno::EPERM.into());
        }
        (options::V6_ONLY, _) if call.kernel.local_ip(socket.id)?.port() != 0 => {
            return Err(Errno::EINVAL.into());
        }
        (_, Some((_, valid))) => valid.contains(&first).then_some(first).ok_or(Errno::EINVAL)?,
        _ if is_switch(option) => i32::from(first != 0),
        _ => return refuse(format!("setsockopt({level}, {name})")),
    };
    if socket.is_udp() && value == 0 && [RECEIVE_ERRORS, RECEIVE_ERRORS_V6].contains(&option) {
        call.kernel.datagrams(socket.id).has_queued_error = false;
    }
    Ok(call.kernel.set_option(descriptor, option, value)?)
}

pub(crate) fn getsockopt(
    call: &mut Call<'_>,
    descriptor: i32,
    level: i32,
    name: i32,
    at: u64,
    length_at: u64,
) -> Done {
    let (socket, option, to) = (call.socket(descriptor)?, (level, name), (at, length_at));
    if !has_level(socket, level) {
        return Err(Errno::EOPNOTSUPP.into());
    }
    if let Some(is_reading) = timeout_of(option) {
        let timeout = call.kernel.timeout(descriptor, is_reading).unwrap_or_default();
        return call.put_option(to, [timeout.as_secs(), timeout.subsec_micros().into()]);
    }
    let set = call.kernel.option(descriptor, option)?;
    let object = call.kernel.descriptors.object(descriptor)?;
    let value = match option {
        LINGER => {
            let seconds = set.filter(|seconds| *seconds >= 0);
            return call.put_option(to, [seconds.is_some().into(), seconds.unwrap_or(0)]);
        }
        (SOL_SOCKET, libc::SO_PEERCRED) => {
            let peer = if let Object::Local(local) = object { local.peer_process } else { None };
            let (user, group) = peer.map_or((u32::MAX, u32::MAX), |_| call.kernel.user());
            return call.put_option(to, (peer.unwrap_or(0), user, group));
        }
        (IPPROTO_TCP, libc::TCP_INFO) => {
            let mut info = [0; TCP_INFO_SIZE];
            info[0] = match object {
                Object::Stream(stream) => stream.state(),
                _ => TCP_LISTEN,
            };
            return call.put_option(to, info);
        }
        (SOL_SOCKET, libc::SO_ACCEPTCONN) => match object {
            Object::Local(local) => local.is_listening().into(),
            object => matches!(object, Object::Listener(_)).into(),
        },
        (SOL_SOCKET, libc::SO_ERROR) => call.kernel.take_error(descriptor)?.map_or(0, |it| it.0),
        (SOL_SOCKET, libc::SO_TYPE) => socket.kind,
        (SOL_SOCKET, libc::SO_DOMAIN) => socket.family,
        (SOL_SOCKET, libc::SO_PROTOCOL) if socket.is_tcp() => IPPROTO_TCP,
        (SOL_SOCKET, libc::SO_PROTOCOL) if socket.is_udp() => SOL_UDP,
        (SOL_SOCKET, libc::SO_PROTOCOL | libc::SO_INCOMING_NAPI_ID) => 0,
        (SOL_SOCKET, libc::SO_RCVLOWAT | libc::SO_SNDLOWAT) => 1,
        (IPPROTO_IP, libc::IP_MTU) | (IPPROTO_IPV6, libc::IPV6_MTU) => {
            call.kernel.remote_ip(socket.id).map(|_| MTU)?
        }
        SEND_BUFFER | RECEIVE_BUFFER => set.unwrap_or(match object {
            Object::Stream(stream) => stream.default_buffer(option == RECEIVE_BUFFER),
            Object::Listener(_) => TCP_BUFFER,
            _ => BUFFER,
        } as i32),
        _ => match number(option).map(|(default, _)| default).or(is_switch(option).then_some(0)) {
            Some(default) => set.unwrap_or(default),
            None => return refuse(format!("getsockopt({level}, {name})")),
        },
    };
    call.put_option(to, value)
}
