//! Sends packets, and hands those that arrive to their sockets.

use std::net::SocketAddr;

use stormglass_machine::NodeId;

use super::Connection;
use super::address::Route;
use super::kinds::{Classifier, Names, names_of};
use super::wire::{self, Content};
use crate::descriptors::{Object, ObjectId};
use crate::{Action, Kernel, Packet, Segment};

impl Kernel {
    /// Takes a packet from another node.
    pub fn deliver(&mut self, from: NodeId, packet: Packet) {
        if self.network.zone.outside == Some(from) {
            self.note_outside_answer(from, &packet);
        }
        let (route, kind) = (self.route_of(from, &packet), packet.kind);
        self.receive(route, wire::unpack(packet), kind);
    }

    /// Resets the connection of a packet that arrives, on both sides.
    pub fn reset(&mut self, from: NodeId, packet: &Packet) {
        match self.connection_of(from, packet) {
            Some((id, _)) => self.abort(id),
            // This side has lost the connection already. Its refusal tells the sender.
            None => self.deliver(from, packet.clone()),
        }
    }

    /// Lets the network forget the connection of a packet that arrives. Neither side learns it.
    pub fn forget(&mut self, from: NodeId, packet: &Packet) {
        if let Some((id, _)) = self.connection_of(from, packet) {
            self.stream(id).is_forgotten = true;
        }
    }

    /// Takes back a packet that was never sent, since the process has crashed before.
    pub fn take_back(&mut self, to: NodeId, packet: &Packet) {
        let Some(connection) = packet.segment.connection() else { return };
        let is_v6 = wire::head(packet).1;
        let route = Route {
            remote: SocketAddr::new(self.ip_of(to, is_v6), packet.to),
            local: SocketAddr::new(self.ip_of(self.node(), is_v6), packet.from),
        };
        let Some(Connection::Open(id)) = self.network.connections.get(&route.key()).copied() else {
            // The program was closing it.
            if let Segment::End { .. } | Segment::Reset(_) = packet.segment {
                self.refuse(route, connection);
            }
            return;
        };
        let stream = self.stream(id);
        if let Segment::Data { nth, .. } | Segment::End { nth, .. } = packet.segment
            && stream.connection == connection
        {
            stream.output.next = stream.output.next.min(nth);
            stream.output.is_ended = false;
        }
    }

    /// The route of a packet that arrives.
    #[inline(always)]
    pub(super) fn route_of(&self, from: NodeId, packet: &Packet) -> Route {
        let (port, is_v6, _) = wire::head(packet);
        Route {
            remote: SocketAddr::new(self.ip_of(from, is_v6), port),
            local: SocketAddr::new(self.ip_of(self.node(), is_v6), packet.to),
        }
    }

    /// The open connection of a packet that arrives.
    pub(super) fn connection_of(
        &mut self,
        from: NodeId,
        packet: &Packet,
    ) -> Option<(ObjectId, u32)> {
        let connection = packet.segment.connection()?;
        match self.connection_at(self.route_of(from, packet), connection)? {
            Connection::Open(id) => Some((id, connection)),
            Connection::Closed { .. } => None,
        }
    }

    #[inline(always)]
    fn receive(&mut self, route: Route, content: Content, kind: &'static str) {
        match content {
            Content::Segment(segment) => self.receive_segment(route, segment, kind),
            Content::Notice(connection, notice) => self.receive_notice(route, connection, notice),
            Content::Datagram(datagram) => self.receive_datagram(route, datagram),
            Content::Unreachable => self.receive_refusal(route),
        }
    }

    /// Sends a message. One to this node arrives at once.
    #[inline(always)]
    pub(super) fn send(
        &mut self,
        route: Route,
        content: Content,
        kind: &'static str,
        plane: &'static str,
    ) {
        if route.is_internal() {
            return self.receive(route.reversed(), content, kind);
        }
        let to = self.node_of(route.remote.ip()).expect("the address was checked");
        if !self.network.moves.is_empty() && self.holder_of(route.remote.ip()).is_none() {
            return;
        }
        let ports = (route.local.port(), route.remote.port());
        let packet = wire::pack(ports, route.remote.is_ipv6(), content, kind, plane);
        self.actions.push(Action::Send { to, packet });
    }

    /// Names the data to and from these ports.
    #[must_use]
    pub fn with_classifiers(mut self, classifiers: Vec<(u16, Classifier)>) -> Self {
        self.classifiers = classifiers;
        self
    }

    /// Names the service of a TCP socket, as in `port 80`.
    pub(crate) fn service_of(&self, id: ObjectId) -> &'static str {
        match &self.descriptors.get(id).object {
            Object::Stream(stream) => stream.names.plane,
            Object::Listener(listener) => names_of(listener.local.port()).plane,
            _ => unreachable!("the object is a TCP socket"),
        }
    }

    /// The name of the next bytes that a socket writes.
    pub(super) fn name_data(&mut self, id: ObjectId, bytes: &[u8]) -> &'static str {
        let stream = self.stream(id);
        let names = stream.names;
        let known = match stream.is_service {
            true => stream.dialogue.name_response(bytes).unwrap_or(names.from.data),
            false => stream.dialogue.name_request(bytes).unwrap_or(names.to.data),
        };
        self.classify(names, bytes).unwrap_or(known)
    }

    /// The name that the user gives to data of a service.
    pub(crate) fn classify(&self, names: &Names, bytes: &[u8]) -> Option<&'static str> {
        let mut of_port = self.classifiers.iter().filter(|(port, _)| *port == names.port);
        of_port.find_map(|(_, classifier)| classifier(bytes))
    }
}
