//! Sends and receives on sockets.

use libc::{
    AF_NETLINK, AF_UNIX, MSG_DONTWAIT, MSG_OOB, MSG_PEEK, MSG_TRUNC, MSG_WAITALL, SOCK_STREAM,
};

use super::addresses::Address;
use super::control::{Choices, Room};
use super::interfaces;
use super::socket::Socket;
use crate::calls::io::{Buffers, CHUNK, read_into, write_from};
use crate::calls::{Call, Done, Stop, Value, refuse};
use crate::descriptors::Object;
use crate::network::datagrams::Sending;
use crate::process::thread::Answer;
use crate::{Errno, Kernel, Readiness, Result};

/// `msghdr`: the address and its length, the list of buffers and its length, and the same of control messages.
type Header = (u64, u32, u32, u64, u64, u64, u64);
/// The positions of the fields of `msghdr` that a receive changes.
const NAME_LENGTH: u64 = 8;
const CONTROL_LENGTH: u64 = 40;
const FLAGS: u64 = 48;
/// The position of the length in `mmsghdr`, and the size of that.
const LENGTH: u64 = Header::SIZE as u64 + 8;
const ENTRY: u64 = LENGTH + 8;
/// Most messages of one call.
const MOST_MESSAGES: u32 = 1024;

/// The result of a receive.
#[derive(Default)]
struct Received {
    /// The whole length, also if the buffers took less.
    length: usize,
    from: Option<Address>,
}

