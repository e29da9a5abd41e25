//! The replica's side of catch-up: requests for missing entries, and the application of the answers.

use stormglass_machine::{Env, NodeId, Time, flawed_by};

use crate::catch_up::{ApplyError, ApplyRules, apply_up_to};
use crate::config::OnUnderCapacity;
use crate::message::{Message, NackCode, Stamp, SyncNack, SyncRequest, SyncResponse};
use crate::replica::Replica;
use crate::request::Record;
use crate::role::{Role, Signal};
use crate::trace::{SkipCause, SyncAction};

impl Replica {
    /// Asks the believed leader for missing entries.
    pub(crate) fn request_catch_up(&mut self, env: &mut Env<'_, Self>) {
        let Some(leader) = self.tracker.believed().filter(|leader| self.lags(*leader)) else {
            return;
        };
        if self.backoff.pauses(leader, env.now()) {
            return;
        }
        let request_id = env.rng().next_u64();
        let bounded = self.hardening.registry_bound;
        self.outstanding.insert(leader, request_id, env.now(), bounded);
        let since_seq = self.tail();
        self.trace.sync.push(SyncAction::Requested { to: leader, request_id, since_seq });
        let request = SyncRequest {
            channel: self.config.channel,
            since_seq,
            chunk_max: self.config.chunk_bytes_max,
            class: self.config.bandwidth_class,
            request_id,
            last: self.log.last_stamp(),
            run_start: if self.hardening.prefix_check { self.log.run_start() } else { 0 },
        };
        env.send(leader, Message::SyncRequest(request));
    }

    #[flawed_by(TalksToItself)]
    fn lags(&self, leader: NodeId) -> bool {
        leader != self.config.node && self.is_behind(leader)
    }

    /// True if this leader has entries that this node lacks. With the prefix check, also if the
    /// ends of the logs differ in any other way, even if the leader's log is shorter.
    pub(crate) fn is_behind(&self, leader: NodeId) -> bool {
        let Some(peer) = self.tracker.peer(leader) else {
            return false;
        };
        let differs = (peer.tail, peer.last) != (self.tail(), self.log.last_stamp());
        peer.tail > self.tail() || self.hardening.prefix_check && differs
    }

    /// Uses up the request even if a later check fails.
    pub(crate) fn on_response(
        &mut self,
        from: NodeId,
        mut response: SyncResponse,
        env: &mut Env<'_, Self>,
    ) {
        let wanted = self.take_token(from, response.request_id, env.now());
        if !wanted || !self.believes(from) || self.role() != Role::Replica {
            return;
        }
        let tail_before = self.tail();
        let mut result = self.apply(from, &mut response, env);
        if let Err(ApplyError::GapBeforeChunk { .. }) = result {
            let (to, base) = (response.first_seq, response.previous);
            self.skip(from, response.request_id, to, base, SkipCause::Gap, env);
            if self.tail() == to {
                result = self.apply(from, &mut response, env);
            }
        } else if let Ok(tail) = result {
            self.update_backoff(from, tail_before, tail, env.now());
        }
        match result {
            Ok(tail) => self.coordinator.advance_tail(tail),
            Err(ApplyError::AppendFailed(_)) => self.relieve_pressure(env),
            Err(_) => {}
        }
    }

    /// Ignores a refusal that is not from the believed leader, and keeps the request then.
    #[flawed_by(IgnoresNotLeader, SkipsOneByOne)]
    pub(crate) fn on_nack(&mut self, from: NodeId, nack: &SyncNack, env: &mut Env<'_, Self>) {
        if !self.believes(from) || !self.take_token(from, nack.request_id, env.now()) {
            return;
        }
        match nack.code {
            NackCode::NotLeader => self.abandon_leader(Some(from), env),
            NackCode::BadRange => self.skip_bad_range(from, nack, env),
            NackCode::Backpressure => {}
            NackCode::ChannelClosed => {
                // The metrics count a failure to withdraw the tag.
                let _ = self.transition(Role::Idle, Signal::ChannelClose, env);
            }
            NackCode::PrefixMismatch => self.truncate_suffix(from, nack, env),
        }
    }

    #[flawed_by(TrustsFormerLeader)]
    fn believes(&self, node: NodeId) -> bool {
        self.belief() == Some(node)
    }

    /// Uses up the unanswered request with this id. False if there is none, or it has expired.
    #[flawed_by(AcceptsUnaskedAnswers, ReusesRequests)]
    fn take_token(&mut self, leader: NodeId, request_id: u64, now: Time) -> bool {
        self.outstanding.take(leader, request_id, now)
    }

