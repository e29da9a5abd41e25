//! The calls on a TCP connection: connect, read, write, shut down and close.

use std::net::SocketAddr;

use super::Connection;
use super::address::Route;
use super::kinds::names_of;
use super::options::{LINGER, RECEIVE_BUFFER, SEND_BUFFER, URGENT_INLINE};
use super::ports::TIME_WAIT;
use super::streams::{Phase, Stream};
use super::timers::Limits;
use super::wire::{self, Content, Notice};
use crate::descriptors::{Object, ObjectId};
use crate::{Action, Errno, Kernel, Result, Segment};

impl Kernel {
    /// Begins to connect, or returns the result of the attempt that was begun.
    pub(super) fn connect_stream(&mut self, id: ObjectId, to: SocketAddr) -> Result<()> {
        let stream = self.stream(id);
        let bound = stream.bound;
        match stream.phase {
            Phase::New => {}
            Phase::Connecting | Phase::Accepting => return Err(Errno::EALREADY),
            _ if stream.is_reported => return Err(Errno::EISCONN),
            Phase::Open => {
                stream.is_reported = true;
                return Ok(());
            }
            Phase::Broken => {
                let error = stream.error.unwrap_or(Errno::ECONNABORTED);
                self.renew(id, bound);
                return Err(error);
            }
        }
        let route = self.route_to(id, bound, to)?;
        if let Some(Connection::Open(_)) = self.network.connections.get(&route.key()) {
            return Err(Errno::EADDRNOTAVAIL);
        }
        let connection = wire::connection_number(self.rng.next_u32(), to.is_ipv6());
        let (names, now) = (names_of(to.port()), self.network.now);
        let stream = self.stream(id);
        stream.begin(route, connection, Phase::Connecting, names);
        stream.timers.begin_connect(now);
        self.network.connections.insert(route.key(), Connection::Open(id));
        self.transmit(id, Segment::Connect(connection), names.connect);
        self.arm(id);
        Err(Errno::EINPROGRESS)
    }

    /// Replaces an object without a connection by a new TCP socket with the same options.
    pub(super) fn renew(&mut self, id: ObjectId, bound: Option<SocketAddr>) {
        self.descriptors.get_mut(id).object = Object::Stream(Box::new(Stream::new(bound)));
        self.apply_options(id);
    }

    /// Lets the options of a TCP socket take effect.
    pub(super) fn apply_options(&mut self, id: ObjectId) {
        let open = self.descriptors.get_mut(id);
        let (limits, send_buffer) = (Limits::of(open), open.option(SEND_BUFFER));
        let has_urgent_inline = open.is_on(URGENT_INLINE);
        if let Object::Stream(stream) = &mut open.object {
            stream.input.has_urgent_inline = has_urgent_inline;
            (stream.timers.limits, stream.output.buffer) = (limits, send_buffer);
            self.arm(id);
        }
    }

    /// Tells the other side the size of the receive buffer, if the program has chosen one before the handshake.
    pub(super) fn announce_window(&mut self, id: ObjectId) {
        if let Some(size) = self.descriptors.get(id).option(RECEIVE_BUFFER) {
            let stream = self.stream(id);
            stream.input.window = size;
            let kind = stream.names.buffer;
            self.notify_peer(id, Notice::Window(size), kind);
        }
    }

    /// Shrinks the receive buffer and tells the other side, unless the program has chosen its size.
    pub(super) fn shrink_buffer(&mut self, id: ObjectId, size: u32) {
        let is_chosen = self.descriptors.get(id).is_on(RECEIVE_BUFFER);
        let stream = self.stream(id);
        if !is_chosen && stream.input.small.is_none() {
            stream.input.small = Some(size);
            let kind = stream.names.buffer;
            self.notify_peer(id, Notice::Small(size), kind);
            // The program may have read more than the new size already.
            self.report_read(id);
        }
    }