impl Call<'_> {
    /// True for a socket that another node has left in a static.
    fn is_foreign(&self, descriptor: i32) -> bool {
        matches!(self.kernel.descriptors.object(descriptor), Ok(Object::Foreign))
    }

    /// True for a TCP socket. Without flags, its sends and receives are plain writes and reads.
    #[inline]
    fn is_stream(&self, descriptor: i32) -> bool {
        matches!(self.kernel.descriptors.object(descriptor), Ok(Object::Stream(_)))
    }

    /// True if a call would wait for input, but the program has shut that down.
    pub(crate) fn is_read_shut(&self, descriptor: i32, flags: i32) -> bool {
        flags & MSG_DONTWAIT == 0
            && self.kernel.is_nonblocking(descriptor) == Ok(false)
            && !(self.kernel.readiness(descriptor) & Readiness::RDHUP).is_none()
    }

    /// Like [`block`](Call::block), unless the flags forbid it.
    fn block_unless<T>(&mut self, flags: i32, descriptor: i32, is_reading: bool) -> Done<T> {
        match flags & MSG_DONTWAIT {
            0 => self.block(descriptor, is_reading),
            _ => Err(Errno::EAGAIN.into()),
        }
    }

    fn send_buffers(
        &mut self,
        socket: Socket,
        buffers: Buffers,
        (name, name_length): (u64, u32),
        choices: &Choices,
        flags: i32,
    ) -> Done<usize> {
        if flags & MSG_OOB != 0 && socket.kind == SOCK_STREAM && !socket.is_tcp() {
            return refuse("send(MSG_OOB) of a Unix socket");
        }
        if flags & libc::MSG_MORE != 0 && socket.is_udp() {
            return refuse("send(MSG_MORE) of UDP");
        }
        if flags & libc::MSG_FASTOPEN != 0 {
            return self.lack("MSG_FASTOPEN", Errno::EOPNOTSUPP);
        }
        if flags & MSG_OOB != 0 {
            return self.send_urgent(socket, buffers, flags);
        }
        let has_name = name != 0 && name_length != 0 && !socket.is_tcp();
        let to =
            has_name.then(|| self.destination(socket, name, name_length)).transpose()?.flatten();
        if !choices.rights.is_empty() && socket.family == AF_UNIX {
            let name = if let Some(Address::Local(name)) = &to { Some(&name[..]) } else { None };
            if self.kernel.writes_to_neighbour(socket.id, name) {
                return refuse("sendmsg(SCM_RIGHTS to another node)");
            }
        }
        let has_extras = to.is_some() || !choices.rights.is_empty();
        if socket.kind != SOCK_STREAM || has_extras && self.progress.done == 0 {
            let send =
                |kernel: &mut Kernel, bytes: &[u8]| send_once(kernel, socket, bytes, to, choices);
            self.progress.done = match self.gather(buffers, (0, CHUNK), send) {
                Err(Errno::EAGAIN) => return self.block_unless(flags, socket.descriptor, false),
                sent => sent?,
            };
            if self.progress.done == buffers.length {
                return Ok(buffers.length);
            }
        }
        write_from(self, socket.descriptor, buffers, flags & MSG_DONTWAIT == 0)
    }

    /// Sends bytes of which the last one is urgent.
    #[cold]
    fn send_urgent(&mut self, socket: Socket, buffers: Buffers, flags: i32) -> Done<usize> {
        let Socket { descriptor, id, .. } = socket;
        if !self.is_stream(descriptor) {
            return Err(if socket.is_tcp() { Errno::EPIPE } else { Errno::EOPNOTSUPP }.into());
        }
        let waits = flags & MSG_DONTWAIT == 0 && !self.kernel.is_nonblocking(descriptor)?;
        let mut ordinary = buffers;
        ordinary.length = if waits { buffers.length.saturating_sub(1) } else { 0 };
        if self.progress.done < ordinary.length
            && write_from(self, descriptor, ordinary, true)? < ordinary.length
        {
            return Ok(self.progress.done);
        }
        let rest = (ordinary.length, CHUNK);
        match self.gather(buffers, rest, |kernel, bytes| kernel.write_urgent(id, bytes)) {
            Ok(count) => Ok(ordinary.length + count),
            Err(Errno::EAGAIN) if waits && !self.has_timed_out() => self.block(descriptor, false),
            Err(_) if ordinary.length > 0 => Ok(ordinary.length),
            Err(error) => Err(error.into()),
        }
    }

    #[cold]
    fn receive_urgent(&mut self, socket: Socket, buffers: Buffers, flags: i32) -> Result<Received> {
        if !socket.is_tcp() {
            // No program can send urgent data on a Unix socket.
            return Err(if socket.kind == SOCK_STREAM { Errno::EINVAL } else { Errno::EOPNOTSUPP });
        }
        let byte = self.kernel.read_urgent(socket.id, flags & MSG_PEEK != 0)?;
        if flags & MSG_TRUNC == 0 {
            self.scatter(buffers, 0, |_, into, _| {
                into.iter_mut().take(1).for_each(|first| *first = byte);
                Ok(into.len().min(1))
            })?;
        }
        Ok(Received { length: 1, from: None })
    }

    fn send_message(&mut self, descriptor: i32, at: u64, flags: i32) -> Done<usize> {
        let socket = self.socket(descriptor)?;
        let (name, length, _, list, count, control, size) = self.memory.get::<Header>(at)?;
        let buffers = Buffers::list(self.memory, list, count as usize)?;
        let choices = self.choices(socket, control, size as usize)?;
        self.send_buffers(socket, buffers, (name, length), &choices, flags)
    }

    /// Makes one attempt to receive, into the buffers after their first `skip` bytes.
    fn receive_once(
        &mut self,
        socket: Socket,
        (buffers, skip): (Buffers, usize),
        flags: i32,
        room: &mut Room,
    ) -> Result<Received> {
        let (id, peek) = (socket.id, flags & MSG_PEEK != 0);
        if flags & MSG_TRUNC != 0 && socket.is_tcp() {
            let discard = |call: &mut Self, bytes: &mut [u8]| {
                call.kernel.read(socket.descriptor, bytes, peek)
            };
            let length = self.with_scratch((buffers.length - skip).min(CHUNK), discard)?;
            return Ok(Received { length, from: None });
        }
        let (mut length, mut envelope, mut message) = (0, None, None);
        self.scatter(buffers, skip, |kernel, into, done| {
            if done > 0 && (peek || !socket.is_tcp()) {
                return Ok(0);
            }
            let count = if socket.is_tcp() {
                kernel.read(socket.descriptor, into, peek)?
            } else if socket.is_udp() {
                let (count, head) = kernel.datagrams(id).read(into, peek)?;
                envelope = Some(head);
                count
            } else {
                let (count, head) = kernel.receive_local(id, into, peek)?;
                message = Some(head);
                count
            };
            length += count;
            Ok(count.min(into.len()))
        })?;
        let mut from = None;
        if let Some(envelope) = envelope {
            self.describe_datagram(socket, envelope, room)?;
            from = Some(Address::Ip(envelope.route.remote));
        } else if let Some(message) = message {
            let described = self.describe_message(socket, &message, flags, room);
            self.kernel.drop_rights(message.rights);
            described?;
            from = match socket.family {
                AF_NETLINK => Some(Address::Netlink(0)),
                _ => (!message.from.is_empty()).then_some(Address::Local(message.from)),
            };
        }
        Ok(Received { length, from })
    }

    fn receive(
        &mut self,
        socket: Socket,
        buffers: Buffers,
        flags: i32,
        room: &mut Room,
    ) -> Done<Received> {
        if flags & MSG_OOB != 0 && !socket.is_udp() {
            return Ok(self.receive_urgent(socket, buffers, flags)?);
        }
        if flags & libc::MSG_ERRQUEUE != 0 && socket.is_ip() {
            if socket.is_udp() && self.kernel.datagrams(socket.id).has_queued_error {
                return refuse("recv(MSG_ERRQUEUE) of a queued error");
            }
            return Err(Errno::EAGAIN.into());
        }
        if flags & MSG_WAITALL != 0 && socket.kind == SOCK_STREAM {
            return self.receive_all(socket, buffers, flags, room);
        }
        match self.receive_once(socket, (buffers, 0), flags, room) {
            Err(Errno::EAGAIN) if self.is_read_shut(socket.descriptor, flags) => {
                Ok(Received::default())
            }
            Err(Errno::EAGAIN) => self.block_unless(flags, socket.descriptor, true),
            received => Ok(received?),
        }
    }

    /// Receives from a stream until the buffers are full, the stream ends, or control messages or urgent data arrive.
    fn receive_all(
        &mut self,
        socket: Socket,
        buffers: Buffers,
        flags: i32,
        room: &mut Room,
    ) -> Done<Received> {
        let Socket { descriptor, id, .. } = socket;
        let has_ended = !(self.kernel.readiness(descriptor) & Readiness::RDHUP).is_none();
        let waits = flags & MSG_DONTWAIT == 0
            && !has_ended
            && !self.has_timed_out()
            && !self.kernel.is_nonblocking(descriptor)?;
        let skip = self.progress.done;
        // TCP leaves an error for the next call.
        if skip > 0 && (self.kernel.is_at_mark(id) || !waits && self.kernel.unread(id)? == 0) {
            return Ok(Received { length: skip, from: None });
        }
        let mut received = match self.receive_once(socket, (buffers, skip), flags, room) {
            Err(Errno::EAGAIN) if waits => Received::default(),
            received => received?,
        };
        received.length += skip;
        // Unix sockets drop an error that follows some data.
        if !socket.is_tcp() && received.length < buffers.length && self.kernel.unread(id)? == 0 {
            self.kernel.take_error(descriptor)?;
        }
        let is_cut =
            room.used > 0 || room.is_truncated || received.length > 0 && self.kernel.has_mark(id);
        if !waits || received.length == buffers.length || is_cut {
            return Ok(received);
        }
        if flags & MSG_PEEK == 0 {
            self.progress.done = received.length;
        }
        self.block(descriptor, true)
    }

    fn receive_message(&mut self, descriptor: i32, at: u64, flags: i32) -> Done<usize> {
        let socket = self.socket(descriptor)?;
        let (name, _, _, list, count, control, size) = self.memory.get::<Header>(at)?;
        let buffers = Buffers::list(self.memory, list, count as usize)?;
        let mut room = Room { at: control, size: size as usize, ..Room::default() };
        let received = self.receive(socket, buffers, flags, &mut room)?;
        if self.is_stream(descriptor) {
            self.describe_stream(socket, &mut room)?;
        }
        if name != 0 {
            self.put_address(socket, received.from.as_ref(), name, at + NAME_LENGTH)?;
        }
        let returned = if received.length > buffers.length { MSG_TRUNC } else { 0 }
            | if room.is_truncated { libc::MSG_CTRUNC } else { 0 }
            | if socket.is_tcp() { flags & MSG_OOB } else { 0 }
            | flags & libc::MSG_CMSG_CLOEXEC;
        self.memory.put(at + CONTROL_LENGTH, room.used as u64)?;
        self.memory.put(at + FLAGS, returned)?;
        Ok(received.count(buffers, flags))
    }
}

