//! Linearizable reads (Ongaro 2014, section 6.4). A read must see all entries that were committed
//! when it was requested. So the leader first confirms that it still leads: by a heartbeat round
//! that a quorum answers after the request, or by a lease. A lease is a recent round, whose quorum
//! votes for no other candidate for some time.

use serde::{Deserialize, Serialize};
use stormglass_machine::{NodeId, RequestId, Time, flawed_by};

use crate::{
    LogIndex, Message, Observation, ReadError, ReadIndexRequest, ReadIndexResponse, Response, Role,
    StateMachine, Step, Timer,
};

/// The origin of a read.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) enum Reader<Q> {
    /// A client of this node.
    Client { id: RequestId, query: Q },
    /// A follower on behalf of its own client.
    Follower { node: NodeId, ticket: u64 },
}

/// A read of a follower's client that waits for the leader's read index.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ForwardedRead<Q> {
    ticket: u64,
    id: RequestId,
    query: Q,
    deadline: Time,
    /// The leader's response.
    read_index: Option<LogIndex>,
}

impl<S: StateMachine> Step<'_, '_, S> {
    /// True if the leader has committed an entry of its own term. Before, its commit index may be
    /// too low.
    fn knows_commit_index(&self) -> bool {
        self.log.term_at(self.commit_index) == Some(self.term)
    }

    pub(crate) fn read(&mut self, id: RequestId, query: S::Query) {
        if self.role == Role::Leader {
            self.confirm_read(Reader::Client { id, query });
        } else {
            self.read_from_follower(id, query);
        }
    }

    #[flawed_by(FollowerServesReads)]
    fn read_from_follower(&mut self, id: RequestId, query: S::Query) {
        match self.leader.filter(|_| self.options.follower_reads) {
            Some(leader) => self.forward_read(id, query, leader),
            None => self.refuse_client(id),
        }
    }

    /// Answers at once under a lease. Otherwise the read waits for the next round, which starts now
    /// or, if other reads are waiting already, after the current round.
    fn confirm_read(&mut self, reader: Reader<S::Query>) {
        if self.has_lease() && self.knows_commit_index() {
            self.answer_reader(reader);
        } else {
            self.await_next_round(reader);
        }
    }

    #[flawed_by(ReadUnconfirmed)]
    fn has_lease(&self) -> bool {
        self.lease_is_valid(self.lease_clock())
    }

    #[flawed_by(OldRoundConfirms, ReadKeyedByClient)]
    fn await_next_round(&mut self, reader: Reader<S::Query>) {
        let next = self.leadership.round + 1;
        self.await_round(next, reader);
    }

    pub(crate) fn await_round(&mut self, round: u64, reader: Reader<S::Query>) {
        let idle = self.leadership.reads.is_empty();
        self.leadership.reads.push_back((round, reader));
        if idle {
            self.broadcast_heartbeats();
        }
    }

    /// Answers the reads whose round is confirmed, and starts a round for the others.
    pub(crate) fn serve_confirmed_reads(&mut self) {
        if self.leadership.reads.is_empty() || !self.knows_commit_index() {
            return;
        }
        let confirmed = self.leadership.confirmed_round;
        let ready = |(round, _): &(u64, Reader<_>)| *round <= confirmed;
        let served = self.leadership.reads.iter().rposition(ready).map_or(0, |last| last + 1);
        for _ in 0..served {
            if let Some((_, reader)) = self.leadership.reads.pop_front() {
                self.answer_reader(reader);
            }
        }
        let next = self.leadership.reads.front().map(|(round, _)| *round);
        if next.is_some_and(|round| round > self.leadership.round) {
            self.broadcast_heartbeats();
        }
    }

    fn answer_reader(&mut self, reader: Reader<S::Query>) {
        let index = Some(self.commit_index);
        match reader {
            Reader::Client { id, query } => self.answer_client(id, &query),
            Reader::Follower { node, ticket } => self.answer_follower(node, ticket, index),
        }
    }

