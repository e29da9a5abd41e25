//! The faults of connections within a node.
//!
//! Their packets arrive at once, so the faults are decided at each write. Linux delivers a small write on loopback
//! before the call returns, and tests rely on that. So no fault holds back the beginning of a write: a delay of a small
//! write is a delay of its call.

use super::Connection;
use super::division::{Division, LoopbackWrite};
use super::local::LocalKind;
use super::options::TCP_BUFFER;
use super::streams::Phase;
use crate::descriptors::{Object, ObjectId};
use crate::faults::loopback::{self, UNDIVIDED, UNDIVIDED_OF_UNIX, Variant};
use crate::faults::subjects::Fires;
use crate::process::thread::Answer;
use crate::{Kernel, Segment};

impl Kernel {
    /// Lets faults split and delay the data of connections within the node.
    #[doc(hidden)]
    #[must_use]
    pub fn with_loopback_faults(mut self, on: bool) -> Self {
        self.network.has_loopback_faults = on;
        self
    }

    /// Lets those faults also divide the TCP writes that Linux keeps whole on one computer, as a network may.
    #[doc(hidden)]
    #[must_use]
    pub fn with_divided_small_writes(mut self, on: bool) -> Self {
        self.network.divides_small_writes = on;
        self
    }

    /// Number of the first bytes of a TCP write that no fault divides.
    fn undivided(&self) -> usize {
        if self.network.divides_small_writes { 1 } else { UNDIVIDED }
    }

    /// True if a program has used a TCP connection within the node since the warm-up, and no fault reaches its data.
    #[doc(hidden)]
    pub fn has_unfaulted_loopback(&self) -> bool {
        self.network.has_inner_traffic && !self.network.has_loopback_faults
    }

    /// Notes that a socket sends data to its own node.
    fn note_inner_traffic(&mut self, id: ObjectId) {
        if !self.network.has_inner_traffic && !self.write_back.time.is_warming_up {
            let mut sides = [Some(id), self.other_side(id)].into_iter().flatten();
            self.network.has_inner_traffic = sides.any(|side| self.stream(side).is_of_program);
        }
    }

    /// The socket at the other end of a TCP connection within the node.
    fn other_side(&mut self, id: ObjectId) -> Option<ObjectId> {
        let stream = self.stream(id);
        let (route, connection) = (stream.route().reversed(), stream.connection);
        match self.connection_at(route, connection)? {
            Connection::Open(other) => Some(other),
            Connection::Closed { .. } => None,
        }
    }

    /// True if a write goes to a stream within the node, and a fault could change it.
    pub(crate) fn may_fault_loopback(
        &self,
        LoopbackWrite { id, length, .. }: LoopbackWrite,
    ) -> bool {
        match &self.descriptors.get(id).object {
            Object::Stream(stream) => {
                let is_open = stream.phase == Phase::Open && !stream.output.is_ended;
                is_open && stream.is_internal() && length > 0
            }
            Object::Local(socket) => {
                socket.kind == LocalKind::Stream
                    && length > UNDIVIDED_OF_UNIX
                    && !self.writes_to_neighbour(id, None)
            }
            _ => false,
        }
    }

    /// Decides the faults of such a write.
    pub(crate) fn decide_loopback(
        &mut self,
        write: LoopbackWrite,
        fires: &mut Fires<'_>,
    ) -> Answer {
        let allowed = self.families;
        let mut ask =
            |variant: &Variant| allowed.has(variant.family).then(|| fires(&variant.point))?;
        let LoopbackWrite { id, length, waits } = write;
        // Each is asked each time, so that their numbers do not depend on each other.
        if let Object::Local(_) = self.descriptors.get(id).object {
            let split = ask(&loopback::SPLIT_OF_UNIX).map(|_| Division::Halves);
            let division = ask(&loopback::SLOW_OF_UNIX).map(Division::slow_end).or(split);
            return division.map_or(Answer::Proceeds, |division| {
                division.as_pause(division.first_part(length).max(UNDIVIDED_OF_UNIX))
            });
        }
        if self.stream(id).is_unused()
            && let Some([divisor, ..]) = ask(&loopback::SMALL)
        {
            self.shrink_buffer(id, TCP_BUFFER / divisor as u32);
        }
        if length <= UNDIVIDED {
            let slow = ask(&loopback::SLOW_WRITE).map(Division::slow_end);
            if length > self.undivided() {
                self.stream(id).output.division = ask(&loopback::SPLIT).map(|_| Division::Halves);
            }
            return slow.map_or(Answer::Proceeds, |division| division.as_pause(0));
        }
        let split = ask(&loopback::SPLIT).map(|_| Division::Halves);
        let parts = ask(&loopback::PARTS).map(|[size, ..]| Division::Parts { size: size as u32 });
        let slow = ask(&loopback::SLOW).map(Division::slow_end);
        self.stream(id).output.division = slow.or(parts).or(split);
        let short = if waits { None } else { ask(&loopback::SHORT) };
        short.map_or(Answer::Proceeds, |[percent, ..]| Answer::Short(percent as u8))
    }

    /// Sends bytes to a socket of this node. If a fault divides them, only the first part arrives at once. The other
    /// parts, and all later segments, wait for the timer of the receiver.
    pub(super) fn send_within_node(&mut self, id: ObjectId, bytes: &[u8]) {
        self.note_inner_traffic(id);
        let (nth, mut bytes) = self.begin_segment(id, bytes);
        let stream = self.stream(id);
        let (connection, kind) = (stream.connection, stream.names.to.data);
        let late = stream.output.division.take().and_then(|division| {
            self.other_side(id).filter(|receiver| self.stream(*receiver).is_next(nth))?;
            Some((self.time() + division.delay(), division.cut(&mut bytes, self.undivided())?))
        });
        self.transmit(id, Segment::Data { connection, nth, bytes }, kind);
        // A receiver that is shut down has reset the connection.
        if late.is_some()
            && let Some(receiver) = self.other_side(id)
        {
            self.stream(receiver).input.late = late;
            self.arm(receiver);
        }
    }
}
