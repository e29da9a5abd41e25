//! Heartbeat rounds, by which a leader confirms its leadership, and the leases that result from
//! them.

use stormglass_machine::{NodeId, Time, flawed_by};

use crate::{Peer, Raft, Role, StateMachine, Step, Timer};

impl<S: StateMachine> Raft<S> {
    /// True if this leader has a lease at `now`, by its own monotonic clock.
    pub fn lease_is_valid(&self, now: Time) -> bool {
        self.lease_expires_at().is_some_and(|end| now < end)
    }

    /// End of this leader's lease by its own monotonic clock, if it has one.
    pub fn lease_expires_at(&self) -> Option<Time> {
        let leads = self.role == Role::Leader && !self.leadership.lease_forfeited;
        let duration = self.options.lease_duration.filter(|_| leads)?;
        Some(self.leadership.lease_from? + duration)
    }
}

impl<S: StateMachine> Step<'_, '_, S> {
    pub(crate) fn heartbeat(&mut self) {
        if self.role != Role::Leader {
            return;
        }
        if !self.hears_quorum() {
            self.become_follower(self.term);
            return;
        }
        let (now, patience) = (self.env.now(), self.options.election_timeout_max());
        let is_heard = |peer: &Peer<_>| now < peer.heard_at + patience;
        self.leadership.peers.retain(|peer| peer.removed_at.is_none() || is_heard(peer));
        self.set_timer(Timer::Heartbeat, self.options.heartbeat_interval);
        self.leadership.committed_at_heartbeat = self.commit_index;
        self.measure_load();
        self.broadcast_heartbeats();
        self.continue_transfer();
    }

    /// Check-quorum: true if a quorum has answered within the longest election timeout.
    #[flawed_by(NoCheckQuorum)]
    fn hears_quorum(&self) -> bool {
        let (now, patience) = (self.env.now(), self.options.election_timeout_max());
        self.quorum_agrees(|peer| now < peer.heard_at + patience)
    }

    /// Starts a round and sends its heartbeats.
    pub(crate) fn broadcast_heartbeats(&mut self) {
        self.start_round();
        for position in 0..self.leadership.peers.len() {
            self.send_heartbeat(position);
        }
        self.confirm_rounds();
    }

    pub(crate) fn start_round(&mut self) {
        let began = self.lease_clock();
        let leadership = &mut self.raft.leadership;
        leadership.round += 1;
        leadership.rounds.push_back((leadership.round, began));
    }

    /// Records that a follower has answered a round. Returns its position, or `None` if the
    /// response is obsolete.
    pub(crate) fn record_response(&mut self, from: NodeId, round: u64) -> Option<usize> {
        if self.role != Role::Leader {
            return None;
        }
        let position = self.leadership.position(from)?;
        let current = self.leadership.round;
        let peer = &mut self.raft.leadership.peers[position];
        if round < peer.first_round {
            return None;
        }
        peer.heard_at = self.env.now();
        if round >= peer.acked_round {
            (peer.acked_round, peer.is_distant) = (round, current.saturating_sub(round) >= 2);
        }
        self.confirm_rounds();
        Some(position)
    }

    /// The current time for leases.
    #[flawed_by(LeaseByWallClock)]
    pub(crate) fn lease_clock(&self) -> Time {
        self.env.now()
    }

    /// Confirms the rounds that a quorum has answered. This extends the lease and answers waiting
    /// reads.
    #[inline]
    pub(crate) fn confirm_rounds(&mut self) {
        if !self.leadership.rounds.is_empty() {
            self.confirm_open_rounds();
        }
    }

    #[inline(never)]
    fn confirm_open_rounds(&mut self) {
        while let Some((round, began)) = self.leadership.rounds.front().copied()
            && self.is_confirmed(round)
        {
            self.renew_lease(began);
            self.leadership.confirmed_round = round;
            self.leadership.rounds.pop_front();
        }
        self.serve_confirmed_reads();
    }

    /// True if a quorum has answered this round or a later one.
    #[flawed_by(LearnerConfirms)]
    fn is_confirmed(&self, round: u64) -> bool {
        self.quorum_agrees(|peer| peer.acked_round >= round)
    }

    #[flawed_by(LeaseFromReceipt)]
    fn renew_lease(&mut self, began: Time) {
        self.leadership.lease_from = Some(began);
    }
}
