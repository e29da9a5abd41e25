//! Sender of InstallSnapshot: a leader sends a snapshot in chunks to a follower that needs
//! compacted entries. Each response triggers the next chunk. To a distant follower, or of a long
//! snapshot, each heartbeat sends a further one, so that a transfer does not take a round trip for
//! each chunk. If the follower has needed a snapshot before, each response triggers two chunks: it
//! must get ahead of the leader's compactions.

use alloc::sync::Arc;

use serde::{Deserialize, Serialize};
use stormglass_machine::{NodeId, flawed_by};

use crate::{InstallSnapshot, InstallSnapshotResponse, Message, Mode, StateMachine, Step};

/// A snapshot of more chunks is long. At one round trip for each, the leader may compact its log
/// again before the follower has it.
const FEW_CHUNKS: u64 = 16;

/// The chunks of the current snapshot that a follower was sent.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(crate) struct ChunkCursor {
    /// End of the last chunk.
    next: u64,
    /// Highest end of a chunk.
    furthest: u64,
    /// The last round in which a chunk was repeated. Responses up to it may show no progress
    /// although no chunk is lost.
    repeated_in: u64,
    /// True if this leader has sent the follower an earlier snapshot, until a response shows no progress.
    #[serde(default)]
    is_urgent: bool,
}

impl<S: StateMachine> Step<'_, '_, S> {
    /// Starts to send the current snapshot.
    #[cold]
    pub(crate) fn start_snapshot_transfer(&mut self, position: usize) {
        let Some(snapshot) = self.snapshot.clone() else {
            self.ensure(false, "compacted without a snapshot");
            return;
        };
        let may_hurry = !self.imitates_first_release();
        let peer = &mut self.leadership.peers[position];
        let is_urgent = may_hurry && peer.chunks.furthest > 0;
        peer.in_flight.clear();
        peer.mode = Mode::Snapshot { snapshot, offset: 0 };
        peer.chunks = ChunkCursor { is_urgent, ..ChunkCursor::default() };
        self.send_next_chunk(position);
    }

    /// The start of the next chunk that can be sent before the follower has confirmed the earlier
    /// ones.
    fn chunk_ahead(&self, position: usize) -> Option<u64> {
        let peer = &self.leadership.peers[position];
        let Mode::Snapshot { snapshot, offset } = &peer.mode else { return None };
        let (next, size) = (peer.chunks.next, self.options.snapshot_chunk_bytes as u64);
        let in_flight = next.checked_sub(*offset)?.saturating_add(size);
        let fits =
            next < snapshot.data.len() as u64 && in_flight <= self.options.in_flight_bytes as u64;
        let is_long = snapshot.data.len() as u64 > size.saturating_mul(FEW_CHUNKS);
        let hurries = peer.is_distant || is_long || peer.chunks.is_urgent;
        (fits && hurries && !self.imitates_first_release()).then_some(next)
    }

    /// Sends the next chunk ahead, or else the first one that the follower has not confirmed.
    pub(crate) fn send_next_chunk(&mut self, position: usize) {
        let (ahead, round) = (self.chunk_ahead(position), self.leadership.round);
        let peer = &mut self.raft.leadership.peers[position];
        let Mode::Snapshot { snapshot, offset } = &peer.mode else {
            return;
        };
        let offset = ahead.unwrap_or(*offset);
        let (to, from) = (peer.node, offset as usize);
        let until = snapshot.data.len().min(from + self.raft.options.snapshot_chunk_bytes);
        let cursor = &mut peer.chunks;
        if offset < cursor.furthest {
            cursor.repeated_in = round;
        }
        (cursor.next, cursor.furthest) = (until as u64, cursor.furthest.max(until as u64));
        let is_last = until == snapshot.data.len();
        let chunk = InstallSnapshot {
            term: self.raft.term,
            metadata: snapshot.metadata.clone(),
            offset,
            data: Arc::from(&snapshot.data[from..until]),
            done: is_last.then(|| snapshot.sessions.clone()),
            round,
        };
        self.send(to, Message::InstallSnapshot(chunk));
    }

    #[flawed_by(ChunkNotRepeated)]
    pub(crate) fn resend_chunk(&mut self, position: usize) {
        self.send_next_chunk(position);
    }

    #[cold]
    pub(crate) fn install_snapshot_response(
        &mut self,
        from: NodeId,
        reply: &InstallSnapshotResponse,
    ) {
        let Some(position) = self.record_response(from, reply.round) else {
            return;
        };
        let peer = &mut self.raft.leadership.peers[position];
        let Mode::Snapshot { snapshot, offset } = &mut peer.mode else {
            return;
        };
        if reply.last_included_index != snapshot.metadata.last_included_index {
            return;
        }
        if reply.done {
            self.advance_follower(position, reply.last_included_index);
            return;
        }
        let before = core::mem::replace(offset, reply.next_offset.min(snapshot.data.len() as u64));
        if *offset > before {
            self.send_next_chunk(position);
            let cursor = self.leadership.peers[position].chunks;
            if cursor.is_urgent && self.chunk_ahead(position) == Some(cursor.furthest) {
                self.send_next_chunk(position);
            }
        } else if core::mem::take(&mut peer.chunks.is_urgent) {
            // Chunks may overtake each other on this link, so the transfer goes on with fewer.
            peer.chunks.next = *offset;
            self.send_next_chunk(position);
        } else if reply.round > peer.chunks.repeated_in {
            // Chunks were lost or could not be read. The next heartbeat sends them again.
            peer.chunks.next = *offset;
        }
    }
}
