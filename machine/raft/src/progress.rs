//! The leader's view of a follower's progress.

use alloc::collections::VecDeque;
use alloc::sync::Arc;

use serde::{Deserialize, Serialize};
use stormglass_machine::{NodeId, Time};

use crate::{ChunkCursor, LogIndex, Options, Snapshot};

/// A follower. Invariant: `match_index < next_index`, and `match_index` never decreases.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Peer<R> {
    pub(crate) node: NodeId,
    /// Last index up to which the follower is known to have the leader's log on disk.
    pub(crate) match_index: LogIndex,
    /// Index of the next entry to send.
    pub(crate) next_index: LogIndex,
    pub(crate) mode: Mode<R>,
    pub(crate) in_flight: InFlight,
    /// Last heartbeat round that the follower has answered.
    pub(crate) acked_round: u64,
    /// The round in which the node became a follower. Responses to earlier rounds belong to a
    /// former membership, and describe the disk that the node had then.
    pub(crate) first_round: u64,
    pub(crate) heard_at: Time,
    /// Index of the configuration that removed the node. Until it is committed, the node gets no
    /// entries, since a leader without this entry may need its vote. Then it gets the entry, and is
    /// dropped.
    pub(crate) removed_at: Option<LogIndex>,
    /// Ticket and recovery index of a follower that has started with an empty disk.
    #[serde(default)]
    pub(crate) recovery: Option<(u64, LogIndex)>,
    /// True if two more rounds had started when its last response arrived.
    #[serde(default)]
    pub(crate) is_distant: bool,
    #[serde(default)]
    pub(crate) chunks: ChunkCursor,
}

/// The unconfirmed messages with entries to a follower.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(from = "Messages", into = "Messages")]
pub(crate) struct InFlight {
    messages: Messages,
    /// Sum of their bytes.
    bytes: usize,
}

/// Last index and bytes of commands of each message.
type Messages = VecDeque<(LogIndex, usize)>;

impl InFlight {
    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.messages.is_empty()
    }

    #[inline]
    pub(crate) fn push(&mut self, last: LogIndex, bytes: usize) {
        self.messages.push_back((last, bytes));
        self.bytes += bytes;
    }

    /// Removes the messages that end at or before this index.
    #[inline]
    fn confirm(&mut self, index: LogIndex) {
        while let Some((_, bytes)) = self.messages.pop_front_if(|(last, _)| *last <= index) {
            self.bytes -= bytes;
        }
    }

    pub(crate) fn clear(&mut self) {
        self.messages.clear();
        self.bytes = 0;
    }
}

impl From<Messages> for InFlight {
    fn from(messages: Messages) -> InFlight {
        InFlight { bytes: messages.iter().map(|(_, bytes)| bytes).sum(), messages }
    }
}

impl From<InFlight> for Messages {
    fn from(in_flight: InFlight) -> Messages {
        in_flight.messages
    }
}

/// The way in which a follower gets entries.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Mode<R> {
    /// The last common entry is unknown. The leader sends one message at a time.
    Probe {
        /// True if a message is unanswered.
        waiting: bool,
    },
    /// The logs match. The leader sends messages without waiting for responses.
    Replicate,
    /// The follower needs compacted entries. The leader sends this snapshot to the end, even if it
    /// takes a newer one meanwhile.
    Snapshot { snapshot: Arc<Snapshot<R>>, offset: u64 },
}

impl<R> Peer<R> {
    pub(crate) fn new(node: NodeId, next_index: LogIndex, now: Time, first_round: u64) -> Peer<R> {
        Peer {
            node,
            match_index: 0,
            next_index,
            mode: Mode::Probe { waiting: false },
            in_flight: InFlight::default(),
            acked_round: 0,
            first_round,
            heard_at: now,
            removed_at: None,
            recovery: None,
            is_distant: false,
            chunks: ChunkCursor::default(),
        }
    }

    /// True if the follower has acknowledged entries, up to its recovery index if it has one.
    pub(crate) fn votes(&self) -> bool {
        self.match_index >= self.recovery.map_or(1, |(_, index)| index)
    }

    /// Records that the follower has the log up to `index`. Ignores outdated responses.
    pub(crate) fn raise_match_index(&mut self, index: LogIndex) {
        self.match_index = self.match_index.max(index);
        self.next_index = self.next_index.max(self.match_index + 1);
        self.in_flight.confirm(self.match_index);
    }

    /// Searches for the last common entry again, from `next` on.
    pub(crate) fn probe_from(&mut self, next: LogIndex) {
        self.mode = Mode::Probe { waiting: false };
        self.next_index = next.max(self.match_index + 1);
        self.in_flight.clear();
    }

    pub(crate) fn bytes_in_flight(&self) -> usize {
        self.in_flight.bytes
    }

    /// True if entries can be sent now, of which the first has this size.
    pub(crate) fn accepts_entries(&self, bytes: usize, options: &Options) -> bool {
        match self.mode {
            Mode::Probe { waiting } => !waiting,
            Mode::Replicate => {
                let few = self.in_flight.messages.len() < options.in_flight_messages;
                let small = self.bytes_in_flight() + bytes <= options.in_flight_bytes;
                self.in_flight.is_empty() || few && small
            }
            Mode::Snapshot { .. } => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::vec::Vec;

    use super::*;

    #[test]
    fn the_match_index_never_decreases_and_stays_below_the_next_index() {
        let options = Options::new(NodeId(0), Vec::from([NodeId(0)]));
        let options = Options { in_flight_messages: 2, in_flight_bytes: 10, ..options };
        let mut peer = Peer::<u8>::new(NodeId(1), 10, Time::ZERO, 0);
        peer.mode = Mode::Replicate;
        (peer.next_index, peer.in_flight) = (14, VecDeque::from([(11, 3), (13, 4)]).into());
        assert!(!peer.accepts_entries(1, &options), "two messages are unconfirmed");
        peer.raise_match_index(12);
        assert!(peer.accepts_entries(6, &options), "one message is unconfirmed");
        assert!(!peer.accepts_entries(7, &options), "four bytes are unconfirmed");
        peer.raise_match_index(5);
        assert_eq!((peer.match_index, peer.next_index), (12, 14));
        peer.probe_from(3);
        assert_eq!((peer.match_index, peer.next_index), (12, 13), "never below the match index");
        assert!(peer.accepts_entries(99, &options) && peer.in_flight.is_empty());
    }
}
