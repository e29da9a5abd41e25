//! Changes of a node's role, with everything that follows from them: counters, the tag, and events
//! for observers.

use serde::{Deserialize, Serialize};
use stormglass_machine::flawed_by;

use crate::bug::Planted;
use crate::metrics::Metrics;
use crate::role::{Role, Signal, TransitionError, check_transition};
use crate::tag::{TagCall, TagSink, TagSinkFailed};
use crate::trace::{ObserverEvent, Trace, TransitionAttempt};

/// The result of an allowed transition.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Outcome {
    /// The role is the requested one.
    Changed,
    /// The node was idle already when it was closed.
    Nothing,
}

/// The reason why a transition failed.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub enum CoordinatorError {
    /// The role matrix does not allow it. Nothing has changed.
    Refused(TransitionError),
    /// The role has changed, but the tag has not, and there was no event for observers.
    TagSink,
}

/// The role of a node, and its announcement by the tag.
#[derive(Clone, Debug, Default)]
pub struct Coordinator {
    pub(crate) role: Role,
    tail: u64,
    tag: TagSink,
    pub(crate) planted: Planted,
}

impl Coordinator {
    /// An idle node without a tag.
    pub fn new(planted: Planted) -> Coordinator {
        Coordinator { planted, ..Coordinator::default() }
    }

    /// The role.
    #[inline]
    pub fn role(&self) -> Role {
        self.role
    }

    /// The tail for the next announcement. It never decreases.
    #[inline]
    pub fn tail(&self) -> u64 {
        self.tail
    }

    /// The tag sink.
    #[inline]
    pub fn tag(&self) -> &TagSink {
        &self.tag
    }

    /// The planted bugs.
    pub fn planted(&self) -> Planted {
        self.planted
    }

    /// Makes the next calls to the tag sink fail.
    pub fn fail_next_tag_calls(&mut self, calls: u32) {
        self.tag.fail_next(calls);
    }

    /// Raises the tail for the next announcement.
    pub fn advance_tail(&mut self, tail: u64) {
        self.tail = self.tail.max(tail);
    }

    /// Changes the role if the role matrix allows it, with everything that follows from it.
    pub fn transition(
        &mut self,
        target: Role,
        signal: Signal,
        metrics: &mut Metrics,
        trace: &mut Trace,
    ) -> Result<Outcome, CoordinatorError> {
        let from = self.role;
        let result = self.change(target, signal, metrics, trace);
        trace.transitions.push(TransitionAttempt { from, to: target, signal, result });
        result
    }

    /// Updates the tag if it does not match the role and the tail.
    pub fn refresh_tag(&mut self, trace: &mut Trace) {
        let wanted = (self.role != Role::Idle).then_some(self.tail);
        if self.tag.announced() != wanted {
            let call = wanted.map_or(TagCall::Withdraw, |tail| TagCall::Announce { tail });
            // The next refresh retries a failed call.
            let _ = self.call_sink(call, trace);
        }
    }

    #[flawed_by(TagKeptOnRelinquish, StepDownWithoutEvent)]
    pub(crate) fn change(
        &mut self,
        target: Role,
        signal: Signal,
        metrics: &mut Metrics,
        trace: &mut Trace,
    ) -> Result<Outcome, CoordinatorError> {
        let from = self.role;
        if (from, target, signal) == (Role::Idle, Role::Idle, Signal::ChannelClose) {
            return Ok(Outcome::Nothing);
        }
        check_transition(from, target, signal).map_err(CoordinatorError::Refused)?;
        self.role = target;
        metrics.leader_changes += u64::from(target == Role::Leader);
        metrics.election_thrash += u64::from(signal == Signal::MissedHeartbeats);
        if let Some(call) = self.tag_call(from) {
            self.call_sink(call, trace).map_err(|TagSinkFailed| {
                metrics.announce_divergence += u64::from(call == TagCall::Withdraw);
                CoordinatorError::TagSink
            })?;
        }
        trace.events.extend(self.event(from));
        Ok(Outcome::Changed)
    }

    fn call_sink(&mut self, call: TagCall, trace: &mut Trace) -> Result<(), TagSinkFailed> {
        let result = self.tag.call(call);
        trace.tag_calls.push((call, result.is_ok()));
        result
    }

    fn tag_call(&self, from: Role) -> Option<TagCall> {
        match (from, self.role) {
            (_, Role::Idle) => Some(TagCall::Withdraw),
            (Role::Idle, Role::Replica) | (Role::Candidate, Role::Leader) => {
                Some(TagCall::Announce { tail: self.tail })
            }
            _ => None,
        }
    }

    pub(crate) fn event(&self, from: Role) -> Option<ObserverEvent> {
        match (from, self.role) {
            (Role::Idle, Role::Replica) => Some(ObserverEvent::BecameHolder),
            (Role::Leader, Role::Idle) => Some(ObserverEvent::LeaderLostAndIdled),
            (_, Role::Idle) => Some(ObserverEvent::Idled),
            (Role::Candidate, Role::Leader) => Some(ObserverEvent::LeaderChanged),
            (Role::Leader, Role::Replica) => Some(ObserverEvent::LeaderLost),
            _ => None,
        }
    }
}