    /// Applies a response and flushes it, so that the new tail is durable before any peer learns of
    /// it.
    fn apply(
        &mut self,
        from: NodeId,
        response: &mut SyncResponse,
        env: &mut Env<'_, Self>,
    ) -> Result<u64, ApplyError> {
        let rules = self.apply_rules();
        let (request_id, tail_before) = (response.request_id, self.tail());
        let bytes_max = if self.is_fully_hardened() { self.log.room() } else { u64::MAX };
        let result = apply_up_to(&mut self.log, response, rules, bytes_max, env.now());
        self.trace.sync.push(match result {
            Ok(tail) => {
                let (first_seq, entries) = (response.first_seq, tail - tail_before);
                SyncAction::Applied { from, request_id, first_seq, entries }
            }
            Err(error) => SyncAction::Rejected { from, request_id, error },
        });
        if self.is_persistent() && self.tail() > tail_before {
            self.persist_entries_from(tail_before, env);
        }
        result
    }

    #[flawed_by(RenumbersChunks)]
    fn apply_rules(&self) -> ApplyRules {
        ApplyRules::new(self.config.channel, self.hardening.prefix_check)
    }

    #[flawed_by(AdvertisesBeforeFsync)]
    fn persist_entries_from(&mut self, seq: u64, env: &mut Env<'_, Self>) {
        self.write_entries_from(seq, env);
        self.flush(env);
    }

    pub(crate) fn write_entries_from(&mut self, seq: u64, env: &mut Env<'_, Self>) {
        for entry in self.log.entries_from(seq) {
            env.write(Record::Append(entry.clone()));
            self.records += 1;
        }
    }

    /// Counts a strike if the response had nothing new although the leader claims to have more.
    fn update_backoff(&mut self, leader: NodeId, tail_before: u64, tail: u64, now: Time) {
        let claims_more = self.tracker.peer(leader).is_some_and(|peer| peer.tail > tail);
        if tail > tail_before {
            self.backoff.forget(leader);
        } else if claims_more && self.tracker.is_healthy(leader, now) {
            self.backoff.strike(leader, now);
        }
    }

    /// With the prefix check, only a replica skips: a refusal never changes a leader's own log.
    fn skip_bad_range(&mut self, from: NodeId, nack: &SyncNack, env: &mut Env<'_, Self>) {
        if self.hardening.prefix_check && self.role() != Role::Replica {
            return;
        }
        let (to, cause) = if nack.floor == 0 {
            (nack.since_seq.saturating_add(1), SkipCause::BadRangeWithoutFloor)
        } else {
            (nack.floor, SkipCause::BadRange)
        };
        self.skip(from, nack.request_id, to, nack.base, cause, env);
    }

    /// Drops all entries and goes on at `to`, if the storage allows it. The metrics count every
    /// attempt.
    fn skip(
        &mut self,
        from: NodeId,
        request_id: u64,
        to: u64,
        base: Stamp,
        cause: SkipCause,
        env: &mut Env<'_, Self>,
    ) {
        let tail_before = self.tail();
        self.metrics.skip_ahead += 1;
        if !self.is_persistent() || self.hardening.persistent_skip {
            self.log.skip_to(to, base);
        }
        let tail_after = self.tail();
        if self.is_persistent() && tail_after > tail_before {
            self.write(Record::Skip { to, base }, env);
            self.flush(env);
        }
        self.trace.sync.push(SyncAction::Skipped {
            from,
            request_id,
            tail_before,
            tail_after,
            cause,
        });
    }

    /// Truncates the suffix that the leader does not have, unless the log has changed since the
    /// request. Then sends the next request at once.
    fn truncate_suffix(&mut self, from: NodeId, nack: &SyncNack, env: &mut Env<'_, Self>) {
        let tail_before = self.tail();
        let applies = self.hardening.prefix_check
            && self.role() == Role::Replica
            && nack.since_seq == tail_before
            && nack.floor < tail_before;
        if !applies {
            return;
        }
        self.log.truncate(nack.floor);
        // An answer to a request from the old tail would look like a gap, and cause a skip.
        self.outstanding.forget_all();
        self.metrics.truncations += 1;
        if self.is_persistent() {
            self.write(Record::Truncate { to: nack.floor }, env);
            self.flush(env);
        }
        self.trace.sync.push(SyncAction::Truncated {
            from,
            request_id: nack.request_id,
            tail_before,
            tail_after: self.tail(),
        });
        self.request_catch_up(env);
    }

    /// Reacts to a response for which there is no room.
    fn relieve_pressure(&mut self, env: &mut Env<'_, Self>) {
        self.metrics.under_capacity += 1;
        match self.config.on_under_capacity {
            OnUnderCapacity::EvictOldest => {
                self.sweep(env);
            }
            OnUnderCapacity::Withdraw => {
                // The metrics count a failure to withdraw the tag.
                let _ = self.transition(Role::Idle, self.withdraw_signal(), env);
            }
        }
    }

    #[flawed_by(WithdrawsAsLeader)]
    fn withdraw_signal(&self) -> Signal {
        Signal::withdraw_from(self.role())
    }
}