    pub(crate) fn answer_client(&mut self, id: RequestId, query: &S::Query) {
        let (index, response) = (self.last_applied, self.machine.query(query));
        self.observe(Observation::StateMachineRead { index });
        self.env.respond(id, Response::Read { index, response });
    }

    pub(crate) fn answer_follower(
        &mut self,
        node: NodeId,
        ticket: u64,
        read_index: Option<LogIndex>,
    ) {
        let response = ReadIndexResponse { term: self.term, ticket, read_index };
        self.flush_and_send(node, Message::ReadIndexResponse(response));
    }

    pub(crate) fn refuse_read(&mut self, reader: Reader<S::Query>) {
        match reader {
            Reader::Client { id, .. } => self.refuse_client(id),
            Reader::Follower { node, ticket } => self.answer_follower(node, ticket, None),
        }
    }

    fn refuse_client(&mut self, id: RequestId) {
        let error = ReadError::NotLeader { leader_hint: self.leader };
        self.env.respond(id, Response::ReadRefused(error));
    }

    pub(crate) fn new_ticket(&mut self) -> u64 {
        let ticket = self.next_ticket;
        self.next_ticket = ticket.wrapping_add(1);
        ticket
    }

    fn forward_read(&mut self, id: RequestId, query: S::Query, leader: NodeId) {
        let ticket = self.new_ticket();
        let patience = self.options.election_timeout_max();
        if self.forwarded_reads.is_empty() {
            self.set_timer(Timer::Read, patience);
        }
        let (deadline, read_index) = (self.env.now() + patience, None);
        self.forwarded_reads.push(ForwardedRead { ticket, id, query, deadline, read_index });
        let request = ReadIndexRequest { term: self.term, ticket };
        self.flush_and_send(leader, Message::ReadIndexRequest(request));
    }

    pub(crate) fn read_index_request(&mut self, node: NodeId, request: &ReadIndexRequest) {
        if request.term == 0 && !self.imitates_first_release() {
            return self.recovery_index_request(node, request.ticket);
        }
        let reader = Reader::Follower { node, ticket: request.ticket };
        if self.role == Role::Leader { self.confirm_read(reader) } else { self.refuse_read(reader) }
    }

    pub(crate) fn read_index_response(&mut self, from: NodeId, response: &ReadIndexResponse) {
        self.recovery_index_response(from, response);
        let ours = |read: &ForwardedRead<_>| read.ticket == response.ticket;
        if response.read_index.is_none() {
            if let Some(read) = self.take_forwarded(ours) {
                self.refuse_client(read.id);
            }
        } else if let Some(position) = self.forwarded_reads.iter().position(ours) {
            self.forwarded_reads[position].read_index = response.read_index;
            self.serve_forwarded_reads();
        }
    }

    fn take_forwarded(
        &mut self,
        which: impl Fn(&ForwardedRead<S::Query>) -> bool,
    ) -> Option<ForwardedRead<S::Query>> {
        let position = self.forwarded_reads.iter().position(which)?;
        Some(self.forwarded_reads.swap_remove(position))
    }

    /// Answers the forwarded reads whose read index is applied.
    pub(crate) fn serve_forwarded_reads(&mut self) {
        let applied = self.last_applied;
        let ready = |read: &ForwardedRead<_>| read.read_index.is_some_and(|index| index <= applied);
        while let Some(read) = self.take_forwarded(ready) {
            self.answer_client(read.id, &read.query);
        }
    }

    pub(crate) fn forwarded_reads_timed_out(&mut self) {
        let now = self.env.now();
        while let Some(read) = self.take_forwarded(|read| read.deadline <= now) {
            self.refuse_client(read.id);
        }
        if let Some(next) = self.forwarded_reads.iter().map(|read| read.deadline).min() {
            self.set_timer(Timer::Read, next.since(now));
        }
    }
}
