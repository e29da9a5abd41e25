//! Receiver of InstallSnapshot: a follower collects the chunks of a snapshot and installs it.

use alloc::sync::Arc;
use alloc::vec::Vec;

use stormglass_machine::{NodeId, flawed_by};

use crate::{
    Chunk, CorruptSnapshot, Image, InstallSnapshot, InstallSnapshotResponse, LogIndex, Message,
    Observation, Raft, Record, Snapshot, SnapshotMetadata, StateMachine, Step,
};

impl<S: StateMachine> Raft<S> {
    /// The last index of the snapshot that is being received, and the number of received bytes.
    pub fn incoming_snapshot(&self) -> Option<(LogIndex, u64)> {
        self.incoming.last().map(|chunk| (chunk.last_included_index, chunk.end()))
    }
}

impl<S: StateMachine> Step<'_, '_, S> {
    #[cold]
    pub(crate) fn install_snapshot(&mut self, from: NodeId, request: InstallSnapshot<S::Response>) {
        self.recognize_leader(from);
        if self.ask_for_recovery_index(from) {
            return;
        }
        let (round, last_included_index) = (request.round, request.metadata.last_included_index);
        let (next_offset, done) = match self.includes_snapshot(&request.metadata) {
            true => (request.offset, true),
            false => self.add_chunk(request),
        };
        if done {
            self.vote_if_caught_up(from, last_included_index);
        }
        let term = self.term;
        let response =
            InstallSnapshotResponse { term, round, last_included_index, next_offset, done };
        self.flush_and_send(from, Message::InstallSnapshotResponse(response));
    }

    /// True if everything in the snapshot is already committed here. If the log has its last entry,
    /// the log is committed up to there.
    #[flawed_by(InstallKeepsTail, OldSnapshotRewinds)]
    fn includes_snapshot(&mut self, metadata: &SnapshotMetadata) -> bool {
        self.commit_if_matching(metadata);
        metadata.last_included_index <= self.commit_index
    }

    pub(crate) fn commit_if_matching(&mut self, metadata: &SnapshotMetadata) {
        let known = self.log.term_at(metadata.last_included_index);
        if known == Some(metadata.last_included_term) {
            self.commit_to(metadata.last_included_index);
        }
    }

    /// Adds a chunk if it is the next one. Returns the offset of the next chunk, and true if the
    /// snapshot is installed.
    fn add_chunk(&mut self, request: InstallSnapshot<S::Response>) -> (u64, bool) {
        let chunk = Chunk {
            leader_term: request.term,
            last_included_index: request.metadata.last_included_index,
            last_included_term: request.metadata.last_included_term,
            offset: request.offset,
            data: request.data,
        };
        self.drop_other_snapshot(&chunk);
        if chunk.offset == self.incoming.last().map_or(0, Chunk::end) {
            self.incoming.push(chunk.clone());
            if let Some(sessions) = request.done {
                let chunks = core::mem::take(&mut self.incoming);
                let data = chunks.iter().flat_map(|chunk| chunk.data.iter().copied()).collect();
                return (0, self.install(Snapshot { metadata: request.metadata, sessions, data }));
            }
            self.write(Record::Chunk(chunk));
        }
        (self.incoming.last().map_or(0, Chunk::end), false)
    }

    /// Drops the received chunks if they belong to another snapshot.
    #[flawed_by(ChunksUnkeyed)]
    fn drop_other_snapshot(&mut self, chunk: &Chunk) {
        if !self.incoming.last().is_some_and(|last| last.is_of_same_transfer(chunk)) {
            self.incoming.clear();
        }
    }

    /// Replaces the whole state by a snapshot. Returns false if the state machine cannot read it.
    /// Removes the whole log: if it had the last entry of the snapshot, there was no need to
    /// install it, and if it conflicts, it has no further committed entries.
    fn install(&mut self, snapshot: Snapshot<S::Response>) -> bool {
        let last_included_index = snapshot.metadata.last_included_index;
        let image = Image {
            term: self.term,
            voted_for: self.voted_for,
            base: last_included_index,
            base_term: snapshot.metadata.last_included_term,
            entries: self.log.none(),
            incoming: Vec::new(),
            snapshot: Some(Arc::new(snapshot)),
        };
        if self.replace_state(image).is_err() {
            return false;
        }
        self.observe(Observation::SnapshotInstalled { last_included_index });
        self.serve_forwarded_reads();
        true
    }

    #[flawed_by(InstallKeepsTail, SnapshotReplacedInPlace)]
    fn replace_state(
        &mut self,
        image: Image<S::Command, S::Response>,
    ) -> Result<(), CorruptSnapshot> {
        self.restore_image(image)?;
        self.checkpoint();
        Ok(())
    }
}
