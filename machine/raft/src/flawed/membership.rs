//! Planted bugs in membership changes and leadership transfers.

use alloc::sync::Arc;

use stormglass_machine::NodeId;

use crate::{Configuration, LogIndex, Peer, Raft, StateMachine, Step};

impl<S: StateMachine> Raft<S> {
    pub(crate) fn flawed_configuration_entry(&self) -> &(LogIndex, Arc<Configuration>) {
        self.memberships.at(self.commit_index)
    }
}

impl<S: StateMachine> Step<'_, '_, S> {
    pub(crate) fn flawed_roll_back_configurations(&mut self, _index: LogIndex) {}

    pub(crate) fn flawed_readd_peer(&mut self, position: usize, _new: Peer<S::Response>) {
        self.leadership.peers[position].removed_at = None;
    }

    pub(crate) fn flawed_forget_former_disk(&mut self, _position: usize) {}

    pub(crate) fn flawed_is_change_pending(&self) -> bool {
        false
    }

    pub(crate) fn flawed_recount(&mut self) {
        if self.leadership.peers.is_empty() {
            self.advance_commit();
            self.confirm_rounds();
        }
    }

    pub(crate) fn flawed_retire(&mut self) {}

    pub(crate) fn flawed_hears_quorum(&self) -> bool {
        true
    }

    pub(crate) fn flawed_is_transferring(&self) -> bool {
        false
    }

    pub(crate) fn flawed_has_whole_log(&self, _follower: NodeId) -> bool {
        true
    }

    pub(crate) fn flawed_forfeit_lease(&mut self) {}

    /// Asks the target only once.
    pub(crate) fn flawed_continue_transfer(&mut self) {
        let lease_forfeited = self.leadership.lease_forfeited;
        if let Some((target, _)) = self.leadership.transfer.filter(|_| !lease_forfeited) {
            self.send_timeout_now(target);
        }
    }

    pub(crate) fn flawed_transfer_timed_out(&mut self) {}
}