    pub(crate) fn read_stream(
        &mut self,
        id: ObjectId,
        into: &mut [u8],
        peek: bool,
    ) -> Result<usize> {
        let count = self.stream(id).read(into, peek)?;
        self.report_read(id);
        Ok(count)
    }

    /// Ends a read of so many of the [readable](Stream::readable) bytes.
    #[inline]
    pub(crate) fn skip_stream(&mut self, id: ObjectId, count: usize) {
        self.stream(id).skip(count);
        self.report_read(id);
    }

    /// Tells the other side how much the program has read, if that is due.
    #[inline]
    fn report_read(&mut self, id: ObjectId) {
        let stream = self.stream(id);
        if let Some(bytes) = stream.report_read() {
            let (connection, kind) = (stream.connection, stream.names.read);
            self.transmit(id, Segment::Read { connection, bytes }, kind);
        }
    }

    /// Writes to a connection. Returns the number of bytes that were taken.
    pub(crate) fn write_stream(&mut self, id: ObjectId, bytes: &[u8]) -> Result<usize> {
        let count = self.stream(id).write(bytes.len())?;
        if count > 0 {
            self.send_data(id, &bytes[..count]);
            self.arm(id);
        }
        if count < bytes.len() && self.stream(id).room() > 0 {
            // A small send buffer was full, and is empty again at once.
            self.changed(id);
        }
        Ok(count)
    }

    /// Sends bytes, in the segment of this step if there is one.
    pub(super) fn send_data(&mut self, id: ObjectId, bytes: &[u8]) {
        let (step, now) = (self.step, self.network.now);
        let stream = self.stream(id);
        let (names, unsent, connection) = (stream.names, stream.output.unsent, stream.connection);
        if stream.is_internal() {
            return self.send_within_node(id, bytes);
        }
        let kind = self.name_data(id, bytes);
        if let Some((written, unsent)) = unsent
            && written == step
            && let Some(Action::Send { packet, .. }) = self.actions.get_mut(unsent)
            && let Segment::Data { connection: owner, bytes: segment, .. } = &mut packet.segment
            // A packet that was never sent is no action, and its place is that of the next one.
            && *owner == connection
        {
            segment.extend_from_slice(bytes);
            if packet.kind == names.to.data || packet.kind == names.from.data {
                packet.kind = kind;
            }
            return self.stream(id).note_write(now, false);
        }
        let (nth, bytes) = self.begin_segment(id, bytes);
        self.send_on(id, Content::Segment(Segment::Data { connection, nth, bytes }), kind);
    }

    /// Returns the number of a socket's next segment, and a copy of its bytes.
    #[inline(always)]
    pub(super) fn begin_segment(&mut self, id: ObjectId, bytes: &[u8]) -> (u32, Vec<u8>) {
        let (step, place, now) = (self.step, self.actions.len(), self.network.now);
        let stream = self.stream(id);
        let nth = stream.output.next;
        stream.output.next += 1;
        stream.note_write(now, stream.output.unsent.is_none_or(|(written, _)| written != step));
        stream.output.unsent = Some((step, place));
        (nth, stream.input.buffer.recycle_for(bytes))
    }

    pub(super) fn shut_down_stream(
        &mut self,
        id: ObjectId,
        reads: bool,
        writes: bool,
    ) -> Result<()> {
        let stream = self.stream(id);
        if stream.phase == Phase::Connecting {
            self.break_stream(id, Some(Errno::ECONNRESET));
            return Ok(());
        }
        if !stream.is_connected() {
            return Err(Errno::ENOTCONN);
        }
        stream.input.is_shut |= reads;
        if writes {
            self.end_stream(id);
        }
        self.changed(id);
        Ok(())
    }

    /// Ends the direction from this node.
    fn end_stream(&mut self, id: ObjectId) {
        let stream = self.stream(id);
        if stream.output.is_ended {
            return;
        }
        let (connection, nth) = (stream.connection, stream.output.next);
        stream.output.next += 1;
        (stream.output.is_ended, stream.output.unsent) = (true, None);
        stream.output.has_ended_first = !stream.input.is_ended;
        let direction = if stream.is_service { &stream.names.from } else { &stream.names.to };
        self.transmit(id, Segment::End { connection, nth }, direction.end);
        self.arm(id);
    }

