//! One step of a node.

use core::ops::{Deref, DerefMut};
use core::time::Duration;

use stormglass_machine::{Env, Kind, NodeId, flawed_by};

use crate::{MessageOf, Observation, Raft, Record, StateMachine, Timer};

/// A node and its environment during one step. Methods that need the environment are methods of
/// `Step`, all others are methods of [`Raft`].
pub(crate) struct Step<'a, 'e, S: StateMachine> {
    pub(crate) raft: &'a mut Raft<S>,
    pub(crate) env: &'a mut Env<'e, Raft<S>>,
}

impl<S: StateMachine> Deref for Step<'_, '_, S> {
    type Target = Raft<S>;

    fn deref(&self) -> &Raft<S> {
        self.raft
    }
}

impl<S: StateMachine> DerefMut for Step<'_, '_, S> {
    fn deref_mut(&mut self) -> &mut Raft<S> {
        self.raft
    }
}

impl<S: StateMachine> Step<'_, '_, S> {
    /// Writes a record. Messages that depend on it have to wait for a flush.
    #[inline(always)]
    pub(crate) fn write(&mut self, record: Record<S::Command, S::Response>) {
        self.env.write(record);
        self.unflushed = true;
    }

    /// Flushes the written records, if there are any.
    #[inline(always)]
    pub(crate) fn flush(&mut self) {
        if self.unflushed {
            self.env.flush();
            self.mark_durable();
        }
    }

    pub(crate) fn mark_durable(&mut self) {
        self.unflushed = false;
        self.durable_index = self.log.last_index();
    }

    /// Sends a message that depends on written records.
    #[flawed_by(VoteNotDurable)]
    #[inline(always)]
    pub(crate) fn flush_and_send(&mut self, to: NodeId, message: MessageOf<S>) {
        self.flush();
        self.send(to, message);
    }

    /// Sends a message that depends on no unflushed record, except for a leader's own entries.
    #[inline(always)]
    pub(crate) fn send(&mut self, to: NodeId, message: MessageOf<S>) {
        let kind = message.kind();
        self.observe(Observation::MessageSent { to, kind });
        self.env.send(to, message);
    }

    #[inline(always)]
    pub(crate) fn set_timer(&mut self, timer: Timer, after: Duration) {
        self.observe(Observation::TimerReset { timer });
        self.env.set_timer(timer, after);
    }
}
