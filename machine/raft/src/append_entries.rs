//! Receiver of AppendEntries: a follower takes entries from its leader.

use stormglass_machine::{NodeId, flawed_by};

use crate::{
    AppendEntries, AppendEntriesResponse, AppendOutcome, Entries, Entry, LogIndex, Message,
    Observation, Record, StateMachine, Step, Term,
};

impl<S: StateMachine> Step<'_, '_, S> {
    pub(crate) fn append_entries(&mut self, from: NodeId, request: &AppendEntries<S::Command>) {
        self.recognize_leader(from);
        if self.ask_for_recovery_index(from) {
            return;
        }
        let outcome = self.append_if_consistent(request);
        let matched = outcome.match_index().unwrap_or(0);
        self.vote_if_caught_up(from, matched);
        let response = AppendEntriesResponse { term: self.term, round: request.round, outcome };
        self.flush_and_send(from, Message::AppendEntriesResponse(response));
        self.commit_to(request.leader_commit.min(matched));
    }

    #[flawed_by(CompactedIsConflict)]
    fn append_if_consistent(&mut self, request: &AppendEntries<S::Command>) -> AppendOutcome {
        if !self.has_entry(request.prev_log_index, request.prev_log_term) {
            return self.conflict_with(request);
        }
        self.append_new_entries(request);
        AppendOutcome::Success { match_index: self.match_index_after(request) }
    }

    /// The consistency check. Compacted entries are committed, and therefore equal to the leader's.
    #[flawed_by(IndexAmbiguous, PreviousTermZero)]
    fn has_entry(&self, index: LogIndex, term: Term) -> bool {
        index < self.log.base() || self.log.term_at(index) == Some(term)
    }

    /// The refusal of entries whose predecessor is missing or different.
    pub(crate) fn conflict_with(&self, request: &AppendEntries<S::Command>) -> AppendOutcome {
        let AppendEntries { prev_log_index, prev_log_term, .. } = *request;
        let hint_index = self.log.last_up_to_term(prev_log_index, prev_log_term);
        let hint_term = self.log.term_at(hint_index).unwrap_or(0);
        AppendOutcome::Conflict { prev_log_index, hint_index, hint_term }
    }

    /// Appends the entries that are not in the log yet. Only a conflict truncates the log: a
    /// delayed or duplicated message must not remove later entries.
    pub(crate) fn append_new_entries(&mut self, request: &AppendEntries<S::Command>) {
        let first = request.prev_log_index + 1;
        let is_new = |(index, entry): &(LogIndex, &Entry<_>)| self.is_new(*index, entry.term);
        if let Some((index, _)) = (first..).zip(request.entries.iter()).find(is_new) {
            let fresh = match (index - first) as usize {
                0 => request.entries.clone(),
                skipped => Entries::from(&request.entries[skipped..]),
            };
            self.replace_from(index, fresh);
        }
    }

    #[flawed_by(NeverTruncates, OverwritesNeedlessly)]
    fn is_new(&self, index: LogIndex, term: Term) -> bool {
        index > self.log.base() && self.log.term_at(index) != Some(term)
    }

    /// Last index that the message covers.
    #[flawed_by(MatchIsLastIndex)]
    pub(crate) fn match_index_after(&self, request: &AppendEntries<S::Command>) -> LogIndex {
        request.prev_log_index + request.entries.len() as u64
    }

    /// Replaces the log from `first` on by these entries.
    pub(crate) fn replace_from(&mut self, first: LogIndex, entries: Entries<S::Command>) {
        if first <= self.log.last_index() {
            self.ensure(first > self.commit_index, "a committed entry would be overwritten");
            self.log.truncate_after(first - 1);
            self.durable_index = self.durable_index.min(first - 1);
            self.roll_back_configurations(first - 1);
            self.observe(Observation::LogTruncated { after: first - 1 });
        }
        self.extend_log(first, entries);
    }

    /// Returns to the configuration before the removed entries.
    #[flawed_by(NoRollback)]
    fn roll_back_configurations(&mut self, index: LogIndex) {
        self.memberships.truncate_after(index);
    }

    /// Appends entries at `first`, the end of the log, and writes them.
    pub(crate) fn extend_log(&mut self, first: LogIndex, entries: Entries<S::Command>) {
        self.log.append(&entries);
        self.memberships.append(first, &entries);
        self.write(Record::Append { first, entries });
        let last = self.log.last_index();
        self.observe(Observation::LogAppended { first, last });
    }
}
