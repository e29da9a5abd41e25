//! The behaviour of the first release, for tests that run it in lockstep with today's code.

use crate::{Bug, MultiRaft, Planted, Raft, StateMachine, Step};

impl<S: StateMachine> Raft<S> {
    /// Turns off the fixes that are newer than the first release.
    #[doc(hidden)]
    pub fn imitate_first_release(&mut self) {
        self.imitates_first_release = true;
        (self.checks_empty_disk, self.voted_for) = (false, None);
        self.options.planted = self.options.planted.and(Planted::new(Bug::OldDiskCounts));
    }
}

impl<S: StateMachine> MultiRaft<S> {
    /// Turns off the fixes that are newer than the first release.
    #[doc(hidden)]
    pub fn imitate_first_release(&mut self) {
        self.groups.iter_mut().for_each(|(_, raft)| raft.imitate_first_release());
    }
}

impl<S: StateMachine> Step<'_, '_, S> {
    /// Starts no round for new followers, and accepts their responses to all earlier rounds.
    pub(crate) fn adopt_configuration_in_same_round(&mut self) {
        self.update_peers();
        for peer in &mut self.leadership.peers {
            peer.first_round = 0;
        }
    }
}
