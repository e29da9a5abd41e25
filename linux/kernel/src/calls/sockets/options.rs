//! Checks, sets and reads the options of sockets.

use std::time::Duration;

use libc::{AF_INET6, AF_UNIX, IPPROTO_IP, IPPROTO_IPV6, IPPROTO_TCP, SOL_SOCKET};

use super::interfaces::MTU;
use super::option_table;
use super::socket::Socket;
use crate::calls::support::{Operation, Support};
use crate::calls::{Call, Done, Value, refuse};
use crate::descriptors::Object;
use crate::network::options::{
    self, BUFFER, LINGER, Name, RECEIVE_BUFFER, RECEIVE_ERRORS, RECEIVE_ERRORS_V6, SEND_BUFFER,
    TCP_BUFFER,
};
use crate::process::thread::name_of;
use crate::{Errno, Result};

pub(super) const SOL_UDP: i32 = libc::IPPROTO_UDP;
pub(super) const UDP_SEGMENT: i32 = 103;
const UDP_CORK: Name = (SOL_UDP, 1);
const PEEK_OFFSET: Name = (SOL_SOCKET, libc::SO_PEEK_OFF);
const CONGESTION: Name = (IPPROTO_TCP, libc::TCP_CONGESTION);

/// The values of [`CONGESTION`], which only read back. The first is the default.
const ALGORITHMS: [&[u8]; 2] = [b"cubic", b"reno"];

/// The limits of hops. The value -1 restores their defaults.
const HOPS: [Name; 4] = [
    (IPPROTO_IP, libc::IP_TTL),
    (IPPROTO_IP, libc::IP_MULTICAST_TTL),
    (IPPROTO_IPV6, libc::IPV6_UNICAST_HOPS),
    (IPPROTO_IPV6, libc::IPV6_MULTICAST_HOPS),
];
/// Second numbers of the two timeouts, which `rustix` uses.
const SO_RCVTIMEO_NEW: i32 = 66;
const SO_SNDTIMEO_NEW: i32 = 67;
/// Size of `tcp_info` in the C library. Its first byte is the state; the statistics after it stay zero.
const TCP_INFO_SIZE: usize = 104;
const TCP_LISTEN: u8 = 10;
/// The largest buffer that a program may ask for. Linux doubles the size that it gets.
const LARGEST_BUFFER: u32 = 4 << 20;

/// For the two timeouts: true for that of reading.
fn timeout_of(option: Name) -> Option<bool> {
    match option {
        (SOL_SOCKET, libc::SO_RCVTIMEO | SO_RCVTIMEO_NEW) => Some(true),
        (SOL_SOCKET, libc::SO_SNDTIMEO | SO_SNDTIMEO_NEW) => Some(false),
        _ => None,
    }
}

/// The options of a level, if the socket has that.
fn table_of(socket: Socket, level: i32) -> Option<&'static [Operation]> {
    match level {
        SOL_SOCKET => Some(option_table::SOCKET),
        IPPROTO_IP if socket.is_ip() => Some(option_table::IP),
        IPPROTO_IPV6 if socket.family == AF_INET6 => Some(option_table::IPV6),
        IPPROTO_TCP if socket.is_tcp() => Some(option_table::TCP),
        SOL_UDP if socket.is_udp() => Some(option_table::UDP),
        libc::SOL_NETLINK if socket.family == libc::AF_NETLINK => Some(&[]),
        _ => None,
    }
}

