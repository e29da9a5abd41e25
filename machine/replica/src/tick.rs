//! The periodic tick: heartbeats, detection of a silent leader, and elections.

use stormglass_machine::{Env, NodeId, Time, flawed_by};

use crate::election::{Outcome, elect, elect_most_advanced};
use crate::message::{Heartbeat, Message};
use crate::replica::Replica;
use crate::role::{Role, Signal};

impl Replica {
    #[flawed_by(IdleHeartbeats)]
    pub(crate) fn tick(&mut self, env: &mut Env<'_, Self>) {
        self.backoff.forget_expired(env.now());
        self.advance_advertised_tail();
        match self.role() {
            Role::Idle => {}
            Role::Candidate if self.hardening.candidate_retry => self.run_election(env),
            Role::Candidate => {}
            Role::Leader => {
                self.send_heartbeats(env);
                self.metrics.lag = self.tracker.longest_silence(self.clock(env));
            }
            Role::Replica => self.tick_as_replica(env),
        }
        if self.hardening.tag_refresh {
            self.coordinator.refresh_tag(&mut self.trace);
        }
    }

    fn tick_as_replica(&mut self, env: &mut Env<'_, Self>) {
        let now = self.clock(env);
        // A node outside its own replica set never elects itself, so its peers must not either.
        if !self.is_fully_hardened() || self.config.replica_set.contains(&self.config.node) {
            self.send_heartbeats(env);
        }
        let leader = self.tracker.believed().and_then(|leader| self.tracker.peer(leader));
        self.metrics.lag = leader.map(|leader| now.since(leader.last_seen)).unwrap_or_default();
        if self.misses_leader(now) {
            self.stand_for_election(env);
        } else {
            self.request_catch_up(env);
        }
    }

    /// Raises the tail in the tag. A leader advertises only entries that some peer has, too.
    fn advance_advertised_tail(&mut self) {
        let tail = self.tail();
        let replicated = match self.role() {
            Role::Leader => self.tracker.highest_tail().unwrap_or(tail),
            _ => tail,
        };
        self.coordinator.advance_tail(tail.min(replicated));
    }

    pub(crate) fn send_heartbeats(&mut self, env: &mut Env<'_, Self>) {
        let role = self.role();
        let heartbeat = Heartbeat {
            channel: self.config.channel,
            tail: self.tail(),
            role,
            wall_clock: env.wall().as_nanos(),
            epoch: if role == Role::Leader { self.stamp.epoch } else { self.epoch },
            elected_at: if role == Role::Leader { self.elected_at } else { 0 },
            last: self.log.last_stamp(),
        };
        for peer in &self.peers {
            env.send(*peer, Message::Heartbeat(heartbeat.clone()));
        }
    }

    fn misses_leader(&self, now: Time) -> bool {
        match self.tracker.believed() {
            Some(_) => self.tracker.leader_is_silent(now),
            None => {
                self.hardening.silence_without_belief
                    && now.since(self.waiting_since) >= self.tracker.silence()
            }
        }
    }

    fn stand_for_election(&mut self, env: &mut Env<'_, Self>) {
        if self.transition(Role::Candidate, Signal::MissedHeartbeats, env).is_ok() {
            self.run_election(env);
        }
    }

    fn run_election(&mut self, env: &mut Env<'_, Self>) {
        match self.election(self.clock(env)) {
            Outcome::SelfWins => self.end_election(Role::Leader, Signal::ElectionWon, env),
            Outcome::PeerWins(_) => self.end_election(Role::Replica, Signal::ElectionLost, env),
            Outcome::NoEligible => {}
        }
    }

    /// Takes the role that the election gives, and abandons the leader that was silent.
    #[flawed_by(KeepsBeliefOnTagFailure)]
    fn end_election(&mut self, role: Role, signal: Signal, env: &mut Env<'_, Self>) {
        let missed = self.tracker.believed();
        // If the tag sink fails, the role has changed nevertheless.
        let _ = self.transition(role, signal, env);
        self.abandon_leader(missed, env);
    }

    fn election(&self, now: Time) -> Outcome {
        let this = self.config.node;
        let set = &self.config.replica_set;
        let eligible = |node| self.is_eligible(node, now);
        if self.hardening.tail_aware_election {
            let position = |node| match self.tracker.peer(node) {
                Some(peer) if node != this => (peer.last.epoch, peer.tail),
                _ => (self.log.last_stamp().epoch, self.tail()),
            };
            return elect_most_advanced(set, this, position, eligible);
        }
        let round_trip = |node| self.tracker.peer(node).map(|peer| peer.round_trip);
        elect(set, this, round_trip, eligible)
    }

    #[flawed_by(NoDistanceNoVote)]
    fn is_eligible(&self, node: NodeId, now: Time) -> bool {
        node == self.config.node || self.tracker.is_healthy(node, now)
    }

    /// Clears the belief, and drops the unanswered requests to this leader.
    pub(crate) fn abandon_leader(&mut self, leader: Option<NodeId>, env: &Env<'_, Self>) {
        self.tracker.clear_belief();
        self.waiting_since = self.clock(env);
        if let Some(leader) = leader {
            self.outstanding.forget(leader);
        }
    }
}
