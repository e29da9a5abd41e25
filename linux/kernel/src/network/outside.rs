//! The kernel's part of the outside world: a node without a process that has all names which no other node has.

use std::net::IpAddr;

use stormglass_machine::NodeId;

use super::streams::Phase;
use crate::{Kernel, Packet, Segment};

/// The top-level domains that no provider has, by RFC 6761 and RFC 3172.
const RESERVED: [&str; 3] = ["invalid", "localhost", "arpa"];

impl Kernel {
    /// The address of the outside world, if it has this name. A node on another network keeps its names, too.
    pub(super) fn outside_address(&self, name: &str) -> Option<IpAddr> {
        let zone = &self.network.zone;
        let outside = zone.outside?;
        let mut of_nodes = self.network.names.iter().chain(&zone.members).chain(&zone.unlisted);
        let is_taken = of_nodes.any(|(taken, _)| taken.eq_ignore_ascii_case(name))
            || !self.nodes_named(name).is_empty();
        let is_reserved = name.rsplit('.').next().is_some_and(|it| RESERVED.contains(&it));
        (!is_taken && !is_reserved).then(|| self.ip_of(outside, false))
    }

    #[cold]
    pub(super) fn note_outside_answer(&mut self, from: NodeId, packet: &Packet) {
        if let (Segment::Data { .. }, Some((id, number))) =
            (&packet.segment, self.connection_of(from, packet))
        {
            let stream = self.stream(id);
            let is_open =
                stream.phase == Phase::Open && !stream.is_forgotten && !stream.input.is_shut;
            self.network.answered = is_open.then_some(number);
        }
    }

    /// The number of the connection on which the packet of this step has brought data of the outside world to an open
    /// socket. The provider cannot know that, and its checker must.
    #[doc(hidden)]
    #[inline]
    pub fn take_outside_answer(&mut self) -> Option<u32> {
        self.network.answered.take()
    }

    /// Adds a line to the output of a node without a process.
    #[doc(hidden)]
    pub fn print_line(&mut self, line: &str) {
        self.printed.extend(line.bytes().chain(*b"\n"));
    }
}
