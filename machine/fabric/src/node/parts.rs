//! Steps the parts and passes their effects on.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::mem;
use core::time::Duration;

use stormglass_machine::{Effect, Env, Input, Machine, NodeId, RequestId, flawed_by};
use stormglass_raft::{Raft, Record, Response};

use super::fabric::FabricNode;
use super::protocol::{FabricMessage, FabricRecord, FabricResponse, FabricTimer};
use super::reconcile::OWN_REQUESTS;
use crate::content::Content;
use crate::membership::Membership;
use crate::roles::{RoleMachine, RoleResponse};

/// The lists for the effects of the parts. Empty between steps, and kept to save allocations.
#[derive(Clone, Debug, Default)]
pub(super) struct Buffers {
    membership: Vec<Effect<Membership>>,
    content: Vec<Effect<Content>>,
    consensus: Vec<Effect<Raft<RoleMachine>>>,
}

/// A part of the node: each of its effects has a counterpart among the node's.
trait Part: Machine {
    const MESSAGE: fn(Self::Message) -> FabricMessage;
    const TIMER: fn(Self::Timer) -> FabricTimer;
    const RECORD: fn(Self::Record) -> FabricRecord;
    const RESPONSE: fn(Self::Response) -> FabricResponse;
}

impl Part for Membership {
    const MESSAGE: fn(Self::Message) -> FabricMessage = FabricMessage::Membership;
    const TIMER: fn(Self::Timer) -> FabricTimer = FabricTimer::Membership;
    const RECORD: fn(Self::Record) -> FabricRecord = FabricRecord::Membership;
    const RESPONSE: fn(Self::Response) -> FabricResponse = FabricResponse::Membership;
}

impl Part for Content {
    const MESSAGE: fn(Self::Message) -> FabricMessage = FabricMessage::Content;
    const TIMER: fn(Self::Timer) -> FabricTimer = FabricTimer::Content;
    const RECORD: fn(Self::Record) -> FabricRecord = FabricRecord::Content;
    const RESPONSE: fn(Self::Response) -> FabricResponse = FabricResponse::Content;
}

impl Part for Raft<RoleMachine> {
    const MESSAGE: fn(Self::Message) -> FabricMessage = FabricMessage::Consensus;
    const TIMER: fn(Self::Timer) -> FabricTimer = FabricTimer::Consensus;
    const RECORD: fn(Self::Record) -> FabricRecord = FabricRecord::Consensus;
    const RESPONSE: fn(Self::Response) -> FabricResponse = FabricResponse::Consensus;
}

/// Passes an effect on. A part's checkpoint replaces only the records of that part, so for the node
/// it is an ordinary record.
#[inline]
fn forward<P: Part>(effect: Effect<P>, env: &mut Env<'_, FabricNode>) {
    match effect {
        Effect::Send { to, message } => env.send(to, P::MESSAGE(message)),
        Effect::SetTimer { timer, after } => env.set_timer(P::TIMER(timer), after),
        Effect::CancelTimer { timer } => env.cancel_timer(P::TIMER(timer)),
        Effect::Write(record) | Effect::Checkpoint(record) => env.write(P::RECORD(record)),
        Effect::Flush => env.flush(),
        Effect::Respond { id, response } => env.respond(id, P::RESPONSE(response)),
    }
}

impl FabricNode {
    /// The nodes of the other live members.
    pub(super) fn peers(&self) -> Vec<NodeId> {
        let own = self.options.node();
        let view = self.membership.view();
        let mut all: Vec<_> = view.iter().map(|one| one.record.gossip_addr).collect();
        all.retain(|node| *node != own);
        all.sort_unstable();
        all.dedup();
        all
    }

    /// The latency that members report of themselves.
    pub(super) fn latency(&self) -> BTreeMap<NodeId, Duration> {
        let view = self.membership.view();
        let known = view.iter().filter_map(|one| {
            let p99_ms = one.record.p99_ms?;
            Some((one.record.gossip_addr, Duration::from_millis(p99_ms.into())))
        });
        known.collect()
    }

    #[inline]
    pub(super) fn step_membership(
        &mut self,
        input: Input<Membership>,
        env: &mut Env<'_, FabricNode>,
    ) {
        let (effects, before) = (&mut self.buffers.membership, self.membership.revision());
        let is_start = matches!(input, Input::Start);
        self.membership.step(input, &mut env.part(effects));
        effects.drain(..).for_each(|effect| forward(effect, env));
        if self.membership.revision() != before {
            self.content.set_peers(self.peers(), self.latency());
            // At the start, the content plane has yet to count this life.
            self.share_life(self.membership.incarnation().saturating_sub(is_start.into()));
        }
    }

    fn share_life(&mut self, life: u64) {
        #[cfg(feature = "first-release")]
        if self.imitates_first_release {
            return;
        }
        self.content.follow_life(life);
    }

    #[inline]
    pub(super) fn step_content(&mut self, input: Input<Content>, env: &mut Env<'_, FabricNode>) {
        let effects = &mut self.buffers.content;
        self.content.step(input, &mut env.part(effects));
        effects.drain(..).for_each(|effect| forward(effect, env));
    }

    #[flawed_by(AcksBeforeDurable)]
    #[inline]
    pub(crate) fn step_raft(
        &mut self,
        input: Input<Raft<RoleMachine>>,
        env: &mut Env<'_, FabricNode>,
    ) -> Vec<Effect<Raft<RoleMachine>>> {
        let mut effects = mem::take(&mut self.buffers.consensus);
        self.raft.step(input, &mut env.part(&mut effects));
        effects
    }

    /// Attests committed commands before any other effect, so that no client gets an answer for a
    /// command that the chain lacks.
    pub(super) fn step_consensus(
        &mut self,
        input: Input<Raft<RoleMachine>>,
        env: &mut Env<'_, FabricNode>,
    ) {
        let mut effects = self.step_raft(input, env);
        // A single voter commits entries that no other disk has, so it writes the log before the
        // chain that vouches for it.
        let votes_alone = || self.raft.configuration().voters() == [self.options.node()];
        let is_log = |effect: &_| matches!(effect, Effect::Write(Record::Append { .. }));
        let log_ends = effects.iter().rposition(is_log).filter(|_| votes_alone());
        if log_ends.is_none() {
            self.attest(env);
        }
        let mut answers: Vec<(RequestId, Response<RoleResponse>)> = Vec::new();
        let mut checkpoint_flush = None;
        for (at, effect) in effects.drain(..).enumerate() {
            match effect {
                Effect::Checkpoint(Record::Image(image)) => {
                    self.ledger.truncate(self.kept_blocks);
                    env.checkpoint(FabricRecord::Image(self.image(image)));
                    checkpoint_flush = Some(at + 1);
                }
                // The node's checkpoint has a flush of its own.
                Effect::Flush if checkpoint_flush == Some(at) => {}
                Effect::Respond { id, response } if id.0 >= OWN_REQUESTS => {
                    answers.push((id, response));
                }
                other => forward(other, env),
            }
            if log_ends == Some(at) {
                self.attest(env);
            }
        }
        self.buffers.consensus = effects;
        self.update_references(env);
        for (id, response) in answers {
            self.receive_response(id, response, env);
        }
    }
}
