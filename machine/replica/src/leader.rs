//! The leader's side of catch-up: answers to requests, within the budget.

use stormglass_machine::{Env, NodeId, Time, flawed_by};

use crate::catch_up::{AnswerRules, AnswerSize, answer_of_size, refusal};
use crate::constants::BATCH_BYTES_MAX;
use crate::message::{
    BandwidthClass, Message, NackCode, Stamp, SyncNack, SyncRequest, SyncResponse,
};
use crate::replica::Replica;
use crate::role::Role;
use crate::trace::SyncAction;

impl Replica {
    pub(crate) fn on_request(
        &mut self,
        from: NodeId,
        request: &SyncRequest,
        env: &mut Env<'_, Self>,
    ) {
        if !self.answers_requests() {
            let nack = refusal(request, NackCode::NotLeader, 0, Stamp::default());
            return self.refuse(from, nack, env);
        }
        let rules = AnswerRules {
            prefix_check: self.hardening.prefix_check,
            empty_floor: self.hardening.empty_floor,
        };
        match answer_of_size(&self.log, request, rules, self.answer_size()) {
            Err(nack) => self.refuse(from, nack, env),
            Ok(response) => self.respond_within_budget(from, request, response, env),
        }
    }

    #[flawed_by(AnswersInAnyRole)]
    fn answers_requests(&self) -> bool {
        self.role() == Role::Leader
    }

    fn answer_size(&self) -> AnswerSize {
        let most = self.config.response_bytes_max;
        match self.hardening.entry_bound {
            true => AnswerSize { several: most.min(BATCH_BYTES_MAX), single: u64::MAX },
            false => AnswerSize { several: most, single: most },
        }
    }

    fn respond_within_budget(
        &mut self,
        to: NodeId,
        request: &SyncRequest,
        response: SyncResponse,
        env: &mut Env<'_, Self>,
    ) {
        let (cost, now) = (response.cost_estimate(), env.now());
        let must_wait = self.is_fully_hardened()
            && self.turns.must_wait(to, request.since_seq, now, self.tracker.silence());
        if must_wait || !self.admit(request.class, cost, now) {
            self.turns.refuse(to, now);
            let nack = refusal(request, NackCode::Backpressure, 0, Stamp::default());
            return self.refuse(to, nack, env);
        }
        self.turns.serve(to, request.since_seq);
        self.metrics.sync_bytes += cost;
        self.trace.sync.push(SyncAction::Answered {
            to,
            request_id: response.request_id,
            first_seq: response.first_seq,
            entries: response.entries.len(),
        });
        env.send(to, Message::SyncResponse(response));
    }

    #[flawed_by(BackgroundUsesWholeBudget, ChargesRefusedRequests)]
    fn admit(&mut self, class: BandwidthClass, cost: u64, now: Time) -> bool {
        self.bucket.admit(class, cost, now)
    }

    fn refuse(&mut self, to: NodeId, nack: SyncNack, env: &mut Env<'_, Self>) {
        let (request_id, code) = (nack.request_id, nack.code);
        self.trace.sync.push(SyncAction::Refused { to, request_id, code });
        env.send(to, Message::SyncNack(nack));
    }
}
