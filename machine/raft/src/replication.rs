//! Sender of AppendEntries: a leader replicates its log to the followers.

use stormglass_machine::{NodeId, flawed_by};

use crate::{
    AppendEntries, AppendEntriesResponse, AppendOutcome, Entry, LogIndex, Message, MessageOf, Mode,
    Observation, Payload, Peer, StateMachine, Step, Term,
};

fn entry_bytes<S: StateMachine>(entry: &Entry<S::Command>) -> usize {
    payload_bytes::<S>(&entry.payload)
}

pub(crate) fn payload_bytes<S: StateMachine>(payload: &Payload<S::Command>) -> usize {
    match payload {
        Payload::Command { command, .. } => S::command_bytes(command),
        _ => 0,
    }
}

/// Bytes of commands or snapshot data in a message.
pub(crate) fn message_bytes<S: StateMachine>(message: &MessageOf<S>) -> usize {
    match message {
        Message::AppendEntries(request) => request.entries.iter().map(entry_bytes::<S>).sum(),
        Message::InstallSnapshot(request) => request.data.len(),
        _ => 0,
    }
}

impl<S: StateMachine> Step<'_, '_, S> {
    /// True if the removal of the node is not committed yet. Until then it gets no heartbeats
    /// and no new entries.
    fn is_being_removed(&self, position: usize) -> bool {
        let removed_at = self.leadership.peers[position].removed_at;
        removed_at.is_some_and(|index| index > self.commit_index)
    }

    /// Sends the heartbeat of the current round, and repeats messages that may be lost.
    pub(crate) fn send_heartbeat(&mut self, position: usize) {
        if self.is_being_removed(position) {
            return;
        }
        match self.leadership.peers[position].mode {
            Mode::Probe { .. } => self.send_entries(position),
            Mode::Replicate => self.send_append(position, 0),
            Mode::Snapshot { .. } => self.resend_chunk(position),
        }
    }

    /// Sends new entries to all followers, within the limits of the options.
    #[inline]
    pub(crate) fn replicate(&mut self) {
        let last = self.log.last_index();
        for position in 0..self.leadership.peers.len() {
            if self.leadership.peers[position].next_index <= last {
                self.replicate_to(position);
            }
        }
    }

    #[inline(never)]
    fn replicate_to(&mut self, position: usize) {
        while let peer = &self.leadership.peers[position]
            && peer.next_index <= self.log.last_index()
            && !self.is_being_removed(position)
        {
            let next = self.log.entry(peer.next_index).map_or(0, entry_bytes::<S>);
            if !peer.accepts_entries(next, &self.options) {
                return;
            }
            self.send_entries(position);
        }
    }

    #[flawed_by(MatchIsLastIndex)]
    fn send_entries(&mut self, position: usize) {
        self.send_append(position, self.options.entries_per_message);
    }

    /// Sends at most `limit` entries, or starts a snapshot if the follower needs compacted entries.
    pub(crate) fn send_append(&mut self, position: usize, limit: usize) {
        let peer = &self.raft.leadership.peers[position];
        let (to, prev_log_index) = (peer.node, peer.next_index - 1);
        let Some(prev_log_term) = self.prev_log_term(prev_log_index) else {
            self.start_snapshot_transfer(position);
            return;
        };
        let first = peer.next_index.max(self.log.first_index());
        let room = self.options.in_flight_bytes.saturating_sub(peer.bytes_in_flight());
        let (most, mut bytes) = (self.options.bytes_per_message.min(room), 0);
        let is_idle = peer.in_flight.is_empty();
        let entries = self.raft.log.share(first, limit, |entry| {
            let longer = bytes + entry_bytes::<S>(entry);
            let fits = longer <= most || bytes == 0 && (is_idle || longer <= room);
            bytes = if fits { longer } else { bytes };
            fits
        });
        let count = entries.len();
        self.record_sent(position, count, bytes);
        let round = self.leadership.round;
        self.observe(match count {
            0 => Observation::HeartbeatSent { to, round },
            entries => Observation::AppendEntriesSent { to, prev_log_index, entries },
        });
        let (term, leader_commit) = (self.term, self.commit_index);
        let request =
            AppendEntries { term, prev_log_index, prev_log_term, entries, leader_commit, round };
        self.send(to, Message::AppendEntries(request));
    }

    /// The term before the entries of a message, `None` if it is compacted.
    #[flawed_by(PreviousTermZero)]
    fn prev_log_term(&self, prev_log_index: LogIndex) -> Option<Term> {
        self.log.term_at(prev_log_index)
    }