impl Received {
    /// The value that the call returns.
    fn count(&self, buffers: Buffers, flags: i32) -> usize {
        if flags & MSG_TRUNC != 0 { self.length } else { self.length.min(buffers.length) }
    }
}

fn send_once(
    kernel: &mut Kernel,
    socket: Socket,
    bytes: &[u8],
    to: Option<Address>,
    choices: &Choices,
) -> Result<usize> {
    match (socket.family, to) {
        (AF_NETLINK, _) => interfaces::answer(kernel, socket.id, bytes),
        // The message may be longer than the part that was copied.
        _ if socket.kind != SOCK_STREAM && bytes.len() == CHUNK => Err(Errno::EMSGSIZE),
        (AF_UNIX, None) => kernel.send_local(socket.id, bytes, None, &choices.rights),
        (_, Some(Address::Local(name))) => {
            kernel.send_local(socket.id, bytes, Some(&name), &choices.rights)
        }
        (_, None) => kernel.send_datagram(socket.id, bytes, choices.datagram),
        (_, Some(Address::Ip(to))) => {
            kernel.send_datagram(socket.id, bytes, Sending { to: Some(to), ..choices.datagram })
        }
        (_, Some(_)) => Err(Errno::EINVAL),
    }
}

pub(crate) fn sendto(
    call: &mut Call<'_>,
    descriptor: i32,
    from: u64,
    length: usize,
    flags: i32,
    to: u64,
    to_length: u32,
) -> Done<usize> {
    if flags & !libc::MSG_NOSIGNAL == 0 && call.is_stream(descriptor) {
        return write_from(call, descriptor, Buffers::one(from, length), true);
    }
    if call.is_foreign(descriptor) {
        return Ok(length);
    }
    let socket = call.socket(descriptor)?;
    let choices = call.choices(socket, 0, 0)?;
    call.send_buffers(socket, Buffers::one(from, length), (to, to_length), &choices, flags)
}

