//! The planted bugs. `#[flawed_by(…)]` replaces a correct method by a variant from here. The
//! descriptions are in [`Bug`].

mod commits;
mod elections;
#[cfg(feature = "first-release")]
mod first_release;
mod membership;
mod reads;
mod replication;
mod snapshots;

use alloc::vec::Vec;

use stormglass_machine::{Input, NodeId};

use crate::multi::{GroupMessage, MultiStep};
use crate::{Bug, Raft, StateMachine};

impl<S: StateMachine> Raft<S> {
    #[inline]
    pub(crate) fn has(&self, bug: Bug) -> bool {
        self.options.planted.has(bug)
    }
}

impl<S: StateMachine> MultiStep<'_, '_, S> {
    pub(crate) fn has(&self, bug: Bug) -> bool {
        self.node.groups[0].1.has(bug)
    }

    pub(crate) fn flawed_receive(&mut self, from: NodeId, messages: Vec<GroupMessage<S>>) {
        let first = messages[0].0;
        for (_, message) in messages {
            self.step_group(first, Input::Message { from, message });
        }
    }
}
