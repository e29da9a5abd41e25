//! The faults that a packet of TCP meets when it arrives.
//!
//! A read never returns less than has arrived: programs that use edge-triggered epoll take a short read for an empty
//! buffer. So a short read is data that arrives in parts, each of which is an event.

use std::time::Duration;

use stormglass_machine::NodeId;

use super::Rest;
use super::options::TCP_BUFFER;
use crate::descriptors::{Object, ObjectId};
use crate::faults::subjects::Fires;
use crate::internal::Family;
use crate::{Kernel, Packet, Readiness, Segment};

/// Most parts of one segment. The last one has the remaining bytes.
const MOST_PARTS: usize = 64;

impl Kernel {
    /// Like [`deliver`](Kernel::deliver), with the faults of connections. `fires` returns the parameters of a
    /// fault that happens.
    #[doc(hidden)]
    pub fn deliver_with_faults(&mut self, from: NodeId, packet: Packet, fires: &mut Fires<'_>) {
        if let Segment::Connect(connection) = packet.segment {
            let subject = self.subject(packet.kind);
            let small = self.ask(Family::SMALL_BUFFERS, subject, fires);
            let size = small.map(|[divisor, ..]| TCP_BUFFER / divisor as u32);
            return self.asked_to_connect(self.route_of(from, &packet), connection, size);
        }
        if self.drop_idle(from, &packet, fires) {
            return;
        }
        let Segment::Data { .. } = packet.segment else { return self.deliver(from, packet) };
        // Each is asked each time, so that their numbers do not depend on each other.
        let subject = self.subject(packet.kind);
        let reset = self.ask(Family::CONNECTION_RESET, subject, fires).is_some();
        let forget = self.ask(Family::CONNECTION_FORGOTTEN, subject, fires).is_some();
        let split = self.ask(Family::SPLIT_SEGMENT, subject, fires).is_some();
        let slow = self.ask(Family::SLOW_SEGMENT, subject, fires);
        let short = self.ask(Family::SHORT_READ, subject, fires);
        if reset {
            self.reset(from, &packet);
        } else if forget {
            self.forget(from, &packet);
        } else if let Some([percent, milliseconds, ..]) = slow {
            self.deliver_slowly(from, packet, percent, Duration::from_millis(milliseconds));
        } else if let Some([size, ..]) = short {
            self.deliver_in_parts(from, packet, |_| size as usize, MOST_PARTS);
        } else if split {
            self.deliver_part(from, packet);
        } else {
            self.deliver(from, packet);
        }
    }

    /// Asks for [`DEADLOCK_VICTIM`](crate::faults::DEADLOCK_VICTIM) at a packet, and returns true if it occurs.
    #[doc(hidden)]
    pub fn decide_victim(&mut self, packet: &Packet, fires: &mut Fires<'_>) -> bool {
        let subject = self.subject(packet.kind);
        self.ask(Family::DEADLOCK_VICTIM, subject, fires).is_some()
    }

    /// Asks for [`CONNECTION_CLOSED`](crate::faults::CONNECTION_CLOSED) at a packet. If it occurs, the program gets a part of
    /// the data, the packet becomes the end of the stream, and the sender gets a reset.
    #[doc(hidden)]
    pub fn decide_close(
        &mut self,
        from: NodeId,
        packet: &mut Packet,
        fires: &mut Fires<'_>,
    ) -> Option<()> {
        (packet.is_reply() && matches!(packet.segment, Segment::Data { .. })).then_some(())?;
        let subject = self.subject(packet.kind);
        let [percent, ..] = self.ask(Family::CONNECTION_CLOSED, subject, fires)?;
        let (id, connection, bytes) = self.readable(from, packet)?;
        let part = bytes[..bytes.len() * percent as usize / 100].to_vec();
        packet.segment = Segment::End { connection, nth: self.stream(id).receive_last(part) };
        self.refuse(self.route_of(from, packet), connection);
        Some(())
    }

    /// Takes the first part of the data in a packet. The rest follows with
    /// [`deliver_rest`](Kernel::deliver_rest).
    pub fn deliver_part(&mut self, from: NodeId, packet: Packet) {
        self.deliver_in_parts(from, packet, |length| length / 2, 2);
    }

    /// Takes the next part of data that arrives in several. False if there is none.
    #[inline]
    pub fn deliver_rest(&mut self) -> bool {
        let Some(Rest { id, connection, parts }) = &mut self.network.rest else { return false };
        let (id, Some(bytes)) = (*id, parts.pop()) else { return false };
        // The program may have closed the connection.
        if let Some(Object::Stream(stream)) = self.descriptors.object_mut(id)
            && stream.connection == *connection
        {
            stream.append(bytes);
            self.changed_for(id, Readiness::IN);
        }
        true
    }

    /// True if a fault keeps a part of a segment from the program.
    pub(super) fn has_data_held_back(&mut self, id: ObjectId) -> bool {
        let stream = self.stream(id);
        let (own, is_late) = ((id, stream.connection), stream.input.late.is_some());
        let has_parts = |rest: &Rest| (rest.id, rest.connection) == own && !rest.parts.is_empty();
        is_late || self.network.rest.as_ref().is_some_and(has_parts)
    }

    /// Delivers the first of at most so many parts. `size` computes their length from that of the data.
    fn deliver_in_parts(
        &mut self,
        from: NodeId,
        mut packet: Packet,
        size: impl FnOnce(usize) -> usize,
        most: usize,
    ) {
        if let Some((id, connection, bytes)) = self.divisible(from, &mut packet) {
            let size = size(bytes.len());
            let starts = (1..bytes.len().div_ceil(size).min(most)).rev();
            let parts = starts.map(|nth| bytes.split_off(nth * size)).collect();
            self.network.rest = Some(Rest { id, connection, parts });
        }
        self.deliver(from, packet);
    }

    /// Delivers the beginning of the data. Its end and all later segments follow after a delay.
    fn deliver_slowly(&mut self, from: NodeId, mut packet: Packet, percent: u64, delay: Duration) {
        let late = self.divisible(from, &mut packet).map(|(id, _, bytes)| {
            let count = (bytes.len() * percent as usize / 100).max(1);
            (id, bytes.split_off(bytes.len() - count))
        });
        self.deliver(from, packet);
        let due = self.network.now + delay;
        // The packet may have ended a handshake whose listener is gone.
        if let Some((id, bytes)) = late
            && let Some(Object::Stream(stream)) = self.descriptors.object_mut(id)
        {
            stream.input.late = Some((due, vec![bytes]));
            self.arm(id);
        }
    }

    /// Like [`readable`](Kernel::readable), if the packet has more than one byte.
    fn divisible<'a>(
        &mut self,
        from: NodeId,
        packet: &'a mut Packet,
    ) -> Option<(ObjectId, u32, &'a mut Vec<u8>)> {
        self.readable(from, packet).filter(|(.., bytes)| bytes.len() > 1)
    }

    /// The socket, the connection and the bytes of a packet, if the program could read them now.
    fn readable<'a>(
        &mut self,
        from: NodeId,
        packet: &'a mut Packet,
    ) -> Option<(ObjectId, u32, &'a mut Vec<u8>)> {
        let (id, connection) = self.connection_of(from, packet)?;
        let Segment::Data { nth, bytes, .. } = &mut packet.segment else { return None };
        let stream = self.stream(id);
        (stream.is_next(*nth) && !stream.is_forgotten).then_some((id, connection, bytes))
    }
}