    fn record_sent(&mut self, position: usize, count: usize, bytes: usize) {
        let peer = &mut self.leadership.peers[position];
        if let Mode::Probe { waiting } = &mut peer.mode {
            *waiting = true;
        } else if count > 0 {
            peer.next_index += count as u64;
            peer.in_flight.push(peer.next_index - 1, bytes);
        }
    }

    pub(crate) fn append_entries_response(&mut self, from: NodeId, reply: &AppendEntriesResponse) {
        let Some(position) = self.record_response(from, reply.round) else {
            return;
        };
        let match_index = reply.outcome.match_index();
        self.observe(Observation::AppendEntriesResponse { from, match_index });
        match reply.outcome {
            AppendOutcome::Success { match_index } => self.advance_follower(position, match_index),
            AppendOutcome::Conflict { prev_log_index, hint_index, hint_term } => {
                // The follower cannot have this log's entries of later terms.
                let last_common = self.log.last_up_to_term(hint_index, hint_term);
                if self.was_replaced(position, prev_log_index) {
                    self.leadership.peers.remove(position);
                } else {
                    self.lower_next_index(position, prev_log_index, last_common);
                }
            }
            AppendOutcome::Stale => {}
        }
    }

    /// Records that the follower has the log up to `match_index`, and continues everything that
    /// waits for it.
    pub(crate) fn advance_follower(&mut self, position: usize, match_index: LogIndex) {
        self.ensure(match_index <= self.log.last_index(), "a follower has more than its leader");
        self.raise_match_index(position, match_index);
        let peer = &mut self.leadership.peers[position];
        let arrived = match &peer.mode {
            Mode::Snapshot { snapshot, .. } => {
                peer.match_index >= snapshot.metadata.last_included_index
            }
            Mode::Probe { .. } => true,
            Mode::Replicate => false,
        };
        if arrived {
            peer.mode = Mode::Replicate;
            peer.next_index = peer.match_index + 1;
        }
        self.advance_commit();
        self.drop_if_removed(position);
        self.replicate();
        self.continue_transfer();
        self.promote_caught_up();
    }

    #[flawed_by(MatchFalls)]
    fn raise_match_index(&mut self, position: usize, match_index: LogIndex) {
        self.leadership.peers[position].raise_match_index(match_index);
    }

    /// Drops a removed node once it has the committed entry that removed it.
    fn drop_if_removed(&mut self, position: usize) {
        let peer = self.leadership.peers.get(position);
        let knows = |peer: &Peer<_>| peer.removed_at.is_some_and(|index| peer.match_index >= index);
        if peer.is_some_and(knows) && !self.is_being_removed(position) {
            self.leadership.peers.remove(position);
        }
    }

    /// True if a removed node has lost its disk. It would refuse all further messages.
    fn was_replaced(&self, position: usize, refused: LogIndex) -> bool {
        let peer = &self.leadership.peers[position];
        peer.removed_at.is_some() && refused == peer.match_index && peer.next_index == refused + 1
    }

    /// Retries with earlier entries after a refusal. `last_common` is the last index that both logs can
    /// share.
    #[flawed_by(RefusalUnmatched)]
    fn lower_next_index(&mut self, position: usize, refused: LogIndex, last_common: LogIndex) {
        if self.is_current_refusal(position, refused) {
            self.leadership.peers[position].probe_from(last_common + 1);
            self.retry_refused(position, refused);
        }
    }

    /// True if the refusal is not outdated: it is about the last probe, or about an index that is
    /// not confirmed yet.
    #[flawed_by(LossUndetected)]
    fn is_current_refusal(&self, position: usize, refused: LogIndex) -> bool {
        let peer = &self.leadership.peers[position];
        match peer.mode {
            Mode::Probe { .. } => refused == peer.next_index - 1,
            Mode::Replicate => refused > peer.match_index,
            Mode::Snapshot { .. } => false,
        }
    }

    /// Sends the entries again at once, unless the follower refuses entries that it once had, for
    /// example after the loss of its disk. Then the next heartbeat is early enough.
    pub(crate) fn retry_refused(&mut self, position: usize, refused: LogIndex) {
        let has_to_wait = self.is_being_removed(position) && !self.imitates_first_release();
        if self.leadership.peers[position].next_index <= refused && !has_to_wait {
            self.send_entries(position);
        }
    }
}
