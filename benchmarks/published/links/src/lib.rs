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

    /// Returns true if the nodes have reconnected, and then the message, unless it is a copy or its connection
    /// is closed.
    pub fn unpack<T>(&mut self, from: NodeId, packet: Packet<T>) -> (bool, Option<T>) {
        let link = self.peers.entry(from).or_default();
        let Packet { process, nth, connection, message } = packet;
        let is_first = link.process == 0;
        let is_new = process > link.process;
        if is_new {
            link.process = process;
            link.received = 0;
        }
        if process < link.process || nth <= link.received {
            return (false, None);
        }
        let follows = nth == link.received + 1 && (is_first || !is_new);
        link.received = nth;
        let before = link.connection;
        // The lost packets may belong to the newest connection of the sender.
        link.connection = connection.max(before) + u32::from(!follows);
        (link.connection > before, (connection == link.connection).then_some(message))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PEER: NodeId = NodeId(1);

    #[test]
    fn a_late_packet_of_an_unknown_process_does_not_replace_the_current_one() {
        let (mut before, mut after, mut receiver) = (Links::new(1), Links::new(2), Links::new(1));
        assert_eq!(receiver.unpack(PEER, after.pack(PEER, 2)), (false, Some(2)));
        assert_eq!(receiver.unpack(PEER, before.pack(PEER, 1)), (false, None));
        assert_eq!(receiver.unpack(PEER, after.pack(PEER, 3)), (false, Some(3)));
    }

    #[test]
    fn messages_arrive_in_order_and_once() {
        let (mut sender, mut receiver) = (Links::new(1), Links::new(2));
        let [one, two, three, four] = [1, 2, 3, 4].map(|message| sender.pack(PEER, message));
        assert_eq!(receiver.unpack(PEER, one.clone()), (false, Some(1)));
        assert_eq!(receiver.unpack(PEER, one), (false, None));
        assert_eq!(receiver.unpack(PEER, three), (true, None), "the second is missing");
        assert_eq!(receiver.unpack(PEER, two), (false, None));
        assert_eq!(receiver.unpack(PEER, four), (false, None), "its connection is closed");
        assert_eq!(sender.unpack(PEER, receiver.pack(PEER, 5)), (true, Some(5)));
        assert_eq!(receiver.unpack(PEER, sender.pack(PEER, 6)), (false, Some(6)));
    }

    #[test]
    fn a_restart_closes_the_connection_and_a_loss_closes_the_next_one() {
        let (mut before, mut after, mut other) = (Links::new(1), Links::new(3), Links::new(2));
        let [one, late] = [1, 2].map(|message| before.pack(PEER, message));
        assert_eq!(other.unpack(PEER, one), (false, Some(1)));
        assert_eq!(other.unpack(PEER, after.pack(PEER, 3)), (true, None));
        assert_eq!(other.unpack(PEER, late), (false, None));
        let [_lost, next] = [4, 5].map(|message| other.pack(PEER, message));
        assert_eq!(after.unpack(PEER, next), (true, None));
        assert_eq!(other.unpack(PEER, after.pack(PEER, 6)), (true, Some(6)));
    }
}
