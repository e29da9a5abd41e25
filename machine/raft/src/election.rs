//! Elections: timeouts, pre-votes and votes.

use core::time::Duration;

use stormglass_machine::{NodeId, flawed_by};

use crate::{
    LogIndex, Message, MessageOf, Observation, PreVoteRequest, PreVoteResponse, RequestVote,
    RequestVoteResponse, Role, StateMachine, Step, Term, Timer,
};

impl<S: StateMachine> Step<'_, '_, S> {
    pub(crate) fn reset_election_timer(&mut self) {
        let timeout = self.random_election_timeout();
        self.set_timer(Timer::Election, timeout);
    }

    #[flawed_by(SameTimeout)]
    fn random_election_timeout(&mut self) -> Duration {
        let shortest = self.options.election_timeout_min();
        let spread = self.options.election_timeout_max() - shortest;
        shortest + Duration::from_nanos(self.env.rng().within(0..=spread.as_nanos() as u64))
    }

    /// True if the node must ignore the candidate, because it has recently heard another leader.
    /// Leases rely on this rule. It also keeps nodes with a bad connection from disturbing the
    /// group. The leader itself can be elected again, or name a successor.
    #[flawed_by(VotesInsideLease)]
    pub(crate) fn disregards(&self, candidate: NodeId, transfer: bool) -> bool {
        !transfer && self.hears_leader(candidate)
    }

    #[flawed_by(FormerLeaderRefused)]
    fn hears_leader(&self, candidate: NodeId) -> bool {
        self.role == Role::Leader || self.heard_leader_recently() && self.leader != Some(candidate)
    }

    pub(crate) fn heard_leader_recently(&self) -> bool {
        let shortest = self.options.election_timeout_min();
        self.leader_heard_at.is_some_and(|at| self.env.now() < at + shortest)
    }

    /// True if a candidate's log is at least as up-to-date as this one (section 5.4.1 of the
    /// paper), so that it has all committed entries.
    pub(crate) fn is_up_to_date(&self, last_log_term: Term, last_log_index: LogIndex) -> bool {
        (last_log_term, last_log_index) >= (self.log.last_term(), self.log.last_index())
    }

    /// True if the node can start an election. It needs a vote in the current configuration or,
    /// until that is known to be committed, in the one before: it may be the only node that can
    /// win.
    fn may_campaign(&self) -> bool {
        let (index, configuration) = self.configuration_entry();
        let before = self.memberships.at(index.saturating_sub(1));
        configuration.is_voter(self.id())
            || *index > self.commit_index && before.1.is_voter(self.id())
    }

    #[cold]
    pub(crate) fn election_timeout(&mut self) {
        if self.role == Role::Leader {
            return;
        }
        let term = self.term;
        self.observe(Observation::ElectionTimeout { term });
        // A first term must not begin before a quorum knows that the group is new.
        let is_founding = self.checks_empty_disk && term == 0;
        if self.abstains() || !self.may_campaign() {
            self.reset_election_timer();
            self.ask_initial_voters();
        } else if self.options.pre_vote || is_founding {
            self.start_pre_vote();
        } else {
            self.start_election(false);
        }
    }

    /// Asks for pre-votes. This has no lasting effect on any node.
    fn start_pre_vote(&mut self) {
        let election_term = self.term + 1;
        self.leader = None;
        self.change_role(Role::PreCandidate);
        self.observe(Observation::PreVoteStarted { election_term });
        self.reset_election_timer();
        self.request_pre_votes(election_term);
        self.count_vote(self.id());
    }

    pub(crate) fn request_pre_votes(&mut self, term: Term) {
        let (last_log_index, last_log_term) = self.log.end();
        let request = PreVoteRequest { term, last_log_index, last_log_term };
        self.request_votes(&Message::PreVoteRequest(request));
    }