    /// Closes a connection that no descriptor names any more.
    pub(crate) fn close_stream(&mut self, id: ObjectId) {
        let aborts = self.descriptors.get(id).options.get(&LINGER) == Some(&0);
        let (now, is_held_back) = (self.network.now, self.has_data_held_back(id));
        let stream = self.stream(id);
        let (number, reset) = (stream.connection, stream.names.reset);
        // The other side has written data that will never be read.
        let resets = stream.is_connected() && (aborts || is_held_back || stream.unread() > 0);
        match stream.phase {
            Phase::New | Phase::Broken => return,
            Phase::Open if !resets => self.end_stream(id),
            _ => self.transmit(id, Segment::Reset(number), reset),
        }
        let stream = self.stream(id);
        let (route, is_orderly) = (stream.route(), stream.phase == Phase::Open && !resets);
        let waits = stream.output.has_ended_first && (stream.is_service || stream.bound.is_some());
        let until = if stream.is_forgotten { now } else { now + TIME_WAIT };
        stream.phase = Phase::Broken;
        self.arm(id);
        if is_orderly && waits {
            self.enter_time_wait(id, route.local);
        }
        if is_orderly {
            self.network.connections.insert(route.key(), Connection::Closed { number, until });
        } else {
            self.network.connections.remove(&route.key());
        }
    }

    /// Resets a connection on both sides.
    pub(super) fn abort(&mut self, id: ObjectId) {
        let stream = self.stream(id);
        if stream.phase != Phase::Broken {
            let (route, connection) = (stream.route(), stream.connection);
            self.break_stream(id, None);
            self.refuse(route, connection);
        }
    }

    /// Ends a connection on this side, with an error or as after a reset. Removes a socket that no program or
    /// listener knows yet.
    pub(super) fn break_stream(&mut self, id: ObjectId, error: Option<Errno>) {
        let stream = self.stream(id);
        let (route, is_unknown) = (stream.route(), stream.phase == Phase::Accepting);
        if stream.is_internal() {
            // No packet of loopback overtakes another.
            stream.receive_all_late();
        }
        stream.error = error.or(stream.error_of_reset());
        stream.phase = Phase::Broken;
        self.network.connections.remove(&route.key());
        self.arm(id);
        if is_unknown { self.close_object(id) } else { self.changed(id) }
    }

    /// Sends a segment of a connection.
    pub(super) fn transmit(&mut self, id: ObjectId, segment: Segment, kind: &'static str) {
        self.send_on(id, Content::Segment(segment), kind);
    }

    pub(super) fn notify_peer(&mut self, id: ObjectId, notice: Notice, kind: &'static str) {
        let connection = self.stream(id).connection;
        self.send_on(id, Content::Notice(connection, notice), kind);
    }

    #[inline(always)]
    fn send_on(&mut self, id: ObjectId, content: Content, kind: &'static str) {
        let (now, stream) = (self.network.now, self.stream(id));
        if !stream.is_forgotten {
            stream.timers.sent = now;
            let (route, plane) = (stream.route(), stream.names.plane);
            self.send(route, content, kind, plane);
        }
    }

    /// Answers that a connection does not exist.
    pub(super) fn refuse(&mut self, route: Route, connection: u32) {
        // The port of the service, and not that of its client.
        let names = names_of(route.local.port().min(route.remote.port()));
        self.send(route, Content::Segment(Segment::Reset(connection)), names.reset, names.plane);
    }

    #[inline]
    pub(super) fn stream(&mut self, id: ObjectId) -> &mut Stream {
        match &mut self.descriptors.get_mut(id).object {
            Object::Stream(stream) => stream,
            _ => unreachable!("only streams have connections"),
        }
    }
}
