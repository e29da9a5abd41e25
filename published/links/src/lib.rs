//! Connections for crates that expect the guarantees of TCP: messages arrive in order and once. After
//! a loss, both ends learn that they have reconnected. Crates that provide these guarantees
//! carry a [`Stream`].

use std::collections::BTreeMap;

use stormglass_machine::{Kind, NodeId};

pub use crate::stream::Stream;

mod stream;

/// A message with its place in a connection.
#[derive(Clone, Hash, Debug)]
pub struct Packet<T> {
    /// The process that has sent it.
    process: u64,
    /// Its number among the packets of this process to the receiver, from 1.
    nth: u32,
    /// Number of the connection.
    connection: u32,
    message: T,
}

impl<T: Kind> Kind for Packet<T> {
    fn kind(&self) -> &'static str {
        self.message.kind()
    }
}

/// The connections of a process.
#[derive(Clone, Default)]
pub struct Links {
    process: u64,
    peers: BTreeMap<NodeId, Link>,
}

#[derive(Clone, Default)]
struct Link {
    sent: u32,
    /// The latest process of the peer, or 0.
    process: u64,
    received: u32,
    connection: u32,
}

impl Links {
    /// The connections of a new process. A node numbers its processes from 1, on its disk.
    pub fn new(process: u64) -> Self {
        Links { process, peers: BTreeMap::new() }
    }

    /// Prepares a message to be sent.
    pub fn pack<T>(&mut self, to: NodeId, message: T) -> Packet<T> {
        let link = self.peers.entry(to).or_default();
        link.sent += 1;
        let (process, nth, connection) = (self.process, link.sent, link.connection);
        Packet { process, nth, connection, message }
    }

    /// The message, and whether the nodes have reconnected before it. `None` for a copy, and for a
    /// message that was overtaken: its connection is closed.
    pub fn unpack<T>(&mut self, from: NodeId, packet: Packet<T>) -> Option<(T, bool)> {
        let link = self.peers.entry(from).or_default();
        let Packet { process, nth, connection, message } = packet;
        let is_first = link.process == 0;
        let is_new = process > link.process;
        if is_new {
            link.process = process;
            link.received = 0;
        }
        if process < link.process || nth <= link.received {
            return None;
        }
        let follows = nth == link.received + 1 && (is_first || !is_new);
        link.received = nth;
        let before = link.connection;
        link.connection = connection.max(before + u32::from(!follows));
        Some((message, link.connection > before))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PEER: NodeId = NodeId(1);

    #[test]
    fn a_late_packet_of_an_unknown_process_does_not_replace_the_current_one() {
        let (mut before, mut after, mut receiver) = (Links::new(1), Links::new(2), Links::new(1));
        assert_eq!(receiver.unpack(PEER, after.pack(PEER, 2)), Some((2, false)));
        assert_eq!(receiver.unpack(PEER, before.pack(PEER, 1)), None);
        assert_eq!(receiver.unpack(PEER, after.pack(PEER, 3)), Some((3, false)));
    }

    #[test]
    fn messages_arrive_in_order_and_once() {
        let (mut sender, mut receiver) = (Links::new(1), Links::new(2));
        let [one, two, three] = [1, 2, 3].map(|message| sender.pack(PEER, message));
        assert_eq!(receiver.unpack(PEER, one.clone()), Some((1, false)));
        assert_eq!(receiver.unpack(PEER, one), None);
        assert_eq!(receiver.unpack(PEER, three), Some((3, true)), "the second is missing");
        assert_eq!(receiver.unpack(PEER, two), None);
        let answer = receiver.pack(PEER, 4);
        assert_eq!(sender.unpack(PEER, answer), Some((4, true)), "the other end has noticed");
    }

    #[test]
    fn a_restart_closes_the_connection() {
        let (mut before, mut after, mut receiver) = (Links::new(1), Links::new(3), Links::new(2));
        let [one, late] = [1, 2].map(|message| before.pack(PEER, message));
        assert_eq!(receiver.unpack(PEER, one), Some((1, false)));
        assert_eq!(receiver.unpack(PEER, after.pack(PEER, 3)), Some((3, true)));
        assert_eq!(receiver.unpack(PEER, late), None);
        assert_eq!(receiver.unpack(PEER, after.pack(PEER, 4)), Some((4, false)));
    }
}