    /// Starts a new term and asks for votes. `transfer` is true if the leader has asked for it.
    pub(crate) fn start_election(&mut self, transfer: bool) {
        let term = self.term + 1;
        self.leader = None;
        self.set_ballot(term, Some(self.id()));
        self.change_role(Role::Candidate);
        self.observe(Observation::ElectionStarted { term });
        self.reset_election_timer();
        let (last_log_index, last_log_term) = self.log.end();
        let request = RequestVote { term, last_log_index, last_log_term, transfer };
        self.request_votes(&Message::RequestVote(request));
        self.count_vote(self.id());
    }

    fn request_votes(&mut self, request: &MessageOf<S>) {
        self.votes.clear();
        let configuration = self.configuration_entry().1.clone();
        for node in configuration.members() {
            if node != self.id() && configuration.is_voter(node) {
                self.flush_and_send(node, request.clone());
            }
        }
        self.flush();
    }

    #[cold]
    pub(crate) fn pre_vote_request(&mut self, from: NodeId, request: &PreVoteRequest) {
        if self.fails_check(request) {
            return;
        }
        let (candidate, election_term) = (from, request.term);
        self.observe(Observation::PreVoteRequested { candidate, election_term });
        let granted = !self.abstains() && self.grants_pre_vote(from, request);
        self.observe(Observation::PreVoteGranted { candidate, granted, election_term });
        let response = PreVoteResponse { term: self.term, election_term, vote_granted: granted };
        self.flush_and_send(from, Message::PreVoteResponse(response));
    }

    #[flawed_by(PreVoteIgnoresLeader)]
    fn grants_pre_vote(&self, candidate: NodeId, request: &PreVoteRequest) -> bool {
        request.term > self.term
            && !self.hears_leader(candidate)
            && self.is_up_to_date(request.last_log_term, request.last_log_index)
    }

    #[cold]
    pub(crate) fn pre_vote_response(&mut self, from: NodeId, response: &PreVoteResponse) {
        let current = response.election_term == self.term + 1;
        if self.role == Role::PreCandidate && current && response.vote_granted {
            self.count_vote(from);
        } else {
            self.take_over_if_quorum_answers(from, response.election_term);
        }
    }

    #[cold]
    pub(crate) fn request_vote(&mut self, from: NodeId, request: &RequestVote) {
        let (candidate, term) = (from, request.term);
        self.observe(Observation::VoteRequested { candidate, term });
        let granted = self.grants_vote(from, request);
        if granted {
            if self.voted_for != Some(from) {
                self.set_ballot(self.term, Some(from));
            }
            if self.role == Role::PreCandidate {
                self.change_role(Role::Follower);
            }
            self.reset_election_timer();
        }
        self.respond_to_candidate(from, granted);
    }

    #[flawed_by(VotesTwice, LearnerNeverVotes)]
    fn grants_vote(&self, candidate: NodeId, request: &RequestVote) -> bool {
        self.voted_for.is_none_or(|node| node == candidate)
            && !self.disregards(candidate, request.transfer)
            && self.is_up_to_date(request.last_log_term, request.last_log_index)
    }

    pub(crate) fn respond_to_candidate(&mut self, candidate: NodeId, granted: bool) {
        let term = self.term;
        self.observe(Observation::VoteGranted { candidate, granted, term });
        let response = RequestVoteResponse { term, vote_granted: granted };
        self.flush_and_send(candidate, Message::RequestVoteResponse(response));
    }

    #[cold]
    pub(crate) fn request_vote_response(&mut self, from: NodeId, response: &RequestVoteResponse) {
        if self.role == Role::Candidate && response.vote_granted {
            self.count_vote(from);
        }
    }

    /// Counts a vote or pre-vote for this node.
    fn count_vote(&mut self, from: NodeId) {
        let won = self.add_vote(from);
        if won && self.role == Role::PreCandidate {
            let election_term = self.term + 1;
            self.observe(Observation::PreVoteSucceeded { election_term });
            self.start_election(false);
        } else if won {
            self.become_leader();
        }
    }

    #[flawed_by(DuplicateGrants)]
    fn add_vote(&mut self, vote: NodeId) -> bool {
        if !self.votes.contains(&vote) {
            self.votes.push(vote);
        }
        self.has_quorum(|node| self.votes.contains(&node))
    }
}
