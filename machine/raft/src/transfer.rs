//! Leadership transfer: the target gets all entries, checks that it can win, and then
//! starts an election without waiting for its timeout.

use alloc::vec::Vec;
use core::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_machine::{NodeId, RequestId, Time, flawed_by};

use crate::{
    Message, PreVoteRequest, Record, Response, Role, StateMachine, Step, Term, Timer, TransferError,
};

/// A request for a pre-vote with this term or a higher one belongs to a [`Takeover`].
const FIRST_CHECK: Term = 1 << 63;

/// The target of a transfer checks that it can win. Otherwise its election would depose the leader,
/// and leave the group without one. It rehearses the election: within the shortest election timeout,
/// it must flush a record and get a quorum's responses to requests for pre-votes.
///
/// Nodes that hear the leader refuse pre-votes, and those before release 0.1.2 know no checks. So
/// any response counts, and a node that would refuse its vote sends none.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Takeover {
    term: Term,
    since: Time,
    /// The term in the requests, which responses repeat. Each check has its own, so that slow
    /// responses to an earlier one do not count.
    #[serde(default)]
    ticket: Term,
    /// The nodes that have answered.
    reached: Vec<NodeId>,
}

impl<S: StateMachine> Step<'_, '_, S> {
    #[cold]
    pub(crate) fn transfer_leadership(&mut self, id: RequestId, to: Option<NodeId>) {
        match self.transfer_target(to) {
            Ok(target) => {
                self.append_batch();
                self.leadership.transfer = Some((target, id));
                self.set_timer(Timer::Transfer, self.options.election_timeout_max());
                self.continue_transfer();
            }
            Err(error) => self.env.respond(id, Response::TransferRefused(error)),
        }
    }

    fn transfer_target(&self, to: Option<NodeId>) -> Result<NodeId, TransferError> {
        if self.role != Role::Leader {
            return Err(TransferError::NotLeader { leader_hint: self.leader });
        }
        if self.leadership.transfer.is_some() {
            return Err(TransferError::TransferInProgress);
        }
        let target = to.or_else(|| self.most_up_to_date_voter());
        let eligible = |node: &NodeId| *node != self.id() && self.configuration().is_voter(*node);
        target.filter(eligible).ok_or(TransferError::NoSuchVoter)
    }

    /// Asks the target to start an election if it has all entries. Repeated with each heartbeat.
    #[flawed_by(TransferNeverEnds)]
    pub(crate) fn continue_transfer(&mut self) {
        if let Some((target, _)) = self.leadership.transfer {
            self.send_timeout_now(target);
        }
    }

    /// Asks a voter with all entries to start an election. Followers may vote for it although they
    /// hear this leader, so the lease ends.
    pub(crate) fn send_timeout_now(&mut self, target: NodeId) {
        if self.has_whole_log(target) && self.configuration().is_voter(target) {
            self.forfeit_lease();
            self.send(target, Message::TimeoutNow { term: self.term });
        }
    }

    #[flawed_by(TransferToLagging)]
    fn has_whole_log(&self, follower: NodeId) -> bool {
        self.leadership.match_index(follower) == Some(self.log.last_index())
    }

    #[flawed_by(VotesInsideLease)]
    fn forfeit_lease(&mut self) {
        self.leadership.lease_forfeited = true;
    }

    #[flawed_by(TransferNeverEnds)]
    pub(crate) fn transfer_timed_out(&mut self) {
        if let Some((_, id)) = self.leadership.transfer.take() {
            self.env.respond(id, Response::TransferRefused(TransferError::TimedOut));
            self.promote_caught_up();
        }
    }

    fn may_take_over(&self) -> bool {
        self.role == Role::Follower && self.configuration().is_voter(self.id()) && !self.abstains()
    }

    /// Takes over on request of the leader. A removed leader has stepped down already, so that an
    /// election can do no harm.
    #[cold]
    pub(crate) fn timeout_now(&mut self, from: NodeId) {
        if !self.may_take_over() || self.leader.is_some_and(|leader| leader != from) {
            return;
        }
        if self.imitates_first_release() || !self.configuration().is_voter(from) {
            return self.start_election(true);
        }
        // The leader repeats its request, and one transfer has one check.
        if self.takeover_within(self.options.election_timeout_max()).is_none() {
            let (term, since, reached) = (self.term, self.env.now(), Vec::from([self.id()]));
            let ticket = FIRST_CHECK | self.new_ticket();
            self.takeover = Some(Takeover { term, since, ticket, reached });
            self.write(Record::Commit(self.commit_index));
        }
        if let Some(takeover) = self.takeover_within(self.options.election_timeout_min()) {
            self.request_pre_votes(takeover.ticket);
        }
    }

    /// The check of the current term, if it began less than `span` ago.
    fn takeover_within(&self, span: Duration) -> Option<&Takeover> {
        let is_recent =
            |one: &&Takeover| one.term == self.term && self.env.now() < one.since + span;
        self.takeover.as_ref().filter(is_recent)
    }

    /// True if the request is the check of a target for which this node would not vote.
    pub(crate) fn fails_check(&self, request: &PreVoteRequest) -> bool {
        request.term >= FIRST_CHECK
            && (self.abstains()
                || !self.is_up_to_date(request.last_log_term, request.last_log_index))
            && !self.imitates_first_release()
    }

    /// Counts a response to a check. One that takes an election timeout is too slow for an
    /// election.
    pub(crate) fn take_over_if_quorum_answers(&mut self, from: NodeId, ticket: Term) {
        let current = self.takeover_within(self.options.election_timeout_min());
        if current.is_none_or(|takeover| takeover.ticket != ticket) || !self.may_take_over() {
            return;
        }
        let Some(mut takeover) = self.takeover.take() else { return };
        if !takeover.reached.contains(&from) {
            takeover.reached.push(from);
        }
        match self.has_quorum(|node| takeover.reached.contains(&node)) {
            true => self.start_election(true),
            false => self.takeover = Some(takeover),
        }
    }
}
