//! Advances the commit index.

use stormglass_machine::flawed_by;

use crate::{LogIndex, Observation, Role, StateMachine, Step};

impl<S: StateMachine> Step<'_, '_, S> {
    /// Commits the entries that a quorum has on disk.
    pub(crate) fn advance_commit(&mut self) {
        if self.role != Role::Leader || self.commit_index == self.log.last_index() {
            return;
        }
        let index = self.quorum_index();
        if index > self.commit_index && self.commits_by_counting(index) {
            self.commit_to(index);
        }
    }

    /// True for an entry of the current term. An earlier entry may still be overwritten even if a
    /// quorum has it (Ongaro 2014, figure 3.7).
    #[flawed_by(CommitsOldTerms)]
    fn commits_by_counting(&self, index: LogIndex) -> bool {
        self.log.term_at(index) == Some(self.term)
    }

    /// Commits the log up to `index`, or up to its end.
    #[inline]
    pub(crate) fn commit_to(&mut self, index: LogIndex) {
        let new = index.min(self.log.last_index());
        if new > self.commit_index {
            self.raise_commit_index(new);
        }
    }

    #[inline(never)]
    fn raise_commit_index(&mut self, new: LogIndex) {
        let old = self.commit_index;
        // A new leader may find a committed configuration that still needs its next step.
        let first_of_term = self.log.term_at(old) != Some(self.term);
        self.commit_index = new;
        while self.leadership.appends.pop_front_if(|(last, _)| *last <= new).is_some() {}
        self.observe(Observation::CommitAdvanced { old, new });
        self.apply();
        if self.role == Role::Leader {
            let index = self.configuration_index();
            if index <= new && (old < index || first_of_term) {
                self.configuration_committed();
            }
            self.serve_confirmed_reads();
        }
    }
}