pub(crate) fn sendmsg(call: &mut Call<'_>, descriptor: i32, at: u64, flags: i32) -> Done<usize> {
    call.send_message(descriptor, at, flags)
}

/// Waits only for the first message.
pub(crate) fn sendmmsg(
    call: &mut Call<'_>,
    descriptor: i32,
    list: u64,
    count: u32,
    flags: i32,
) -> Done<u32> {
    let count = count.min(MOST_MESSAGES);
    for nth in 0..count {
        let at = list + ENTRY * u64::from(nth);
        let flags = if nth == 0 { flags } else { flags | MSG_DONTWAIT };
        // A question about a fault would repeat the earlier messages.
        call.progress.answer = Some(Answer::Proceeds);
        let sent = match call.send_message(descriptor, at, flags) {
            Err(Stop::Error(_)) if nth > 0 => return Ok(nth),
            sent => sent?,
        };
        call.progress.done = 0;
        call.memory.put(at + LENGTH, sent as u32)?;
        let (.., buffers, parts, _, _) = call.memory.get::<Header>(at)?;
        if sent < Buffers::list(call.memory, buffers, parts as usize)?.length {
            return Ok(nth + 1);
        }
    }
    Ok(count)
}

pub(crate) fn recvfrom(
    call: &mut Call<'_>,
    descriptor: i32,
    into: u64,
    length: usize,
    flags: i32,
    from: u64,
    from_length: u64,
) -> Done<usize> {
    if flags == 0 && from == 0 && length > 0 && call.is_stream(descriptor) {
        return read_into(call, descriptor, Buffers::one(into, length));
    }
    if call.is_foreign(descriptor) {
        return call.block_unless(flags, descriptor, true);
    }
    let (socket, buffers) = (call.socket(descriptor)?, Buffers::one(into, length));
    let received = call.receive(socket, buffers, flags, &mut Room::default())?;
    if from != 0 {
        call.put_address(socket, received.from.as_ref(), from, from_length)?;
    }
    Ok(received.count(buffers, flags))
}

pub(crate) fn recvmsg(call: &mut Call<'_>, descriptor: i32, at: u64, flags: i32) -> Done<usize> {
    call.receive_message(descriptor, at, flags)
}

pub(crate) fn recvmmsg(
    call: &mut Call<'_>,
    descriptor: i32,
    list: u64,
    count: u32,
    flags: i32,
    timeout: u64,
) -> Done<usize> {
    let is_hasty = flags & (libc::MSG_WAITFORONE | MSG_DONTWAIT) != 0;
    if flags & MSG_WAITALL != 0
        || timeout != 0 && !is_hasty && !call.kernel.is_nonblocking(descriptor)?
    {
        return refuse("recvmmsg with MSG_WAITALL or a timeout");
    }
    while call.progress.done < count.min(MOST_MESSAGES) as usize {
        let (nth, at) = (call.progress.done, list + ENTRY * call.progress.done as u64);
        let flags = if nth > 0 && is_hasty { flags | MSG_DONTWAIT } else { flags };
        match call.receive_message(descriptor, at, flags) {
            Err(Stop::Error(_)) if nth > 0 => break,
            received => call.memory.put(at + LENGTH, received? as u32)?,
        }
        call.progress.done += 1;
    }
    Ok(call.progress.done)
}
