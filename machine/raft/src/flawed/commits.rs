//! Planted bugs in proposals, commits and the application of entries.

use alloc::vec::Vec;

use stormglass_machine::{NodeId, RequestId};

use crate::{
    Admission, Bug, LogIndex, Payload, Raft, Record, Response, Role, Stamp, StateMachine, Step,
};

impl<S: StateMachine> Raft<S> {
    pub(crate) fn flawed_has_majorities(&self, count: impl Fn(&[NodeId]) -> usize) -> bool {
        let configuration = self.configuration();
        let voters = configuration.voters();
        let counted = count(voters);
        if self.has(Bug::HalfIsMajority) {
            counted >= voters.len() / 2 && counted > 0
        } else if self.has(Bug::OneMajorityInJoint) {
            counted > voters.len() / 2
        } else if configuration.is_voter(self.id()) {
            configuration.has_majorities(count)
        } else {
            // Counts a removed leader.
            counted + usize::from(self.role == Role::Leader) > voters.len() / 2
        }
    }
}

impl<S: StateMachine> Step<'_, '_, S> {
    pub(crate) fn flawed_takes_commands(&self) -> bool {
        matches!(self.role, Role::Leader | Role::Candidate)
    }

    pub(crate) fn flawed_has_batch(&self) -> bool {
        !self.leadership.batch.is_empty()
    }

    pub(crate) fn flawed_refuse_batch(&mut self, batch: Vec<(Payload<S::Command>, RequestId)>) {
        self.leadership.batch = batch;
    }

    pub(crate) fn flawed_await_entries(&mut self, first: LogIndex) {
        let leadership = &mut self.raft.leadership;
        leadership.pending.extend(leadership.batch.iter().map(|(_, id)| (first, *id)));
    }

    pub(crate) fn flawed_replicate_and_flush(&mut self) {
        self.durable_index = self.log.last_index();
        self.advance_commit();
        self.replicate();
        self.flush();
    }

    pub(crate) fn flawed_commits_by_counting(&self, _index: LogIndex) -> bool {
        true
    }

    pub(crate) fn flawed_advance_last_applied(&mut self, index: LogIndex) {
        self.last_applied = index;
        match self.has(Bug::SnapshotMissesEntry) {
            true => self.snapshot_if_due(),
            false => self.env.write(Record::Commit(index)),
        }
    }

    pub(crate) fn flawed_replay_log(&mut self) {
        self.last_applied = self.commit_index;
        self.apply();
    }

    pub(crate) fn flawed_admit(&mut self, stamp: Stamp, index: LogIndex) -> Admission<S::Response> {
        match self.sessions.admit(stamp, index) {
            Admission::Known(..) => Admission::New,
            admission => admission,
        }
    }

    /// Sends the response to all waiting clients, the last first.
    pub(crate) fn flawed_respond_to_proposal(
        &mut self,
        index: LogIndex,
        response: Response<S::Response>,
    ) {
        let pending = &mut self.raft.leadership.pending;
        if pending.front().is_some_and(|(position, _)| *position == index) {
            let all = pending.drain(..).rev();
            all.for_each(|(_, id)| self.env.respond(id, response.clone()));
        }
    }
}
