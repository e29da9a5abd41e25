//! How TCP connections begin and end, and how packets find their sockets.

use std::collections::VecDeque;
use std::net::{Ipv4Addr, SocketAddrV4};

use stormglass_machine::NodeId;

use crate::descriptors::{Object, ObjectId};
use crate::network::address::{address_of, node_at};
use crate::network::datagrams;
use crate::network::kinds::names_of;
use crate::network::packet::Segment;
use crate::network::streams::{Phase, Stream};
use crate::{Action, Errno, Kernel, Packet, Result};

/// A TCP socket that listens.
pub(crate) struct Listener {
    pub(crate) local: SocketAddrV4,
    /// Connections that the program has not accepted yet, the oldest first.
    pub(crate) waiting: VecDeque<ObjectId>,
}

/// The addresses of a connection, as packets to this node name it: the sender and the port here.
pub(crate) type Key = (SocketAddrV4, u16);

/// A connection that packets may still name.
#[derive(Clone, Copy)]
pub(crate) enum Connection {
    Open(ObjectId),
    /// Closed by this side, and not yet by the other one.
    Closed(u32),
}

impl Kernel {
    /// Begins to connect a socket. A TCP connection is open or has failed when the socket is ready
    /// for writing; until then the error is [`Errno::EINPROGRESS`].
    pub fn connect(&mut self, descriptor: i32, mut to: SocketAddrV4) -> Result<()> {
        let id = self.descriptors.find(descriptor)?;
        if to.ip().is_unspecified() {
            to.set_ip(Ipv4Addr::LOCALHOST);
        }
        let from = self.source_for(*to.ip())?;
        let port = self.port_of(id)?;
        let local = SocketAddrV4::new(from, port);
        let connection = self.rng.next_u32();
        match &mut self.descriptors.get_mut(id).object {
            Object::Datagrams(socket) => {
                (socket.local, socket.remote) = (Some(local), Some(to));
                return Ok(());
            }
            Object::Stream(stream) => {
                match stream.phase {
                    Phase::New => {}
                    Phase::Broken if stream.is_refused => {
                        stream.error.take().map_or(Ok(()), Err)?;
                        *stream = Stream::new(stream.names);
                    }
                    Phase::Connecting | Phase::Accepting => return Err(Errno::EALREADY),
                    Phase::Open | Phase::Broken => return Err(Errno::EISCONN),
                }
                (stream.local, stream.remote) = (Some(local), Some(to));
                (stream.phase, stream.connection) = (Phase::Connecting, connection);
                stream.names = names_of(to.port());
            }
            _ => return Err(Errno::EOPNOTSUPP),
        }
        self.connections.insert((to, port), Connection::Open(id));
        self.transmit(id, Segment::Connect(connection), names_of(to.port()).connect);
        Err(Errno::EINPROGRESS)
    }

