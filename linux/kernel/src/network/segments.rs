//! Handles the segments and notices that arrive for TCP connections.

use super::Connection;
use super::address::Route;
use super::kinds::names_of;
use super::streams::Phase;
use super::wire::{Content, Notice};
use crate::descriptors::ObjectId;
use crate::{Kernel, Readiness, Segment};

impl Kernel {
    /// The connection on a route, if it has this number.
    #[inline(always)]
    pub(super) fn connection_at(&mut self, route: Route, connection: u32) -> Option<Connection> {
        let found = self.network.connections.get(&route.key()).copied()?;
        let number = match found {
            Connection::Open(id) => self.stream(id).connection,
            Connection::Closed { number, .. } => number,
        };
        (number == connection).then_some(found)
    }

    pub(super) fn receive_segment(&mut self, route: Route, segment: Segment, kind: &'static str) {
        let connection = segment.connection().expect("only datagrams have none");
        match (self.connection_at(route, connection), segment) {
            (_, Segment::Connect(_)) => self.asked_to_connect(route, connection, None),
            (Some(Connection::Open(id)), _) if self.stream(id).is_forgotten => {}
            (Some(Connection::Open(id)), Segment::Reset(_)) => self.break_stream(id, None),
            (Some(Connection::Open(id)), segment) => self.receive_on(id, segment, kind),
            (Some(Connection::Closed { .. }), Segment::Reset(_)) => {
                self.network.connections.remove(&route.key());
            }
            (Some(Connection::Closed { .. }), Segment::Data { .. }) => {
                self.network.connections.remove(&route.key());
                self.refuse(route, connection);
            }
            // Linux keeps a closed socket until its data has arrived, so a late segment must not reset that.
            (Some(Connection::Closed { .. }), _)
            | (None, Segment::Reset(_) | Segment::Read { .. }) => {}
            (None, _) => self.refuse(route, connection),
        }
    }

    fn receive_on(&mut self, id: ObjectId, segment: Segment, kind: &'static str) {
        // A later segment may overtake the one that opens the connection.
        let stream = self.stream(id);
        let (phase, connection, names) = (stream.phase, stream.connection, stream.names);
        if phase == Phase::Connecting {
            stream.phase = Phase::Open;
            self.announce_window(id);
            self.transmit(id, Segment::Confirm(connection), names.confirm);
        } else if phase == Phase::Accepting && !self.hand_to_listener(id) {
            return;
        }
        let stream = self.stream(id);
        let is_data = matches!(segment, Segment::Data { .. });
        let was_writable = is_data && phase == Phase::Open && stream.room() > 0;
        match segment {
            // A late copy of the request has opened a second connection, so the first one is gone.
            Segment::Accept(_) if stream.is_accepted => return self.abort(id),
            Segment::Accept(_) => stream.is_accepted = true,
            Segment::Data { .. } if stream.input.is_shut && stream.output.is_ended => {
                return self.abort(id);
            }
            Segment::Data { nth, bytes, .. } => stream.receive(nth, Some(bytes), kind),
            Segment::End { nth, .. } => stream.receive(nth, None, kind),
            Segment::Read { bytes, .. } => stream.output.read = stream.output.read.max(bytes),
            _ => {}
        }
        let is_only_input = was_writable && stream.unread() > 0 && !stream.input.is_ended;
        self.note_answer(id);
        self.changed_for(
            id,
            if is_only_input { Readiness::IN | Readiness::PRI } else { Readiness::ANY },
        );
    }

    pub(super) fn receive_notice(&mut self, route: Route, connection: u32, notice: Notice) {
        match (self.connection_at(route, connection), notice) {
            (_, Notice::Connect) => self.asked_to_connect(route, connection, None),
            (Some(Connection::Open(id)), _) if self.stream(id).is_forgotten => {}
            (Some(Connection::Open(id)), Notice::Window(size)) => {
                self.stream(id).output.window = size;
            }
            (Some(Connection::Open(id)), Notice::Small(size)) => {
                self.stream(id).output.small = Some(size);
                self.shrink_buffer(id, size);
            }
            (Some(Connection::Open(id)), Notice::Alive) => self.note_answer(id),
            (Some(Connection::Open(id)), Notice::Probe) => {
                self.note_answer(id);
                self.answer_probe(route, connection);
            }
            (Some(Connection::Closed { until, .. }), Notice::Probe) if self.network.now < until => {
                self.answer_probe(route, connection);
            }
            (_, Notice::Probe) => self.refuse(route, connection),
            (_, Notice::Alive | Notice::Window(_) | Notice::Small(_)) => {}
        }
    }

    fn answer_probe(&mut self, route: Route, connection: u32) {
        let names = names_of(route.local.port().min(route.remote.port()));
        self.send(route, Content::Notice(connection, Notice::Alive), names.alive, names.plane);
    }
}
