//! Planted bugs in log replication.

use crate::{AppendEntries, AppendOutcome, Bug, LogIndex, Mode, StateMachine, Step, Term};

impl<S: StateMachine> Step<'_, '_, S> {
    /// Treats an append from before the snapshot as a conflict, and drops the log.
    pub(crate) fn flawed_append_if_consistent(
        &mut self,
        request: &AppendEntries<S::Command>,
    ) -> AppendOutcome {
        if self.log.term_at(request.prev_log_index) == Some(request.prev_log_term) {
            self.append_new_entries(request);
            return AppendOutcome::Success { match_index: self.match_index_after(request) };
        }
        let conflict = self.conflict_with(request);
        if request.prev_log_index < self.log.base() {
            self.replace_from(self.log.first_index(), self.log.none());
        }
        conflict
    }

    pub(crate) fn flawed_has_entry(&self, index: LogIndex, term: Term) -> bool {
        let has = |index| index < self.log.base() || self.log.term_at(index) == Some(term);
        match self.has(Bug::PreviousTermZero) {
            true => term == 0 || has(index),
            false => has(index) || self.log.term_at(index.wrapping_sub(1)) == Some(term),
        }
    }

    pub(crate) fn flawed_is_new(&self, index: LogIndex, _term: Term) -> bool {
        index > self.log.base()
            && (self.has(Bug::OverwritesNeedlessly) || self.log.term_at(index).is_none())
    }

    pub(crate) fn flawed_match_index_after(&self, _: &AppendEntries<S::Command>) -> LogIndex {
        self.log.last_index()
    }

    /// Probes without entries, to learn the follower's last index.
    pub(crate) fn flawed_send_entries(&mut self, position: usize) {
        let limit = match self.leadership.peers[position].mode {
            Mode::Probe { .. } => 0,
            _ => self.options.entries_per_message,
        };
        self.send_append(position, limit);
    }

    pub(crate) fn flawed_prev_log_term(&self, prev_log_index: LogIndex) -> Option<Term> {
        let compacted = (!self.log.entries().is_empty()).then_some(0);
        self.log.term_at(prev_log_index).or(compacted)
    }

    pub(crate) fn flawed_raise_match_index(&mut self, position: usize, match_index: LogIndex) {
        let peer = &mut self.leadership.peers[position];
        peer.raise_match_index(match_index);
        peer.match_index = match_index;
    }

    pub(crate) fn flawed_lower_next_index(
        &mut self,
        position: usize,
        refused: LogIndex,
        meets: LogIndex,
    ) {
        let peer = &mut self.leadership.peers[position];
        peer.probe_from(meets + 1);
        peer.next_index = meets + 1;
        self.retry_refused(position, refused);
    }

    pub(crate) fn flawed_is_current_refusal(&self, position: usize, refused: LogIndex) -> bool {
        let peer = &self.leadership.peers[position];
        matches!(peer.mode, Mode::Probe { .. }) && refused == peer.next_index - 1
    }
}
