//! A node's knowledge of its peers: their last heartbeats, and the believed leader.

use alloc::vec::Vec;
use core::cmp::Reverse;
use core::time::Duration;

use stormglass_machine::{NodeId, Time};

use crate::constants::SILENCE_INTERVALS;
use crate::message::Stamp;
use crate::role::Role;

/// The content of a peer's last heartbeat.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Peer {
    /// The time at which the heartbeat was handled.
    pub last_seen: Time,
    /// The peer's role.
    pub role: Role,
    /// The peer's next sequence number.
    pub tail: u64,
    /// The time of flight of the heartbeat by two wall clocks. Zero if the difference is negative.
    pub round_trip: Duration,
    /// The epoch in the heartbeat.
    pub epoch: u64,
    /// The tail at its election, if it leads.
    pub elected_at: u64,
    /// The stamp of its last entry.
    pub last: Stamp,
}

/// The rank of a leader. Of two leaders, the one that ranks higher stays.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Standing {
    epoch: u64,
    tail: u64,
    node: Reverse<NodeId>,
}

impl Standing {
    /// True if the two differ only in their ids.
    pub fn ties(self, other: Standing) -> bool {
        (self.epoch, self.tail) == (other.epoch, other.tail)
    }
}

/// The order of leaders.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Order {
    /// The longer log, then the lower id. The length changes while they write.
    Tail,
    /// The higher epoch, then the longer log at the election, then the lower id. Never changes.
    Epoch,
    /// The lower id.
    LowerId,
    /// The sender of the latest heartbeat.
    Latest,
}

impl Order {
    /// The rank of a leader.
    pub fn standing(self, node: NodeId, epoch: u64, elected_at: u64, tail: u64) -> Standing {
        let (epoch, tail) = match self {
            Order::Tail => (0, tail),
            Order::Epoch => (epoch, elected_at),
            Order::LowerId | Order::Latest => (0, 0),
        };
        Standing { epoch, tail, node: Reverse(node) }
    }

    fn of(self, node: NodeId, peer: &Peer) -> Standing {
        self.standing(node, peer.epoch, peer.elected_at, peer.tail)
    }
}

/// The known peers, and the believed leader.
///
/// Invariants: a known peer is never removed; the believed leader is a known peer.
#[derive(Clone, Debug)]
pub struct Tracker {
    peers: Vec<(NodeId, Peer)>,
    believed: Option<NodeId>,
    silence: Duration,
}

impl Tracker {
    /// A tracker without known peers.
    pub fn new(heartbeat_interval: Duration) -> Tracker {
        let silence = heartbeat_interval.saturating_mul(SILENCE_INTERVALS);
        Tracker { peers: Vec::new(), believed: None, silence }
    }

    /// The known peers, with their last heartbeats.
    pub fn peers(&self) -> &[(NodeId, Peer)] {
        &self.peers
    }

    /// The last heartbeat of this peer.
    #[inline]
    pub fn peer(&self, node: NodeId) -> Option<&Peer> {
        self.peers.iter().find(|(known, _)| *known == node).map(|(_, peer)| peer)
    }

    /// The peer believed to lead.
    #[inline]
    pub fn believed(&self) -> Option<NodeId> {
        self.believed
    }

    /// Clears the belief.
    pub fn clear_belief(&mut self) {
        self.believed = None;
    }

    /// Time without a heartbeat after which a peer counts as silent.
    pub fn silence(&self) -> Duration {
        self.silence
    }

    /// True if this peer is not silent.
    pub fn is_healthy(&self, node: NodeId, now: Time) -> bool {
        self.peer(node).is_some_and(|peer| now.since(peer.last_seen) < self.silence)
    }

    /// True if there is a believed leader and it is silent.
    pub fn leader_is_silent(&self, now: Time) -> bool {
        self.believed.is_some_and(|leader| !self.is_healthy(leader, now))
    }

    /// Records a heartbeat. One of a leader changes the belief if there was none, or if this leader
    /// ranks higher than the believed one did in its last heartbeat.
    pub fn record(&mut self, from: NodeId, heard: Peer, order: Order) {
        match self.peers.iter_mut().find(|(known, _)| *known == from) {
            Some((_, peer)) => *peer = heard,
            None => self.peers.push((from, heard)),
        }
        if heard.role != Role::Leader {
            return;
        }
        let believed = self.believed.and_then(|node| Some(order.of(node, self.peer(node)?)));
        if order == Order::Latest || believed.is_none_or(|other| order.of(from, &heard) > other) {
            self.believed = Some(from);
        }
    }

    /// The highest tail of all peers.
    pub fn highest_tail(&self) -> Option<u64> {
        self.peers.iter().map(|(_, peer)| peer.tail).max()
    }

    /// The longest time since the last heartbeat of a peer.
    pub fn longest_silence(&self, now: Time) -> Duration {
        self.peers.iter().map(|(_, peer)| now.since(peer.last_seen)).max().unwrap_or_default()
    }
}
