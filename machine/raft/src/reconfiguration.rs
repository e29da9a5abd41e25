//! Membership changes: one server at a time, or all voters at once by joint consensus. A
//! configuration is in force as soon as it is in the log, and is rolled back if its entry is
//! removed.

use alloc::sync::Arc;

use stormglass_machine::{NodeId, RequestId, flawed_by};

use crate::{
    ConfigError, Configuration, ConfigurationChange, Entry, Payload, Peer, Response, Role,
    StateMachine, Step,
};

impl<S: StateMachine> Step<'_, '_, S> {
    #[cold]
    pub(crate) fn change_configuration(&mut self, id: RequestId, change: ConfigurationChange) {
        // The waiting proposals come first, and committing them may start another change.
        self.append_batch();
        let next = self.check_reconfiguration().and_then(|()| self.configuration().after(&change));
        match next {
            Ok(next) if !self.can_work_in(&next) => {
                self.env.respond(id, Response::ConfigRefused(ConfigError::LeaderNotReady));
            }
            Ok(next) => {
                self.leadership.changes.push((id, change));
                self.append_configuration(next);
            }
            Err(error) => self.env.respond(id, Response::ConfigRefused(error)),
        }
    }

    /// Allows one change at a time, and none before the leader has committed an entry of its term.
    /// Otherwise two leaders could have pending changes without a common voter (Ongaro, "bug in
    /// single-server membership changes", raft-dev 2015).
    fn check_reconfiguration(&self) -> Result<(), ConfigError> {
        if self.role != Role::Leader {
            Err(ConfigError::NotLeader { leader_hint: self.leader })
        } else if self.log.term_at(self.commit_index) != Some(self.term) {
            Err(ConfigError::LeaderNotReady)
        } else if self.leadership.transfer.is_some() || self.is_change_pending() {
            Err(ConfigError::ConfigChangeInProgress)
        } else {
            Ok(())
        }
    }

    #[flawed_by(TwoChangesAtOnce)]
    fn is_change_pending(&self) -> bool {
        self.configuration_index() > self.commit_index
    }

    fn append_configuration(&mut self, next: Configuration) {
        let payload = Payload::Configuration(Arc::new(next));
        self.append(&Arc::from([Entry { term: self.term, payload }]));
    }

    /// Continues after the current configuration is committed: answers requests, and proposes the
    /// next configuration if the change needs one.
    #[cold]
    pub(crate) fn configuration_committed(&mut self) {
        let (index, configuration) = self.configuration_entry().clone();
        let Step { raft, env } = self;
        raft.leadership.changes.retain(|(id, change)| {
            let outcome = configuration.outcome(change);
            match &outcome {
                Some(Ok(())) => env.respond(*id, Response::ConfigChanged { index }),
                Some(Err(error)) => env.respond(*id, Response::ConfigRefused(*error)),
                None => {}
            }
            outcome.is_none()
        });
        if configuration.is_joint() {
            self.append_configuration(configuration.without_outgoing());
        } else if configuration.is_voter(self.id()) {
            self.replicate();
            self.promote_caught_up();
        } else {
            self.retire();
        }
    }

    /// Turns a joining learner into a voter once it has caught up.
    pub(crate) fn promote_caught_up(&mut self) {
        let configuration = self.configuration();
        if configuration.joining().is_empty()
            || configuration.is_joint()
            || self.check_reconfiguration().is_err()
        {
            return;
        }
        let enough = self.leadership.committed_at_heartbeat.max(self.configuration_index());
        let is_ready = |peer: &Peer<_>| peer.match_index >= enough && peer.votes();
        let has_enough = |node: &&NodeId| self.leadership.peer(**node).is_some_and(is_ready);
        let ready = self.configuration().joining().iter().find(has_enough).copied();
        if let Some(node) = ready {
            self.append_configuration(self.configuration().with_promoted(node));
        }
    }

    /// Steps down after the leader was removed. Before, it announces the commit to all nodes and
    /// asks the most up-to-date voter to take over.
    #[flawed_by(RemovedLeaderStays)]
    fn retire(&mut self) {
        self.broadcast_heartbeats();
        if let Some(successor) = self.most_up_to_date_voter() {
            self.send_timeout_now(successor);
        }
        self.become_follower(self.term);
    }

    /// The other voter with the longest matching log.
    pub(crate) fn most_up_to_date_voter(&self) -> Option<NodeId> {
        let configuration = self.configuration();
        let others = configuration.members().filter(|node| *node != self.id());
        let voters = others.filter(|node| configuration.is_voter(*node));
        voters.max_by_key(|node| self.leadership.match_index(*node))
    }
}
