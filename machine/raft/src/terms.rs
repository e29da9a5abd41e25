//! Rules about terms and roles that apply to all nodes.

use core::cmp::Ordering;

use stormglass_machine::{NodeId, flawed_by};

use crate::{
    ABSTENTION, AppendEntriesResponse, AppendOutcome, Message, MessageOf, Observation, Record,
    Role, StateMachine, Step, Term,
};

/// Rounds start at one.
const NO_ROUND: u64 = 0;

impl<S: StateMachine> Step<'_, '_, S> {
    /// Compares the term of a message with the current one. Returns true if the message has to be
    /// handled.
    #[flawed_by(
        TermFalls,
        StaleLeaderResetsTimer,
        OldGrants,
        PreVoteTermIgnored,
        HigherTermUnanswered
    )]
    pub(crate) fn compare_terms(&mut self, from: NodeId, message: &MessageOf<S>) -> bool {
        match message.term().cmp(&self.term) {
            _ if matches!(message, Message::PreVoteRequest(_)) => true,
            Ordering::Less => self.answer_earlier_term(from, message),
            Ordering::Equal => true,
            Ordering::Greater => self.follow_later_term(from, message),
        }
    }

    #[cold]
    pub(crate) fn follow_later_term(&mut self, from: NodeId, message: &MessageOf<S>) -> bool {
        let term = message.term();
        self.observe(Observation::HigherTermDiscovered { term });
        if let Message::RequestVote(request) = message
            && self.disregards(from, request.transfer)
        {
            self.respond_to_candidate(from, false);
            return false;
        }
        self.become_follower(term);
        true
    }

    /// Sends the current term to a node with an earlier one, if it has sent a request. The response
    /// does not repeat the round of the request: if that node leads again in the current term, it
    /// would mistake the response for one to its new round with the same number.
    #[cold]
    pub(crate) fn answer_earlier_term(&mut self, from: NodeId, message: &MessageOf<S>) -> bool {
        match message {
            Message::AppendEntries(_) | Message::InstallSnapshot(_) => {
                let (term, round, outcome) = (self.term, NO_ROUND, AppendOutcome::Stale);
                let response = AppendEntriesResponse { term, round, outcome };
                self.flush_and_send(from, Message::AppendEntriesResponse(response));
                false
            }
            Message::RequestVote(_) => {
                self.respond_to_candidate(from, false);
                false
            }
            // These messages are valid in spite of their earlier term: a voter can grant a pre-vote
            // without knowing this term, a follower can request a read index, and a read index
            // stays valid.
            Message::PreVoteResponse(_)
            | Message::ReadIndexRequest(_)
            | Message::ReadIndexResponse(_) => true,
            _ => false,
        }
    }

    pub(crate) fn set_ballot(&mut self, term: Term, voted_for: Option<NodeId>) {
        let ballot = if self.abstains() { Some(ABSTENTION) } else { voted_for };
        self.write_ballot(term, ballot);
        (self.term, self.voted_for) = (term, ballot);
        if let Some(candidate) = voted_for {
            self.observe(Observation::VotedFor { candidate, term });
        }
    }

    #[flawed_by(VoteClearedFirst)]
    fn write_ballot(&mut self, term: Term, voted_for: Option<NodeId>) {
        self.write(Record::Ballot { term, voted_for });
    }

    pub(crate) fn change_role(&mut self, new: Role) {
        let (old, term) = (self.role, self.term);
        if new != old {
            self.role = new;
            self.observe(Observation::RoleChanged { old, new, term });
        }
    }

    /// Becomes a follower without a known leader, in the current or a later term.
    pub(crate) fn become_follower(&mut self, term: Term) {
        let (old_term, led) = (self.term, self.role == Role::Leader);
        if term > self.term {
            self.set_ballot(term, None);
        }
        self.leader = None;
        self.change_role(Role::Follower);
        if led {
            self.observe(Observation::LeaderLost { old_term, new_term: term });
            self.end_leadership(old_term);
            self.reset_election_timer();
        }
    }

    /// Handles the fact that the leader of the current term has sent a message.
    #[inline(always)]
    pub(crate) fn recognize_leader(&mut self, from: NodeId) {
        self.ensure(self.role != Role::Leader, "the term has two leaders");
        if self.role != Role::Follower {
            self.concede();
        }
        self.leader = Some(from);
        self.leader_heard_at = Some(self.env.now());
        self.reset_election_timer();
    }

    /// Ends this node's candidacy, since another candidate has won the term.
    #[flawed_by(VoteClearedInTerm)]
    fn concede(&mut self) {
        self.become_follower(self.term);
    }
}
