//! Drops idle connections, as a balancer or a NAT does.
//!
//! Those only forget a connection at their timeout. So the fault takes effect when the next packet passes.

use std::time::Duration;

use stormglass_machine::NodeId;

use super::Connection;
use super::streams::Phase;
use super::wire::{self, Content, Notice};
use crate::faults::subjects::Fires;
use crate::internal::Family;
use crate::{Kernel, Packet, Segment};

impl Kernel {
    /// Lets it ask for the faults of connections that have been idle for so long.
    #[doc(hidden)]
    #[must_use]
    pub fn with_idle_timeout(mut self, timeout: Option<Duration>) -> Self {
        self.network.idle_timeout = timeout;
        self
    }

    /// Asks for those faults if a packet ends such a time. Returns true if the packet is lost.
    #[inline]
    pub(super) fn drop_idle(
        &mut self,
        from: NodeId,
        packet: &Packet,
        fires: &mut Fires<'_>,
    ) -> bool {
        let Some(timeout) = self.network.idle_timeout else { return false };
        let number = match (&packet.segment, wire::head(packet).2) {
            (Segment::Data { connection, .. } | Segment::End { connection, .. }, _) => *connection,
            (_, Some(Content::Notice(connection, Notice::Probe))) => connection,
            _ => return false,
        };
        let route = self.route_of(from, packet);
        let Some(Connection::Open(id)) = self.connection_at(route, number) else { return false };
        let (now, stream) = (self.network.now, self.stream(id));
        if stream.phase != Phase::Open
            || stream.is_forgotten
            || now.since(stream.timers.last_packet()) < timeout
        {
            return false;
        }
        // Each is asked each time, so that their numbers do not depend on each other.
        let subject = self.subject(packet.kind);
        let [resets, forgets] = [Family::IDLE_RESET, Family::IDLE_DROP]
            .map(|family| self.ask(family, subject, fires).is_some());
        if resets {
            self.abort(id);
        } else {
            self.stream(id).is_forgotten = forgets;
        }
        resets || forgets
    }
}
