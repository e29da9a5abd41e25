//! Planted bugs in reads and leases.

use alloc::collections::VecDeque;

use stormglass_machine::{RequestId, Time};

use crate::{Bug, Peer, Reader, StateMachine, Step};

impl<S: StateMachine> Step<'_, '_, S> {
    pub(crate) fn flawed_lease_clock(&self) -> Time {
        self.env.wall()
    }

    pub(crate) fn flawed_renew_lease(&mut self, _began: Time) {
        self.leadership.lease_from = Some(self.lease_clock());
    }

    pub(crate) fn flawed_has_lease(&self) -> bool {
        true
    }

    pub(crate) fn flawed_read_from_follower(&mut self, id: RequestId, query: S::Query) {
        self.answer_client(id, &query);
    }

    pub(crate) fn flawed_refuse_reads(&mut self, _reads: VecDeque<(u64, Reader<S::Query>)>) {}

    pub(crate) fn flawed_await_next_round(&mut self, reader: Reader<S::Query>) {
        let round = self.leadership.round;
        if self.has(Bug::OldRoundConfirms) {
            self.leadership.reads.push_back((round, reader));
            self.serve_confirmed_reads();
        } else {
            let twin = self.round_of_twin(&reader);
            self.await_round(twin.unwrap_or(round + 1), reader);
        }
    }

    /// The round of a waiting read with the same ticket.
    fn round_of_twin(&self, reader: &Reader<S::Query>) -> Option<u64> {
        let ticket_of = |reader: &Reader<_>| match reader {
            Reader::Follower { ticket, .. } => Some(*ticket),
            Reader::Client { .. } => None,
        };
        let ticket = ticket_of(reader)?;
        let mut reads = self.leadership.reads.iter();
        reads.find(|(_, other)| ticket_of(other) == Some(ticket)).map(|(round, _)| *round)
    }

    /// Counts learners and removed nodes.
    pub(crate) fn flawed_is_confirmed(&self, round: u64) -> bool {
        let has_answered = |peer: &Peer<_>| peer.acked_round >= round;
        let others = self.leadership.peers.iter().filter(|peer| has_answered(peer)).count();
        let majority = self.configuration().voters().len() / 2;
        others >= majority.max(1) || self.quorum_agrees(has_answered)
    }
}
