//! Connections for crates that expect the guarantees of TCP: messages arrive in order and once. After
//! a loss, both ends learn that they have reconnected. Crates that provide these guarantees
//! carry a [`Stream`].

use std::collections::BTreeMap;

use stormglass_machine::{Dice, Kind, NodeId};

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
    /// The processes of the peer, the current one last.
    processes: Vec<u64>,
    received: u32,
    connection: u32,
}

impl Links {
    /// The connections of a new process.
    pub fn new(rng: &mut Dice) -> Self {
        Links { process: rng.below(u64::MAX), peers: BTreeMap::new() }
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
        let is_first = link.processes.is_empty();
        let is_new = !link.processes.contains(&process);
        if is_new {
            link.processes.push(process);
            link.received = 0;
        }
        if link.processes.last() != Some(&process) || nth <= link.received {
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

    fn links(seed: u64) -> Links {
        Links::new(&mut Dice::new(seed, "links", 0))
    }

    #[test]
    fn messages_arrive_in_order_and_once() {
        let (mut sender, mut receiver) = (links(1), links(2));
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
        let (mut before, mut after, mut receiver) = (links(1), links(3), links(2));
        let [one, late] = [1, 2].map(|message| before.pack(PEER, message));
        assert_eq!(receiver.unpack(PEER, one), Some((1, false)));
        assert_eq!(receiver.unpack(PEER, after.pack(PEER, 3)), Some((3, true)));
        assert_eq!(receiver.unpack(PEER, late), None);
        assert_eq!(receiver.unpack(PEER, after.pack(PEER, 4)), Some((4, false)));
    }
}