    /// Lets a TCP socket accept connections.
    pub fn listen(&mut self, descriptor: i32) -> Result<()> {
        let id = self.descriptors.find(descriptor)?;
        let local = match &self.descriptors.get(id).object {
            Object::Stream(stream) if stream.phase == Phase::New => stream.local,
            Object::Listener(_) => return Ok(()),
            Object::Stream(_) => return Err(Errno::EINVAL),
            _ => return Err(Errno::EOPNOTSUPP),
        };
        let local = match local {
            Some(local) => local,
            None => SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, self.free_port(false)?),
        };
        self.descriptors.get_mut(id).object =
            Object::Listener(Listener { local, waiting: VecDeque::new() });
        Ok(())
    }

    /// Accepts a connection. Returns its descriptor, and the address of the other side.
    pub fn accept(&mut self, descriptor: i32) -> Result<(i32, SocketAddrV4)> {
        let id = self.descriptors.find(descriptor)?;
        let new = *self.listener(id)?.waiting.front().ok_or(Errno::EAGAIN)?;
        let descriptor = self.descriptors.refer(new)?;
        self.listener(id)?.waiting.pop_front();
        self.descriptors.get_mut(new).options = self.descriptors.get(id).options.clone();
        let remote = self.stream(new).remote.expect("an accepted connection has two sides");
        Ok((descriptor, remote))
    }

    /// Writes to a connection. Returns the number of bytes that were taken.
    pub(crate) fn write_stream(&mut self, id: ObjectId, bytes: &[u8]) -> Result<usize> {
        let (step, place) = (self.step, self.actions.len());
        let stream = self.stream(id);
        let count = stream.write(bytes.len())?;
        let bytes = &bytes[..count];
        if bytes.is_empty() {
            return Ok(0);
        }
        let (kind, names, unsent) = (stream.name_of(bytes), stream.names, stream.output.unsent);
        let connection = stream.connection;
        let kind = self.classify(names, bytes).unwrap_or(kind);
        if let Some((written, unsent)) = unsent
            && written == step
            && let Some(Action::Send { packet, .. }) = self.actions.get_mut(unsent)
            && let Segment::Data { connection: owner, bytes: segment, .. } = &mut packet.segment
            // A packet to this node is no action, and its place is that of the next one.
            && *owner == connection
        {
            segment.extend_from_slice(bytes);
            if packet.kind == names.to.data || packet.kind == names.from.data {
                packet.kind = kind;
            }
            return Ok(count);
        }
        let stream = self.stream(id);
        let nth = stream.output.next;
        stream.output.next += 1;
        stream.output.unsent = Some((step, place));
        self.transmit(id, Segment::Data { connection, nth, bytes: bytes.to_vec() }, kind);
        Ok(count)
    }

    /// Ends the direction from this node.
    pub(crate) fn end_stream(&mut self, id: ObjectId) -> Result<()> {
        let stream = self.stream(id);
        match stream.phase {
            Phase::Open if stream.output.is_ended => return Ok(()),
            Phase::Open => {}
            _ => return Err(Errno::ENOTCONN),
        }
        let (connection, nth) = (stream.connection, stream.output.next);
        stream.output.next += 1;
        (stream.output.is_ended, stream.output.unsent) = (true, None);
        let direction = if stream.is_service { &stream.names.from } else { &stream.names.to };
        self.transmit(id, Segment::End { connection, nth }, direction.end);
        Ok(())
    }

    /// Closes a connection that no descriptor names any more.
    pub(crate) fn close_stream(&mut self, id: ObjectId) {
        let stream = self.stream(id);
        let (connection, unread) = (stream.connection, stream.has_unread());
        let reset = stream.names.reset;
        let Some(key) = key_of(stream) else { return };
        match stream.phase {
            Phase::New | Phase::Broken => return,
            // The other side has written what nobody will read.
            Phase::Connecting | Phase::Accepting => {
                self.transmit(id, Segment::Reset(connection), reset);
            }
            Phase::Open if unread => self.transmit(id, Segment::Reset(connection), reset),
            Phase::Open => {
                // Its error would be that the direction has ended already.
                let _ = self.end_stream(id);
                if (self.stream(id).readiness() & crate::Readiness::RDHUP).is_none() {
                    self.connections.insert(key, Connection::Closed(connection));
                    return;
                }
            }
        }
        self.connections.remove(&key);
    }

    /// Takes back a packet that was never sent, since the process has crashed before.
    pub fn take_back(&mut self, to: NodeId, packet: &Packet) {
        let key = (SocketAddrV4::new(address_of(to), packet.to), packet.from);
        let Some(Connection::Open(id)) = self.connections.get(&key).copied() else {
            // The program was closing it.
            if let Segment::End { connection, .. } | Segment::Reset(connection) = packet.segment {
                self.refuse(SocketAddrV4::new(self.address, packet.from), key.0, connection);
            }
            return;
        };
        if let Segment::Data { connection, nth, .. } | Segment::End { connection, nth } =
            packet.segment
        {
            let stream = self.stream(id);
            if stream.connection == connection {
                stream.output.next = stream.output.next.min(nth);
                stream.output.is_ended = false;
            }
        }
    }

    /// Takes a packet from another node.
    pub fn deliver(&mut self, from: NodeId, packet: Packet) {
        if let Segment::Data { nth, .. } = packet.segment
            && let Some((id, _)) = self.connection_of(from, &packet)
        {
            self.stream(id).note_request(nth, packet.kind);
        }
        let source = SocketAddrV4::new(address_of(from), packet.from);
        let destination = SocketAddrV4::new(self.address, packet.to);
        self.receive(source, destination, packet.segment);
    }

    /// Resets the connection of a packet that arrives, on both sides.
    pub fn reset(&mut self, from: NodeId, packet: &Packet) {
        if let Some((id, connection)) = self.connection_of(from, packet) {
            let stream = self.stream(id);
            let (local, remote) = (stream.local, stream.remote);
            let (local, remote) = local.zip(remote).expect("a connection has two sides");
            self.refuse(local, remote, connection);
            self.receive(remote, local, Segment::Reset(connection));
        }
    }

    /// Lets the network forget the connection of a packet that arrives. Neither side learns it.
    pub fn forget(&mut self, from: NodeId, packet: &Packet) {
        if let Some((id, _)) = self.connection_of(from, packet) {
            self.stream(id).is_forgotten = true;
        }
    }

    /// Takes the first part of the data in a packet. The rest follows with
    /// [`deliver_rest`](Kernel::deliver_rest).
    pub fn deliver_part(&mut self, from: NodeId, mut packet: Packet) {
        let owner = self.connection_of(from, &packet);
        if let (Some((id, connection)), Segment::Data { nth, bytes, .. }) =
            (owner, &mut packet.segment)
            && self.stream(id).is_next(*nth)
            && bytes.len() > 1
        {
            self.rest = Some((id, connection, bytes.split_off(bytes.len() / 2)));
        }
        self.deliver(from, packet);
    }

    /// Takes the second part of data that arrives in two. False if there is none.
    pub fn deliver_rest(&mut self) -> bool {
        let Some((id, connection, bytes)) = self.rest.take() else { return false };
        // The program may have closed the connection.
        if let Some(Object::Stream(stream)) = self.descriptors.object_mut(id)
            && stream.connection == connection
        {
            stream.receive_rest(bytes);
            self.changed(id);
        }
        true
    }

    /// The open connection of a packet that arrives.
    fn connection_of(&mut self, from: NodeId, packet: &Packet) -> Option<(ObjectId, u32)> {
        let key = (SocketAddrV4::new(address_of(from), packet.from), packet.to);
        let connection = packet.segment.connection()?;
        match self.connections.get(&key).copied()? {
            Connection::Open(id) if self.stream(id).connection == connection => {
                Some((id, connection))
            }
            _ => None,
        }
    }

    fn receive(&mut self, source: SocketAddrV4, destination: SocketAddrV4, segment: Segment) {
        let connection = match segment {
            Segment::Datagram(bytes) => return self.receive_datagram(source, destination, bytes),
            Segment::Connect(connection) => {
                return self.asked_to_connect(source, destination, connection);
            }
            ref segment => segment.connection().expect("only datagrams have none"),
        };
        let key = (source, destination.port());
        let id = match self.connections.get(&key).copied() {
            Some(Connection::Open(id)) if self.stream(id).connection == connection => id,
            Some(Connection::Closed(number)) if number == connection => {
                if matches!(segment, Segment::End { .. } | Segment::Reset(_)) {
                    self.connections.remove(&key);
                } else if matches!(segment, Segment::Data { .. }) {
                    self.connections.remove(&key);
                    self.refuse(destination, source, connection);
                }
                return;
            }
            _ if matches!(segment, Segment::Reset(_)) => return,
            _ => return self.refuse(destination, source, connection),
        };
        if self.stream(id).is_forgotten {
            return;
        }
        if let Segment::Reset(_) = segment {
            self.connections.remove(&key);
            self.stream(id).reset();
            return self.changed(id);
        }
        // A later segment may overtake the one that opens the connection.
        let phase = self.stream(id).phase;
        match phase {
            Phase::Connecting => {
                let stream = self.stream(id);
                stream.phase = Phase::Open;
                let confirm = stream.names.confirm;
                self.transmit(id, Segment::Confirm(connection), confirm);
            }
            Phase::Accepting if !self.hand_to_listener(id) => return,
            _ => {}
        }
        let stream = self.stream(id);
        match segment {
            Segment::Data { nth, bytes, .. } => stream.receive(nth, Some(bytes)),
            Segment::End { nth, .. } => stream.receive(nth, None),
            Segment::Read { bytes, .. } => stream.output.read = stream.output.read.max(bytes),
            _ => {}
        }
        self.changed(id);
    }

    fn asked_to_connect(&mut self, source: SocketAddrV4, local: SocketAddrV4, connection: u32) {
        let key = (source, local.port());
        if let Some(Connection::Open(id)) = self.connections.get(&key).copied() {
            let known = self.stream(id).connection;
            if known == connection {
                return;
            }
            // The other side has started again, and uses its port again.
            self.receive(source, local, Segment::Reset(known));
        }
        if self.listener_at(local).is_none() {
            return self.refuse(local, source, connection);
        }
        let names = names_of(local.port());
        let id = self.descriptors.add(Object::Stream(Stream {
            local: Some(local),
            remote: Some(source),
            phase: Phase::Accepting,
            connection,
            is_service: true,
            ..Stream::new(names)
        }));
        self.connections.insert(key, Connection::Open(id));
        self.transmit(id, Segment::Accept(connection), names.accept);
    }

    /// Opens a confirmed connection for the program that listens. If the listener has closed during the
    /// handshake, resets the connection, removes it and returns false.
    fn hand_to_listener(&mut self, id: ObjectId) -> bool {
        let local = self.stream(id).local.expect("it has accepted");
        let Some(listening) = self.listener_at(local) else {
            self.close_stream(id);
            self.descriptors.remove(id);
            return false;
        };
        self.stream(id).phase = Phase::Open;
        self.listener(listening).expect("it listens").waiting.push_back(id);
        self.changed(listening);
        true
    }

    fn listener(&mut self, id: ObjectId) -> Result<&mut Listener> {
        match &mut self.descriptors.get_mut(id).object {
            Object::Listener(listener) => Ok(listener),
            _ => Err(Errno::EINVAL),
        }
    }

    fn listener_at(&self, local: SocketAddrV4) -> Option<ObjectId> {
        self.descriptors.position(|object| match object {
            Object::Listener(listener) => covers(listener.local, local),
            _ => false,
        })
    }

    fn receive_datagram(&mut self, from: SocketAddrV4, to: SocketAddrV4, bytes: Vec<u8>) {
        let receiver = self.descriptors.position(|object| match object {
            Object::Datagrams(socket) => socket.local.is_some_and(|local| covers(local, to)),
            _ => false,
        });
        let Some(id) = receiver else { return };
        if let Object::Datagrams(socket) = &mut self.descriptors.get_mut(id).object {
            socket.receive(from, bytes);
        }
        self.changed(id);
    }

    /// Sends a datagram, to the connected address if there is no other.
    pub fn send_to(
        &mut self,
        descriptor: i32,
        bytes: &[u8],
        to: Option<SocketAddrV4>,
    ) -> Result<usize> {
        let id = self.descriptors.find(descriptor)?;
        let Object::Datagrams(socket) = &self.descriptors.get(id).object else {
            return self.write(descriptor, bytes);
        };
        let to = to.or(socket.remote).ok_or(Errno::EDESTADDRREQ)?;
        if bytes.len() > datagrams::LONGEST {
            return Err(Errno::EMSGSIZE);
        }
        let from = self.source_for(*to.ip())?;
        let port = self.port_of(id)?;
        if let Object::Datagrams(socket) = &mut self.descriptors.get_mut(id).object {
            socket.local.get_or_insert(SocketAddrV4::new(Ipv4Addr::UNSPECIFIED, port));
        }
        // The port of a client differs from run to run, so an answer is named by that of the service.
        let is_answer = port < FIRST_FREE && to.port() >= FIRST_FREE;
        let names = names_of(if is_answer { port } else { to.port() });
        let direction = if is_answer { &names.from } else { &names.to };
        let kind = self.classify(names, bytes).unwrap_or(direction.data);
        let segment = Segment::Datagram(bytes.to_vec());
        self.send(SocketAddrV4::new(from, port), to, segment, kind, names.plane);
        Ok(bytes.len())
    }

    /// Sends a segment of a connection.
    pub(crate) fn transmit(&mut self, id: ObjectId, segment: Segment, kind: &'static str) {
        let stream = self.stream(id);
        if stream.is_forgotten {
            return;
        }
        let (plane, both) = (stream.names.plane, stream.local.zip(stream.remote));
        let (local, remote) = both.expect("a connection has two sides");
        self.send(local, remote, segment, kind, plane);
    }

    /// Answers that a connection does not exist.
    fn refuse(&mut self, local: SocketAddrV4, remote: SocketAddrV4, connection: u32) {
        // The port of the service, and not that of its client.
        let names = names_of(local.port().min(remote.port()));
        self.send(local, remote, Segment::Reset(connection), names.reset, names.plane);
    }

    fn send(
        &mut self,
        from: SocketAddrV4,
        to: SocketAddrV4,
        segment: Segment,
        kind: &'static str,
        plane: &'static str,
    ) {
        if to.ip().is_loopback() || *to.ip() == self.address {
            return self.receive(from, to, segment);
        }
        let node = node_at(*to.ip()).expect("the address was checked");
        let packet = Packet { from: from.port(), to: to.port(), segment, kind, plane };
        self.actions.push(Action::Send { to: node, packet });
    }

    /// The own address for communication with another one.
    fn source_for(&self, to: Ipv4Addr) -> Result<Ipv4Addr> {
        if to.is_loopback() {
            return Ok(Ipv4Addr::LOCALHOST);
        }
        let node = node_at(to).ok_or(Errno::ENETUNREACH)?;
        if node.0 < self.nodes { Ok(self.address) } else { Err(Errno::EHOSTUNREACH) }
    }

    /// The port of a socket, or a free one if it has none.
    fn port_of(&mut self, id: ObjectId) -> Result<u16> {
        let is_datagrams = matches!(self.descriptors.get(id).object, Object::Datagrams(_));
        self.local_of(id)?.map_or_else(|| self.free_port(is_datagrams), |local| Ok(local.port()))
    }

    /// A port that no socket uses.
    fn free_port(&mut self, is_datagrams: bool) -> Result<u16> {
        for _ in FIRST_FREE..=u16::MAX {
            let port = self.next_port;
            self.next_port = port.checked_add(1).unwrap_or(FIRST_FREE);
            if self.is_free(port, is_datagrams) {
                return Ok(port);
            }
        }
        Err(Errno::EADDRNOTAVAIL)
    }

    fn is_free(&self, port: u16, is_datagrams: bool) -> bool {
        let user = self.descriptors.position(|object| match object {
            Object::Stream(stream) => {
                !is_datagrams && !stream.is_service && has_port(stream.local, port)
            }
            Object::Listener(listener) => !is_datagrams && listener.local.port() == port,
            Object::Datagrams(socket) => is_datagrams && has_port(socket.local, port),
            _ => false,
        });
        user.is_none()
    }

    /// Gives a socket an address. Port 0 stands for a free one.
    pub fn bind(&mut self, descriptor: i32, mut local: SocketAddrV4) -> Result<()> {
        let id = self.descriptors.find(descriptor)?;
        let ip = *local.ip();
        if !ip.is_unspecified() && !ip.is_loopback() && ip != self.address {
            return Err(Errno::EADDRNOTAVAIL);
        }
        if self.local_of(id)?.is_some() {
            return Err(Errno::EINVAL);
        }
        let is_datagrams = self.is_datagrams(descriptor)?;
        if local.port() == 0 {
            local.set_port(self.free_port(is_datagrams)?);
        } else if !self.is_free(local.port(), is_datagrams) {
            return Err(Errno::EADDRINUSE);
        }
        match &mut self.descriptors.get_mut(id).object {
            Object::Stream(stream) => stream.local = Some(local),
            Object::Datagrams(socket) => socket.local = Some(local),
            _ => return Err(Errno::EINVAL),
        }
        Ok(())
    }

    /// The address of a socket, if it has one.
    pub(crate) fn local_of(&self, id: ObjectId) -> Result<Option<SocketAddrV4>> {
        match &self.descriptors.get(id).object {
            Object::Stream(stream) => Ok(stream.local),
            Object::Listener(listener) => Ok(Some(listener.local)),
            Object::Datagrams(socket) => Ok(socket.local),
            _ => Err(Errno::ENOTSOCK),
        }
    }

    pub(crate) fn stream(&mut self, id: ObjectId) -> &mut Stream {
        match &mut self.descriptors.get_mut(id).object {
            Object::Stream(stream) => stream,
            _ => unreachable!("only streams have connections"),
        }
    }
}

/// The first port that sockets get without asking for one, as on Linux.
pub(crate) const FIRST_FREE: u16 = 32_768;

fn has_port(local: Option<SocketAddrV4>, port: u16) -> bool {
    local.is_some_and(|local| local.port() == port)
}

/// True if packets to this address belong to a socket with the first one.
fn covers(socket: SocketAddrV4, to: SocketAddrV4) -> bool {
    socket.port() == to.port() && (socket.ip().is_unspecified() || socket.ip() == to.ip())
}

fn key_of(stream: &Stream) -> Option<Key> {
    Some((stream.remote?, stream.local?.port()))
}