impl Call<'_> {
    /// The row of an option. Fails if that is missing.
    fn option_in(&mut self, table: &[Operation], (level, number): Name) -> Done<Operation> {
        match Operation::find(table, number as u32) {
            Some(Operation { name, support: Support::Missing(error), .. }) => {
                self.lack(name, error)
            }
            Some(row) => Ok(row),
            None => {
                self.lack(&format!("socket option {number} of level {level}"), Errno::ENOPROTOOPT)
            }
        }
    }

    fn set_congestion(&mut self, descriptor: i32, (at, length): (u64, i32)) -> Done {
        let mut given = [0; 16];
        self.memory.read(at, &mut given[..length.clamp(0, 15) as usize])?;
        match ALGORITHMS.iter().position(|name| given.split(|byte| *byte == 0).next() == Some(name))
        {
            Some(index) => Ok(self.kernel.set_option(descriptor, CONGESTION, index as i32)?),
            None => self.lack("TCP_CONGESTION", Errno::ENOENT),
        }
    }

    /// Reads the value that the program gives to an option.
    pub(super) fn given<T: Value>(&mut self, (at, length): (u64, i32)) -> Result<T> {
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
    let no_level = if socket.family == AF_UNIX { Errno::EOPNOTSUPP } else { Errno::ENOPROTOOPT };
    let row = call.option_in(table_of(socket, level).ok_or(no_level)?, option)?;
    if let Support::Empty(error) = row.support {
        return if length == 0 { Ok(()) } else { call.lack(row.name, error) };
    }
    if let Some(result) = call.set_multicast_option(socket, option, given) {
        return Ok(result?);
    }
    if option == CONGESTION {
        return call.set_congestion(descriptor, given);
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
    let value = match (option, row.support) {
        (LINGER, _) if first == 0 => call.given::<[i32; 2]>(given).map(|_| -1)?,
        (LINGER, _) => call.given::<[u32; 2]>(given)?[1].min(i32::MAX as u32) as i32,
        (SEND_BUFFER, _) => (2 * LARGEST_BUFFER.min(first as u32)).max(4608) as i32,
        (RECEIVE_BUFFER, _) => (2 * LARGEST_BUFFER.min(first as u32)).max(2304) as i32,
        (UDP_CORK, _) if first != 0 => return refuse("setsockopt(UDP_CORK)"),
        (PEEK_OFFSET, _) if first >= 0 => return call.lack(row.name, Errno::EOPNOTSUPP),
        (_, Support::Off(error)) if first != 0 => return call.lack(row.name, error),
        (UDP_CORK | PEEK_OFFSET | (IPPROTO_IPV6, libc::IPV6_MTU), _) | (_, Support::Off(_)) => {
            return Ok(());
        }
        (options::V6_ONLY, _) if call.kernel.local_ip(socket.id)?.port() != 0 => {
            return Err(Errno::EINVAL.into());
        }
        (_, Support::Number(default, ..)) if first == -1 && HOPS.contains(&option) => default,
        ((IPPROTO_TCP, libc::TCP_MAXSEG), Support::Number(default, ..)) if first == 0 => default,
        (_, Support::Number(_, least, most)) if (least..=most).contains(&first) => first,
        (_, Support::Number(..)) => return Err(Errno::EINVAL.into()),
        (_, Support::Switch(_)) => i32::from(first != 0),
        // It can only be read.
        _ => return Err(Errno::ENOPROTOOPT.into()),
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
    let row = call.option_in(table_of(socket, level).ok_or(Errno::EOPNOTSUPP)?, option)?;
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
            return call.put_option(to, peer.unwrap_or((0, u32::MAX, u32::MAX)));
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
        (SOL_SOCKET, libc::SO_SNDLOWAT) => 1,
        PEEK_OFFSET => -1,
        (IPPROTO_IP, libc::IP_MULTICAST_ALL) => {
            call.kernel.descriptors.get(socket.id).takes_all_groups(false).into()
        }
        (IPPROTO_IP, libc::IP_MTU) | (IPPROTO_IPV6, libc::IPV6_MTU) => {
            call.kernel.remote_ip(socket.id).map(|_| MTU)?
        }
        // A membership can only be set.
        (IPPROTO_IP | IPPROTO_IPV6, _) if row.support == Support::Simulated => {
            return Err(Errno::ENOPROTOOPT.into());
        }
        CONGESTION => return call.put_option(to, name_of(ALGORITHMS[usize::from(set == Some(1))])),
        SEND_BUFFER | RECEIVE_BUFFER => set.unwrap_or(match object {
            Object::Stream(stream) => stream.default_buffer(option == RECEIVE_BUFFER),
            Object::Listener(_) => TCP_BUFFER,
            _ => BUFFER,
        } as i32),
        _ => match row.support {
            Support::Number(default, ..) => {
                set.or(options::default_of(option).map(u32::cast_signed)).unwrap_or(default)
            }
            Support::Switch(default) => set.unwrap_or(default.into()),
            Support::Empty(_) => return call.put_option(to, [0_u8; 0]),
            _ => 0,
        },
    };
    call.put_option(to, value)
}
