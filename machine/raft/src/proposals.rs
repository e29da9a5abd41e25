//! Proposals: the leader appends commands to its log, alone or in batches.

use stormglass_machine::{RequestId, flawed_by};

use crate::replication::payload_bytes;
use crate::{
    ClientError, Entries, Entry, LogIndex, Payload, Response, Role, StateMachine, Step, Timer,
};

impl<S: StateMachine> Step<'_, '_, S> {
    pub(crate) fn propose(&mut self, id: RequestId, payload: Payload<S::Command>) {
        if let Err(error) = self.check_proposal(&payload) {
            self.env.respond(id, Response::CommandRefused(error));
            return;
        }
        self.leadership.batch.push((payload, id));
        let waiting = self.leadership.batch.len();
        if self.options.batch_delay.is_zero() || waiting >= self.options.batch_size {
            self.append_batch();
        } else if waiting == 1 {
            self.set_timer(Timer::Batch, self.options.batch_delay);
        }
    }

    #[flawed_by(CommandsBeforeElected)]
    fn takes_commands(&self) -> bool {
        self.role == Role::Leader
    }

    /// True also while the leader removes itself. Its successor needs the whole log once that is
    /// committed, or else the group waits for an election timeout.
    #[flawed_by(TransferToLagging)]
    fn is_transferring(&self) -> bool {
        let is_leaving = !self.configuration().voters().contains(&self.id());
        self.leadership.transfer.is_some() || is_leaving && !self.imitates_first_release()
    }

    fn check_proposal(&self, payload: &Payload<S::Command>) -> Result<(), ClientError> {
        let uncommitted = self.log.last_index() - self.commit_index.min(self.log.last_index());
        let ours = uncommitted as usize + self.leadership.batch.len();
        if !self.takes_commands() {
            Err(ClientError::NotLeader { leader_hint: self.leader })
        } else if self.is_transferring() {
            Err(ClientError::TransferInProgress)
        } else if ours >= self.options.uncommitted_limit
            || self.is_behind()
            || self.leadership.is_saturated()
            || payload_bytes::<S>(payload) > self.options.command_bytes_max
        {
            Err(ClientError::Overloaded)
        } else {
            Ok(())
        }
    }

    /// True if an entry has not been committed within two election timeouts. A refusal needs no
    /// disk, so a leader with a slow one gets to the responses that wait behind the requests.
    fn is_behind(&self) -> bool {
        let patience = self.options.election_timeout_max() * 2;
        let oldest = self.leadership.appends.front();
        oldest.is_some_and(|(_, at)| self.env.now() > *at + patience)
            && !self.imitates_first_release()
    }

    /// Appends the waiting proposals with one write and one message to each follower.
    pub(crate) fn append_batch(&mut self) {
        if !self.has_batch() {
            return;
        }
        self.env.cancel_timer(Timer::Batch);
        self.await_entries(self.log.last_index() + 1);
        let term = self.term;
        let entry = |(payload, _)| Entry { term, payload };
        let entries: Entries<S::Command> = self.leadership.batch.drain(..).map(entry).collect();
        self.append(&entries);
    }

    #[flawed_by(DeposedLeaderAppends)]
    fn has_batch(&self) -> bool {
        self.takes_commands() && !self.leadership.batch.is_empty()
    }

    /// Assigns the waiting proposals to the entries from `first` on.
    #[flawed_by(BatchAnsweredAtOnce)]
    fn await_entries(&mut self, first: LogIndex) {
        let leadership = &mut self.raft.leadership;
        let ids = leadership.batch.iter().map(|(_, id)| *id);
        leadership.pending.extend((first..).zip(ids));
    }

    /// Appends new entries to the leader's log and replicates them.
    pub(crate) fn append(&mut self, entries: &Entries<S::Command>) {
        let first = self.log.last_index() + 1;
        self.extend_log(first, entries.clone());
        self.log.prepare_sharing(first, entries.clone());
        let append = (self.log.last_index(), self.env.now());
        self.leadership.appends.push_back(append);
        if self.memberships.newest().0 >= first {
            self.adopt_configuration();
        }
        self.replicate_and_flush();
        self.recount();
    }

    #[cold]
    fn adopt_configuration(&mut self) {
        #[cfg(feature = "first-release")]
        if self.imitates_first_release {
            return self.adopt_configuration_in_same_round();
        }
        // Distinguishes the responses of new followers from those of their former memberships.
        self.start_round();
        self.update_peers();
    }

    /// Sends the entries before they are on the leader's own disk. The leader's copy counts only
    /// after the flush (Ongaro 2014, section 10.2.1).
    #[flawed_by(CommitsBeforeFlush)]
    fn replicate_and_flush(&mut self) {
        self.replicate();
        self.flush();
    }

    /// Counts again with the current configuration, whose quorum may be smaller.
    #[flawed_by(QuorumNotRecounted)]
    fn recount(&mut self) {
        self.advance_commit();
        if self.role == Role::Leader {
            self.confirm_rounds();
        }
    }
}
